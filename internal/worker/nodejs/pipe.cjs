'use strict';
// Request and response frames. worker/frame.go defines the layouts.

const fs = require('node:fs');
const { Socket } = require('node:net');

const { exit } = process; // the runner replaces it
const { writeSync } = fs; // the runner wraps it
const REQUESTS = 3;
const ANSWERS = 4;
const MAX_FRAME = (64 << 20) + (1 << 20);
const PIECE = 64 << 10; // a pipe's capacity
const [RUN, HELLO, CANCEL, STAYS, OVERDUE] = [1, 2, 3, 4, 6]; // frames from the node
const [SAID, WAITS, GOES, ALIVE, OUTPUT, READ_MAP, WARNING, TAGS, COST, SHAREABLE] = [9, 10, 11, 18, 19, 20, 21, 24, 27, 28];
const [READY, BEGUN, RESULT, DONE, LEFT, LEND, WANT, STRAY, CHANGES, APPEND, PROGRESS, BLOB, ARTIFACTS] = [1, 2, 3, 4, 5, 6, 7, 12, 13, 14, 15, 16, 17];
const [OK, EXCEPTION, INTERRUPTED, BAD_RESULT, SUSPENDED, STALLED, CANCELLED, TREE, MISS] = [1, 2, 5, 6, 7, 8, 9, 100, 101];
const IDS = 36; // bytes of an id

/**
 * Target is the part of a request that rarely changes between calls, so it is parsed once.
 * @typedef {{bytes: Buffer, attempt: string, name: string, socket: string, trace: string, traceState: string, tries: number, crashes: number, lost: number, maxRetries: number}} Target
 * @typedef {{seq: number, id: string, tracking: string, target: Target, stays: boolean, arguments: string}} Request the node will not recall one that stays; its arguments are a JSON array of the positional ones, followed by an object of the named ones
 * @typedef {{started: number, ended: number, outcome: number, result: string, log: Buffer, texts: Buffer[], changes?: string}} Answer times are microseconds
 */

/** Blocks for a moment if a non-blocking descriptor is not ready, and throws any other error. @param {unknown} error */
function pauseIfBusy(error) {
  if (/** @type {NodeJS.ErrnoException} */ (error).code !== 'EAGAIN') throw error;
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
}

/** Writes all data, even if the reader is slow. @param {number} fd @param {Uint8Array} data */
function writeAll(fd, data, size = data.length) {
  for (let at = 0; at < size; ) {
    try {
      at += writeSync(fd, data, at, size - at);
    } catch (error) {
      pauseIfBusy(error); // standard output may be non-blocking
    }
  }
}

/** Reads a file until the buffer is full or the file ends, and returns the number of bytes. @param {number} fd @param {Buffer} buffer @param {number} position */
function readAll(fd, buffer, position) {
  let filled = 0;
  for (let n = 1; n && filled < buffer.length; filled += n) n = fs.readSync(fd, buffer, filled, Math.min(buffer.length - filled, 1 << 30), position + filled);
  return filled;
}

/** Reads the first frame: what to import. */
function readHello() {
  const exactly = (/** @type {number} */ size) => {
    const data = Buffer.alloc(size);
    for (let have = 0, n = 1; have < size; have += n) if (!(n = fs.readSync(REQUESTS, data, have, size - have, null))) throw new Error('the node closed the connection');
    return data;
  };
  const frame = exactly(exactly(4).readUInt32BE(0));
  if (frame[0] !== HELLO) throw new Error(`the node's first frame has the unexpected type ${frame[0]}`);
  return JSON.parse(frame.toString('utf8', 1));
}

const [SEQ, CALL, TARGET] = [5, 13, 13 + 2 * IDS + 4]; // field offsets in a request

// Buffer's methods validate their arguments, which is slow. DataView's compile to single
// instructions.
const viewOf = (/** @type {Buffer} */ data) => new DataView(data.buffer, data.byteOffset, data.length);

