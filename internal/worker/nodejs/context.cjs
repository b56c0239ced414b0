'use strict';
// The value of thisCall().

const { encodeReport } = require('./progress.cjs');

/** @param {import('./runner.cjs').AnyRunner} runner @returns {import('elasticcode').ThisCall} */
function thisCall(runner) {
  const call = runner.scheduler.current();
  if (!call) throw new Error('no call is running');
  const { tracking, target } = call;
  const stored = runner.strays.origin.getStore();
  // A callback of a pooled connection has the origin of an earlier call.
  const origin = stored && (stored.call === call || stored.scope) ? stored : call.origin;
  const { scope, execution } = origin;
  /** A durable function keeps this value across its turns, and its steps may use it too. */
  const attempt = () => {
    const running = execution && runner.running();
    return running && running.durable === execution.id ? running : call;
  };
  /** @param {string} name */
  const ofActor = (name) => {
    if (!scope?.actor) throw new TypeError(`${name}() works only in a method of an actor`);
    return scope;
  };
  return {
    id: execution?.id ?? call.id, step: origin.step, key: execution?.seed ?? call.id, attempt: Number(target.attempt), tracking, socket: target.socket, traceparent: target.trace, tracestate: target.traceState,
    retries: target.tries, crashes: target.crashes, lost: target.lost, maxRetries: target.maxRetries,
    actorId: scope?.actorId,
    subject: scope?.subject ?? '',
    lastCheckpoint: origin.checkpoint,
    get signal() {
      const inStep = runner.strays.origin.getStore()?.step !== undefined;
      return execution?.signal && !inStep ? execution.signal.signal : attempt().signal;
    },
    get stopping() {
      return execution ? undefined : runner.live.stopping();
    },
    get shouldContinue() {
      return execution?.shouldContinue ?? false;
    },
    progress: (done, total = 0, message = '', data = undefined) => {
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
    remind: (method, when) => ofActor('remind').remind(method, when),
    notify: (value) => ofActor('notify').notify(value),
    deleteState: () => ofActor('deleteState').deleteState(),
  };
}

module.exports = { thisCall };
