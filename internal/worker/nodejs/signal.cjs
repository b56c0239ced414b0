'use strict';
// The value of thisCall().signal in a declared durable function.

const { AsyncResource } = require('node:async_hooks');

class DurableSignal {
  /** It must be created in the function's asynchronous context. @param {() => import('./call.cjs').AnyCall | undefined} step returns the step that is using the signal */
  constructor(step) {
    const controller = new AbortController();
    this.signal = controller.signal;
    // The listeners are part of the function. In another context, each replay would send their calls again.
    this.abort = AsyncResource.bind((/** @type {Error} */ error) => controller.abort(error));
    // A step may pass this signal to fetch, whose listener does I/O and would stall the function. So it listens to the step's own signal.
    for (const method of /** @type {const} */ (['addEventListener', 'removeEventListener'])) {
      const redirected = (/** @type {unknown[]} */ ...args) => {
        Reflect.apply(EventTarget.prototype[method], step()?.signal ?? this.signal, args);
      };
      Object.defineProperty(this.signal, method, { value: redirected });
    }
  }
}

module.exports = { DurableSignal };