/** Receives the node's frames. */
class Requests {
  /** @param {(type: number, seq: number, body: string) => void} handle receives every frame that is not a call */
  constructor(handle) {
    this.handle = handle;
    /** The calls that have not started, as two stacks, since shift() is slow in a long array. @type {Request[]} */
    this.newer = [];
    /** The oldest is last. @type {Request[]} */
    this.older = [];
    this.usual = Buffer.alloc(2 * PIECE);
    this.data = this.usual;
    this.view = viewOf(this.data);
    this.end = this.filled = 0; // the bytes that are not parsed yet span end to filled
    /** That of the last call. @type {Target} */
    this.target = { bytes: Buffer.alloc(0), attempt: '', name: '', socket: '', trace: '', traceState: '', tries: 0, crashes: 0, lost: 0, maxRetries: 0 };
  }

  isEmpty() {
    return !this.older.length && !this.newer.length;
  }

  /** Removes and returns the oldest call. */
  take() {
    if (!this.older.length && this.newer.length) [this.older, this.newer] = [this.newer.reverse(), this.older];
    return this.older.pop();
  }

  /** Waits for more bytes. Returns false if the node has closed the pipe. */
  read() {
    this.makeRoom();
    const bytes = fs.readSync(REQUESTS, this.data, this.filled, PIECE, null);
    this.filled += bytes;
    this.parse();
    return bytes > 0;
  }

  /** Is like read, but also works after listen. It may then return without new bytes. */
  readBlocking() {
    try {
      if (!this.read()) exit(0);
    } catch (error) {
      pauseIfBusy(error);
    }
  }

  /** Switches to reading through the event loop. @param {() => void} came is called after each chunk */
  listen(came) {
    const buffer = Buffer.alloc(PIECE);
    const callback = (/** @type {number} */ bytes) => {
      this.makeRoom();
      this.filled += buffer.copy(this.data, this.filled, 0, bytes);
      this.parse();
      came();
      return true;
    };
    const options = { fd: REQUESTS, readable: true, writable: false, onread: { buffer, callback } };
    return new Socket(options).on('end', () => exit(0));
  }

  /** Reserves space for the rest of the next frame and one more chunk. */
  makeRoom() {
    const left = this.filled - this.end;
    const size = left < 4 ? 1 : this.view.getUint32(this.end);
    if (size < 1 || size > MAX_FRAME) throw new Error(`the node sent a frame of ${size} bytes, which is not a valid size`);
    const room = Math.max(4 + size, left) + PIECE; // several frames are left if handle reads too
    if (!this.end && room <= this.data.length) return;
    const data = room > this.usual.length ? Buffer.allocUnsafe(room) : this.usual;
    if (left) this.data.copy(data, 0, this.end, this.filled);
    if (data !== this.data) this.view = viewOf((this.data = data));
    this.end = 0;
    this.filled = left;
  }

  /** Parses the frames that are complete. */
  parse() {
    while (this.end + 4 <= this.filled) {
      const { data, view, end: at } = this;
      const end = at + 4 + view.getUint32(at);
      if (end > this.filled) return;
      this.end = end;
      const type = view.getUint8(at + 4);
      const seq = view.getUint32(at + SEQ) * 2 ** 32 + view.getUint32(at + SEQ + 4); // stays below 2**53 for a worker's lifetime
      if (type !== RUN && type !== STAYS) {
        this.handle(type, seq, data.toString('utf8', at + SEQ + 8, end));
        continue;
      }
      const values = at + TARGET + view.getUint32(at + TARGET - 4);
      const { bytes } = this.target;
      let same = bytes.length === values - at - TARGET;
      for (let i = 0; same && i < bytes.length; i++) same = bytes[i] === data[at + TARGET + i];
      if (!same) this.target = targetOf(Buffer.from(data.subarray(at + TARGET, values)));
      const ids = data.toString('latin1', at + CALL, at + CALL + 2 * IDS);
      this.newer.push({ seq, id: ids.slice(0, IDS), tracking: ids.slice(IDS), target: this.target, stays: type === STAYS, arguments: data.toString(undefined, values, end) });
    }
  }
}

