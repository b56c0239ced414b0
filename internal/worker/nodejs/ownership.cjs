'use strict';
// Finds code that has a call's context, although that call does not await it. A shared queue runs
// its jobs in the context of whichever call started it.

const { performance } = require('node:perf_hooks');
const pipe = require('./pipe.cjs');
const { frames, isProgram, lineOf } = require('./frames.cjs');

/** @typedef {import('./call.cjs').AnyCall} Call */

// Reading a stack costs as much as a short call. These limits apply except in development and tests.
const TRACED_CALLS_PER_SECOND = 200;
const CHECKS_PER_SECOND = 200;
const MAX_WARNINGS = 1000;
const MAX_LINE = 200; // characters of a file's name and line number

const frameName = (/** @type {Call} */ call) => `flow call ${call.seq}`;

/** Allows a number of actions in each second. */
class Budget {
  #renewal = 0;
  #used = 0;

  /** @param {number} limit */
  constructor(limit) {
    this.limit = limit;
  }

  /** @param {number} now in milliseconds */
  take(now) {
    if (now >= this.#renewal) [this.#renewal, this.#used] = [now + 1000, 0];
    return ++this.#used <= this.limit;
  }
}

class Ownership {
  /** The call whose function is running, and has not reached its first await. @type {Call | undefined} */
  #starting;
  /** @type {Set<string>} */
  #warned = new Set();

  /** @param {InstanceType<typeof import('./strays.cjs').Strays>['origin']} origins @param {boolean} checksAll */
  constructor(origins, checksAll) {
    this.origins = origins;
    this.traces = new Budget(checksAll ? Infinity : TRACED_CALLS_PER_SECOND);
    this.checks = new Budget(checksAll ? Infinity : CHECKS_PER_SECOND);
  }

  /** Decides whether a new call is traced. @param {Call} call */
  sample(call) {
    call.isTraced = this.traces.take(call.since);
  }

  /** Traces every later call. */
  traceAll() {
    this.traces.limit = Infinity;
  }

  /** Runs a call's own code. @param {Call} call @param {() => any} code @param {boolean} traces whether to await it in a frame that is named after the call */
  run(call, code, traces) {
    const outer = this.#starting;
    this.#starting = call;
    try {
      const value = code();
      // A new promise would lack the members that a library has added.
      if (!traces || value?.constructor !== Promise || Object.keys(value).length) return value;
      return Object.defineProperty(async () => await value, 'name', { value: frameName(call) })();
    } finally {
      this.#starting = outer;
    }
  }

  /** Reports whether a call is known to await the running code. @param {Call} call @param {NodeJS.CallSite[]} stack */
  awaits(call, stack) {
    const name = frameName(call);
    return call === this.#starting || stack.some((frame) => frame.getFunctionName() === name);
  }

  /** Warns once for each line if the running code may belong to another call than its context. @param {string} what the code uses */
  check(what) {
    const call = this.origins.getStore()?.call;
    if (!call || call === this.#starting || !(call.isTraced || call.ended) || !this.checks.take(performance.now())) return;
    const stack = frames();
    if (!stack.length || this.awaits(call, stack)) return;
    const frame = stack.find(isProgram);
    const line = frame ? lineOf(frame) : call.name;
    if (this.#warned.has(line) || this.#warned.size >= MAX_WARNINGS) return;
    this.#warned.add(line);
    pipe.writeWarning(`${line.slice(-MAX_LINE)}: ${what} is used in a callback that may run in another call's context; wrap the callback with bindCall()`);
  }
}

module.exports = { Ownership };
