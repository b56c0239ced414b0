'use strict';
// One stored map during one run of a method. docs/internals/worker-protocol.md specifies the rules.

const { BadResult, decode, encode } = require('elasticcode/lib/values.cjs');
const { MAX_WATCHED } = require('./detached.cjs');
const { collect } = require('./memory.cjs');
const { isObject, reachable } = require('./owners.cjs');

// These limits are those of messages/stored_map.go and messages/mapkey.
const [MAX_KEY, MAX_ELEMENTS, MAX_VALUE, MAX_PAGE] = [512, 16, 64 << 10, 1000];
const [MAX_WRITES, MAX_WRITE_BYTES] = [4096, 256 << 10];
const FIRST_PAGE = 100; // an iteration without a limit often stops early
const SWEEP_BYTES = 1 << 20; // of fetched entries, after which the unused ones are dropped
const ENTRY_BYTES = 200; // counted for each entry besides its JSON

/**
 * @typedef {{order: string, json: string, size: number}} Key order is a string that sorts like the key
 * @typedef {{key: Key, value: unknown, original?: string, text?: string, weak?: WeakRef<Entry>}} Entry original is the JSON of a fetched value that can change in place, and text its final JSON
 * @typedef {(query: object) => Promise<{entries?: [unknown, unknown][], more: boolean}>} Read
 */

/** @param {number} writes */
function checkTotals(writes, size = 0) {
  if (writes > MAX_WRITES) throw new BadResult(`the method has ${writes} map writes and notifications (limit ${MAX_WRITES}); divide them among several calls`);
  if (size > MAX_WRITE_BYTES) throw new BadResult(`the method's map writes and notifications are too large: ${size} bytes (limit ${MAX_WRITE_BYTES}); divide them among several calls`);
}

/** @param {any} value @returns {Key} */
function elementOf(value) {
  if (typeof value === 'string') {
    if (/\p{Cs}/u.test(value)) throw new BadResult('a key of a StoredMap cannot contain a lone surrogate');
    return { order: `s${Buffer.from(value).toString('hex')} `, json: JSON.stringify(value), size: Buffer.byteLength(value) };
  }
  if (Number.isSafeInteger(value) || (typeof value === 'bigint' && BigInt.asIntN(64, value) === value))
    return { order: `i${(BigInt(value) + 2n ** 63n).toString(16).padStart(16, '0')}`, json: String(value), size: 8 };
  throw new BadResult(`a key of a StoredMap must be a string, a 64-bit integer or an array of them, but contains ${String(value).slice(0, 60)}`);
}

/** @param {unknown} value @returns {Key} */
function keyOf(value) {
  const elements = Array.from(Array.isArray(value) ? value : [value], elementOf);
  const size = elements.reduce((sum, each) => sum + each.size, 0);
  if (elements.length > MAX_ELEMENTS) throw new BadResult(`a key of a StoredMap has too many elements: ${elements.length} (limit ${MAX_ELEMENTS})`);
  if (size > MAX_KEY) throw new BadResult(`a key of a StoredMap is too large: ${size} bytes (limit ${MAX_KEY})`);
  return Array.isArray(value) ? { order: `t${elements.map((each) => each.order).join('')}`, json: `[${elements.map((each) => each.json)}]`, size } : elements[0];
}

/** @param {Entry} entry */
const sizeOf = ({ value, original }) => ENTRY_BYTES + (original ?? (typeof value === 'string' ? value : '')).length;

/** @param {Entry} entry */
function isUnchanged({ value, original }) {
  try {
    return original === undefined || encode(value, '', Infinity) === original;
  } catch {
    return false; // the method may still correct the value
  }
}

class OpenMap {
  /** What the method has fetched or written, by the key's order. @type {Map<string, Entry>} */
  entries = new Map();
  /** @type {Map<string, Key>} */
  written = new Map();
  wasRead = false;
  #size = 0;
  #sweepAt = SWEEP_BYTES;
  #read;
  /** Keeps an entry alive for as long as any part of its value is. @type {WeakMap<object, Entry[]> | undefined} */
  #owners;

  /** @param {string} name @param {Read} read */
  constructor(name, read) {
    this.name = name;
    this.#read = read;
  }

