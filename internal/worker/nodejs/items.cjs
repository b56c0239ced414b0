'use strict';
// Sends the items and checkpoints of running calls.

const { BadResult } = require('elasticcode/lib/values.cjs');
const pipe = require('./pipe.cjs');
const { draft, encodeStored, send } = require('./stored.cjs');

// A function that sends items waits for the node after this many frames or bytes, which bounds the node's buffer.
const WINDOW_FRAMES = 128;
const WINDOW_BYTES = 256 << 10;

/** @typedef {import('./call.cjs').AnyCall} Call */

/** The items of one attempt. */
class Stream {
  pending = ''; // the checkpoint that commits with the next item
  frames = 0;
  bytes = 0;

  /** @param {Call} call */
  constructor(call) {
    this.call = call;
  }

  /** Runs a generator to its end, and returns its return value. @param {() => any} start */
  async send(start) {
    const iterator = await start();
    if (typeof iterator?.next !== 'function') throw new BadResult('the function is a generator, but it did not return an iterator');
    try {
      for (;;) {
        const { done, value } = await iterator.next();
        if (done || this.call.ended) return value;
        if (this.write(encodeStored(this.call, value, 'item'))) await this.call.response();
        this.call.throwIfInterrupted();
      }
    } finally {
      await iterator.return?.(); // runs its finally blocks
    }
  }

  /** @param {string} checkpoint */
  checkpoint(checkpoint) {
    if (this.pending && this.write('')) this.call.awaitResponse();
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
    pipe.writeAppend(this.call.seq, waits, checkpoint, item);
    return waits;
  }
}

/** Adds an item to the running turn or attempt. @param {import('./runner.cjs').AnyRunner} runner @param {import('./strays.cjs').Origin} origin @param {unknown} value */
function emit(runner, origin, value) {
  const { call, execution } = origin;
  if (execution) {
    const item = draft(runner, value, 'item');
    return execution.emit(Buffer.byteLength(item.text), () => send(execution.call, item));
  }
  if (origin.scope) throw new TypeError('an actor method cannot emit items; return them, or make the method durable');
  if (!call || call.ended) throw new Error('the call has already ended');
  const stream = origin.stream ?? (origin.emitted ??= new Stream(call));
  if (stream.append(encodeStored(call, value, 'item'), '')) call.awaitResponse();
}

/** Stores a checkpoint of a running call. @param {import('./strays.cjs').Origin} origin @param {unknown} value */
function checkpoint({ call, scope, stream }, value) {
  if (scope) throw new TypeError('an actor method or durable function cannot set a checkpoint');
  if (!call || call.ended) throw new Error('the call has already ended');
  const text = encodeStored(call, value, 'checkpoint');
  if (stream) return stream.checkpoint(text);
  pipe.writeAppend(call.seq, true, text, '');
  call.awaitResponse();
}

module.exports = { Stream, checkpoint, emit };
