'use strict';
// The scopes of a durable function that a cancellation does not interrupt.

const { AsyncLocalStorage } = require('node:async_hooks');

/** @typedef {{open: boolean, outer: Shield | undefined}} Shield */

/** The innermost shield of the running code. @type {AsyncLocalStorage<Shield>} */
const current = new AsyncLocalStorage();

/** Reports whether a shield, or one that contains it, has not ended. @param {Shield | undefined} shield @returns {boolean} */
const protects = (shield) => shield !== undefined && (shield.open || protects(shield.outer));

/** The shields of one round. */
class Shields {
  #open = 0; // those that delay the end of the call
  #bare = 0; // those of them whose code has returned the value of an event() without a handler
  #awaitsBare = true;
  /** @type {WeakSet<object>} */
  #events = new WeakSet();
  /** Ends the call. It is set when the function has returned or thrown. @type {(() => void) | null} */
  end = null;

  /** Records the value of an event() without a handler. @template {object} T @param {T} pending */
  markEvent(pending) {
    this.#events.add(pending);
    return pending;
  }

  /** Runs code in a new shield. @param {() => any} code @param {(outcome: {value?: unknown, error?: any}) => void} done */
  run(code, done) {
    const shield = { open: true, outer: current.getStore() };
    const delays = !this.end || protects(shield.outer) ? 1 : 0; // a loop that outlives the function must not keep the call open
    let bare = 0;
    const start = async () => {
      const value = code();
      if (this.#events.has(value)) this.#bare += bare = delays;
      return value;
    };
    const close = (/** @type {{value?: unknown, error?: any}} */ outcome) => {
      const delayed = this.#delayEnd();
      shield.open = false;
      this.#open -= delays;
      this.#bare -= bare;
      if (delayed && !this.#delayEnd()) this.end?.();
      done(outcome);
    };
    this.#open += delays;
    current.run(shield, start).then((value) => close({ value }), (error) => close({ error }));
  }

  #delayEnd() {
    return this.#open > (this.#awaitsBare ? 0 : this.#bare);
  }

  /** Calls end when the shields have ended. @param {boolean} awaitsBare whether to wait for those that only await an event @param {() => void} end */
  after(awaitsBare, end) {
    this.#awaitsBare = awaitsBare;
    this.end = end;
    if (!this.#delayEnd()) end();
  }
}

module.exports = { Shields, current, protects };
