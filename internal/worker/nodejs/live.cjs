'use strict';
// Memory shared with the node: recall marks and the running call's output. Class Live in
// python/flow_runner/live.py describes the layout. Node.js cannot map it, so it is accessed as a
// file. Copying eight bytes is atomic on the processors that Node.js supports.

const fs = require('node:fs');
const { performance } = require('node:perf_hooks');

const { writeSync } = fs; // the runner wraps it
const LIVE = 5;
const HEAD = 6 * 8;
const FIRST = 32 << 10;
const PROGRESS = 3 * 8 + 4120 + 8; // bytes of the progress area
const [TAKEN_BACK, COME, CALL, PRINTED, STOPPING] = [0, 8, 16, 24, 40]; // offsets of the counters
const FRESH = 0.08; // milliseconds; less than `visible` of worker/recall.go

class Live {
  constructor() {
    this.size = fs.fstatSync(LIVE).size - HEAD - FIRST - PROGRESS;
    this.reports = 0; // the version of the progress area
    this.numbers = Buffer.alloc(3 * 8);
    this.words = new Uint32Array(2); // one counter, low half first
    this.takenBack = 0;
    this.readAt = -Infinity;
  }

  /** @param {number} at @param {...number} numbers */
  put(at, ...numbers) {
    for (let i = 0; i < numbers.length; i++) {
      this.numbers.writeUInt32LE(numbers[i] % 2 ** 32, 8 * i);
      this.numbers.writeUInt32LE(Math.floor(numbers[i] / 2 ** 32), 8 * i + 4);
    }
    writeSync(LIVE, this.numbers, 0, 8 * numbers.length, at);
  }

  /**
   * Reports whether a request may start. It writes its own counter first, so in a race at least one side sees
   * the other's. The node's counter is not read again while it is FRESH: after changing it, the
   * node waits longer than that before it reads this one.
   * @param {number} seq
   */
  begins(seq) {
    const { words } = this;
    words[0] = seq + 1;
    words[1] = (seq + 1) / 2 ** 32;
    writeSync(LIVE, words, 0, 8, COME);
    const now = performance.now();
    if (now - this.readAt >= FRESH) {
      fs.readSync(LIVE, words, 0, 8, TAKEN_BACK);
      this.takenBack = words[1] * 2 ** 32 + words[0];
      this.readAt = now;
    }
    return this.takenBack <= seq;
  }

  /** Returns when the node will interrupt running calls, or undefined if it is not stopping. */
  stopping() {
    const { words } = this;
    fs.readSync(LIVE, words, 0, 8, STOPPING);
    const micros = words[1] * 2 ** 32 + words[0];
    return micros ? new Date(micros / 1000) : undefined;
  }

  /** Publishes a call's progress report. The node ignores the area while its two versions differ. @param {number} seq @param {Buffer} report */
  progress(seq, report) {
    const area = HEAD + this.size + FIRST;
    this.put(area + PROGRESS - 8, ++this.reports);
    writeSync(LIVE, report, 0, report.length, area + 3 * 8);
    this.put(area + 8, seq + 1, report.length);
    this.put(area, this.reports);
  }

  /** Publishes a call's output at the given offset. @param {number} seq @param {number} printed @param {Uint8Array} data */
  add(seq, printed, data) {
    const end = printed + data.length;
    this.put(CALL, seq + 1, printed, end);
    if (printed < FIRST) writeSync(LIVE, data, 0, Math.min(data.length, FIRST - printed), HEAD + this.size + printed);
    const tail = data.subarray(Math.max(0, data.length - this.size));
    const at = (end - tail.length) % this.size;
    const first = Math.min(tail.length, this.size - at);
    writeSync(LIVE, tail, 0, first, HEAD + at);
    if (first < tail.length) writeSync(LIVE, tail, first, tail.length - first, HEAD);
    this.put(PRINTED, end);
  }
}

module.exports = { Live };
