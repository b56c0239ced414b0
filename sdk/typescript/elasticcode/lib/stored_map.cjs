'use strict';
// The public type of an actor's stored maps. index.d.ts documents it, and the worker implements it.

const { checkOptions } = require('./request.cjs');
const worker = require('./worker.cjs');

/** The property that each map belongs to. @type {WeakMap<StoredMap, string>} */
const names = new WeakMap();

/** @param {StoredMap} map */
function open(map) {
  const [scope, name] = [worker.scope(), names.get(map)];
  if (!scope || !name) throw new TypeError('a StoredMap works only in a method of an actor, and must be a public field of its class, as in `scores = new StoredMap()`');
  return scope.openMap(name);
}

class StoredMap {
  /** @param {unknown} key */
  async get(key) {
    return open(this).get(key);
  }

  /** @param {unknown} key */
  async has(key) {
    return (await this.get(key)) !== undefined;
  }

  /** @param {unknown} key @param {unknown} value */
  set(key, value) {
    open(this).write(key, value ?? null);
  }

  /** @param {unknown} key */
  delete(key) {
    open(this).write(key, undefined);
  }

  /** @param {{start?: unknown, stop?: unknown, reverse?: boolean, limit?: number}} options */
  range(options = {}) {
    const { start, stop, reverse, limit = Infinity } = checkOptions(options, ['start', 'stop', 'reverse', 'limit']);
    if (limit !== Infinity && !(Number.isInteger(limit) && limit >= 0)) throw new RangeError('the option "limit" must be an integer that is not negative');
    const entries = open(this).range(start, stop, Boolean(reverse), limit);
    const collect = async () => {
      const all = [];
      for await (const entry of entries) all.push(entry);
      return all;
    };
    /** @type {Promise<unknown[]> | undefined} */
    let all;
    return { [Symbol.asyncIterator]: () => entries, then: (/** @type {any} */ resolve, /** @type {any} */ reject) => (all ??= collect()).then(resolve, reject) };
  }

  toJSON() {
    throw new TypeError('a StoredMap must be a field that the constructor sets; to return its entries, use await range()');
  }
}

module.exports = { StoredMap, names };
