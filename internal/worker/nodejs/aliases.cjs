'use strict';
// Finds the private properties of an actor that refer into its state. Each call replaces the public objects, so a write
// through such an alias would otherwise be lost. Fields that start with # cannot be inspected.

const { isProxy } = require('node:util').types;
const { BadResult } = require('elasticcode/lib/values.cjs');

const MAX_SEARCH = 1000; // private objects, divided among the properties

/** @typedef {Record<string, unknown>} State */

/** @param {unknown} value @returns {value is object} */
const isContainer = (value) => typeof value === 'object' && value !== null && !ArrayBuffer.isView(value) && !isProxy(value);

/** The first keys of large objects. Listing any of an object's keys costs as much as listing all. @type {WeakMap<object, string[]>} */
const firstKeys = new WeakMap();

/** Returns the values in an object, without running its getters. @param {object} value @returns {Iterator<unknown>} */
function partsOf(value) {
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) return value.values();
  let keys = firstKeys.get(value);
  if (!keys || !Object.hasOwn(value, keys[0])) keys = Object.keys(value);
  if (keys.length > MAX_SEARCH) firstKeys.set(value, (keys = keys.slice(0, MAX_SEARCH)));
  return keys.map((key) => Object.getOwnPropertyDescriptor(value, key)?.value).values();
}

/** Returns objects that private properties refer to, each with the property's name. @param {State} instance */
function privateObjects(instance) {
  const roots = Object.keys(instance).filter((name) => name[0] === '_' && isContainer(instance[name]));
  /** @type {Map<object, string>} */
  const found = new Map();
  for (const name of roots) {
    /** The search is depth-first, because the first entry of an index is enough. @type {Iterator<unknown>[]} */
    const path = [[instance[name]].values()];
    for (let left = MAX_SEARCH / roots.length; left > 0 && path.length; ) {
      const { done, value } = path[path.length - 1].next();
      if (done) path.pop();
      else left--;
      if (!isContainer(value) || value === instance || found.has(value)) continue;
      found.set(value, name);
      path.push(partsOf(value));
    }
  }
  return found;
}

/** Returns the properties of a state that have an alias, each with the name of a private property. @param {State} instance @param {State} state */
function find(instance, state) {
  /** @type {Map<string, string>} */
  const aliases = new Map();
  const objects = Object.values(state).some(isContainer) ? privateObjects(instance) : undefined;
  if (!objects?.size) return aliases;
  for (const [name, root] of Object.entries(state)) {
    const todo = new Set([root].filter(isContainer));
    for (const value of todo) {
      const alias = objects.get(value);
      if (alias) {
        aliases.set(name, alias);
        break;
      }
      for (const part of Object.values(value)) if (isContainer(part)) todo.add(part);
    }
  }
  return aliases;
}

/** The aliases of one instance. */
class Aliases {
  /** The public objects that the next call must reuse. @type {Map<string, unknown>} */
  kept = new Map();

  /** @param {State} instance @param {State} defaults @param {(value: unknown) => string} json returns "" for a value with stored blobs, which each call loads again */
  constructor(instance, defaults, json) {
    this.instance = instance;
    this.json = json;
    /** The stored state replaces the constructor's objects, so those must never change. */
    this.replaced = [...find(instance, defaults)].map(([name, alias]) => ({ name, alias, value: defaults[name], text: json(defaults[name]) })).filter(({ text }) => text);
  }

  /** Is called after a method. Throws if one of its writes would be lost. @param {State} state @param {boolean} hasBlobs */
  update(state, hasBlobs) {
    const aliases = find(this.instance, state);
    this.kept.clear();
    for (const name of aliases.keys()) if (!hasBlobs || this.json(state[name])) this.kept.set(name, state[name]);
    this.replaced = this.replaced.filter(({ name, alias, value, text }) => {
      const now = this.json(value);
      if (now !== text && aliases.get(name) !== alias && now !== this.json(state[name]))
        throw new BadResult(`the method changed this.${alias}, which the constructor linked to this.${name}; the stored state replaces this.${name} after the constructor, so the change would be lost; set this.${alias} in a method instead`);
      return now === text; // otherwise the method has copied the change into the state
    });
  }
}

module.exports = { Aliases };
