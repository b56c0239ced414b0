'use strict';
// Finds the declarations among the exports of a module or an app, and adds them to its manifest.

const { registry } = require('elasticcode/lib/registry.cjs');
const { Declared } = require('./declared.cjs');

/** @typedef {InstanceType<typeof import('./module.cjs').Module>} Module */

/** Returns an error without a stack, because the mistake is not at any one line. @param {string} message */
const mistake = (message) => Object.assign(new Error(message), { stack: message });

/** Returns the exported declarations. CommonJS has its exports in the default one. @param {Module} module */
function exportedBy(module) {
  const values = [module.exports, ...module.modules.values()].flatMap((exports) => [...Object.values(exports), ...Object.values(exports.default ?? {})]);
  return [...new Set(values)].flatMap((value) => registry.declarations.get(value) ?? []);
}

/** Returns the name in the manifest. A single module's sockets are named MODULE.FUNCTION. @param {Module} module @param {Record<string, any>} members */
function functionName(module, { name, function: former }) {
  if (module.modules.size) return former ?? name;
  if (!name.startsWith(`${module.name}.`)) throw mistake(`the name ${name} must start with "${module.name}.", because the code is deployed as a single module and not as an app`);
  if (former !== undefined) throw mistake(`${name} cannot have the member function, because the code is deployed as a single module and not as an app`);
  return name.slice(module.name.length + 1);
}

/** Checks an actor's names and conversions, and gives them to its class. @param {import('elasticcode/lib/registry.cjs').Declaration} declaration */
function addLayout({ members, layout }) {
  const problem = layout && require('./layout_checks.cjs').layoutProblem(layout, members);
  if (problem) throw mistake(problem);
  if (registry.layouts.has(members.class) && registry.layouts.get(members.class) !== layout) throw mistake(`${members.name} shares its class with another actor, so neither can have names or convert; give it a subclass`);
  registry.layouts.set(members.class, layout);
}

/** Returns the declared functions and methods of a loaded module, by their names in the manifest. @param {Module} module @param {string} prefix of the processor's sockets */
function findDeclared(module, prefix) {
  /** @type {Map<string, InstanceType<typeof Declared>>} */
  const found = new Map();
  const tagged = Object.keys(module.signatures);
  const names = new Set();
  for (const declaration of exportedBy(module)) {
    const { kind, members, layout } = declaration;
    const name = functionName(module, members);
    const isTaggedClass = kind === 'actor' && tagged.some((each) => each.startsWith(`${name}.`) && module.signatures[each].positional[0] === 'actor_id');
    if (names.has(members.name) || isTaggedClass) throw mistake(`the name ${members.name} is declared twice`);
    names.add(members.name);
    declaration.socket = prefix + members.name;
    if (kind === 'actor') Object.defineProperty(members.class, 'name', { value: members.name }); // for messages about a minified class
    if (kind === 'actor') addLayout(declaration);
    const stored = (/** @type {string} */ method) => layout?.stored(method) ?? method;
    const functions = kind === 'actor'
      ? Object.keys(members.methods).map((method) => new Declared(`${name}.${stored(method)}`, `${members.name}.${stored(method)}`, declaration, method))
      : [new Declared(name, members.name, declaration)];
    for (const each of functions) {
      if (found.has(each.name) || Object.hasOwn(module.signatures, each.name)) throw mistake(`the name ${each.name} is declared twice`);
      found.set(each.name, each);
    }
  }
  return found;
}

/** Returns a manifest with a module's declarations. @param {Module} module @param {string} manifest */
function withDeclared(module, manifest) {
  const { functions = [], sockets = [], warnings = [], ...others } = JSON.parse(manifest || '{}');
  const names = new Set(sockets.map((/** @type {{name: string}} */ socket) => socket.name));
  for (const declared of module.declared.values()) {
    const { name, socket, code } = declared;
    if (names.size === names.add(socket).size) throw mistake(`the name ${socket} is declared twice`);
    // Outside an app, the node recognizes a function of Node.js by its source code.
    functions.push({ ...declared.describe(), source: module.modules.size ? undefined : String(code) });
    sockets.push({ name: socket, socket: { function: name } });
    if (declared.isDurable && /\bPromise\s*\.\s*allSettled\b/.test(String(code)))
      warnings.push(`${socket} is durable and uses Promise.allSettled, which hides a cancellation; use settle() from elasticcode`);
  }
  return JSON.stringify({ ...others, functions, sockets, warnings });
}

module.exports = { findDeclared, withDeclared };
