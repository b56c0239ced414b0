'use strict';
// Tests what the package checks in a declaration. internal/worker and sim/features run declarations.

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { RemoteError, Topic, actor, connect, durable, errorType, settle, task, webhook } = require('../elasticcode');
const { subscriptionsOf } = require('../elasticcode/lib/topics.cjs');

const run = () => {};
class Cart {
  add() {}
  _hidden() {}
  *pages() {}
}

test('a mistake in a declaration throws where it is written', () => {
  const cart = (/** @type {object} */ methods) => actor({ name: 'shop.Cart', class: Cart, methods });
  for (const [declare, message] of [
    [() => task({ name: 'a' }), /needs a function as its member run/],
    [() => task({ run }), /expects an object with a name/],
    [() => task({ name: 'a', run: (x, y) => x + y }), /has 2 parameters/],
    [() => task({ name: 'a', parameters: ['x', 'x'], run }), /different names/],
    [() => task({ name: 'a', input: Number, run }), /must be a Standard Schema/],
    [() => durable({ name: 'a', async *run() {} }), /cannot be a generator/],
    [() => webhook({ name: 'a', parameters: ['x'], run }), /receives the request/],
    [() => actor({ name: 'Cart', class: Cart, methods: { add: {} } }), /must contain a dot/],
    [() => actor({ name: 'shop.Cart', class: new Cart(), methods: { add: {} } }), /needs a class/],
    [() => cart({}), /must list its public methods/],
    [() => cart({ remove: {} }), /not a public method/],
    [() => cart({ _hidden: {} }), /not a public method/],
    [() => cart({ pages: {} }), /cannot be a generator/],
    [() => cart({ add: true }), /must be an object/],
    [() => cart({ add: { kind: 'read' } }), /"readonly" or "durable"/],
    [() => cart({ add: { parameters: ['actor_id'] } }), /actor_id/],
    [() => errorType('A,B'), /without spaces or commas/],
  ]) assert.throws(declare, message);
});

test('a declaration is a socket, and needs no network before it is called', () => {
  const charge = task({ name: 'pay.charge', run });
  assert.equal(typeof charge, 'object');
  assert.deepEqual(charge.options({ noRetry: [errorType('Declined'), 'TypeError'] }).step().document, { run: 'pay.charge', no_retry: ['Declined', 'TypeError'] });
  assert.equal(connect('127.0.0.1:1').get(charge).name, 'pay.charge');
  assert.equal(connect('127.0.0.1:1').get('shop.Cart').get('ada').add.name, 'shop.Cart.add');
});

test('an error type matches local and remote errors of its name', () => {
  const Declined = errorType('Declined');
  class Stolen extends Declined {}
  const errors = [new Declined('no'), new Stolen('no'), new RemoteError({ type: 'Stolen', bases: ['pay.Declined'] }), new RemoteError({ type: 'Undeclined' }), new Error('Declined'), null];
  assert.deepEqual(errors.map((error) => error instanceof Declined), [true, true, true, false, false, false]);
  assert.deepEqual([errors[1] instanceof Stolen, new RemoteError({ type: 'Declined' }) instanceof Stolen], [true, false]);
  assert.equal(String(errors[0]), 'Declined: no');
});

test('settle only waits outside a durable function', async () => {
  assert.deepEqual(await settle([1, Promise.reject(2)]), [{ status: 'fulfilled', value: 1 }, { status: 'rejected', reason: 2 }]);
});

test('each subscription can have its own binding and actor', () => {
  const of = (/** @type {object} */ members) => JSON.parse(subscriptionsOf('a', members));
  const orders = new Topic('orders');
  assert.deepEqual(of({ subscribe: [orders, { topic: 'returns', binding: 'us.#' }, { topic: 'gifts', binding: '', actor: 'to' }], binding: 'eu.#', actor: 'buyer' }), [
    { topic: 'orders', binding: 'eu.#', actor: 'buyer' }, { topic: 'returns', binding: 'us.#', actor: 'buyer' }, { topic: 'gifts', binding: '', actor: 'to' },
  ]);
  assert.deepEqual(of({ subscribe: { topic: orders } }), [{ topic: 'orders' }]);
  assert.throws(() => of({ subscribe: { topic: orders, bindng: 'eu' } }), /unknown option bindng/);
  assert.throws(() => of({ subscribe: { binding: 'eu' } }), /name of a topic/);
  assert.throws(() => of({ subscribe: { topic: orders, actor: 7 } }), /must be strings/);
});
