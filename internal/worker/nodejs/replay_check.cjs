'use strict';
// Replays a durable call after each of its turns, so that flowcli dev finds nondeterminism immediately.

const FULL_REPLAYS = 64; // turns after which a check continues its last replay, so that long calls take linear time

/**
 * @typedef {import('./replay.cjs').Turn} Turn
 * @typedef {InstanceType<typeof import('./replay.cjs').Coroutine>} Coroutine
 */

class ReplayCheck {
  /** Each decodes some turns again, because a function may modify the values that it receives. @type {(() => Turn[])[]} */
  #history = [];
  #replayed = 0; // entries of the history
  /** @type {Coroutine | undefined} */
  #twin;
  #create;

  /** @param {() => Coroutine} create returns a coroutine that has not started, with its own copy of the arguments */
  constructor(create) {
    this.#create = create;
  }

  /** @param {() => Turn[]} turns */
  record(turns) {
    this.#history.push(turns);
  }

  /** Returns a second coroutine, and the turns that it must replay. @param {number} number of the last turn */
  next(number) {
    if (!this.#twin || number <= FULL_REPLAYS) [this.#twin, this.#replayed] = [this.#create(), 0];
    const history = this.#history.slice(this.#replayed).flatMap((turns) => turns());
    this.#replayed = this.#history.length;
    return { twin: this.#twin, history };
  }
}

module.exports = { ReplayCheck };
