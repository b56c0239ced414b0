'use strict';
// Converts errors to failures.

const { inspect } = require('node:util');
const { RemoteError } = require('elasticcode/lib/errors.cjs');

const MAX_MESSAGE = 4096;
const MAX_ATTRIBUTES = 4096; // bytes of JSON, as in messages/failure.go
const MAX_CAUSES = 3;
const MAX_CAUSE_MESSAGE = 512; // so that all details fit MaxErrorDetails of package messages

/** Formats a thrown value that is not an Error. @param {unknown} thrown */
const shown = (thrown) => (typeof thrown === 'object' ? inspect(thrown, { breakLength: Infinity }) : String(thrown));

/** Encodes a string, and cuts out its middle if it exceeds the limit. @param {string} text @param {number} bound */
function bounded(text, bound) {
  const data = Buffer.from(text);
  if (data.length <= bound) return data;
  const note = Buffer.from('\n... cut ...\n');
  const head = bound >> 2;
  const keep = (/** @type {Buffer} */ part) => Buffer.from(part.toString().replaceAll('\uFFFD', ''));
  return Buffer.concat([keep(data.subarray(0, head)), note, keep(data.subarray(data.length - (bound - head - note.length)))]);
}

/** Returns the names of an error's class and its bases, nearest first. @param {unknown} error */
function classes(error) {
  // The failure of another call keeps its type, as in Python.
  if (error instanceof RemoteError && error.constructor === RemoteError && error.bases.length) return [error.type, ...error.bases];
  /** @type {string[]} */
  const names = [];
  for (let p = error; p instanceof Error && p !== Error.prototype && names.length < 16; p = Object.getPrototypeOf(p)) {
    const name = Object.hasOwn(p, 'constructor') ? p.constructor.name : '';
    if (name && !names.includes(name)) names.push(name);
  }
  return names.length ? [...names, ...(names.includes('Error') ? [] : ['Error'])] : [error instanceof Error ? 'Error' : 'thrown'];
}

/** Returns the classes, followed by the error's name if that is none of them. Callers and noRetry match them all. @param {unknown} error */
function matches(error) {
  const names = classes(error);
  const { name } = attributes(error);
  const isOwn = typeof name === 'string' && !(error instanceof RemoteError); // an attribute of a Python exception is no class
  return isOwn && /^.{1,200}$/.test(name) && !names.includes(name) ? [...names.slice(0, 16), name] : names;
}

/** Returns as many of an error's public scalar properties as fit. It evaluates no getters except code and name. @param {any} error @returns {Record<string, unknown>} */
function attributes(error) {
  if (error instanceof RemoteError) return error.attributes;
  if (!(error instanceof Error)) return {};
  /** @type {Record<string, unknown>} */
  const kept = {};
  try {
    const own = Object.keys(error).map((key) => [key, Object.getOwnPropertyDescriptor(error, key)?.value]);
    for (const [key, value] of [['code', Reflect.get(error, 'code')], ['name', classes(error).includes(error.name) ? undefined : error.name], ...own]) {
      const isScalar = value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value);
      if (isScalar && !/^(_|message$|stack$)/.test(key) && Buffer.byteLength(JSON.stringify({ ...kept, [key]: value })) <= MAX_ATTRIBUTES) kept[key] = value;
    }
  } catch {
    // A getter has thrown. The failure is complete without its attributes.
  }
  return kept;
}

/** Returns an error's attributes and cause, as members of a Failure. @param {unknown} error @returns {import('elasticcode/lib/errors.cjs').Failure} */
function details(error, causes = MAX_CAUSES) {
  try {
    const text = JSON.stringify(attributes(error));
    const own = misfits.has(Object(error)) ? { misfit: 'arguments' } : text === '{}' ? {} : { attributes: text };
    const cause = causes && error instanceof Error && error.cause;
    if (!(cause instanceof Error)) return own;
    const [type, ...bases] = matches(cause);
    return { ...own, cause: { type, bases, message: String(bounded(String(cause.message), MAX_CAUSE_MESSAGE)), ...details(cause, causes - 1) } };
  } catch {
    return {}; // as in attributes
  }
}

/** Returns the stack frames of user code, and the error's cause. @param {unknown} error @returns {string} */
function trace(error) {
  if (!(error instanceof Error)) return shown(error);
  const lines = String(error.stack ?? error).split('\n').filter((line) => !/^\s+at\b.*(\(|\s|file:\/\/)(node:|.*[\\/]runner-[0-9a-f]{12}[\\/])/.test(line));
  return lines.join('\n') + (error.cause === undefined ? '' : `\ncaused by ${trace(error.cause)}`);
}

/** Returns the classes, message and traceback for a response. @param {unknown} error @param {number} most of the traceback */
function failure(error, most) {
  let message = '';
  let stack = '';
  try {
    message = error instanceof Error ? String(error.message) : shown(error);
    stack = trace(error);
  } catch {
    message ||= 'cannot format the error message';
  }
  return [Buffer.from(matches(error).join('\n')), bounded(message, MAX_MESSAGE), bounded(stack, most)];
}

/** The errors of badArguments. */
const misfits = new WeakSet();

/** Returns the error for arguments that do not match a function's parameters. @param {string} message */
function badArguments(message) {
  const error = new TypeError(message);
  misfits.add(error);
  return error;
}

module.exports = { badArguments, bounded, details, failure };
