'use strict';
// Reads the stored blobs in a call's arguments and context. The node links them into a directory, by their hash.

const fs = require('node:fs');
const { basename, dirname, join } = require('node:path');
const { BYTES, allocate, headSize } = require('elasticcode/lib/arrays.cjs');
const { Refused } = require('elasticcode/lib/errors.cjs');
const { File, checkRelative, directory: localDirectory, readRange } = require('elasticcode/lib/files.cjs');
const { BLOB_PATH, storedHandle, unnamedBlobs } = require('elasticcode/lib/tags.cjs');
const { decode, hasTags } = require('elasticcode/lib/values.cjs');
const { warnOnce } = require('./conversions.cjs');
const { readAll } = require('./pipe.cjs');

/**
 * @typedef {import('elasticcode/lib/files.cjs').Source} Source
 * @typedef {InstanceType<typeof File>} AnyFile
 */

/** Returns a text that changes when a file or link is modified, moved or replaced. @param {string} path */
function stampOf(path) {
  const { ino, size, mtimeMs, ctimeMs } = fs.lstatSync(path);
  return `${ino} ${size} ${mtimeMs} ${ctimeMs} ${path}`;
}

/** Reads a blob as a Buffer or typed array, if one can represent it. @param {AnyFile} file @param {string} path */
function load(file, path) {
  const fd = fs.openSync(path, 'r');
  try {
    const head = Buffer.alloc(headSize(file));
    readAll(fd, head, 0);
    const decoded = allocate(file, head);
    if (decoded && readAll(fd, decoded.memory, decoded.start) < decoded.memory.length) throw new Error(`the blob ${path} is shorter than ${file.size} bytes`);
    return decoded?.value ?? file;
  } finally {
    fs.closeSync(fd);
  }
}

/** Makes a file that stands for a Buffer or typed array throw, where it would silently give "[object Object]" or undefined. @param {AnyFile} file */
function refuseUseAsBuffer(file) {
  const refuse = () => {
    throw new Refused(`a durable function receives large binary data (${file.size} bytes) as a File; read it in a step with \`await value.bytes()\`, or use its size`);
  };
  // Programs use `value.length ?? value.size` to accept both forms. Only an array's header has its length.
  const length = () => (file.type === BYTES ? file.size : warnOnce('length', 'a durable function receives a large array as a File, so its length is undefined; read it in a step'));
  Object.defineProperties(file, { toString: { value: refuse }, length: { get: length }, byteLength: { get: length }, 0: { get: refuse } });
}

/** The private copies of received files that one call has requested. */
class Copies {
  temporary = ''; // contains them
  /** @type {Map<object, string>} */
  paths = new Map();
  /** The received files at those paths, by their stamps. @type {Map<string, AnyFile>} */
  placed = new Map();

  remove() {
    if (!this.temporary) return;
    try {
      fs.rmSync(this.temporary, { recursive: true, force: true });
    } catch {
      // The function changed the directory's permissions. Its result is still valid.
    }
    this.temporary = '';
    this.paths.clear();
    this.placed.clear();
  }
}

class Inputs {
  home = process.cwd(); // the node removes this directory when the worker exits
  /** Those of code that has outlived its call. */
  leftover = new Copies();
  /** @type {Source | undefined} */
  downloads;

  /** @param {string | undefined} directory @param {() => import('./call.cjs').AnyCall | undefined} running */
  constructor(directory, running) {
    this.directory = directory;
    this.running = running;
  }

  /** Those of the running call. A received file can outlast its call, for example in a durable function. */
  get copies() {
    const call = this.running();
    return call ? (call.copies ??= new Copies()) : this.leftover;
  }

  /** Decodes arguments. @param {string} json @param {(values: any[]) => unknown} [isLazy] sees stored blobs as files, and reports whether they stay files @returns {any[]} */
  decode(json, isLazy) {
    if (!hasTags(json)) return decode(json, false);
    const values = decode(json, true, this);
    if (!json.includes(BLOB_PATH)) return values;
    if (isLazy?.(values)) {
      // Earlier journals may have recorded such a use.
      if (values.at(-1).turn?.version >= 3) for (const { file } of unnamedBlobs(values)) if (file.type === BYTES || headSize(file)) refuseUseAsBuffer(file);
      return values;
    }
    for (const { parent, key, file } of unnamedBlobs(values)) {
      const path = this.linkOf(storedHandle(file));
      if (path) parent[key] = load(file, path);
    }
    return values;
  }

  /** Returns the node's link to a blob, if it has fetched the blob. @param {import('elasticcode/lib/files.cjs').Handle | undefined} handle */
  linkOf(handle) {
    const path = this.directory && handle && join(this.directory, basename(handle['$flow.blob']));
    return path && fs.existsSync(path) ? path : undefined;
  }

  /** @param {import('elasticcode/lib/files.cjs').Handle} handle @param {number} start @param {number} end @param {AbortSignal} [signal] */
  async *read(handle, start, end, signal) {
    const path = this.linkOf(handle);
    if (path) return yield* readRange(path, start, end, signal);
    this.downloads ??= new (require('elasticcode/lib/downloads.cjs').Downloads)(new (require('elasticcode/lib/transport.cjs').Transport)(undefined, undefined));
    yield* this.downloads.read(handle, start, end, signal);
  }

  /** @type {NonNullable<Source['path']>} */
  path(received) {
    const { copies } = this;
    let path = copies.paths.get(received);
    if (path) return path;
    copies.temporary ||= fs.mkdtempSync(join(this.home, '.flow-call-'));
    path = fs.mkdtempSync(`${copies.temporary}/`);
    if (received instanceof File) this.place(received, (path = join(path, received.name || 'blob')));
    else for (const [relative, file] of received.files) this.place(file, join(path, checkRelative(relative)));
    copies.paths.set(received, path);
    return path;
  }

  /** Includes the changes that the function has made. @type {NonNullable<Source['list']>} */
  list(received) {
    const path = this.copies.paths.get(received);
    if (!path || !fs.existsSync(path)) return undefined;
    return new Map([...localDirectory(path).files].map(([relative, file]) => [relative, this.copies.placed.get(stampOf(file.path)) ?? file]));
  }

  /** @type {NonNullable<Source['changedPath']>} */
  changedPath(received) {
    const path = this.copies.paths.get(received);
    return path && fs.existsSync(path) && !this.copies.placed.has(stampOf(path)) ? path : undefined;
  }

  /** Creates a private copy of a file. @param {AnyFile} file @param {string} path */
  place(file, path) {
    const { data, path: changed } = File.locate(file);
    fs.mkdirSync(dirname(path), { recursive: true });
    const original = changed ?? this.linkOf(storedHandle(file));
    if (data) fs.writeFileSync(path, data);
    else if (original) fs.copyFileSync(original, path, fs.constants.COPYFILE_FICLONE);
    else throw new Error('the file has no path, because the node did not fetch it for the running call; use save() or stream()');
    fs.chmodSync(path, 0o644); // a copy has the mode of the stored blob, which is read-only
    const earlier = new Date(Date.now() - 2000); // so that even an immediate write changes the stamp
    fs.utimesSync(path, earlier, earlier);
    this.copies.placed.set(stampOf(path), file);
  }

  /** Removes the copies of a call that has ended. @param {import('./call.cjs').AnyCall} call */
  release(call) {
    call.copies?.remove();
    this.leftover.remove();
  }
}

module.exports = { Copies, Inputs };
