'use strict';
// The promises that a durable function awaits, and the source lines that created them.

const { dirname } = require('node:path');
const shields = require('./shields.cjs');

const RUNNER = dirname(__dirname); // contains the runner and the package

/** A position in the user's code. Formatting a stack is slow, so a replay only captures it. */
class Site {
  stack = '';

  constructor() {
    Error.captureStackTrace(this, Site);
  }

  /** Returns FILE:LINE, with the file's base name. */
  toString() {
    for (const frame of String(this.stack).split('\n')) {
      const found = !frame.includes(RUNNER) && !/[( ]node:/.test(frame) && /([^\\/( ]+?)(?:\?[^\\/]*)?:(\d+):\d+\)?$/.exec(frame);
      if (found) return `${found[1].replace(/(%[\dA-F]{2})+/g, (escaped) => Buffer.from(escaped.replaceAll('%', ''), 'hex').toString())}:${found[2]}`;
    }
    return '';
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
