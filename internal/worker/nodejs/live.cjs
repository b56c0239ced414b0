'use strict';
// Memory that this process and the node share: marks, and what the running call prints. Its layout is told
// by class Live of python/flow_runner/live.py. Node.js cannot map it, so it is read and written as a file:
// a copy of eight bytes is whole on the processors that Node.js runs on.

const fs = require('node:fs');
const { performance } = require('node:perf_hooks');

const LIVE = 5;
const HEAD = 8 * 8;
const FIRST = 32 << 10;
const [TAKEN_BACK, COME, CALL, PRINTED, PROGRESS] = [0, 8, 16, 24, 40]; // where the numbers are
const FRESH = 0.08; // milliseconds; less than `visible` of worker/recall.go

class Live {
  constructor() {
    this.size = fs.fstatSync(LIVE).size - HEAD - FIRST;
    this.numbers = Buffer.alloc(3 * 8);
    this.words = new Uint32Array(2); // of one number, the low half first
    this.takenBack = 0;
    this.readAt = -Infinity;
  }

  /** @param {number} at @param {...number} numbers */
  put(at, ...numbers) {
    for (let i = 0; i < numbers.length; i++) {
      this.numbers.writeUInt32LE(numbers[i] % 2 ** 32, 8 * i);
      this.numbers.writeUInt32LE(Math.floor(numbers[i] / 2 ** 32), 8 * i + 4);
    }
    fs.writeSync(LIVE, this.numbers, 0, 8 * numbers.length, at);
  }

  /**
   * Says whether a request may begin. Its own number comes first: so this process or the node sees the other's,
   * whatever happens at the same time. The node's number is not read again while it is FRESH: after changing it, the
   * node waits longer than that before it looks at this one.
   * @param {number} seq
   */
  begins(seq) {
    const { words } = this;
    words[0] = seq + 1;
    words[1] = (seq + 1) / 2 ** 32;
    fs.writeSync(LIVE, words, 0, 8, COME);
    const now = performance.now();
    if (now - this.readAt >= FRESH) {
      fs.readSync(LIVE, words, 0, 8, TAKEN_BACK);
      this.takenBack = words[1] * 2 ** 32 + words[0];
      this.readAt = now;
    }
    return this.takenBack <= seq;
  }

  /** Shows how far a call is. @param {number} seq @param {number} done @param {number} total */
  progress(seq, done, total) {
    this.put(PROGRESS, 0); // or another's number would stand beside these for a moment
    this.put(PROGRESS + 8, done, total);
    this.put(PROGRESS, seq + 1);
  }

  /** Shows what a call prints behind so many bytes. @param {number} seq @param {number} printed @param {Uint8Array} data */
  add(seq, printed, data) {
    const end = printed + data.length;
    this.put(CALL, seq + 1, printed, end);
    if (printed < FIRST) fs.writeSync(LIVE, data, 0, Math.min(data.length, FIRST - printed), HEAD + this.size + printed);
    const tail = data.subarray(Math.max(0, data.length - this.size));
    const at = (end - tail.length) % this.size;
    const first = Math.min(tail.length, this.size - at);
    fs.writeSync(LIVE, tail, 0, first, HEAD + at);
    if (first < tail.length) fs.writeSync(LIVE, tail, first, tail.length - first, HEAD);
    this.put(PRINTED, end);
  }
}

module.exports = { Live };