/** @param {Buffer} bytes @returns {Target} */
function targetOf(bytes) {
  const [tries, crashes, lost, maxRetries] = [6, 8, 10, 12].map((at) => bytes.readUInt16BE(at));
  const behindName = 14 + bytes.readUInt16BE(4);
  const [socket, trace = '', traceState = ''] = bytes.toString('utf8', behindName).split('\0'); // only a traced call has the last two
  return { bytes, attempt: String(bytes.readUInt32BE(0)), name: bytes.toString('utf8', 14, behindName), socket, trace, traceState, tries, crashes, lost, maxRetries };
}

const held = Buffer.allocUnsafeSlow(PIECE); // frames that wait for flush
let heldSize = 0;
let isBatching = false;

/** Sends the frames of earlier batches. */
function flush() {
  const size = heldSize;
  heldSize = 0;
  writeAll(ANSWERS, held, size);
}

/** Holds the frames that a function writes, until the next flush or the next frame outside a batch. @param {() => void} write */
function batch(write) {
  isBatching = true;
  try {
    write();
  } finally {
    isBatching = false;
  }
}

/** @param {Buffer} data */
function send(data, size = data.length) {
  if (heldSize + size > held.length) flush();
  if (size > held.length || (!heldSize && !isBatching)) return writeAll(ANSWERS, data, size);
  heldSize += data.copy(held, heldSize, 0, size);
  if (!isBatching) flush();
}

const small = Buffer.alloc(4096); // reused for most responses
const head = viewOf(small);
const [RESULT_HEAD, DONE_HEAD, BLOB_HEAD] = [30, 59, 18];

/** Puts a product into eight bytes of the head, without the cost of a BigInt. @param {number} at @param {number} n @param {number} times */
function put(at, n, times) {
  const high = Math.floor(n / 2 ** 32);
  const low = (n - high * 2 ** 32) * times;
  head.setUint32(at, high * times + Math.floor(low / 2 ** 32));
  head.setUint32(at + 4, low); // takes the low 32 bits
}

/** Reports that a call is starting, or that it was recalled. @param {boolean} begins @param {number} seq */
function writeBegun(begins, seq) {
  head.setUint32(0, 9);
  small[4] = begins ? BEGUN : LEFT;
  put(5, seq, 1);
  send(small, 13);
}

/** Sends a call's outcome, and whether the next call starts. @param {number} seq @param {Answer} answer @param {boolean} next */
function writeAnswer(seq, answer, next) {
  const { result, log, texts } = answer;
  const plain = answer.outcome === OK && !log.length && !texts.length; // the common case
  small[4] = plain ? RESULT : DONE;
  small[5] = next ? 1 : 0;
  put(6, seq, 1);
  put(14, answer.started, 1000);
  put(22, answer.ended, 1000);
  if (plain && result.length < 1000) {
    const size = RESULT_HEAD + small.write(result, RESULT_HEAD); // fits, since a character takes at most three bytes
    head.setUint32(0, size - 4);
    return send(small, size);
  }
  const parts = [Buffer.from(result), log, ...texts];
  small[RESULT_HEAD] = answer.outcome;
  for (let i = 0; i < 7; i++) head.setUint32(RESULT_HEAD + 1 + 4 * i, parts[i]?.length ?? 0);
  const frame = Buffer.concat([small.subarray(0, plain ? RESULT_HEAD : DONE_HEAD), ...parts]);
  frame.writeUInt32BE(frame.length - 4);
  send(frame);
}

/** Reports an uncaught error that fails no call. @param {string} call the id of its origin, or empty @param {Buffer} text */
const writeStray = (call, text) => writeText(STRAY, Buffer.concat([Buffer.from(call.padEnd(IDS), 'latin1'), text]));

/** @param {number} type @param {number} seq @param {...Buffer} parts */
function writeFrame(type, seq, ...parts) {
  small[4] = type;
  put(5, seq, 1);
  const frame = Buffer.concat([small.subarray(0, 13), ...parts]);
  frame.writeUInt32BE(frame.length - 4);
  send(frame);
}

/** Sends what a call commits with its end. @param {number} seq @param {string} json */
const writeChanges = (seq, json) => writeFrame(CHANGES, seq, Buffer.from(json));

/** Sends the tags that an attempt has set so far. @param {number} seq @param {string} json */
const writeTags = (seq, json) => writeFrame(TAGS, seq, Buffer.from(json));

