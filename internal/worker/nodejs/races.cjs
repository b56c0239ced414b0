'use strict';
// Finds the waits of a durable function that have lost a race. JavaScript does not show what awaits a promise, so
// this module records it. Stored journals depend on these rules, which docs/internals/worker-protocol.md specifies.

const { executionAsyncResource } = require('node:async_hooks');
const { promiseHooks } = require('node:v8');

/** @typedef {InstanceType<typeof import('./pending.cjs').Wait>} Wait */

/** A promise, and what waits for it. */
class Link {
  /** One for each await and then(). @type {Link[]} */
  consumers = [];
  /** The async function or combinator that receives the outcome, if nothing else does. @type {Link | undefined} */
  owner;
  isAwait = false;
  onlyCatches = false;
  hasCallback = false; // of the function's own code
  /** The phases in which a combinator, such as Promise.race, began and ended. Otherwise 0. */
  began = 0;
  ended = 0;
}

/** Reports whether the engine has created a callback, as it does to resolve one promise with another. @param {unknown} callback */
const isInternal = (callback) => typeof callback === 'function' && !callback.name && Function.prototype.toString.call(callback).endsWith('{ [native code] }');

/** What waits for an event that has lost a race. */
class Loser {
  /** @param {Wait} wait @param {Link[]} links all that would receive its outcome */
  constructor(wait, links) {
    this.wait = wait;
    this.links = links;
  }

  /** Reports whether the outcome would run code of the function. */
  hasCode() {
    return this.links.some(({ consumers }) => consumers.some(({ isAwait, hasCallback }) => isAwait || hasCallback));
  }

  /** Counts how often the wait, and the promises that depend on it, were awaited. */
  reads() {
    return this.links.reduce((sum, { consumers }) => sum + consumers.length, this.wait.reads);
  }
}

/** The promises of one round. */
class Races {
  /** Counts how often the function has run until all of it was waiting. */
  phase = 1;
  hasEnded = false; // any combinator
  /** @type {WeakMap<object, Link>} */
  #links = new WeakMap();
  /** The promise whose callback is running. @type {object | undefined} */
  #resource;
  /** The async functions that this callback has called, and that have not yielded. @type {Link[]} */
  #calls = [];
  /** @type {Link | undefined} */
  #combinator;
  #inThen = false;

  /**
   * Returns what waits for a wait, if its promises lead only to combinators that have ended.
   * @param {Wait} wait @param {number} phase in which the wait began
   */
  loserOf(wait, phase) {
    const links = new Set(wait.promises.map((promise) => this.#link(promise)));
    for (const link of links) { // the set grows during the loop
      if (link.ended === link.began && link.began > phase) return undefined; // this race only polled an older wait
      if (link.ended) continue;
      const consumers = link.consumers.filter(({ onlyCatches, consumers: later }) => !onlyCatches || later.length);
      if (consumers.length) for (const consumer of consumers) links.add(consumer);
      else if (link.owner) links.add(link.owner);
      else return undefined;
    }
    const pending = [...links].filter((link) => !link.ended);
    return pending.length < links.size ? new Loser(wait, pending) : undefined;
  }

  /** A promise without a parent may belong to an async function. One with a parent belongs to an await. @param {object} promise @param {object} [parent] */
  created(promise, parent) {
    if (this.#inThen) return;
    const running = this.#running();
    if (!parent) return void this.#calls.push(this.#link(promise));
    const awaited = this.#link(parent);
    // To await another value than a promise, V8 first wraps it in one, whose parent is the function's own.
    if (awaited === (this.#calls.at(-1) ?? running)) return;
    awaited.consumers.push(Object.assign(this.#link(promise), { isAwait: true, owner: this.#calls.pop() ?? running }));
  }

  /** @param {object} promise */
  resolved(promise) {
    const link = this.#links.get(promise);
    if (!link) return;
    this.#returned(link);
    if (!link.began) return;
    link.ended = this.phase;
    this.hasEnded = true;
  }

  /** Records a call of then(). @param {object} promise @param {unknown[]} callbacks @param {() => object} then */
  chain(promise, [onValue, onError], then) {
    let result;
    this.#inThen = true;
    try {
      result = then();
    } finally {
      this.#inThen = false;
    }
    const [source, link] = [this.#link(promise), this.#link(result)];
    link.onlyCatches = !onValue;
    link.hasCallback = [onValue, onError].some((callback) => callback && !isInternal(callback));
    if (isInternal(onValue)) link.owner = this.#combinator ?? this.#running();
    source.consumers.push(link);
    this.#returned(source);
    return result;
  }

  /** Records the result of finally(), which passes only internal callbacks to then(). @param {object} result */
  finalize(result) {
    this.#link(result).hasCallback = true;
    return result;
  }

  /** Records a call of a combinator. @param {() => object} call */
  combine(call) {
    const [outer, link] = [this.#combinator, Object.assign(new Link(), { began: this.phase })];
    this.#combinator = link;
    try {
      const result = call();
      this.#returned(this.#link(result));
      this.#links.set(result, link);
      return result;
    } finally {
      this.#combinator = outer;
    }
  }

  /** Returns the async function that the running callback has resumed, or else the promise that it resolves. */
  #running() {
    const resource = executionAsyncResource();
    if (resource !== this.#resource) [this.#resource, this.#calls] = [resource, []];
    const link = this.#links.get(resource);
    return link?.isAwait ? link.owner : link;
  }

  /** @param {Link} link */
  #returned(link) {
    const index = this.#calls.lastIndexOf(link);
    if (index >= 0) this.#calls.splice(index, 1);
  }

  /** @param {object} promise */
  #link(promise) {
    let link = this.#links.get(promise);
    if (!link) this.#links.set(promise, (link = new Link()));
    return link;
  }
}

/** Starts recording. It changes neither outcomes nor the order of callbacks. @param {() => Races | undefined} current */
function watchRaces(current) {
  promiseHooks.createHook({ init: (promise, parent) => current()?.created(promise, parent), settled: (promise) => current()?.resolved(promise) });
  /** @param {any} holder @param {string} name @param {(races: Races, call: () => object, receiver: any, args: unknown[]) => object} record */
  const wrap = (holder, name, record) => {
    holder[name] = new Proxy(holder[name], {
      apply(original, receiver, args) {
        const races = current();
        return races ? record(races, () => Reflect.apply(original, receiver, args), receiver, args) : Reflect.apply(original, receiver, args);
      },
    });
  };
  wrap(Promise.prototype, 'then', (races, call, promise, callbacks) => races.chain(promise, callbacks, call));
  wrap(Promise.prototype, 'finally', (races, call) => races.finalize(call()));
  for (const name of ['all', 'allSettled', 'any', 'race']) wrap(Promise, name, (races, call) => races.combine(call));
}

module.exports = { Loser, Races, watchRaces };
