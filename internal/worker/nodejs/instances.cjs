'use strict';
// What a worker keeps of actors between their calls. docs/internals/worker-protocol.md has the rules.

const { Cache } = require('./cache.cjs');
const { Evictor } = require('./memory.cjs');

const MAX_CHAINS = 256; // more than the calls that a slot holds

/**
 * @typedef {InstanceType<typeof import('./activation.cjs').Activation>} Activation
 * @typedef {{state: string, tag: string}} Version the JSON of a state, and its tag
 */

/** Idle instances. An actor has a second one if a reader needed another state, which may be an older one. */
class Instances {
  /** @type {InstanceType<typeof Cache<Activation>>} */
  cache = new Cache();
  evictor = new Evictor(this.cache);

  /** Removes and returns the instance with a tag. @param {string} actor @param {string} tag @param {boolean} readonly */
  take(actor, tag, readonly) {
    const first = !readonly || this.cache.peek(actor)?.tag === tag ? this.cache.take(actor) : undefined;
    return [first, this.cache.take(` ${actor}`)].find((activation) => activation?.tag === tag);
  }

  /** @param {string} actor @param {Activation} activation @param {boolean} readonly @param {number} memory the limit in bytes */
  put(actor, activation, readonly, memory) {
    this.cache.put(readonly && this.cache.peek(actor) ? ` ${actor}` : actor, activation);
    this.evictor.check(memory);
  }
}

/** The state that each actor's last method with run_ahead has left. */
class Chains {
  /** @type {InstanceType<typeof Cache<{attempt: string, version: Version}>>} */
  cache = new Cache();

  /** Removes an actor's state, and returns it if the given attempt left it. @param {string} actor @param {string | undefined} after */
  begin(actor, after) {
    const last = this.cache.take(actor);
    return last?.attempt === after ? last?.version : undefined;
  }

  /** @param {string} actor @param {string} attempt @param {Version} version */
  end(actor, attempt, version) {
    this.cache.put(actor, { attempt, version });
    this.cache.dropOldest(this.cache.size - MAX_CHAINS);
  }
}

module.exports = { Chains, Instances };
