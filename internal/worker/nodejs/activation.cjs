'use strict';
// Instances of actors, and the conversion between their properties and their stored state.

const { marked } = require('elasticcode/lib/arrays.cjs');
const { Directory, File } = require('elasticcode/lib/files.cjs');
const { registry } = require('elasticcode/lib/registry.cjs');
const { Layout, isMarker } = require('elasticcode/lib/stored_names.cjs');
const { BadResult, decode } = require('elasticcode/lib/values.cjs');
const { Detached } = require('./detached.cjs');
const { rulesOf } = require('./editions.cjs');
const { classOf, mode, reportLoss, warn } = require('./inspection.cjs');
const { Merger, define, isEqual, isPlain } = require('./merger.cjs');
const { isObject, moduleObjects, privateObjects, reachable } = require('./owners.cjs');
const { Originals, draft, hasStoredBlobs, send } = require('./stored.cjs');
const { lateUse } = require('./transaction.cjs');
const { Writes, declareMaps } = require('./writes.cjs');

const MAX_DEPTH = 2000; // decoding overflows the stack at a smaller depth than encoding does

/** Throws if a value would have another type after it is stored and loaded. @param {any} value @param {string} path */
function checkPlain(value, path, levels = MAX_DEPTH) {
  if (!levels) throw new BadResult(`state is nested too deeply to be loaded again (limit ${MAX_DEPTH} levels); store a chain of objects as an array`);
  if (Buffer.isBuffer(value) || marked.has(value) || value instanceof File || value instanceof Directory) return;
  if (value instanceof ArrayBuffer || ArrayBuffer.isView(value))
    throw new BadResult(`${path} is of type ${value.constructor.name}, which JSON cannot restore; store bytes with Buffer.from(), and other typed arrays with blob()`);
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== Array.prototype && prototype !== null)
    throw new BadResult(`${path} is of type ${value.constructor?.name}, which JSON cannot restore when the actor's state is loaded; use plain objects, arrays, strings and numbers, or start the property's name with _ or # so that it is not stored`);
  if (prototype === null)
    warn(`an object without a prototype in ${/^this\.[^.[]*/.exec(path) ?? 'a stored map'} is loaded as an ordinary object, which inherits keys such as "constructor" and "__proto__"; add a prefix to keys that come from input`);
  const names = Object.keys(value);
  if (Array.isArray(value) && names.length && names[names.length - 1] !== String(value.length - 1) && !/^\d+$/.test(names[names.length - 1]))
    reportLoss(`the named properties of an array in ${/^this\.[^.[]*/.exec(path)} are not stored; use an object instead`);
  for (const name of names) if (typeof value[name] === 'object' && value[name] !== null) checkPlain(value[name], `${path}.${name}`, levels - 1);
}

/**
 * Applies a layout to a stored state.
 * @param {import('./runner.cjs').AnyRunner} runner @param {Function} actor @param {InstanceType<typeof Layout>} layout @param {Record<string, unknown>} stored @param {string[]} preset the properties of a new instance
 */
function readState(runner, actor, layout, stored, preset) {
  return layout.read(stored, (name) => preset.includes(name) || require('./class_fields.cjs').fieldsOf(actor).used.has(name), (value, name) => {
    const encoded = draft(runner, value, name);
    checkPlain({ [name]: value }, 'this');
    return hasStoredBlobs(encoded) ? value : decode(encoded.text);
  });
}

/** Keeps each array of an idle instance for as long as another view uses its memory. @type {WeakMap<object, object>} */
const views = new WeakMap();

