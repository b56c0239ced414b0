'use strict';
// Warns about the values that JSON converts. The conversions are documented, so they are not errors.

const { conversions } = require('elasticcode/lib/values.cjs');
const { rulesOf } = require('./editions.cjs');

const MAX_WARNINGS = 1000;
const UNCHECKED = ['', 'a key', 'the workflow', 'the progress data']; // a value without a name is only being compared

/** @type {Set<string>} */
const warned = new Set();

/** Logs a warning, unless this worker has logged one with the same key. @param {string} key @param {string} message */
function warnOnce(key, message) {
  if (warned.has(key) || warned.size >= MAX_WARNINGS) return;
  warned.add(key);
  console.warn(`warning: ${message}`);
}

/**
 * Starts to log the conversions of stored values. From edition 3 on, it logs those of all other values too.
 * @param {import('./runner.cjs').AnyRunner} runner
 */
function reportConversions(runner) {
  const { reportsAllConversions } = rulesOf(runner.hello);
  conversions.report = (what, key, problem) => {
    const call = runner.running();
    if (!call || call.origin.execution?.replaying) return; // no log would show it
    const isStored = what === 'state' || what === 'checkpoint' || what.startsWith('this.');
    if ((!isStored && !reportsAllConversions) || UNCHECKED.includes(what) || (call.origin.step && what === 'result')) return; // checkStepResult covers steps
    warnOnce(`${call.name} ${what.split('[')[0]} ${problem}`, `${what}${key === '' ? '' : `, at ${JSON.stringify(key)},`} ${problem}`);
  };
}

module.exports = { reportConversions, warnOnce };