  /** Fetches a page. In between, it drops the entries that the method has not changed and no longer refers to. @type {Read} */
  async read(query) {
    // A collection takes longer in a large heap, so it must also free more there.
    if (this.#size <= this.#sweepAt || this.#size < process.memoryUsage().heapUsed / 32) return this.#read(query);
    this.#size = 0;
    // A WeakRef is strong until the event loop's next turn, so it must be created before the wait.
    for (const entry of this.entries.values()) entry.weak ??= new WeakRef(entry);
    const page = await this.#read(query);
    const released = this.#release();
    collect();
    this.#restore(released);
    return page;
  }

  #release() {
    const owners = (this.#owners = new WeakMap());
    const released = [];
    for (const [order, entry] of this.entries) {
      if (!entry.weak || this.written.has(order) || !isUnchanged(entry)) continue;
      if (isObject(entry.value))
        for (const part of reachable(entry.value)) {
          const key = ArrayBuffer.isView(part) ? part.buffer : part;
          owners.set(key, [...(owners.get(key) ?? []), entry]);
        }
      this.entries.delete(order);
      released.push(entry.weak);
    }
    return released;
  }

  /** @param {WeakRef<Entry>[]} candidates */
  #restore(candidates) {
    for (const candidate of candidates) {
      const entry = candidate.deref();
      if (entry) this.entries.set(entry.key.order, entry);
    }
    this.#owners = undefined;
    this.#sweepAt = SWEEP_BYTES;
    for (const entry of this.entries.values()) this.#sweepAt += sizeOf(entry);
  }

  /** @param {unknown} given */
  async get(given) {
    this.wasRead = true;
    const key = keyOf(given);
    if (!this.entries.has(key.order)) {
      const { entries } = await this.read({ map: this.name, key: given });
      const stored = entries?.[0][1];
      if (this.written.has(key.order)) return stored; // that write is later than this read
      this.remember(key, stored);
    }
    return this.entries.get(key.order)?.value;
  }

  /** @param {Key} key @param {unknown} value */
  remember(key, value) {
    if (this.entries.has(key.order)) return;
    const entry = { key, value, original: isObject(value) ? encode(value, this.name, Infinity) : undefined };
    this.entries.set(key.order, entry);
    this.#size += sizeOf(entry);
  }

  /** @param {unknown} given @param {unknown} value */
  write(given, value) {
    const key = keyOf(given);
    this.entries.set(key.order, { key, value });
    checkTotals(this.written.set(key.order, key).size);
  }

  /** @param {unknown} start @param {unknown} stop @param {boolean} reverse @param {number} limit */
  range(start, stop, reverse, limit) {
    this.wasRead = true;
    const [low = '', high = 'z'] = [start, stop].map((bound) => (bound === undefined ? undefined : keyOf(bound).order));
    const own = [...this.written.values()].filter(({ order }) => low <= order && order < high);
    const query = { map: this.name, start, stop, reverse, limit: Math.min((limit === Infinity ? FIRST_PAGE : limit) + own.length, MAX_PAGE) };
    return this.current(this.merged(query, own), limit);
  }

  /** Yields the stored entries and the keys that the method has written, in order. @param {{reverse: boolean, limit: number, after?: unknown}} query @param {Key[]} own @returns {AsyncGenerator<[Key, unknown?]>} */
  async *merged(query, own) {
    const precedes = (/** @type {Key} */ a, /** @type {Key} */ b) => (query.reverse ? a.order > b.order : a.order < b.order);
    own.sort((a, b) => (precedes(a, b) ? -1 : 1));
    let next = 0;
    for (let more = true; more; query.limit = MAX_PAGE) {
      const page = await this.read(query);
      for (const [stored, value] of page.entries ?? []) {
        const key = keyOf((query.after = stored));
        while (next < own.length && precedes(own[next], key)) yield [own[next++]];
        if (own[next]?.order === key.order) next++;
        yield [key, value];
      }
      more = page.more;
    }
    for (const key of own.slice(next)) yield [key];
  }

  /** @param {AsyncGenerator<[Key, unknown?]>} entries @param {number} limit */
  async *current(entries, limit) {
    if (!limit) return;
    for await (const [key, stored] of entries) {
      if (stored && typeof stored === 'object') this.remember(key, stored);
      const { value } = this.entries.get(key.order) ?? { value: stored };
      if (value === undefined) continue;
      yield [decode(key.json, false), value];
      if (!--limit) return;
    }
  }

  /** Watches the values after the method, because later changes to them are not stored. @param {InstanceType<typeof import('./detached.cjs').Detached>} detached */
  detach(detached) {
    const { name } = this;
    if (this.written.size) detached.forget(new Set([...this.written.keys()].map((order) => `${name} ${order}`)));
    for (const { key, value, text } of [...this.entries.values()].slice(-MAX_WATCHED)) if (text && isObject(value)) detached.addEntry(name, `${name} ${key.order}`, value, text);
  }

  /** Yields the JSON and the size of each write. @param {(value: any, path: string) => void} check rejects an object that would not be loaded as it is */
  *writes(check) {
    for (const entry of this.entries.values()) {
      const { key, value, original } = entry;
      if (original === undefined && !this.written.has(key.order)) continue;
      const place = `this.${this.name}[${key.json.slice(0, 60)}]`;
      const text = value === undefined ? '' : encode(value, place, MAX_VALUE);
      entry.text = text;
      if (text === original) continue;
      if (value && typeof value === 'object') check(value, place);
      yield { json: text ? `[${key.json},${text}]` : `[${key.json}]`, size: key.size + Buffer.byteLength(text) };
    }
  }
}

module.exports = { OpenMap, checkTotals };
