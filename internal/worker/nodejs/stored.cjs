'use strict';
// Encodes an actor's state, a checkpoint or an item. New blobs are sent in a second step, so that an unchanged state sends none.

const { createHash, randomBytes } = require('node:crypto');
const fs = require('node:fs');
const { BLOB_PATH, handleOf, storedHandle, unnamedBlobs } = require('elasticcode/lib/tags.cjs');
const { BadResult, encode } = require('elasticcode/lib/values.cjs');
const { readAll } = require('./pipe.cjs');

const MAX_STATE = 256 << 10; // bytes of JSON; MaxState of package messages
const MAX_CANDIDATES = 4; // originals that are compared with one value
const CHUNK = 1 << 20;

// With its 64 digits, a placeholder is as long as the URL of a stored blob, so the limit applies to the final JSON.
const PLACEHOLDER = `new:${randomBytes(24).toString('hex')}`;
const PLACEHOLDERS = new RegExp(`${PLACEHOLDER}[\\da-f]{64}`, 'g');

/**
 * @typedef {import('elasticcode/lib/tags.cjs').Content} Content
 * @typedef {import('elasticcode/lib/files.cjs').Handle} Handle
 * @typedef {import('./runner.cjs').AnyRunner} Runner
 * @typedef {import('./call.cjs').AnyCall} Call
 * @typedef {{text: string, contents: Map<string, Content>}} Draft JSON, and the content for each placeholder in it
 */

/** @param {{type: string, size: number}} blob */
const shapeOf = ({ type, size }) => `${size} ${type}`;

/** Reports whether a file has the given data, which has the same size. @param {string} path @param {Buffer[]} chunks */
function hasData(path, chunks) {
  const fd = fs.openSync(path, 'r');
  try {
    let position = 0;
    for (const chunk of chunks) {
      const buffer = Buffer.allocUnsafe(Math.min(CHUNK, chunk.length));
      for (let start = 0; start < chunk.length; start += CHUNK) {
        const part = buffer.subarray(0, chunk.length - start);
        position += readAll(fd, part, position);
        if (!part.equals(chunk.subarray(start, start + CHUNK))) return false;
      }
    }
    return true;
  } finally {
    fs.closeSync(fd);
  }
}

/** @param {Content} content */
function digestOf({ path, chunks = [] }) {
  const hash = createHash('sha256');
  if (path) hash.update(`${fs.statSync(path).mtimeMs} ${path}`);
  for (const chunk of chunks) for (let start = 0; start < chunk.length; start += CHUNK) hash.update(chunk.subarray(start, start + CHUNK));
  return hash.digest('hex');
}

/** The blobs that an actor's state was loaded from. A value that still has the same data keeps its handle. */
class Originals {
  /** By shape, in the order of the state. @type {Map<string, {handle: Handle, path: string}[]>} */
  files = new Map();
  /** The shapes of the loaded values that have no original, such as those of the constructor. @type {Set<string>} */
  unstored = new Set();

  /** Adds the blobs of a state whose blobs are still files. @param {object} state @param {Runner['inputs']} inputs */
  add(state, inputs) {
    for (const { file } of unnamedBlobs(state)) {
      const handle = storedHandle(file);
      const path = inputs.linkOf(handle);
      if (!handle || !path) continue;
      if (!this.files.has(shapeOf(handle))) this.files.set(shapeOf(handle), []);
      this.files.get(shapeOf(handle))?.push({ handle, path });
    }
  }

  /** Returns a function that finds the handles of a state's values in order. */
  finder() {
    /** @type {Map<string, number>} */
    const next = new Map();
    return (/** @type {Content} */ content) => {
      const { chunks, name } = content;
      const start = next.get(shapeOf(content)) ?? 0;
      const candidates = this.files.get(shapeOf(content))?.slice(start, start + MAX_CANDIDATES) ?? [];
      const found = chunks && !name ? candidates.findIndex(({ path }) => hasData(path, chunks)) : -1;
      next.set(shapeOf(content), start + Math.max(found, 0) + 1);
      return candidates[found]?.handle;
    };
  }
}

/**
 * Returns a value's JSON without sending its new blobs. Two drafts of a state have the same text if no value has changed,
 * provided that the first one was created with `loaded`.
 * @param {Runner} runner @param {unknown} value @param {string} what @param {Originals} [originals]
 * @returns {Draft}
 */
function draft(runner, value, what, originals, loaded = false) {
  /** @param {number | undefined} maxInline */
  const write = (maxInline) => {
    const outgoing = { ...runner.blobs.outgoing(undefined, false), maxInline };
    const find = originals?.finder();
    /** @type {Draft['contents']} */
    const contents = new Map();
    outgoing.store &&= (content) => {
      const original = find?.(content);
      if (original) return original;
      if (loaded) originals?.unstored.add(shapeOf(content));
      const url = PLACEHOLDER + (originals?.unstored.has(shapeOf(content)) ? digestOf(content) : String(contents.size).padStart(64, '0'));
      contents.set(url, content);
      return handleOf(url, content);
    };
    return { text: encode(value, what, Infinity, outgoing), contents };
  };
  // Small blobs stay inline if they all fit, because a durable method cannot read stored ones.
  const first = write(MAX_STATE);
  if (first.text.length * 3 <= MAX_STATE || Buffer.byteLength(first.text) <= MAX_STATE) return first;
  const second = write(undefined);
  const size = Buffer.byteLength(second.text);
  if (size > MAX_STATE) throw new BadResult(`${what} is too large: ${size} bytes of JSON (limit ${MAX_STATE})${what === 'state' ? '; put large collections in a StoredMap' : ''}`);
  return second;
}

/** @param {Draft} draft */
const hasStoredBlobs = ({ text, contents }) => contents.size > 0 || text.includes(`"$flow.blob":"${BLOB_PATH}`);

/** Sends the new blobs of a draft, and returns its JSON. @param {Call} call @param {Draft} draft */
function send(call, { text, contents }) {
  if (!contents.size) return text;
  const urls = new Map([...contents].map(([placeholder, content]) => [placeholder, call.runner.blobs.store(call, content)['$flow.blob']]));
  return text.replace(PLACEHOLDERS, (placeholder) => urls.get(placeholder) ?? placeholder);
}

/** Returns the JSON of a checkpoint or an item, and sends its new blobs. @param {Call} call @param {unknown} value @param {string} what */
const encodeStored = (call, value, what) => send(call, draft(call.runner, value, what));

module.exports = { Originals, draft, encodeStored, hasStoredBlobs, send };
