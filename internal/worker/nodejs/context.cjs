'use strict';
// Implements thisCall() and bindCall().

const { AsyncResource } = require('node:async_hooks');
const { encodeReport } = require('./progress.cjs');

/**
 * @typedef {import('./runner.cjs').AnyRunner} Runner
 * @typedef {import('./call.cjs').AnyCall} Call
 */

/** Returns the origin of the running code. @param {Runner} runner @param {Call} call the current one */
function originOf(runner, call) {
  const stored = runner.strays.origin.getStore();
  // A callback of a pooled connection has the origin of an earlier call.
  return stored && (stored.call === call || stored.scope) ? (stored.boundTo ?? stored) : call.origin;
}

/**
 * Returns the step of a durable call that the running code is part of. In another call's context, it returns the latest step.
 * @param {Runner} runner @param {InstanceType<typeof import('./execution.cjs').Execution>} execution
 */
function stepOf(runner, execution) {
  const stored = runner.strays.origin.getStore();
  if (stored?.execution) return undefined;
  const call = stored?.call?.durable === execution.id ? stored.call : execution.call;
  return call.origin.step === undefined ? undefined : call;
}

/** Binds a function to the current call, and to the values of every AsyncLocalStorage. @param {Runner} runner @param {Function} code @returns {Function} */
function bindCall(runner, code) {
  const { ownership, scheduler, strays } = runner;
  const call = strays.origin.getStore() ? scheduler.current() : runner.running();
  if (!call) return code;
  ownership?.check('bindCall()');
  const boundTo = originOf(runner, call);
  const owner = boundTo.call; // a durable function has none
  const context = strays.origin.run({ ...boundTo, boundTo }, () => new AsyncResource('FlowBoundCall'));
  /** @this {unknown} @param {unknown[]} args */
  function bound(...args) {
    const run = () => code.apply(this, args);
    return context.runInAsyncScope(ownership && owner ? () => ownership.run(owner, run, true) : run);
  }
  return Object.defineProperties(bound, { name: { value: code.name }, length: { value: code.length } });
}

/** @param {Runner} runner @returns {import('elasticcode').ThisCall} */
function thisCall(runner) {
  const call = runner.scheduler.current();
  if (!call) throw new Error('no call is running');
  const { tracking, target } = call;
  const origin = originOf(runner, call);
  const { scope, execution } = origin;
  /** A durable function keeps this value across its turns, and its steps may use it too. */
  const attempt = () => {
    if (!execution) return call;
    const current = runner.scheduler.current();
    if (current?.durable !== execution.id) return execution.call;
    return current.ended ? call : current;
  };
  /** Returns the running task, method or step, or nothing in durable code. */
  const own = () => (execution ? stepOf(runner, execution) : call);
  /** @param {string} name */
  const ofActor = (name) => {
    if (!scope?.actor) throw new TypeError(`${name}() works only in a method of an actor`);
    return scope;
  };
  /** Keeps a live read from being shared. A later call may be using this object. */
  const askForCaller = () => {
    call.isShareable = false;
    const current = runner.scheduler.current();
    if (current) current.isShareable = false;
  };
  return {
    id: execution?.recordedId || (execution?.id ?? call.id), step: origin.step, key: execution?.seed ?? call.id, attempt: Number(target.attempt), tracking, socket: target.socket, traceparent: target.trace, tracestate: target.traceState,
    retries: target.tries, crashes: target.crashes, lost: target.lost, maxRetries: target.maxRetries,
    actorId: scope?.actorId,
    get subject() {
      askForCaller();
      return scope?.subject ?? '';
    },
    set subject(value) {
      Object.defineProperty(this, 'subject', { value, writable: true });
    },
    visits: () => {
      if (execution) throw new TypeError('a durable method cannot read visits(), because a replay would see other visits; read them in a plain method');
      return ofActor('visits').visits.map((visit) => ({ ...visit }));
    },
    lastCheckpoint: origin.checkpoint,
    get snoozes() {
      return own()?.snoozes ?? 0;
    },
    get tags() {
      askForCaller();
      return (own() ?? execution ?? call).tags.all();
    },
    // A program of 0.5.0 may keep its own properties with these names.
    set snoozes(value) {
      Object.defineProperty(this, 'snoozes', { value, writable: true });
    },
    set tags(value) {
      Object.defineProperty(this, 'tags', { value, writable: true });
    },
    setTags: (/** @type {unknown} */ tags) => {
      const running = own();
      askForCaller(); // a sent tag cannot be set
      if (running?.ended) throw new Error('the call has already ended');
      if (running) running.tags.set(tags, running.seq);
      else if (execution?.running) execution.tags.set(tags, execution.replaying ? undefined : execution.call.seq);
    },
    setCost: (/** @type {unknown} */ cost) => require('./costs.cjs').setCost(own(), cost),
    get signal() {
      return execution?.signal && !stepOf(runner, execution) ? execution.signal.signal : attempt().signal;
    },
    get stopping() {
      return execution ? undefined : runner.live.stopping();
    },
    get shouldContinue() {
      return execution?.shouldContinue ?? false;
    },
    progress: (done = 0, total = 0, message = '', data = undefined) => {
      const report = encodeReport(done, total, message, data);
      const running = attempt();
      if (running.ended || (execution?.replaying && !running.origin.step)) return;
      running.report = report;
      runner.scheduler.progress(running, report);
    },
    artifact: (name, content) => {
      if (execution) throw new TypeError('a durable function cannot store an artifact; store it in another function, and call() it');
      if (call.ended) throw new Error('the call has already ended');
      runner.blobs.artifact(call, name, content);
    },
    checkpoint: (value) => require('./items.cjs').checkpoint(origin, value),
    emit: (value) => require('./items.cjs').emit(runner, execution && attempt().origin.step ? attempt().origin : origin, value),
    remind: (method, when) => runner.sends.check(() => ofActor('remind').remind(method, when)),
    notify: (value) => runner.sends.check(() => ofActor('notify').notify(value)),
    deleteState: () => ofActor('deleteState').deleteState(),
  };
}

module.exports = { bindCall, stepOf, thisCall };
