'use strict';
// The changes of an actor's method: its state, reminders and submitted calls.
// docs/internals/worker-protocol.md specifies their JSON.

const { delay } = require('elasticcode/lib/duration.cjs');
const { registry } = require('elasticcode/lib/registry.cjs');
const { checkOptions } = require('elasticcode/lib/request.cjs');
const { runTagChanges } = require('elasticcode/lib/run_tags.cjs');
const { BadResult } = require('elasticcode/lib/values.cjs');
const { reportLoss, warnLater } = require('./inspection.cjs');

// These limits are those of package messages.
const MAX_REQUESTS = 256; // of a turn
const MAX_METHOD_REQUESTS = 4096;
const MAX_VALUE = 64 << 20;

const ENDED = 'cannot change the actor: the method has already ended; await the code that makes this change, and wrap a queued callback with bindCall()';
const USES_TRANSACTION = "a method's transaction";

/** @typedef {import('elasticcode/lib/worker.cjs').Request} Request */

/** A read-only method changed something. */
class ReadOnly extends BadResult {
  type = 'read_only';
}

/** @param {Request} request */
const sizeOf = ({ args, tree = '' }) => Buffer.byteLength(args) + Buffer.byteLength(tree);

/** Returns a request's JSON. @param {Request} request @param {object} members what the runner adds */
function requestJSON({ args, tree, ...options }, members) {
  const text = JSON.stringify({ kind: tree ? 'workflow' : 'call', ...options, ...members }).slice(0, -1);
  return `${text}${tree ? `,"tree":${tree}` : ''}${args ? `,"args":${args}` : ''}}`;
}

/** Throws when a plain method awaits a call. @returns {never} */
function cannotWait() {
  throw new TypeError('an actor method cannot await or return a call, because the call is sent only after the method has finished; omit the await, or make the method durable');
}

/** Returns the error for a map that is used after its method. It also warns, because nothing may await that code. @param {Function} actor @param {string} map */
function lateUse(actor, map) {
  warnLater(`${actor.name}.${map} was used after its method had returned, when changes are not stored; await the code that uses it`);
  return new Error(ENDED);
}

/** @type {any} */
const UNSENT = { then: cannotWait, catch: cannotWait, finally: cannotWait, cancel: cannotWait };

/** What one run of a method has changed, apart from its attributes. */
class Transaction {
  /** @param {any} actor the class, if there is one @param {string | undefined} actorId */
  constructor(actor, actorId) {
    this.actor = actor;
    this.actorId = actorId;
    this.subject = '';
    /** @type {import('elasticcode').Visit[]} */
    this.visits = [];
    this.isLive = false;
    /** @type {Request[]} */
    this.requests = [];
    /** @type {Map<string, object>} */
    this.reminders = new Map();
    /** Set once the actor is constructed. @type {InstanceType<typeof import('./writes.cjs').Writes> | undefined} */
    this.writes = undefined;
    /** @type {{noteDeletion(): void, checkDeletion(): void} | undefined} */
    this.activation = undefined;
    /** Set for a plain method that shares its process. @type {import('./runner.cjs').AnyRunner['ownership']} */
    this.ownership = undefined;
    this.deleted = false;
    this.constructing = false;
    this.closed = false;
    this.commitsAnswers = false;
    /** Whether the method may have started from an uncommitted state. */
    this.isAhead = false;
    this.postponed = false;
    /** The request behind each value of submit(), or for a plain method its number. @type {WeakMap<object, any>} */
    this.submitted = new WeakMap();
  }

  /** @param {Request} request @returns {import('elasticcode').Pending<any>} */
  submit(request) {
    this.ownership?.check(USES_TRANSACTION);
    this.checkChange();
    const pending = Object.freeze({ ...UNSENT });
    this.submitted.set(pending, this.requests.push(request));
    return pending;
  }

  /** @param {Request} request @param {object} [child] a value of submit() @returns {import('elasticcode').Pending<any>} */
  answer(request, child) {
    return this.submit({ ...request, of: this.requestOf(child) });
  }

  /** @param {object | undefined} child */
  requestOf(child) {
    if (child && !this.submitted.has(child)) throw new TypeError('this call can be answered only by the code that submitted it');
    return child && this.submitted.get(child);
  }

