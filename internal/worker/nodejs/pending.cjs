'use strict';
// The promises that a durable function awaits, and the source lines that created them.

const { dirname } = require('node:path');
const { Cache } = require('./cache.cjs');
const shields = require('./shields.cjs');

const RUNNER = dirname(__dirname); // contains the runner and the package

/** The lines that were found, by the positions of the user's frames. @type {InstanceType<typeof Cache<string>>} */
const lines = new Cache();

/** Returns the innermost FILE:LINE of user code in a formatted stack. @param {unknown} stack */
function lineIn(stack) {
  for (const frame of String(stack).split('\n')) {
    const found = !frame.includes(RUNNER) && !/[( ]node:/.test(frame) && /([^\\/( ]+?)(?:\?[^\\/]*)?:(\d+):\d+\)?$/.exec(frame);
    if (found) return `${found[1].replace(/(%[\dA-F]{2})+/g, (escaped) => Buffer.from(escaped.replaceAll('%', ''), 'hex').toString())}:${found[2]}`;
  }
  return '';
}

/** Identifies the user's frames. The hash distinguishes the versions of a file that was loaded again. @param {NodeJS.CallSite[]} frames */
function positionsOf(frames) {
  let positions = '';
  for (const frame of frames) {
    const file = frame.getFileName() ?? '';
    if (!file.startsWith(RUNNER) && !file.startsWith('node:')) positions += `${file} ${frame.getScriptHash?.()} ${frame.getPosition()}\n`;
  }
  return positions;
}

/** A position in the user's code. Formatting a stack is slow, so a replay only captures it. */
class Site {
  stack = '';
  /** @type {string | undefined} */
  #line;

  constructor() {
    Error.captureStackTrace(this, Site);
  }

  /** Returns FILE:LINE, with the file's base name. */
  toString() {
    return (this.#line ??= this.#find());
  }

  /** V8 formats a stack when it is first read. The usual formatter applies source maps, so it runs only once for each position. */
  #find() {
    const format = Error.prepareStackTrace;
    if (typeof format !== 'function') return lineIn(this.stack);
    /** @type {string | undefined} */
    let line;
    // Reflect.set does not throw if the program has frozen Error.
    Reflect.set(Error, 'prepareStackTrace', (/** @type {Error} */ site, /** @type {NodeJS.CallSite[]} */ frames) => {
      const positions = positionsOf(frames);
      line = lines.peek(positions);
      if (line === undefined) lines.put(positions, (line = lineIn(format.call(Error, site, frames))));
    });
    try {
      const { stack } = this;
      return line ?? lineIn(stack);
    } finally {
      Reflect.set(Error, 'prepareStackTrace', format);
    }
  }
}

/**
 * A call, sleep or event. Unlike a promise, it knows whether anything awaits it, and its failure is
 * not an unhandled rejection.
 */
class Wait {
  site = new Site();
  /** @type {{resolve(value: unknown): void, reject(error: unknown): void, shield?: import('./shields.cjs').Shield}[]} */
  waiters = [];
  /** @type {{value?: unknown, error?: Error} | null} */
  outcome = null;
  /** Those of the waiters. @type {Promise<unknown>[]} */
  promises = [];
  /** Counts how often it was awaited, also after its outcome. */
  reads = 0;
  /** The function has received the outcome. */
  retrieved = false;

  /** @param {{value?: unknown, error?: Error}} outcome */
  settle(outcome) {
    this.outcome = outcome;
    this.wake();
  }

  /** Reports whether code outside a shield awaits it. */
  interruptible() {
    return this.waiters.some(({ shield }) => !shields.protects(shield));
  }

  wake() {
    const { outcome } = this;
    if (!outcome) return;
    for (const { resolve, reject } of this.waiters.splice(0)) {
      this.retrieved = true;
      if ('error' in outcome) reject(outcome.error);
      else resolve(outcome.value);
    }
  }

  /** Returns what the function sees. @param {() => void} cancel @returns {import('elasticcode').Pending<any>} */
  pending(cancel) {
    const promise = () => {
      const created = new Promise((resolve, reject) => {
        this.waiters.push({ resolve, reject, shield: shields.current.getStore() });
        this.wake();
      });
      this.reads++;
      if (!this.outcome) this.promises.push(created);
      return created;
    };
    return new Pending(promise, cancel);
  }
}

class Pending {
  #promise;

  /** @param {() => Promise<any>} promise @param {() => void} cancel */
  constructor(promise, cancel) {
    this.#promise = promise;
    this.cancel = cancel;
  }

  /** @type {Promise<any>['then']} */
  then(resolved, rejected) {
    return this.#promise().then(resolved, rejected);
  }

  /** @type {Promise<any>['catch']} */
  catch(rejected) {
    return this.#promise().catch(rejected);
  }

  /** @type {Promise<any>['finally']} */
  finally(settled) {
    return this.#promise().finally(settled);
  }

  get [Symbol.toStringTag]() {
    return 'Pending';
  }
}

module.exports = { Site, Wait };
