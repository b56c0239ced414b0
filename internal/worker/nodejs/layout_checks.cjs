'use strict';
// Checks the names and conversions of a declared actor against its class.

const { fieldsOf } = require('./class_fields.cjs');

/** Returns what is wrong with a declaration's names or conversions, or "". @param {import('elasticcode/lib/registry.cjs').Layout} layout @param {Record<string, any>} members */
function layoutProblem(layout, { name, class: actor, methods }) {
  const { fields, used } = fieldsOf(actor);
  const unknown = [...layout.names.keys()].find((each) => !used.has(each) && !Object.hasOwn(methods, each));
  if (unknown) return `names of ${name} has ${unknown}, which the class does not declare; write each entry as NEW: "OLD"`;
  const properties = [...used].filter((each) => fields.has(each) || layout.names.has(each));
  const storedAs = (/** @type {string[]} */ all, /** @type {string} */ stored) => all.find((each) => layout.stored(each) === stored);
  for (const all of [properties, Object.keys(methods)]) {
    const second = all.find((each) => storedAs(all, layout.stored(each)) !== each);
    if (second) return `${name}.${storedAs(all, layout.stored(second))} and ${name}.${second} have the same stored name ${layout.stored(second)}; remove or rename one`;
  }
  for (const [at, { to, from }] of layout.conversions.entries()) {
    const [start, later] = [`${name} cannot convert ${from} to ${to}, because`, layout.conversions.slice(at + 1).map((each) => each.from)];
    if (storedAs([...used], from)) return `${start} the class still has ${layout.property(from)}; a converted value needs a new stored name, and the old property must be removed`;
    if (later.includes(from)) return `${start} ${from} has another conversion`;
    if (!storedAs([...used], to) && !later.includes(to)) return `${start} the class does not declare ${to}, and no later conversion reads it`;
    if (fields.get(layout.property(to))?.isMap) return `${start} ${layout.property(to)} is a StoredMap; declare its values as a union instead`;
  }
  return '';
}

module.exports = { layoutProblem };