  /** @type {import('elasticcode').ThisCall['remind']} */
  remind(target, when) {
    this.checkChange();
    const method = typeof target === 'function' ? target.name.replace(/^bound /, '') : target;
    const stored = registry.layouts.get(this.actor)?.stored(method) ?? method;
    if (when === null) return void this.reminders.set(stored, { method: stored, cancel: true });
    if (typeof this.actor.prototype[method] !== 'function' || method.startsWith('_')) throw new TypeError(`${this.actor.name} has no public method ${method}`);
    const { every, after = every } = checkOptions(when ?? {}, ['after', 'every']);
    if (after === undefined) throw new TypeError('remind() needs { after }, { every }, or null to cancel the reminder');
    if (every !== undefined && !delay(every)) throw new RangeError('the option "every" must be at least a millisecond');
    this.reminders.set(stored, { method: stored, after: delay(after), every: delay(every ?? 0), run_tags: runTagChanges() });
  }

  /** @param {unknown} value */
  notify(value) {
    this.#checkedWrites().notify(value);
  }

  /** Opens a map for which only the context has selected this transaction. @param {string} name */
  openMap(name, setting = false) {
    this.ownership?.check(USES_TRANSACTION);
    return this.openOwnMap(name, setting);
  }

  /** @param {string} name @param {boolean} setting */
  openOwnMap(name, setting) {
    if (setting && this.deleted) throw new BadResult(`the new entry of ${name} would be lost, because deleteState() takes effect when the method returns; submit another call that sets it`);
    if (this.closed) throw lateUse(this.actor, name);
    return this.#checkedWrites().open(name);
  }

  #checkedWrites() {
    if (!this.writes) throw new BadResult("an actor's constructor runs each time the actor is loaded, so it cannot use stored maps or notify; do that in a method");
    this.checkChange();
    return this.writes;
  }

  deleteState() {
    this.checkChange();
    this.activation?.noteDeletion();
    this.deleted = true;
    this.reminders.clear();
  }

  /** Stops a live read, and a method that runs ahead. That one starts again when the actor's earlier methods have committed. */
  beforeRequest() {
    if (this.isLive) throw new ReadOnly('a live read can use only its own actor, because other changes would not update its result; copy the data into this actor');
    if (!this.postponed && (!this.isAhead || this.closed)) return;
    this.postponed = true;
    throw new Error("the method will start again when the actor's earlier methods have committed");
  }

  /** Throws if the method shares its process and has ended. */
  checkEnded() {
    if (!this.ownership || !this.closed) return;
    this.ownership.check(USES_TRANSACTION);
    throw new Error(ENDED);
  }

  checkChange() {
    if (this.closed) throw new Error(ENDED);
    if (this.constructing) throw new BadResult("an actor's constructor runs each time the actor is loaded, so it cannot submit calls, set reminders or delete state; do that in a method");
  }

  /** Returns the members of the changes frame that concern the actor. @param {string} state empty if unchanged */
  actorChanges(state) {
    if (this.deleted) this.activation?.checkDeletion();
    if (this.deleted && this.writes?.notifications.length) reportLoss("the method's notifications would reach nobody, because deleteState() deletes them too; delete the state later, for example from a reminder");
    const members = this.deleted ? ['"delete_state":true'] : state ? [`"state":${state}`] : [];
    if (this.writes && !this.deleted) members.push(...this.writes.members(state !== ''));
    if (this.reminders.size) members.push(`"reminders":${JSON.stringify([...this.reminders.values()])}`);
    return members;
  }

  /** Returns the changes of a plain method that has returned, or "" if there are none. @param {string} state @param {boolean} readonly */
  commit(state, readonly) {
    const { requests } = this;
    const members = this.actorChanges(state);
    if (readonly && (members.length || requests.length))
      throw new ReadOnly(`the method is @readonly, but it ${requests.length ? 'submitted a call' : this.reminders.size ? 'set a reminder' : this.writes?.notifications.length ? 'sent a notification' : "changed the actor's state"}`);
    if (requests.length > MAX_METHOD_REQUESTS) throw new BadResult(`the method submitted ${requests.length} calls (limit ${MAX_METHOD_REQUESTS}); submit the calls together as one workflow, or make the method durable`);
    const size = requests.reduce((sum, request) => sum + sizeOf(request), 0);
    if (size > MAX_VALUE) throw new BadResult(`the arguments of the submitted calls are too large: ${size} bytes of JSON (limit ${MAX_VALUE})`);
    if (requests.length) members.push(`"requests":[${requests.map((request, i) => requestJSON(request, { number: i + 1 }))}]`);
    return members.length ? `{${members}}` : '';
  }
}

module.exports = { MAX_REQUESTS, Transaction, lateUse, requestJSON, sizeOf };
