'use strict';
// Adds the program's shared limits to its manifest.

const { registry } = require('elasticcode/lib/registry.cjs');

/** @typedef {{name: string, settings?: {name: string, value: string}[]}} Described the JSON form of a flow.v1.Function */

/** @param {Described} described */
const limitOf = ({ settings }) => settings?.findLast(({ name }) => name === 'shared_limit')?.value;

/**
 * Gives each function the declaration of its limit. The first function also gets those that only steps or tags name.
 * @param {string} manifest @param {string[]} parsed the names of a single module's other functions, which its manifest omits
 */
function withLimits(manifest, parsed) {
  /** @type {{functions?: Described[]}} */
  const { functions = parsed.slice(0, 1).map((name) => /** @type {Described} */ ({ name })), ...others } = JSON.parse(manifest || '{}');
  const used = new Set(functions.map(limitOf));
  for (const each of functions) {
    const limits = [...registry.limits].filter(([, name]) => (used.has(name) ? name === limitOf(each) : each === functions[0])).map(([json]) => json);
    if (limits.length) (each.settings ??= []).push({ name: 'limits', value: `[${limits.sort()}]` });
  }
  return JSON.stringify({ ...others, functions });
}

module.exports = { withLimits };
