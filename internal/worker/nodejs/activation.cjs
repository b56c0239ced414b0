'use strict';
// Instances of actors, and the conversion between their properties and their stored state.

const { marked } = require('elasticcode/lib/arrays.cjs');
const { Directory, File } = require('elasticcode/lib/files.cjs');
const { BadResult, decode } = require('elasticcode/lib/values.cjs');
const { Aliases } = require('./aliases.cjs');
const { Originals, draft, hasStoredBlobs, send } = require('./stored.cjs');
const { Writes, declareMaps } = require('./writes.cjs');

const MAX_DEPTH = 2000; // decoding overflows the stack at a smaller depth than encoding does

/** Throws if a value would have another type after it is stored and loaded. @param {any} value @param {string} path */
function checkPlain(value, path, levels = MAX_DEPTH) {
  if (!levels) throw new BadResult(`state is nested too deeply to be loaded again (limit ${MAX_DEPTH} levels); store a chain of objects as an array`);
  if (Buffer.isBuffer(value) || marked.has(value) || value instanceof File || value instanceof Directory) return;
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== Array.prototype && prototype !== null)
    throw new BadResult(`${path} is of type ${value.constructor?.name}, which JSON cannot restore when the actor's state is loaded; use plain objects, arrays, strings and numbers, or start the property's name with _ or # so that it is not stored`);
  for (const name of Object.keys(value)) if (typeof value[name] === 'object' && value[name] !== null) checkPlain(value[name], `${path}.${name}`, levels - 1);
}

/** An instance of an actor. Its private properties last from call to call, and the public ones are reloaded. */
class Activation {
  /** @param {import('./runner.cjs').AnyRunner} runner @param {InstanceType<typeof import('./transaction.cjs').Transaction>} transaction */
  constructor(runner, transaction) {
    this.runner = runner;
    this.originals = new Originals();
    transaction.constructing = true;
    const began = performance.now();
    this.instance = new transaction.actor();
    this.loadTime = Math.floor(performance.now() - began) + 1; // milliseconds
    transaction.constructing = false;
    this.maps = declareMaps(this.instance);
    /** Those of the running method. @type {InstanceType<typeof Writes> | undefined} */
    this.writes = undefined;
    /** The properties that the constructor gives a value. @type {string[]} */
    this.preset = [];
    this.preset = this.names().filter((name) => this.instance[name] !== undefined);
    const encoded = this.encode();
    this.state = encoded.text;
    /** The JSON of the constructor's values. It is empty if they need stored blobs, and only a new instance then has them. */
    this.defaults = hasStoredBlobs(encoded) ? '' : encoded.text;
    /** Whether the stored state lacks a property that the constructor has set. */
    this.hasInitial = false;
    this.tag = '';
    this.hasBlobs = false;
    this.aliases = new Aliases(this.instance, this.values(), (value) => {
      const part = draft(runner, value, 'state');
      return hasStoredBlobs(part) ? '' : part.text;
    });
  }

  /** Returns the names of the properties that are stored. */
  names() {
    return Object.keys(this.instance).filter((name) => name[0] !== '_' && typeof this.instance[name] !== 'function');
  }

  values() {
    /** @type {Record<string, unknown>} */
    const state = {};
    for (const name of this.preset) state[name] = null; // a cleared property must not get its default back
    for (const name of this.names()) if (this.instance[name] !== undefined) state[name] = this.instance[name];
    return state;
  }

  encode(loaded = false) {
    const state = this.values();
    const encoded = draft(this.runner, state, 'state', this.originals, loaded); // first, since it rejects cycles
    checkPlain(state, 'this', loaded ? Infinity : MAX_DEPTH);
    return encoded;
  }

  /**
   * Lets a method use stored maps and notify. It precedes load().
   * @param {InstanceType<typeof import('./transaction.cjs').Transaction>} transaction @param {import('./writes.cjs').Context} context @param {string} tag
   */
  begin(transaction, context, tag) {
    this.writes = transaction.writes = new Writes(this.runner, this.instance, this.maps, context, tag);
  }

  /** Reports whether an instance that has been used can load a state. @param {Record<string, unknown>} [stored] */
  canLoad(stored = {}) {
    return this.defaults !== '' || this.preset.every((name) => Object.hasOwn(stored, name));
  }

  /**
   * Replaces the public properties with the stored state, and with the constructor's values for the rest.
   * @param {Record<string, unknown> | undefined} stored @param {InstanceType<typeof Originals>} originals
   */
  load(stored = {}, originals) {
    const { instance } = this;
    this.originals = originals;
    this.hasInitial = !this.preset.every((name) => Object.hasOwn(stored, name));
    const state = this.hasInitial ? { ...(this.defaults ? decode(this.defaults) : this.values()), ...stored } : stored;
    for (const name of this.names()) if (!Object.hasOwn(state, name)) delete instance[name];
    for (const [name, value] of Object.entries(state)) if (name[0] !== '_') Object.defineProperty(instance, name, { value: this.aliases.kept.get(name) ?? value, writable: true, enumerable: true, configurable: true });
    this.state = this.encode(true).text;
  }

  /**
   * Returns the new state and sends its new blobs, or returns "" if it is the one that was loaded.
   * @param {boolean} initial whether values from the constructor count as a change until they are stored
   */
  changed(initial) {
    const required = this.writes?.finish(checkPlain);
    this.writes = undefined;
    const state = this.encode();
    this.hasBlobs = hasStoredBlobs(state);
    this.aliases.update(this.values(), this.hasBlobs);
    const text = state.text === this.state && !required && !(initial && this.hasInitial) ? '' : send(this.runner, state);
    if (this.hasBlobs) for (const name of this.names()) delete this.instance[name]; // an idle instance must not use their memory
    return text;
  }
}

module.exports = { Activation };
