'use strict';
// Validation with Standard Schemas, https://standardschema.dev.

const MAX_ISSUES = 10; // in one message

/** @typedef {{value?: unknown, issues?: readonly {message: string, path?: readonly any[]}[]}} Result */

/** @param {any} value */
const isSchema = (value) => typeof value?.['~standard']?.validate === 'function';

/** Returns the value of a result, or throws an error that names its invalid fields. @param {Result} result @param {(message: string) => Error} errorOf */
function valueOf({ value, issues }, errorOf) {
  if (!issues) return value;
  const texts = issues.slice(0, MAX_ISSUES).map(({ path, message }) => (path?.length ? `${path.map((part) => String(part?.key ?? part)).join('.')}: ${message}` : message));
  if (issues.length > MAX_ISSUES) texts.push(`and ${issues.length - MAX_ISSUES} more`);
  throw errorOf(texts.join('; '));
}

/** Returns a checked and converted value, or a promise of it if the schema is asynchronous. @param {any} schema @param {unknown} value @param {(message: string) => Error} errorOf */
function validate(schema, value, errorOf) {
  const result = schema['~standard'].validate(value);
  return typeof result.then === 'function' ? result.then((/** @type {Result} */ settled) => valueOf(settled, errorOf)) : valueOf(result, errorOf);
}

/** Works like validate, but refuses an asynchronous schema. @param {any} schema @param {unknown} value @param {(message: string) => Error} errorOf */
function validateNow(schema, value, errorOf) {
  const result = schema['~standard'].validate(value);
  if (typeof result.then !== 'function') return valueOf(result, errorOf);
  result.then(undefined, () => {}); // nothing awaits it
  throw errorOf("the schema is asynchronous or has thrown, but only a task's schema may be asynchronous");
}

module.exports = { isSchema, validate, validateNow };
