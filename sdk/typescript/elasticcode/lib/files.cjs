'use strict';
// Files and directories in values. index.d.ts documents them.

const { randomUUID } = require('node:crypto');
const fs = require('node:fs');
const { basename, dirname, extname, join, resolve } = require('node:path');
const { Readable } = require('node:stream');
const { BYTES } = require('./arrays.cjs');
const { Refused } = require('./errors.cjs');
const worker = require('./worker.cjs');

const CHUNK = 1 << 20; // bytes of one read
const MAX_LABEL = 255; // bytes of a name or a type; MaxBlobLabel of package messages
const CONCURRENCY = 8; // of the downloads for one value
const INTERNAL = /\/(\.flow-call-[^/]*|worker-[^/]+\/\.secrets)$/; // the inputs and secret files in a function's working directory

const TYPES = new Map(Object.entries({
  '.png': 'image/png', '.jpg': 'image/jpeg', '.jpeg': 'image/jpeg', '.gif': 'image/gif', '.webp': 'image/webp', '.svg': 'image/svg+xml',
  '.csv': 'text/csv', '.txt': 'text/plain', '.html': 'text/html', '.json': 'application/json', '.pdf': 'application/pdf',
  '.npy': 'application/x-npy', '.arrow': 'application/vnd.apache.arrow.file',
}));

/**
 * @typedef {{'$flow.blob': string, type: string, size: number, name?: string}} Handle
 * @typedef {{start?: number, end?: number, signal?: AbortSignal}} Range end is exclusive
 */

/**
 * Provides the content of received blobs.
 * @typedef {object} Source
 * @property {(handle: Handle, start: number, end: number, signal?: AbortSignal) => AsyncIterable<Buffer>} read
 * @property {(received: File | Directory) => string} [path]
 * @property {(received: Directory) => Map<string, File> | undefined} [list] returns the files at the directory's path, if it has one
 */

/** A file is on the local disk, inline (data and a handle), or stored (only a handle). @typedef {{path?: string, data?: Buffer, handle?: Handle, source?: Source}} Location */

const typeOf = (/** @type {string} */ name) => TYPES.get(extname(name).toLowerCase()) ?? BYTES;

/** @param {unknown} name */
const isFileName = (name) => typeof name === 'string' && !/^\.{0,2}$|[/\0]/.test(name) && Buffer.byteLength(name) <= MAX_LABEL;

/** @param {string} name */
function checkName(name) {
  if (!isFileName(name)) throw new Refused(`${JSON.stringify(name)} is not a valid name: use a file name without a directory, of at most ${MAX_LABEL} bytes`);
  return name;
}

/** Throws unless a path stays inside its directory. @param {string} path */
function checkRelative(path) {
  if (path.includes('\\') || !path.split('/').every(isFileName)) throw new Refused(`${JSON.stringify(path)} is not a valid path in a directory: use a relative path without "..", empty parts or backslashes`);
  return path;
}

function checkReadable() {
  if (worker.scope()?.durable) throw new Refused('a durable function cannot read a file or stored blob; pass it to another function with call()');
}

/** @param {File | Directory} received @param {Source | undefined} source */
function pathOf(received, source) {
  checkReadable();
  if (!source?.path) throw new Refused('the data is not on this machine, so it has no path; use save() to download it');
  return source.path(received);
}

/** Reads a range of a local file, which must not be empty. @param {string} path @param {number} start @param {number} end @param {AbortSignal} [signal] */
const readRange = (path, start, end, signal) => fs.createReadStream(path, { start, end: end - 1, highWaterMark: CHUNK, signal });

/** Fills memory with a stream's bytes after the first skip. @param {Buffer} memory @param {AsyncIterable<Buffer>} stream */
async function fill(memory, stream, skip = 0) {
  let filled = 0;
  for await (const chunk of stream) {
    filled += chunk.subarray(skip).copy(memory, filled);
    skip = Math.max(0, skip - chunk.length);
  }
  if (filled < memory.length) throw new Refused(`the file ended after ${filled} of ${memory.length} bytes`);
  return memory;
}

/** Runs a few transfers at a time, and starts no more after a failure. @template T @param {Iterable<T>} items @param {(item: T) => Promise<unknown>} transfer */
async function transferAll(items, transfer) {
  const queue = (function* () { yield* items; })(); // a loop that throws closes the generator
  const drain = async () => {
    for (const item of queue) await transfer(item);
  };
  for (const outcome of await Promise.allSettled(Array.from({ length: CONCURRENCY }, drain))) if (outcome.status === 'rejected') throw outcome.reason;
}

