'use strict';
// Gives each attempt its own asynchronous context, as a web server does for each request.

const { AsyncResource } = require('node:async_hooks');
const { isAsyncFunction } = require('node:util').types;
const { withTelemetry } = require('./telemetry.cjs');

/** Returns a copy of the current values of every AsyncLocalStorage. */
const snapshot = () => new AsyncResource('FlowAttempt');

class Attempts {
  /** The context that the onStart hooks have left. Nothing else runs in it, so no call can change it. */
  #base = snapshot();

  /** Runs an onStart hook, and keeps the values that it sets with enterWith(). @param {() => unknown} hook */
  async start(hook) {
    const result = this.#base.runInAsyncScope(() => {
      const value = hook();
      this.#base = snapshot();
      return value;
    });
    // An async function's context does not return to its caller. It is current while its promise settles.
    const stop = isAsyncFunction(hook) ? require('node:v8').promiseHooks.onSettled((promise) => promise === result && (this.#base = snapshot())) : undefined;
    try {
      await result;
    } finally {
      stop?.();
    }
  }

  /** @template T @param {import('./call.cjs').AnyCall} call @param {() => T} code @returns {T} */
  run(call, code) {
    return this.#base.runInAsyncScope(snapshot).runInAsyncScope(withTelemetry, undefined, call.target, code);
  }

  /** Runs an attempt of a step, which inherits the context of its durable function. @template T @param {import('./call.cjs').AnyCall} call @param {() => T} code @returns {T} */
  runStep(call, code) {
    return snapshot().runInAsyncScope(withTelemetry, undefined, call.target, code);
  }
}

module.exports = { Attempts };
