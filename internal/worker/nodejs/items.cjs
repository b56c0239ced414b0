'use strict';
// Sends the items and checkpoints of the running call.

const { BadResult } = require('elasticcode/lib/values.cjs');
const pipe = require('./pipe.cjs');
const { encodeStored } = require('./stored.cjs');

// A generator waits for the node after this many frames or bytes, which bounds the node's buffer.
const WINDOW_FRAMES = 128;
const WINDOW_BYTES = 256 << 10;

/** @typedef {import('./runner.cjs').AnyRunner} Runner */

/** The output of one call of a generator. */
class Stream {
  pending = ''; // the checkpoint that commits with the next item
  frames = 0;
  bytes = 0;

  /** @param {Runner} runner */
  constructor(runner) {
    this.runner = runner;
    this.seq = runner.requests.seq;
  }

  /** Runs a generator to its end, and returns its return value. @param {() => any} start */
  async send(start) {
    const iterator = await start();
    if (typeof iterator?.next !== 'function') throw new BadResult('the function is a generator, but it did not return an iterator');
    try {
      for (;;) {
        const { done, value } = await iterator.next();
        if (done || this.runner.log.seq !== this.seq) return value;
        if (this.write(encodeStored(this.runner, value, 'item'))) await this.runner.appended();
        this.runner.aborts.signal.throwIfAborted();
      }
    } finally {
      await iterator.return?.(); // runs its finally blocks
    }
  }

  /** @param {string} checkpoint */
  checkpoint(checkpoint) {
    if (this.pending && this.write('')) this.runner.requests.awaitAppended();
    this.pending = checkpoint;
  }

  /** Sends an item with the pending checkpoint, and reports whether the node will acknowledge it. @param {string} item */
  write(item) {
    this.bytes += Buffer.byteLength(item) + Buffer.byteLength(this.pending);
    const waits = ++this.frames === WINDOW_FRAMES || this.bytes >= WINDOW_BYTES;
    if (waits) this.frames = this.bytes = 0;
    pipe.writeAppend(this.seq, waits, this.pending, item);
    this.pending = '';
    return waits;
  }
}

/** Stores a checkpoint of the running call. @param {Runner} runner @param {import('./strays.cjs').Origin} origin @param {unknown} value */
function checkpoint(runner, origin, value) {
  if (origin.scope) throw new TypeError('an actor method or durable function cannot set a checkpoint');
  if (runner.log.seq !== origin.seq) throw new Error('the call has already ended');
  const text = encodeStored(runner, value, 'checkpoint');
  if (origin.stream) return origin.stream.checkpoint(text);
  pipe.writeAppend(origin.seq, true, text, '');
  runner.requests.awaitAppended();
}

module.exports = { Stream, checkpoint };