/** Sends the real cost of an attempt. @param {number} seq @param {number} cost */
function writeCost(seq, cost) {
  const body = Buffer.alloc(8);
  body.writeUInt32BE(cost, 4);
  writeFrame(COST, seq, body);
}

/** Reports that a live read has not asked for its caller. @param {number} seq */
const writeShareable = (seq) => writeFrame(SHAREABLE, seq, Buffer.alloc(0));

/** Requests a page of a stored map. @param {number} seq @param {string} json */
const writeMapRead = (seq, json) => writeFrame(READ_MAP, seq, Buffer.from(json));

/** Sends the progress report to store with a call's end. @param {number} seq @param {Buffer} report */
const writeProgress = (seq, report) => writeFrame(PROGRESS, seq, report);

/** Sends one frame of a new blob, without copying its data. @param {number} seq @param {number} number @param {boolean} last @param {Buffer[]} parts */
function writeBlob(seq, number, last, parts) {
  head.setUint32(0, parts.reduce((size, part) => size + part.length, BLOB_HEAD - 4));
  small[4] = BLOB;
  put(5, seq, 1);
  head.setUint32(13, number);
  small[17] = last ? 1 : 0;
  send(small, BLOB_HEAD);
  for (const part of parts) send(part);
}

/** Sends the handles of a call's artifacts. @param {number} seq @param {string} json */
const writeArtifacts = (seq, json) => writeFrame(ARTIFACTS, seq, Buffer.from(json));

/** Sends a checkpoint, an item or both. @param {number} seq @param {boolean} waits @param {string} checkpoint @param {string} item */
function writeAppend(seq, waits, checkpoint, item) {
  const header = Buffer.of(waits ? 1 : 0, 0, 0, 0, 0);
  header.writeUInt32BE(Buffer.byteLength(checkpoint), 1);
  writeFrame(APPEND, seq, header, Buffer.from(checkpoint + item));
}

/** Sends a frame without a sequence number. @param {number} type @param {Buffer} body */
function writeText(type, body) {
  const frame = Buffer.concat([Buffer.of(0, 0, 0, 0, type), body]);
  frame.writeUInt32BE(frame.length - 4);
  send(frame);
}

/** @param {string} manifest of an app, or empty */
const writeReady = (manifest) => writeText(READY, Buffer.from(manifest));

/** Sends output that belongs to no running call. @param {Buffer} text */
const writeOutput = (text) => writeText(OUTPUT, text);

/** Sends a warning about the code to the node's log and to `flowcli doctor`. @param {string} text */
const writeWarning = (text) => writeText(WARNING, Buffer.from(text));

/** Sends a concurrent call's last progress report and its new output. @param {number} seq @param {Buffer} report @param {Buffer} text */
function writeSaid(seq, report, text) {
  const size = Buffer.alloc(4);
  size.writeUInt32BE(report.length);
  writeFrame(SAID, seq, size, report, text);
}

/** Reports that a concurrent call waits for another, without blocking the event loop. @param {number} seq */
const writeWaits = (seq) => writeFrame(WAITS, seq, Buffer.of(0));

/** Reports that it continues. @param {number} seq */
const writeGoes = (seq) => writeFrame(GOES, seq);

/** Responds to an overdue frame, to show that the event loop is not blocked. @param {number} seq */
const writeAlive = (seq) => writeFrame(ALIVE, seq);

const writeLend = () => send(Buffer.from([0, 0, 0, 1, LEND]));
const writeWant = () => send(Buffer.from([0, 0, 0, 1, WANT]));

module.exports = {
  REQUESTS, CANCEL, OVERDUE, OK, EXCEPTION, INTERRUPTED, BAD_RESULT, SUSPENDED, STALLED, CANCELLED, TREE, MISS,
  Requests, batch, flush, readAll, readHello, writeAll, writeBegun, writeAnswer, writeAppend, writeArtifacts, writeBlob, writeChanges, writeMapRead, writeProgress, writeStray, writeReady, writeLend, writeWant,
  writeAlive, writeCost, writeGoes, writeOutput, writeSaid, writeShareable, writeTags, writeWaits, writeWarning,
};
