'use strict';
// Errors that nothing catches, and the calls that caused them.

const { AsyncLocalStorage, executionAsyncResource } = require('node:async_hooks');
const { performance } = require('node:perf_hooks');
const { writeStray } = require('./pipe.cjs');
const { failure } = require('./failures.cjs');

const MAX_REPORTS = 60; // per minute: a forgotten interval must not flood the node's log
const MAX_REPORT = 4096; // bytes

/**
 * The call that started some code. Methods and durable functions have a scope, and generators a stream.
 * @typedef {object} Origin
 * @property {import('./call.cjs').AnyCall} [call] absent in a durable function, which outlives its attempts
 * @property {string} id
 * @property {InstanceType<typeof import('./transaction.cjs').Transaction>} [scope]
 * @property {InstanceType<typeof import('./execution.cjs').Execution>} [execution]
 * @property {InstanceType<typeof import('./items.cjs').Stream>} [stream]
 * @property {InstanceType<typeof import('./items.cjs').Stream>} [emitted] replaces stream once another function has emitted an item
 * @property {string} [step] the name of a durable function's step
 * @property {Origin} [boundTo] the origin that bindCall() has copied
 * @property {unknown} [checkpoint] the last one of an earlier attempt
 */

class Strays {
  constructor() {
    /** The call whose code is running. It follows promises and callbacks. @type {AsyncLocalStorage<Origin | undefined>} */
    this.origin = new AsyncLocalStorage();
    this.minute = 0;
    this.reports = 0;
  }

  /**
   * Reports whether an uncaught error is unrelated to the call that is waiting.
   *
   * An exception in an I/O callback can be related even if an earlier call is its origin: that call may have opened
   * a pooled connection. If it were ignored, the waiting call would never end.
   * @param {string} kind as passed to the uncaughtException event @param {import('./call.cjs').AnyCall | null} waiting
   */
  unrelated(kind, waiting) {
    const origin = this.origin.getStore();
    if (origin?.call === waiting) return false;
    if (kind === 'unhandledRejection' || origin?.execution) return true; // a replay could not repeat the failure
    return origin !== undefined && (waiting === null || ['Timeout', 'Immediate'].includes(executionAsyncResource().constructor?.name));
  }

  /** Sends an error to the node's log. The log of its call is already stored. @param {unknown} error */
  report(error) {
    const minute = Math.floor(performance.now() / 60_000);
    if (minute !== this.minute) [this.minute, this.reports] = [minute, 0];
    if (++this.reports > MAX_REPORTS) return;
    const [, message, stack] = failure(error, MAX_REPORT);
    writeStray(this.origin.getStore()?.id ?? '', stack.length ? stack : message);
  }
}

module.exports = { Strays };
