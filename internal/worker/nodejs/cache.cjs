'use strict';

const MAX_ENTRIES = 4096;

/** Idle instances. An instance is removed while it runs, and the one that was idle longest is evicted. @template T */
class Cache {
  /** @type {Map<string, T>} */
  #entries = new Map();

  /** @param {string} key */
  take(key) {
    const value = this.#entries.get(key);
    this.#entries.delete(key);
    return value;
  }

  get size() {
    return this.#entries.size;
  }

  /** Returns a value without removing it. @param {string} key */
  peek(key) {
    return this.#entries.get(key);
  }

  /** @param {number} count */
  dropOldest(count) {
    for (; count > 0; count--) this.#entries.delete(/** @type {string} */ (this.#entries.keys().next().value));
  }

  /** @param {string} key @param {T} value */
  put(key, value) {
    this.#entries.set(key, value);
    this.dropOldest(this.size - MAX_ENTRIES);
  }
}

module.exports = { Cache };
