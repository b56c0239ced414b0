'use strict';
// Finds out whether an actor or its module uses an object of the state.

const { isProxy, isModuleNamespaceObject } = require('node:util').types;

const MAX_OBJECTS = 20_000;
const MAX_FUNCTIONS = 32; // whose scopes are read for one class
const HANDOVER = 'elasticcode.inspected';

/** @param {unknown} value @returns {value is Record<string, any>} */
const isObject = (value) => typeof value === 'object' && value !== null;

/** Returns the values in an object, without running its getters. @param {any} value @returns {Iterable<unknown>} */
function valuesIn(value) {
  if (isProxy(value) || ArrayBuffer.isView(value)) return [];
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) return value.values();
  return Object.keys(value).slice(0, MAX_OBJECTS).map((key) => Object.getOwnPropertyDescriptor(value, key)?.value);
}

/** Returns an object and those that it leads to, up to a limit. @param {object} root @param {(value: any) => Iterable<unknown>} inside */
function reachable(root, inside = valuesIn, limit = Infinity) {
  const found = new Set([root]);
  for (const value of found) {
    let room = (limit - found.size) / 2; // one large table must not hide the others
    if (room < 1) break;
    for (const inner of inside(value)) {
      if (isObject(inner) || typeof inner === 'function') found.add(inner);
      if (--room < 1) break;
    }
  }
  return found;
}

/** Returns objects that private properties lead to, each with a property's name. It cannot see into closures or # fields. @param {any} instance */
function privateObjects(instance, limit = MAX_OBJECTS) {
  const inside = (/** @type {unknown} */ value) => (value === instance ? [] : valuesIn(value));
  /** @type {Map<object, string>} */
  const found = new Map();
  for (const name of Object.keys(instance)) if (name[0] === '_' && isObject(instance[name])) for (const value of reachable(instance[name], inside, limit)) found.set(value, name);
  return found;
}

/**
 * Returns the values of the variables that a function can see. Only the inspector reveals those of a module. This session opens
 * no port, and responds synchronously (https://nodejs.org/api/inspector.html#sessionconnect).
 * @param {Function} code @returns {unknown[]}
 */
function variablesOf(code) {
  const session = new (require('node:inspector').Session)();
  const post = (/** @type {string} */ method, /** @type {object} */ parameters) => {
    /** @type {any} */
    let response;
    session.post(method, parameters, (_, result) => (response = result));
    return response;
  };
  /** @type {{code: Function, scopes: {description: string, object: object}[]}} */
  const handover = { code, scopes: [] };
  Reflect.set(globalThis, HANDOVER, handover);
  session.connect();
  try {
    const { objectId } = post('Runtime.evaluate', { expression: `globalThis["${HANDOVER}"].code` }).result;
    const scopes = post('Runtime.getProperties', { objectId, ownProperties: true }).internalProperties?.find((/** @type {any} */ each) => each.name === '[[Scopes]]');
    if (scopes) post('Runtime.callFunctionOn', { objectId: scopes.value.objectId, functionDeclaration: `function () { globalThis["${HANDOVER}"].scopes = Array.from(this) }` });
    return handover.scopes.filter(({ description }) => description !== 'Global').flatMap(({ object }) => [...valuesIn(object)]);
  } finally {
    session.disconnect();
    Reflect.deleteProperty(globalThis, HANDOVER);
  }
}

/** @type {WeakMap<Function, unknown[]>} */
const knownVariables = new WeakMap();

/** Returns the constants and cached values of a class's module, and of the modules whose functions it imports. @param {Function} actor */
function moduleObjects(actor) {
  const library = new Set(valuesIn(require('elasticcode')));
  let functions = 0;
  knownVariables.delete(actor); // its module may have assigned a variable
  /** @param {any} value */
  const inside = (value) => {
    try {
      if (isProxy(value) || library.has(value)) return [];
      if (typeof value !== 'function') return isModuleNamespaceObject(value) || [Object, Array, Map, Set, undefined].includes(Object.getPrototypeOf(value)?.constructor) ? valuesIn(value) : [];
      if (++functions > MAX_FUNCTIONS) return [];
      if (!knownVariables.has(value)) knownVariables.set(value, variablesOf(value));
      return [Object.getPrototypeOf(value), ...valuesIn(value), ...(knownVariables.get(value) ?? [])];
    } catch {
      return []; // Node.js was built without the inspector, or a variable is not initialized yet
    }
  };
  return new WeakSet(reachable(actor, inside, MAX_OBJECTS));
}

module.exports = { isObject, moduleObjects, privateObjects, reachable };
