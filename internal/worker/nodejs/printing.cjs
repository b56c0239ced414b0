'use strict';
// Captures standard output and standard error as the running call's log.

const NEWLINE = 10;
const NONE = Buffer.alloc(0);
/** messages/log.go reads it. @param {number} bytes */
const leftOut = (bytes) => Buffer.from(`... ${bytes} bytes of what was printed are left out here ...\n`);
const NOTE_SIZE = leftOut(0).length + 20;

/** A call's output. Beyond the limit, only its start and end are kept. */
class Log {
  /** @param {number} bound */
  constructor(bound) {
    this.bound = bound;
    this.half = (bound - NOTE_SIZE) >> 1;
    /** The whole output, or its end. @type {Buffer[]} */
    this.parts = [];
    this.begin = NONE;
    this.size = this.kept = 0;
  }

  /** @param {Buffer} data */
  add(data) {
    this.parts.push(data);
    this.size += data.length;
    this.kept += data.length;
    if (this.kept > 4 * this.bound) this.drop();
  }

  /** Discards the output between the start and the end. */
  drop() {
    let text = Buffer.concat(this.parts);
    if (!this.begin.length) {
      this.begin = Buffer.from(text.subarray(0, this.half));
      text = text.subarray(this.half);
    }
    this.parts = [Buffer.from(text.subarray(Math.max(0, text.length - this.half)))];
    this.kept = this.parts[0].length;
  }

  /** Like take, for output that follows a log which was already taken. @param {Buffer} earlier */
  takeAfter(earlier) {
    this.parts.unshift(earlier);
    this.size += earlier.length;
    return this.take();
  }

  /** Returns the log, and empties it. */
  take() {
    if (!this.size) return NONE;
    if (this.size > this.bound) this.drop();
    let text = Buffer.concat(this.parts);
    if (this.size > this.bound) {
      const [begin, end] = wholeLines(this.begin, text);
      text = Buffer.concat([begin, leftOut(this.size - begin.length - end.length), end]);
    }
    this.parts = [];
    this.begin = NONE;
    this.size = this.kept = 0;
    return text;
  }
}

/** Trims the partial lines on both sides of a cut, unless they are very long. @param {Buffer} begin @param {Buffer} end */
function wholeLines(begin, end) {
  const last = begin.lastIndexOf(NEWLINE) + 1;
  const first = end.indexOf(NEWLINE) + 1;
  return [last > begin.length / 2 ? begin.subarray(0, last) : Buffer.concat([begin, Buffer.of(NEWLINE)]), first > 0 && first < end.length / 2 ? end.subarray(first) : end];
}

/** Redirects a stream. @param {NodeJS.WriteStream} stream @param {(data: Buffer) => void} print */
function capture(stream, print) {
  /** @param {string | Uint8Array} chunk @param {any} [encoding] @param {any} [done] */
  const write = (chunk, encoding, done) => {
    const data = typeof chunk === 'string' ? Buffer.from(chunk, typeof encoding === 'string' ? /** @type {BufferEncoding} */ (encoding) : 'utf8') : Buffer.from(chunk);
    print(data);
    const told = typeof encoding === 'function' ? encoding : done;
    if (told) told();
    return true;
  };
  stream.write = write;
}

module.exports = { Log, capture };
