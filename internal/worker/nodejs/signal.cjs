'use strict';
// The value of thisCall().signal in a declared durable function.

const { AsyncResource } = require('node:async_hooks');

class DurableSignal {
  isRead = false; // the function has obtained the signal
  #controller = new AbortController();
  #step;
  #context = new AsyncResource('FlowSignal');

  /** It must be created in the function's asynchronous context. @param {() => import('./call.cjs').AnyCall | undefined} step returns the step that is using the signal */
  constructor(step) {
    this.#step = step;
  }

  /** The listeners are part of the function. In another context, each replay would send their calls again. @param {Error} error */
  abort(error) {
    this.#context.runInAsyncScope(() => this.#controller.abort(error));
  }

  get signal() {
    const { signal } = this.#controller;
    if (this.isRead) return signal;
    this.isRead = true;
    // A step may pass this signal to fetch, whose listener does I/O and would stall the function. So it listens to the step's own signal.
    for (const method of /** @type {const} */ (['addEventListener', 'removeEventListener'])) {
      const redirected = (/** @type {unknown[]} */ ...args) => {
        Reflect.apply(EventTarget.prototype[method], this.#step()?.signal ?? signal, args);
      };
      Object.defineProperty(signal, method, { value: redirected });
    }
    return signal;
  }

  /** Undoes the abort of a signal that has not been read. */
  reset() {
    this.#controller = new AbortController();
  }
}

module.exports = { DurableSignal };