/** An instance of an actor. Its objects last from call to call, and its public properties always equal the stored state. */
class Activation {
  /** @param {import('./runner.cjs').AnyRunner} runner @param {InstanceType<typeof import('./transaction.cjs').Transaction>} transaction */
  constructor(runner, transaction) {
    this.runner = runner;
    mode.isStrict = Boolean(runner.hello.strict);
    this.originals = new Originals();
    transaction.constructing = true;
    const began = performance.now();
    this.instance = new transaction.actor();
    this.loadTime = Math.floor(performance.now() - began) + 1; // milliseconds
    transaction.constructing = false;
    this.maps = declareMaps(this.instance, this);
    /** The running method's transaction. An idle instance has none. @type {typeof transaction | undefined} */
    this.transaction = undefined;
    /** The properties that the constructor gives a value. @type {string[]} */
    this.preset = [];
    this.preset = this.names().filter((name) => this.instance[name] !== undefined);
    this.layout = registry.layouts.get(transaction.actor);
    /** The markers for the next write. It is set once a state has been translated. @type {Map<string, string> | undefined} */
    this.moved = undefined;
    const encoded = this.encode();
    this.state = encoded.text;
    /** The JSON of the constructor's values. It is empty if they need stored blobs, and only a new instance then has them. */
    this.defaults = hasStoredBlobs(encoded) ? '' : encoded.text;
    /** Whether the stored state lacks a property that the constructor has set. */
    this.hasInitial = false;
    this.tag = '';
    this.hasBlobs = false;
    this.actor = transaction.actor;
    this.actorId = transaction.actorId;
    this.known = classOf(this.actor);
    /** The running method, or else the last one, and whether it gets the costly checks. */
    this.method = '';
    this.isDue = false;
    /** The properties that the last method left, if one has run. @type {Record<string, any> | undefined} */
    this.left = undefined;
    /** Each property's JSON when the method deleted the state. @type {Record<string, string>} */
    this.atDeletion = {};
    /** The module's objects that a private property also refers to. @type {WeakSet<object> | undefined} */
    this.owned = undefined;
    this.detached = new Detached(this.actor.name, rulesOf(runner.hello).refusesLinkedChanges, (value) => this.json(value));
    /** The JSON of the parts that are not stored, when the method began. @type {string[]} */
    this.unstored = [];
    if (mode.isStrict) this.checkRepeats(this.values()); // the load would separate them
    const objects = this.preset.filter((name) => isObject(this.instance[name]));
    if (objects.length && this.hasReferences()) for (const name of objects) this.detached.addLink(this.instance, name, !this.defaults && hasStoredBlobs(draft(runner, this.instance[name], 'state')));
  }

  /** Returns a value's JSON for a comparison, or "" if it has none. @param {unknown} value */
  json(value) {
    try {
      return draft(this.runner, value, 'state').text;
    } catch {
      return '';
    }
  }

