'use strict';
// Adds the names of the program's topics to its manifest, so that the deployment creates them.

const { registry } = require('elasticcode/lib/registry.cjs');

/** The first function carries the names. @param {string} manifest @param {string[]} parsed as for withLimits() */
function withTopics(manifest, parsed) {
  /** @type {{functions?: import('./limits.cjs').Described[]}} */
  const { functions = parsed.slice(0, 1).map((name) => /** @type {import('./limits.cjs').Described} */ ({ name })), ...others } = JSON.parse(manifest || '{}');
  if (functions.length) (functions[0].settings ??= []).push({ name: 'topics', value: JSON.stringify([...registry.topics].sort()) });
  return JSON.stringify({ ...others, functions });
}

module.exports = { withTopics };
