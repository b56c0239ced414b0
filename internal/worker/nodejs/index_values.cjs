'use strict';
// The function ?index, which computes an indexed property for old actors. docs/internals/worker-protocol.md has its rules.

const { BLOB_PATH } = require('elasticcode/lib/tags.cjs');
const { decode } = require('elasticcode/lib/values.cjs');
const { Activation } = require('./activation.cjs');
const { Originals } = require('./stored.cjs');
const { Transaction } = require('./transaction.cjs');

const [MAX_BYTES, MAX_MILLISECONDS, MAX_ERROR] = [32 << 10, 250, 500];

/**
 * @typedef {{id: string, digest: string, state: string}} Actor
 * @typedef {{method: string, attribute: string, sources: string[], actors: Actor[]}} Request
 */

/** Returns the JSON of a property as a method would see it. @param {import('./runner.cjs').AnyRunner} runner @param {Request} request @param {Actor} actor */
function load(runner, { method, attribute, sources }, { id, state }) {
  const inputs = (/** @type {object} */ all) => Object.fromEntries(Object.entries(all).filter(([name]) => name === attribute || sources.includes(name)));
  if (state.includes(BLOB_PATH) && JSON.stringify(inputs(JSON.parse(state))).includes(BLOB_PATH))
    throw new Error('an index cannot convert a stored blob; call a method that writes this actor');
  const scope = new Transaction(runner.module.findMethod(method)[0], id);
  const call = /** @type {import('./call.cjs').AnyCall} */ (runner.running());
  const value = runner.enter(call, { ...call.origin, scope }, () => {
    const activation = new Activation(runner, scope);
    activation.load(inputs(decode(state)), new Originals());
    return activation.instance[activation.layout?.property(attribute) ?? attribute];
  });
  const text = typeof value === 'bigint' ? String(value) : (JSON.stringify(typeof value === 'object' ? null : value) ?? '');
  if (Buffer.byteLength(text) > MAX_BYTES) throw new RangeError(`the value is too long: ${Buffer.byteLength(text)} bytes (limit ${MAX_BYTES})`);
  return text;
}

/** @param {import('./runner.cjs').AnyRunner} runner @param {Request} request */
function indexValues(runner, request) {
  const loaded = [];
  const end = performance.now() + MAX_MILLISECONDS;
  let size = 0;
  for (const actor of request.actors) {
    const { id, digest } = actor;
    try {
      loaded.push({ id, digest, value: load(runner, request, actor) });
    } catch (error) {
      loaded.push({ id, digest, error: String(error).slice(0, MAX_ERROR) });
    }
    size += Buffer.byteLength(JSON.stringify(loaded.at(-1)));
    if (size > MAX_BYTES || performance.now() > end) break;
  }
  return loaded;
}

module.exports = { indexValues };
