'use strict';
// Finds the results of steps that would reach their durable function as another type.

const { marked } = require('elasticcode/lib/arrays.cjs');
const { Directory, File } = require('elasticcode/lib/files.cjs');
const { BadResult } = require('elasticcode/lib/values.cjs');
const { rulesOf } = require('./editions.cjs');

/** The names of the steps that have had their warning. @type {Set<string>} */
const warned = new Set();

/** Describes the first part of a value that JSON changes, or returns "". @param {any} value @param {string} path @param {Set<object>} seen @returns {string} */
function changedPart(value, path, seen) {
  if (typeof value === 'bigint' && Number.isSafeInteger(Number(value))) return `${path} is a bigint that would arrive as a number`;
  if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER && Math.abs(value) < 1e21) return `${path} is a number that would arrive as a bigint`;
  if (typeof value !== 'object' || value === null || seen.has(value)) return '';
  if (value instanceof Uint8Array || marked.has(value) || value instanceof File || value instanceof Directory) return '';
  seen.add(value);
  const isArray = Array.isArray(value);
  if (![Object.prototype, Array.prototype, null].includes(Object.getPrototypeOf(value)) || typeof value.toJSON === 'function')
    return `${path} is of type ${value.constructor?.name}, which JSON cannot restore`;
  for (const key of isArray ? value.keys() : Object.keys(value)) {
    if (isArray && Reflect.get(value, key) === undefined) return `${path}[${key}] is undefined, and would arrive as null`;
    const found = changedPart(value[key], isArray ? `${path}[${key}]` : `${path}.${key}`, seen);
    if (found) return found;
  }
  return '';
}

/** Refuses such a result from edition 3 on. Earlier editions get one warning in flowcli dev. @param {unknown} value @param {string} step @param {import('./runner.cjs').Hello} hello */
function checkStepResult(value, step, hello) {
  const refuses = rulesOf(hello).refusesChangedSteps;
  const part = refuses || (hello.checked && !warned.has(step)) ? changedPart(value, 'result', new Set()) : '';
  if (!part) return;
  const message = `${part}; return plain JSON, or restore the value with the option returns, as in { returns: (text) => new Date(text) }`;
  if (refuses) throw new BadResult(message);
  warned.add(step);
  console.warn(`step ${step} would fail in edition 3: ${message}`);
}

module.exports = { checkStepResult };
