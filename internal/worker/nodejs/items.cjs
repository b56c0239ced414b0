'use strict';
// Sends the items and checkpoints of the running call.

const { BadResult } = require('elasticcode/lib/values.cjs');
const pipe = require('./pipe.cjs');
const { draft, encodeStored, send } = require('./stored.cjs');

// A function that sends items waits for the node after this many frames or bytes, which bounds the node's buffer.
const WINDOW_FRAMES = 128;
const WINDOW_BYTES = 256 << 10;

/** @typedef {import('./runner.cjs').AnyRunner} Runner */

/** The items of one attempt. */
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
    const { pending } = this;
    this.pending = '';
    return this.append(item, pending);
  }

  /** @param {string} item @param {string} checkpoint */
  append(item, checkpoint) {
    this.bytes += Buffer.byteLength(item) + Buffer.byteLength(checkpoint);
    const waits = ++this.frames === WINDOW_FRAMES || this.bytes >= WINDOW_BYTES;
    if (waits) this.frames = this.bytes = 0;
    pipe.writeAppend(this.seq, waits, checkpoint, item);
    return waits;
  }
}

/** Adds an item to the running turn or attempt. @param {Runner} runner @param {import('./strays.cjs').Origin} origin @param {unknown} value */
function emit(runner, origin, value) {
  if (origin.execution) {
    const item = draft(runner, value, 'item');
    return origin.execution.emit(Buffer.byteLength(item.text), () => send(runner, item));
  }
  if (origin.scope) throw new TypeError('an actor method cannot emit items; return them, or add @durable to the method');
  if (runner.log.seq !== origin.seq) throw new Error('the call has already ended');
  const stream = origin.stream ?? (origin.emitted ??= new Stream(runner));
  if (!stream.append(encodeStored(runner, value, 'item'), '')) return;
  runner.requests.awaitAppended();
  runner.receive?.(); // this may have read the frame that a generator is waiting for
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

module.exports = { Stream, checkpoint, emit };
