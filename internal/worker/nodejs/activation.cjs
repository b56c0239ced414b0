'use strict';
// Instances of actors, and the conversion between their properties and their stored state.

const { marked } = require('elasticcode/lib/arrays.cjs');
const { File } = require('elasticcode/lib/files.cjs');
const { BadResult, decode } = require('elasticcode/lib/values.cjs');
const { encodeStored } = require('./transaction.cjs');

/** Throws if a value would have another type after it is stored and loaded. @param {any} value @param {string} path */
function checkPlain(value, path) {
  if (Buffer.isBuffer(value) || marked.has(value) || value instanceof File) return;
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== Array.prototype && prototype !== null)
    throw new BadResult(`${path} is of type ${value.constructor?.name}, which JSON cannot restore when the actor's state is loaded; use plain objects, arrays, strings and numbers, or start the property's name with _ or # so that it is not stored`);
  for (const name of Object.keys(value)) if (typeof value[name] === 'object' && value[name] !== null) checkPlain(value[name], `${path}.${name}`);
}

/** An instance of an actor. Its private properties last from call to call, and the public ones are reloaded. */
class Activation {
  /** @param {InstanceType<typeof import('./transaction.cjs').Transaction>} transaction */
  constructor(transaction) {
    transaction.constructing = true;
    this.instance = new transaction.actor();
    transaction.constructing = false;
    /** The properties that the constructor gives a value. @type {string[]} */
    this.preset = [];
    this.preset = this.names().filter((name) => this.instance[name] !== undefined);
    this.defaults = this.state = this.encode();
    /** Whether the stored state lacks a property that the constructor has set. */
    this.hasInitial = false;
    this.tag = '';
  }

  /** Returns the names of the properties that are stored. */
  names() {
    return Object.keys(this.instance).filter((name) => name[0] !== '_' && typeof this.instance[name] !== 'function');
  }

  encode() {
    /** @type {Record<string, unknown>} */
    const state = {};
    for (const name of this.preset) state[name] = null; // a cleared property must not get its default back
    for (const name of this.names()) if (this.instance[name] !== undefined) state[name] = this.instance[name];
    const text = encodeStored(state, 'state'); // first, since it rejects cycles
    checkPlain(state, 'this');
    return text;
  }

  /** Replaces the public properties with the stored state, and with the constructor's values for the rest. @param {Record<string, unknown>} [stored] */
  load(stored = {}) {
    const { instance } = this;
    this.hasInitial = !this.preset.every((name) => Object.hasOwn(stored, name));
    const state = this.hasInitial ? { ...decode(this.defaults), ...stored } : stored;
    for (const name of this.names()) if (!Object.hasOwn(state, name)) delete instance[name];
    for (const [name, value] of Object.entries(state)) if (name[0] !== '_') Object.defineProperty(instance, name, { value, writable: true, enumerable: true, configurable: true });
    this.state = this.encode();
  }

  /**
   * Returns the new state, or "" if it is the one that was loaded.
   * @param {boolean} initial whether values from the constructor count as a change until they are stored
   */
  changed(initial) {
    const state = this.encode();
    return state === this.state && !(initial && this.hasInitial) ? '' : state;
  }
}

module.exports = { Activation };
