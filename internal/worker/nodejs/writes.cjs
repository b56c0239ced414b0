'use strict';
// The map writes and notifications of one run of a method.

const { StoredMap, names, owners } = require('elasticcode/lib/stored_map.cjs');
const { Unreadable } = require('elasticcode/lib/stored_names.cjs');
const { BadResult, decode, encode } = require('elasticcode/lib/values.cjs');
const { warn } = require('./inspection.cjs');
const { OpenMap, checkTotals } = require('./maps.cjs');
const pipe = require('./pipe.cjs');

/** @typedef {{kind: string, state?: Record<string, unknown>, maps?: {name: string, entries?: number}[]}} Context */

/** The stored data does not fit the class. */
class BadValue extends BadResult {
  type = 'bad_value';
  misfit = 'state';
}

/** Returns the names of a new instance's maps, and hides their properties from its state. @param {any} instance @param {import('elasticcode/lib/worker.cjs').MapOwner} owner */
function declareMaps(instance, owner) {
  const declared = Object.keys(instance).filter((name) => name[0] !== '_' && instance[name] instanceof StoredMap);
  for (const name of declared) {
    const map = instance[name];
    names.set(map, name);
    owners.set(map, owners.has(map) && owners.get(map) !== owner ? null : owner);
    const set = () => {
      throw new BadResult(`this.${name} is a StoredMap, so it cannot be replaced; set or delete its entries instead`);
    };
    Object.defineProperty(instance, name, { get: () => map, set, enumerable: false, configurable: false });
  }
  return declared;
}

class Writes {
  /** @type {Record<string, InstanceType<typeof OpenMap>>} */
  maps = Object.create(null);
  /** The JSON of each map's writes, once the method has returned. @type {Record<string, string[]>} */
  written = Object.create(null);
  /** @type {string[]} */
  notifications = [];
  size = 0;
  /** Settles after the last read. @type {Promise<unknown> | undefined} */
  reading;
  /** The map of each read in flight. @type {string[]} */
  pending = [];

  /** @param {import('./call.cjs').AnyCall} call @param {any} instance @param {string[]} declared @param {Context} context @param {string} tag @param {import('elasticcode/lib/registry.cjs').Layout} [layout] */
  constructor(call, instance, declared, { kind, state = {}, maps = [] }, tag, layout) {
    this.layout = layout;
    this.call = call;
    this.instance = instance;
    this.declared = declared;
    this.stored = maps;
    this.tag = tag;
    this.durable = kind !== 'method' && kind !== 'readonly_method';
    const name = declared.find((each) => Object.hasOwn(state, this.storedName(each)));
    if (name) throw new BadValue(`this.${name} is declared as a StoredMap, but is stored as an ordinary property; copy it to a map with a new name (the state is kept)`);
    this.checkNotMaps();
  }

  /** @param {string} name */
  storedName(name) {
    return this.layout?.stored(name) ?? name;
  }

  checkNotMaps() {
    for (const { name, entries } of this.stored) {
      if (!entries || this.declared.some((each) => this.storedName(each) === name)) continue;
      if (this.declared.includes(name))
        throw new Unreadable(`this.${name} has the stored name ${this.storedName(name)}, but the map ${name} has entries too; declare both maps, and move the entries in a method`);
      if (Object.getOwnPropertyNames(this.instance).some((each) => this.storedName(each) === name))
        throw new BadValue(`this.${name} is stored as a StoredMap, but is now an ordinary property; copy it to a property with a new name (the map is kept)`);
    }
  }

  /** @param {string} name */
  open(name) {
    if (this.durable) throw new BadResult(`a @durable method cannot use the StoredMap ${name}; use it in a method that is not durable`);
    return (this.maps[name] ??= new OpenMap(name, (query) => this.read(name, encode({ tag: this.tag, ...query, map: this.storedName(name) }, 'a key', Infinity))));
  }

  /** Sends a read after the earlier ones, and returns its page. @param {string} name @param {string} query */
  read(name, query) {
    const { call } = this;
    this.pending.push(name);
    const page = Promise.resolve(this.reading).then(async () => {
      if (!call.fail) throw new Error('a StoredMap cannot be read after the method has ended; await each read');
      call.throwIfInterrupted();
      pipe.writeMapRead(call.seq, query);
      const text = await call.response();
      call.throwIfInterrupted();
      const received = decode(text);
      if (received.error) throw new BadResult(received.error);
      return received;
    });
    const done = () => this.pending.shift();
    this.reading = page.then(done, done); // the caller gets the error
    return page;
  }

  hasRead() {
    return Object.values(this.maps).some((map) => map.wasRead);
  }

  /** Delays a method's result until its map operations have ended, so that it commits all its work or none. @param {any} result */
  settle(result) {
    if (typeof result?.then !== 'function' && !this.hasRead()) return result;
    return Promise.resolve(result).then(async (value) => {
      await new Promise(process.nextTick); // this follows all promise callbacks that are due
      if (!this.hasRead()) return value;
      do {
        if (this.pending.length) warn(`a method returned while it was still reading ${this.instance.constructor.name}.${this.pending[0]}; await each get(), has() and range()`);
        await this.reading;
        await new Promise(setImmediate); // by then, an unhandled rejection has failed the call
      } while (this.pending.length);
      return value;
    });
  }

  /** Watches the values that the instance may still use after finish(). @param {InstanceType<typeof import('./detached.cjs').Detached>} detached */
  detach(detached) {
    for (const name in this.maps) this.maps[name].detach(detached);
  }

  /** @param {unknown} value */
  notify(value) {
    const text = encode(value, 'the notification', Infinity);
    checkTotals(this.notifications.push(text), (this.size += Buffer.byteLength(text)));
  }

  /** Encodes the writes of a method that has returned, and reports whether its state must be sent with them. @param {(value: any, path: string) => void} check */
  finish(check) {
    this.checkNotMaps();
    let count = 0;
    for (const name in this.maps)
      for (const { json, size } of this.maps[name].writes(check)) {
        (this.written[name] ??= []).push(json);
        this.size += size;
        count++;
      }
    checkTotals(this.notifications.length + count, this.size);
    return count > 0 || (this.notifications.length > 0 && !this.tag);
  }

  /** Returns the members of the changes frame. @param {boolean} hasState */
  members(hasState) {
    const members = this.notifications.length ? [`"notifications":[${this.notifications}]`] : [];
    const listed = hasState && !this.durable ? this.declared.filter((name) => this.written[name] || !this.stored.some((each) => each.name === this.storedName(name))) : [];
    if (listed.length) members.push(`"maps":{${listed.map((name) => `${JSON.stringify(this.storedName(name))}:[${this.written[name] ?? ''}]`)}}`);
    return members;
  }
}

module.exports = { Writes, declareMaps };
