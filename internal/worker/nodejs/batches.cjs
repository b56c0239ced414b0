'use strict';
// Runs a function that has the setting batch. docs/internals/worker-protocol.md specifies its arguments and its result.

const { Retry, Snooze } = require('elasticcode');
const { BadResult } = require('elasticcode/lib/values.cjs');
const { details, failure } = require('./failures.cjs');

/** The named argument of a batch, as in messages/batches.go. */
const MARKER = '@batch';
const MAX_TRACEBACK = 4096;

/** The values of a batch, or the outcomes of its members. An Error is a member's failure. */
class Members {
  /** @param {unknown[]} all */
  constructor(all) {
    this.all = all;
  }

  /** Returns the JSON of the outcomes. @param {string} name of the function @param {(value: unknown) => string} encode */
  encode(name, encode) {
    const entry = (/** @type {unknown} */ outcome) => {
      try {
        return outcome instanceof Error ? JSON.stringify(failed(name, outcome)) : `[${encode(outcome)}]`;
      } catch (error) {
        if (!(error instanceof BadResult)) throw error;
        return JSON.stringify(failed(name, error));
      }
    };
    return `[${this.all.map(entry).join()}]`;
  }
}

/** Returns a MemberOutcome. @param {string} name @param {Error} error */
function failed(name, error) {
  if (error instanceof BadResult) return { outcome: 'BAD_RESULT', failure: { type: error.type, message: `${name}: ${error.message}`, misfit: error.misfit } };
  const [classes, message, traceback] = failure(error, MAX_TRACEBACK).map(String);
  const [type, ...bases] = classes.split('\n');
  const after = error instanceof Snooze || error instanceof Retry ? Math.round(error.after * 1000) : 0;
  const described = { type, bases, message, traceback, ...details(error) };
  return error instanceof Snooze
    ? { outcome: 'EXCEPTION', failure: described, snooze: { after, pause: error.pause } }
    : { outcome: 'EXCEPTION', failure: { ...described, retryAfter: after } };
}

/** Returns an outcome for each member, given what the function has returned for those that fit. @param {unknown[]} members @param {number} count @param {unknown} returned */
function outcomes(members, count, returned = Array(count).fill(null)) {
  if (!Array.isArray(returned)) throw new BadResult('the function must return an array with one result for each value, or nothing');
  if (returned.length !== count) throw new BadResult(`the function must return one result for each of its ${count} values, but returned ${returned.length}`);
  let next = 0;
  return members.map((member) => (member instanceof BadResult ? member : returned[next++]));
}

/**
 * Returns a function that takes Members, or the value of one call that runs alone.
 * @param {Function} code @param {(value: unknown) => unknown} [check] converts one value, or throws a BadResult
 */
function asBatch(code, check) {
  const checked = async (/** @type {unknown} */ value) => {
    try {
      return await check?.(value);
    } catch (error) {
      if (error instanceof BadResult) return error;
      throw error;
    }
  };
  /** @this {unknown} */
  return async function (/** @type {unknown} */ given, /** @type {unknown[]} */ ...rest) {
    if (rest.length) throw Object.assign(new BadResult(`each call must pass one value, but this one has ${1 + rest.length} arguments`), { type: 'bad_value', misfit: 'arguments' });
    const sent = given instanceof Members ? given.all : [given];
    const members = check ? await Promise.all(sent.map(checked)) : sent;
    const values = members.filter((member) => !(member instanceof BadResult));
    const all = outcomes(members, values.length, values.length ? await code.call(this, values) : []);
    if (given instanceof Members) return new Members(all);
    if (all[0] instanceof Error) throw all[0];
    return all[0];
  };
}

module.exports = { MARKER, Members, asBatch };
