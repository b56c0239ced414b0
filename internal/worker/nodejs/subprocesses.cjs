'use strict';
// Stops the subprocesses that an interrupted shared call is waiting for. Other subprocesses stay,
// because calls may share them on purpose.
//
// Node.js has no function that waits for a process. Instead, code creates a promise that listens for
// the exit, and awaits it.

const { channel } = require('node:diagnostics_channel');
const { clearTimeout, setTimeout } = require('node:timers'); // a function may replace the global timers
const { inspect } = require('node:util');
const { frames } = require('./frames.cjs');
const { signalAll, withDescendants } = require('./process_tree.cjs');

/**
 * @typedef {import('./call.cjs').AnyCall} Call
 * @typedef {import('node:child_process').ChildProcess} Child
 * @typedef {{child: Child, promise?: Promise<unknown>}} Wait
 */

const KILL_GRACE = 1000; // milliseconds between SIGTERM and SIGKILL; the call is overdue after twice as long
const { queueMicrotask } = globalThis;

/** Reports whether the running code is in the executor of a promise, or in a promisified exec or execFile. @param {NodeJS.CallSite[]} stack */
function createsPromise(stack) {
  if (stack.some((frame) => frame.isConstructor() && frame.getFunctionName() === 'Promise')) return true;
  // Depending on the version of Node.js, the wrapper has no name or that of the function.
  const [wrapper, wrapped] = stack.filter((frame) => frame.getFileName() === 'node:child_process').map((frame) => frame.getFunctionName()).reverse();
  return Boolean(wrapped?.startsWith('exec')) && (!wrapper || wrapper === wrapped);
}

/** Reports whether a wait is still open. One for a server's start has ended, although its listener remains. @param {Wait} wait */
const isOpen = ({ promise }) => /^[^{]*\{\s*<pending>/.test(inspect(promise, { depth: 0, colors: false, customInspect: false }));

/** Reports whether a process is taking requests, which other calls may send too. @param {Child} child */
const isServer = ({ connected, stdin }) => connected || Boolean(stdin?.writable && Reflect.get(stdin, 'bytesWritten'));

class Subprocesses {
  /** The latest wait for each running subprocess. @type {WeakMap<Call, Map<Child, Wait>>} */
  #waits = new WeakMap();
  /** The waits whose promises have not been awaited yet, oldest first. @type {Wait[]} */
  #new = [];
  /** The promise that was created last, while there are new waits. @type {Promise<unknown> | undefined} */
  #latest;
  /** The functions that kill what SIGTERM has not stopped. @type {Map<Call, () => void>} */
  #kills = new Map();
  /** Node.js may drop a channel that nothing refers to. */
  #channel = channel('child_process');

  /** @param {InstanceType<typeof import('./ownership.cjs').Ownership>} ownership */
  constructor(ownership) {
    this.ownership = ownership;
    this.#channel.subscribe((message) => this.#watch(/** @type {{process: Child}} */ (message).process));
  }

  /** Watches a subprocess that the running code is starting. @param {Child} child */
  #watch(child) {
    const { ownership } = this;
    const call = ownership.origins.getStore()?.call;
    if (!call) return;
    ownership.traceAll();
    const waits = this.#waits.get(call) ?? new Map();
    this.#waits.set(call, waits);
    child.once('exit', () => waits.delete(child));
    child.on('newListener', (event) => {
      if ((event !== 'exit' && event !== 'close') || call.ended || this.#new.some((wait) => wait.child === child)) return;
      const stack = frames();
      // In a shared queue, the job of another call may have this call's context.
      if (createsPromise(stack) && ownership.awaits(call, stack)) waits.set(child, this.#begin(child));
    });
  }

  /**
   * Begins a wait whose promise was just created. A permanent hook would slow all promises down, so the
   * hook starts only now. The wait's promise is then the first older one that the code awaits.
   * @param {Child} child
   */
  #begin(child) {
    const wait = { child, promise: this.#latest };
    if (this.#new.push(wait) > 1) return wait;
    const newer = new WeakSet();
    const stop = require('node:v8').promiseHooks.onInit((promise, parent) => {
      newer.add((this.#latest = promise));
      if (parent && !newer.has(parent)) wait.promise ??= parent;
    });
    queueMicrotask(() => {
      stop();
      this.#new = [];
      this.#latest = undefined;
    });
    return wait;
  }

  /** Terminates the subprocesses that a call is waiting for. It must run before the call's signal aborts those waits. @param {Call} call */
  terminate(call) {
    const waits = [...(this.#waits.get(call)?.values() ?? [])];
    const roots = waits.filter(isOpen).flatMap(({ child }) => (child.pid && child.exitCode === null && !child.signalCode && !isServer(child) ? child.pid : []));
    if (!roots.length || this.#kills.has(call)) return;
    const pids = withDescendants(roots);
    signalAll(pids, 'SIGTERM');
    const timer = setTimeout(() => this.kill(call), KILL_GRACE);
    this.#kills.set(call, () => {
      clearTimeout(timer);
      signalAll([...pids, ...withDescendants(pids)], 'SIGKILL');
    });
  }

  /** Kills the terminated subprocesses of a call, so that they cannot overlap its retry. @param {Call} call */
  kill(call) {
    this.#kills.get(call)?.();
    this.#kills.delete(call);
  }
}

module.exports = { Subprocesses };