class File {
  #location;

  /** @param {{name?: string, type: string}} labels @param {Location} location */
  constructor({ name = '', type }, location) {
    this.name = name;
    this.type = type;
    this.#location = location;
  }

  /** @param {File} file */
  static locate(file) {
    return file.#location;
  }

  /** @returns {number} */
  get size() {
    return this.#location.handle?.size ?? fs.statSync(this.path).size;
  }

  /** @returns {string} */
  get path() {
    return this.#location.path ?? pathOf(this, this.#location.source);
  }

  /** @param {Range} range @returns {Readable} */
  stream({ start = 0, end = Infinity, signal } = {}) {
    const { data, handle, source } = this.#location;
    if (!data) checkReadable();
    end = Math.min(end, this.size);
    if (![start, end].every((n) => Number.isInteger(n) && n >= 0)) throw new RangeError('start and end must be non-negative integers');
    if (start >= end) return Readable.from([]);
    if (data) return Readable.from([Buffer.from(data.subarray(start, end))], { objectMode: false });
    return handle && source ? Readable.from(source.read(handle, start, end, signal), { objectMode: false }) : readRange(this.path, start, end, signal);
  }

  /** @param {Range} range */
  async bytes(range = {}) {
    const { start = 0, end = Infinity } = range;
    return fill(Buffer.allocUnsafeSlow(Math.max(0, Math.min(end, this.size) - start)), this.stream(range));
  }

  async text() {
    return (await this.bytes()).toString();
  }

  /** @param {string} path @param {{signal?: AbortSignal}} options */
  async save(path, { signal } = {}) {
    checkReadable();
    const partial = join(dirname(path), `.${randomUUID()}.part`);
    await fs.promises.mkdir(dirname(path), { recursive: true });
    const output = await fs.promises.open(partial, 'wx');
    try {
      await fs.promises.writeFile(output, this.stream({ signal }));
      await output.close();
      await fs.promises.rename(partial, path);
    } catch (error) {
      await Promise.allSettled([output.close(), fs.promises.rm(partial)]);
      throw error;
    }
  }
}

/** Lists the files below a directory, and follows links. @param {string} path @param {string[]} parents their real paths @returns {Generator<[string, File]>} */
function* list(path, prefix = '', parents = []) {
  const real = fs.realpathSync(path);
  if (parents.includes(real)) throw new Refused(`${path} is a link to a directory that contains it`);
  for (const name of fs.readdirSync(path).sort()) {
    if (INTERNAL.test(join(real, name))) continue;
    const child = join(path, name);
    const stats = fs.statSync(child);
    if (stats.isDirectory()) yield* list(child, `${prefix}${name}/`, [...parents, real]);
    else if (stats.isFile()) yield [checkRelative(prefix + name), file(child)];
  }
}

class Directory {
  #location;

  /** @param {{path?: string, files?: Map<string, File>, source?: Source}} location */
  constructor(location) {
    this.#location = location;
  }

  /** @returns {string} */
  get path() {
    return this.#location.path ?? pathOf(this, this.#location.source);
  }

  /** @returns {Map<string, File>} */
  get files() {
    return this.#location.source?.list?.(this) ?? this.#location.files ?? new Map(list(this.path));
  }

  /** @param {string} path @param {{signal?: AbortSignal}} [options] */
  async save(path, options) {
    checkReadable();
    const { files } = this;
    for (const relative of files.keys()) checkRelative(relative);
    await fs.promises.mkdir(path, { recursive: true });
    await transferAll(files, ([relative, member]) => member.save(join(path, relative), options));
  }
}

/** @param {string} path @param {{name?: string, type?: string}} labels */
function file(path, { name = basename(path), type = typeOf(name) } = {}) {
  if (Buffer.byteLength(type) > MAX_LABEL) throw new Refused(`the type of a file is too long (limit ${MAX_LABEL} bytes)`);
  return new File({ name: checkName(name), type }, { path: resolve(path) });
}

/** @param {string} path */
const directory = (path) => new Directory({ path: resolve(path) });

module.exports = { Directory, File, checkName, checkRelative, directory, file, fill, isFileName, readRange, transferAll, typeOf };