  /** Reports whether the instance has anything that could refer into its state. */
  hasReferences() {
    if (this.known.hasHidden) return true;
    for (const name of Reflect.ownKeys(this.instance)) {
      const { value, enumerable } = Object.getOwnPropertyDescriptor(this.instance, name) ?? {};
      if (typeof value === 'function' || (isObject(value) && (typeof name !== 'string' || name[0] === '_' || !enumerable))) return true;
    }
    return false;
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

  /** Returns properties as they are stored. @param {Record<string, unknown>} state */
  toStored(state) {
    return this.layout && this.moved ? this.layout.write(state, this.moved) : state;
  }

  /** Returns the properties of a stored state, after its conversions. @param {Record<string, unknown>} stored @returns {Record<string, unknown>} */
  fromStored(stored) {
    if (!this.layout && !Object.values(stored).some(isMarker)) return stored;
    this.layout ??= new Layout({ name: this.actor.name });
    const { state, moved } = readState(this.runner, this.actor, this.layout, stored, this.preset);
    this.moved = moved;
    return state;
  }

  encode(loaded = false, state = this.values()) {
    const encoded = draft(this.runner, this.toStored(state), 'state', this.originals, loaded); // first, since it rejects cycles
    checkPlain(state, 'this', loaded ? Infinity : MAX_DEPTH);
    return encoded;
  }

  /**
   * Lets a method use stored maps and notify. It precedes load().
   * @param {import('./call.cjs').AnyCall} call @param {InstanceType<typeof import('./transaction.cjs').Transaction>} transaction @param {import('./writes.cjs').Context} context @param {string} tag
   */
  begin(call, transaction, context, tag) {
    this.transaction = transaction;
    transaction.writes = new Writes(call, this.instance, this.maps, context, tag, this.layout);
    transaction.activation = this;
  }

  /** Opens a map in the running method. A shared queue may run that method's code in another call's context. @param {string} name */
  openMap(name, setting = false) {
    const { transaction } = this;
    const scope = this.runner.strays.origin.getStore()?.scope;
    const isLeftOver = scope?.closed && scope.activation === this;
    if (transaction && !transaction.closed && !isLeftOver) return transaction.openOwnMap(name, setting);
    // A module may have cached the map of an earlier instance of the same actor.
    if (scope && scope.actor === this.actor && scope.actorId === this.actorId) return scope.openMap(name, setting);
    throw lateUse(this.actor, name);
  }

  /** Reports whether an instance that has been used can load a state. @param {Record<string, unknown>} [stored] */
  canLoad(stored = {}) {
    return this.defaults !== '' || this.preset.every((name) => Object.hasOwn(stored, this.layout?.stored(name) ?? name));
  }

  /**
   * Sets the public properties to the stored state, and to the constructor's values for the rest.
   * @param {Record<string, unknown> | undefined} stored @param {InstanceType<typeof Originals>} originals
   */
  load(stored = {}, originals, method = '') {
    const { instance } = this;
    this.originals = originals;
    stored = this.fromStored(stored);
    this.hasInitial = !this.preset.every((name) => Object.hasOwn(stored, name));
    const state = this.hasInitial ? { ...(this.defaults ? decode(this.defaults) : this.values()), ...stored } : stored;
    const isKnown = this.left && !this.hasBlobs && this.checkIdle(state);
    if (this.left) this.keep(this.left, state);
    for (const name of this.names()) if (!Object.hasOwn(state, name)) delete instance[name];
    for (const [name, value] of Object.entries(state)) if (name[0] !== '_') define(instance, name, value);
    if (!isKnown) this.state = this.encode(true).text;
    this.method = method;
    this.isDue = this.known.isDue(method) || Boolean(this.runner.hello.checked);
    if (mode.isStrict && this.known.unstored.size) this.unstored = this.readUnstored();
    this.detached.begin();
  }

  readUnstored() {
    return [...this.known.unstored.values()].map((read) => this.json(read(this.instance)));
  }

  /** Reports whether the properties equal a decoded state. It warns if a callback has changed them since the last method. @param {Record<string, unknown>} state */
  checkIdle(state) {
    const values = this.values();
    if (isEqual(values, state)) return true;
    const text = this.isDue ? this.json(this.toStored(values)) : '';
    if (!text || text === this.state) return false;
    const [before, now] = [JSON.parse(this.state), JSON.parse(text)];
    for (const name of Object.keys({ ...before, ...now }))
      if (!isEqual(now[name], before[name])) warn(`a change to ${this.actor.name}.${name} is not stored, because it was made between methods; await the code that makes it`);
    return false;
  }

  /** Puts the objects that the last method left into a decoded state. @param {Record<string, any>} left @param {Record<string, unknown>} state */
  keep(left, state) {
    const names = Object.keys(left).filter((name) => isObject(left[name]) && Object.hasOwn(state, name));
    if (!names.length) return;
    if (!this.hasReferences()) {
      // Only the module can have these objects, and an actor must not change them for all actors.
      this.detached.forget(new Set(names));
      if (this.isDue || mode.isStrict) for (const name of names) this.detached.addReplaced(name, left[name]);
      return;
    }
    const { known } = this;
    /** @type {Map<object, string> | undefined} */
    let owners;
    const isShared = (/** @type {object} */ value) => {
      if (!known.moduleObjects.has(value) || this.owned?.has(value)) return false;
      if ((owners ??= privateObjects(this.instance)).has(value)) (this.owned ??= new WeakSet()).add(value);
      return !owners.has(value);
    };
    if ((this.isDue || known.sharing.has(this.method) || !known.isScanned) && ![...reachable(left)].some(isShared))
      Object.assign(known, { moduleObjects: moduleObjects(this.actor), isScanned: true });
    const merger = new Merger(isShared);
    for (const name of names) {
      state[name] = merger.merge(left[name] instanceof WeakRef ? left[name].deref() : left[name], state[name]);
      if (merger.hasRepeats) this.reportRepeat(name);
      merger.hasRepeats = false;
      if (merger.replaced.some(isShared)) known.sharing.add(this.method);
      if (merger.replaced.length) this.detached.addReplaced(name, merger.replaced.splice(0));
    }
  }

  /** @param {string} name */
  reportRepeat(name) {
    reportLoss(`${this.actor.name}.${name} contains an object that occurs twice in the state, and the next method gets separate copies; store a key or a copy instead`);
  }

  /** Reports what would differ in a new instance. @param {Record<string, unknown>} values */
  inspect(values) {
    if (this.unstored.length) for (const [i, now] of this.readUnstored().entries()) if (now !== this.unstored[i]) reportLoss(this.known.warnings[i]);
    this.known.warnings.forEach(warn);
    this.checkRepeats(values);
  }

  /** @param {Record<string, unknown>} values */
  checkRepeats(values) {
    const seen = new Set();
    for (const [name, root] of Object.entries(values)) {
      const todo = [root];
      for (const value of todo) {
        if (!isObject(value) || !isPlain(value)) continue;
        if (seen.size < seen.add(value).size) for (const inner of Object.values(value)) todo.push(inner);
        else if (!Object.isFrozen(value)) this.reportRepeat(name);
      }
    }
  }

  noteDeletion() {
    this.atDeletion = Object.fromEntries(this.names().map((name) => [name, this.json(this.instance[name])]));
  }

  /** Reports the properties that a method has changed after deleteState(), unless it has only cleared them. */
  checkDeletion() {
    for (const name of this.names())
      if (this.instance[name] && ![this.atDeletion[name], '[]', '{}'].includes(this.json(this.instance[name])))
        reportLoss(`a change to ${this.actor.name}.${name} is not stored, because deleteState() takes effect when the method returns; submit another call that makes the change`);
  }

  /**
   * Returns the new state and sends its new blobs, or returns "" if it is the one that was loaded.
   * @param {import('./call.cjs').AnyCall} call @param {boolean} initial whether values from the constructor count as a change until they are stored
   */
  changed(call, initial) {
    const writes = this.transaction?.writes;
    const required = writes?.finish(checkPlain);
    if (this.maps.length && this.hasReferences()) writes?.detach(this.detached);
    this.transaction = undefined;
    this.left = this.values();
    const state = this.encode(false, this.left);
    this.hasBlobs = hasStoredBlobs(state);
    this.detached.check(this.instance, state.text !== this.state);
    if (this.isDue || mode.isStrict) this.inspect(this.left);
    const text = state.text === this.state && !required && !(initial && this.hasInitial) ? '' : send(call, state);
    this.state = state.text;
    if (this.hasBlobs) this.release(this.left);
    return text;
  }

  /** Returns the loaded state as a method would store it, and sends its new blobs. The instance must not be used again. @param {import('./call.cjs').AnyCall} call */
  rewritten(call) {
    return send(call, this.encode());
  }

  /** Frees the blobs that an idle instance does not use. @param {Record<string, any>} left */
  release(left) {
    const hasReferences = this.hasReferences();
    for (const name of this.names()) {
      delete this.instance[name];
      if (!hasReferences) delete left[name];
      if (!ArrayBuffer.isView(left[name])) continue;
      views.set(left[name].buffer, left[name]);
      left[name] = new WeakRef(left[name]);
    }
  }
}

module.exports = { Activation, readState };
