'use strict';
// Runs one call at a time, in the order of their arrival.

const { performance } = require('node:perf_hooks'); // the global is a getter
const pipe = require('./pipe.cjs');
const { Call } = require('./call.cjs');
const { Lending } = require('./lending.cjs');

/** @typedef {import('./call.cjs').AnyCall} AnyCall */

const CLEANUP_GRACE = 1000; // milliseconds for an interrupted function to clean up, before the node kills it
const TURN = 100; // milliseconds of calls after which the event loop gets a turn
const { exit } = process; // the runner replaces it
/**
 * Runs all ticks and promise callbacks that are due. Should Node.js drop it (https://nodejs.org/api/deprecations.html#DEP0134),
 * a turn of the loop does the same.
 * @type {(() => void) | undefined}
 */
const runTicks = Reflect.get(process, '_tickCallback');

class SerialScheduler {
  /** @param {import('./runner.cjs').AnyRunner} runner */
  constructor(runner) {
    this.runner = runner;
    /** The running call, or else the last one. @type {AnyCall | undefined} */
    this.call = undefined;
    this.requests = new pipe.Requests((_, seq, body) => this.call?.seq === seq && this.call.receive(body));
    /** Set once functions need the event loop. @type {import('node:net').Socket | null} */
    this.socket = null;
    // All calls have one signal, because an interruption ends the process.
    this.aborts = new AbortController();
    /** The functions that have run a turn or a step. @type {Set<string>} */
    this.durables = new Set();
    this.keepsHandler = false; // see wait
    this.lending = new Lending(() => runner.running()?.seq ?? null);
    // Active resources are listed after each call, and these two would add a tenth to its cost.
    // Only those that keep the loop alive are listed
    // (https://nodejs.org/api/process.html#processgetactiveresourcesinfo). A file has no unref.
    for (const stream of [process.stdout, process.stderr]) stream.unref?.();
    this.resources = process.getActiveResourcesInfo().length;
  }

  current() {
    const bound = this.runner.strays.origin.getStore()?.boundTo;
    return bound ? (bound.call ?? bound.execution?.call) : this.call;
  }

  isIdle() {
    return !this.call || this.call.ended;
  }

  /** Continues in a tick, since an immediate counts as an active resource while it runs. */
  start() {
    setImmediate(() => process.nextTick(() => this.serveBlocking()));
  }

  /**
   * Uses blocking reads until a function leaves work for the event loop, since a turn of
   * the loop costs as much as a call. The loop still runs occasionally, for unreferenced timers.
   */
  serveBlocking() {
    const until = performance.now() + TURN;
    do {
      // A blocking read would keep the program's own SIGTERM handler from running, and a debugger from attaching.
      if (this.runner.hello.debug || process.getActiveResourcesInfo().length > this.resources || process.listenerCount('SIGTERM')) return this.listen().resume();
      if (!this.requests.read()) exit(0);
      this.serve();
      if (this.socket) return;
      runTicks?.();
    } while (runTicks && (this.call?.since ?? 0) < until);
    this.start();
  }

  /** Switches to receiving calls through the event loop. The socket is paused while calls run. */
  listen() {
    if (this.socket) return this.socket;
    setInterval(() => {}, 1 << 30); // Node.js exits when nothing is left that could settle a promise
    return (this.socket = this.requests.listen(() => (this.isIdle() ? this.serve() : this.pause())));
  }

  /** Stops reading, unless the running call waits for the node. */
  pause() {
    if (!this.call?.expected?.length) this.listen().pause();
  }

  /** @param {AnyCall} _ @param {() => boolean} isDone */
  block(_, isDone) {
    while (!isDone()) this.requests.readBlocking();
  }

  /** Runs the received calls in order. @param {import('./pipe.cjs').Request} [begun] a call whose start the last response has announced */
  serve(begun) {
    for (let request; (request = begun ?? this.requests.take()); ) {
      if (!begun) {
        const begins = this.begins(request);
        pipe.writeBegun(begins, request.seq);
        if (!begins) continue;
      }
      if (this.keepsHandler && !this.durables.has(request.target.name)) this.removeHandler();
      this.runner.variables.reset();
      const call = (this.call = new Call(this.runner, request, this.aborts));
      const json = request.arguments;
      const running = this.runner.attempts.run(call, () => this.runner.run(call, json));
      if (running instanceof Promise) return this.wait(call, running);
      begun = this.respond(call, running);
    }
    this.socket?.resume();
  }

  /**
   * Handles SIGTERM only while a call waits, since a CPU-bound function would never run the handler. Turns and steps always
   * wait, so they keep the handler for each other. That saves ten system calls, unless the program has a handler too.
   * @param {AnyCall} call @param {Promise<import('./pipe.cjs').Answer>} running
   */
  wait(call, running) {
    this.pause();
    if (!this.keepsHandler) process.on('SIGTERM', this.interrupt);
    void running.then((answer) => {
      const handlers = call.durable ? process.listeners('SIGTERM') : [];
      this.keepsHandler = handlers.length === 1 && handlers[0] === this.interrupt;
      if (this.keepsHandler) this.durables.add(call.target.name);
      else this.removeHandler();
      this.serve(this.respond(call, answer));
    });
  }

  removeHandler() {
    this.keepsHandler = false;
    process.off('SIGTERM', this.interrupt);
  }

  /** Reports whether a call may start. @param {import('./pipe.cjs').Request} request */
  begins({ stays, seq }) {
    return stays || this.runner.live.begins(seq);
  }

  /** Sends a call's response, and returns the next call if that starts. @param {AnyCall} call @param {import('./pipe.cjs').Answer} answer */
  respond(call, answer) {
    const next = call.interruption ? undefined : this.requests.take();
    const begins = next !== undefined && this.begins(next);
    pipe.batch(() => {
      call.end(answer, begins);
      if (next && !begins) pipe.writeBegun(false, next.seq);
    });
    pipe.flush();
    if (call.interruption) exit(0);
    return begins ? next : undefined;
  }

  /** @param {AnyCall} call @param {number} offset @param {Buffer} data */
  print(call, offset, data) {
    this.runner.live.add(call.seq, offset, data);
  }

  /** @param {number} fd @param {Buffer} data */
  printOutside(fd, data) {
    pipe.writeAll(fd, data);
  }

  /** @param {AnyCall} call @param {Buffer} report */
  progress(call, report) {
    this.runner.live.progress(call.seq, report);
  }

  /** @template T @param {AnyCall} call @param {Promise<T>} wait */
  lend(call, wait) {
    return this.lending.during(call.seq, wait);
  }

  /** Handles an error that nothing caught. @param {Error} error @param {string} kind */
  lost(error, kind) {
    const { call, runner: { strays } } = this;
    if (strays.unrelated(kind, call?.fail ? call : null)) return strays.report(error);
    if (call?.fail) return call.fail(error);
    pipe.writeAll(2, Buffer.from(`${error?.stack ?? error}\n`));
    exit(1);
  }

  /** Handles SIGTERM. The waiting call has reached its time limit, or was cancelled. Between calls, the signal has its default effect. */
  interrupt = () => {
    if (this.isIdle()) {
      this.removeHandler();
      if (!process.listenerCount('SIGTERM')) process.kill(process.pid, 'SIGTERM');
      return;
    }
    const { call, aborts: { signal } } = this;
    const cleansUp = signal.onabort || require('node:events').getEventListeners(signal, 'abort').length || call?.expected?.length;
    call?.interrupt();
    setTimeout(() => call?.fail?.(call.interruption), cleansUp ? CLEANUP_GRACE : 0);
  };
}

module.exports = { SerialScheduler };
