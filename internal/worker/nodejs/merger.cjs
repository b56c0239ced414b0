'use strict';
// Keeps an instance's objects from one method to the next. A method must see the values that a new instance would load,
// so the kept objects are made equal to the decoded state.

const { isProxy } = require('node:util').types;
const { serialize } = require('elasticcode/lib/arrays.cjs');
const { isObject } = require('./owners.cjs');

/** @type {(this: object, key: string) => unknown} */
const getterOf = Reflect.get(Object.prototype, '__lookupGetter__');

/** Unlike an assignment, this also works for the key __proto__. @param {object} target @param {string} key @param {unknown} value */
const define = (target, key, value) => Reflect.defineProperty(target, key, { value, writable: true, enumerable: true, configurable: true });

/** @param {object} value */
const isPlain = (value) => Array.isArray(value) || (Object.getPrototypeOf(value) ?? Object.prototype) === Object.prototype;

/** @param {any} a @param {any} b */
function haveSameBytes(a, b) {
  const [first, second] = [a, b].map((each) => serialize(each).chunks);
  return first.length === second.length && first.every((chunk, i) => chunk.equals(second[i]));
}

/** Reports whether a value has the data of a decoded one. @param {any} value @param {any} decoded @returns {boolean} */
function isEqual(value, decoded) {
  if (!isObject(decoded) || !isObject(value)) return Object.is(value, decoded);
  if (Array.isArray(decoded)) return Array.isArray(value) && value.length === decoded.length && decoded.every((item, i) => isEqual(value[i], item));
  if (!isPlain(decoded)) return ArrayBuffer.isView(decoded) && ArrayBuffer.isView(value) && haveSameBytes(value, decoded);
  const keys = Object.keys(value);
  let i = 0;
  for (const key in decoded) if (keys[i++] !== key || !isEqual(value[key], decoded[key])) return false;
  return i === keys.length;
}

/** Makes objects equal to their decoded values, and uses each object only once. */
class Merger {
  /** @type {Set<object>} */
  #taken = new Set();
  /** The objects that could not be kept. @type {object[]} */
  replaced = [];
  hasRepeats = false;

  /** @param {(value: object) => boolean} isShared reports whether other actors can reach an object */
  constructor(isShared) {
    this.isShared = isShared;
  }

  /** @param {any} kept @param {any} fresh @returns {any} */
  merge(kept, fresh) {
    if (!isObject(kept) || !isObject(fresh)) return fresh;
    const isArray = Boolean(Array.isArray(fresh));
    if (!isArray && !isPlain(fresh) && !ArrayBuffer.isView(fresh)) return fresh; // a file belongs to one call
    if (this.#taken.size === this.#taken.add(kept).size) {
      this.hasRepeats ||= isPlain(kept) && !Object.isFrozen(kept);
      return fresh;
    }
    if (this.isShared(kept)) return this.#replace(kept, fresh);
    if (ArrayBuffer.isView(fresh)) return isEqual(kept, fresh) ? kept : fresh;
    if (Array.isArray(kept) !== isArray || !isPlain(kept)) return fresh;
    const [keys, wanted] = [Object.keys(kept), Object.keys(fresh)];
    let isSame = keys.length === wanted.length && (!isArray || kept.length === fresh.length);
    for (let i = 0; i < wanted.length; i++) {
      const key = wanted[i];
      const inner = kept[key];
      if (typeof inner === 'object' && (keys[i] === key || Object.hasOwn(kept, key))) fresh[key] = this.merge(inner, fresh[key]);
      isSame &&= keys[i] === key && Object.is(inner, fresh[key]) && (isArray || !getterOf.call(kept, key));
    }
    if (!Object.isExtensible(kept) || isProxy(kept)) return this.#replace(kept, fresh);
    if (!Object.getPrototypeOf(kept)) Object.setPrototypeOf(kept, Object.prototype);
    if (isSame) return kept;
    if (isArray) kept.length = 0;
    const isRewritten = Object.keys(kept).every((key) => Reflect.deleteProperty(kept, key)) && wanted.every((key) => define(kept, key, fresh[key]));
    return isRewritten ? kept : this.#replace(kept, fresh);
  }

  /** @param {object} kept @param {object} fresh */
  #replace(kept, fresh) {
    if (this.isShared(kept) || !Object.isFrozen(kept)) this.replaced.push(kept);
    return fresh;
  }
}

module.exports = { Merger, define, isEqual, isPlain };
