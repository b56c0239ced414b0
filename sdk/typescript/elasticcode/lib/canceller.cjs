'use strict';
// Cancels calls. Those that a program cancels together, with the same options, share requests.

const worker = require('./worker.cjs');

const MAX_IDS = 256; // of a request
const SHARED_TIMEOUT = 2000; // milliseconds, so that one lost shard does not delay the calls of the others for long

/** @typedef {{id: string, resolve: (state: string | undefined) => void}} Member */

class Canceller {
  /** By the JSON of their options. @type {Map<string, Member[]>} */
  #groups = new Map();

  /** @param {InstanceType<typeof import('./transport.cjs').Transport>} transport */
  constructor(transport) {
    this.transport = transport;
  }

  /** Returns the call's new state. @param {string} id @param {object} options */
  async cancel(id, options) {
    worker.beforeRequest(); // before the call joins a request that others share
    const shared = await new Promise((resolve) => this.#join({ id, resolve }, options));
    if (shared) return shared;
    const call = await this.transport.request('Tasks/CancelCall', { id, ...options });
    if (call.events?.at(-1)?.name === 'ignored') process.emitWarning(`call ${call.id} was already asked to cancel, so this request has no effect; use cancel({ force: true }) to end it now`);
    return call.state;
  }

  /** @param {Member} member @param {object} options */
  #join(member, options) {
    const key = JSON.stringify(options);
    const open = this.#groups.get(key);
    if (open) return void open.push(member);
    const members = [member];
    this.#groups.set(key, members);
    worker.outside(() => void Promise.resolve().then(() => (this.#groups.delete(key), this.#send(members, options))));
  }

  /** Makes one attempt. A member without a state then sends its own request, and gets the usual retries and errors. @param {Member[]} members @param {object} options */
  async #send(members, options) {
    while (members.length > 1) {
      const some = members.splice(0, MAX_IDS);
      const fields = { ids: some.map(({ id }) => id), ...options };
      const response = await this.transport.request('Tasks/CancelCalls', fields, { silence: SHARED_TIMEOUT, retryTimeout: 0 }).catch(() => undefined);
      some.forEach(({ resolve }, i) => resolve(response?.calls?.[i]?.state));
      if (!response) break;
    }
    for (const { resolve } of members) resolve(undefined);
  }
}

module.exports = { Canceller };
