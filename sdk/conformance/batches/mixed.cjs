'use strict';
// The TypeScript client's part of test_batches.py. Its arguments are a node's address and a seed.

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { inspect } = require('node:util');
const sdk = require('../../typescript/elasticcode');

const flow = sdk.connect(process.argv[2]);
const echo = flow.socket('echo.echo').options({ enqueueTimeout: '2m' });
let seed = Number(process.argv[3]);
const random = (limit) => (seed = (seed * 48271) % 0x7fffffff) % limit;

const cycle = {};
cycle.self = cycle;
const ODD = [undefined, null, true, -1, 0, 1e-3, 1.5, 2 ** 31, 1e30, NaN, 1n, '', '\ud800', '\0', 'a\r\nb', 'é'.repeat(2000), `x${'é'.repeat(2000)}`, 'x'.repeat(1 << 20), [], {}, cycle, Symbol('odd'), new Date(8.64e15)];

/** Returns the options that the error for an unknown one lists. */
function optionNames() {
  try {
    echo.options({ unknown: 1 });
  } catch (error) {
    return error.message.split('available: ')[1].split(', ');
  }
}

const FIELDS = {
  ...Object.fromEntries(optionNames().map((name) => [name, (value) => echo.options({ [name]: value }).enqueue(0)])),
  socket: (value) => flow.socket(value).enqueue(0),
  argument: (value) => echo.enqueue(value),
  'extra argument': (value) => echo.enqueue(0, value),
  'argument name': (value) => echo.enqueue(0, sdk.named({ [value]: 0 })),
  'tag name': (value) => echo.options({ tags: { [value]: 0 } }).enqueue(0),
  'tag value': (value) => echo.options({ tags: { odd: value } }).enqueue(0),
  'run tag': (value) => sdk.withRunTags({ odd: value }, () => echo.enqueue(0)),
  'error name': (value) => echo.options({ noRetry: [value] }).enqueue(0),
  'workflow input': (value) => flow.enqueue(flow.socket('echo.echo').step(), value),
};

/** Starts the good operations and an odd one in one turn of the event loop, and returns the results of the good ones. */
async function mix(good, odd) {
  const at = random(good.length + 1);
  const outcomes = await Promise.allSettled([...good.slice(0, at), odd, ...good.slice(at)].map(async (start) => start()));
  return outcomes.filter((_, i) => i !== at).map(({ value, reason }) => value ?? String(reason).slice(0, 200));
}

async function check(values, run) {
  const faults = [];
  for (const value of values) {
    const results = await run(value);
    if (String(results) !== '1,2,3') faults.push(`${inspect(value).slice(0, 40)}: ${[...new Set(results)]}`);
  }
  assert.deepEqual(faults, []);
}

const GOOD = [1, 2, 3].map((n) => () => echo.run(n));

test('an odd call ID does not fail other waits', async () => {
  const calls = await Promise.all([1, 2, 3].map((n) => echo.enqueue(n)));
  await check(ODD, (value) => mix(calls.map(({ id }) => () => flow.call(id).result()), () => flow.call(value).result()));
});

test('a deleted upload does not fail other calls', async () => {
  const upload = await flow.upload(Buffer.alloc(1 << 17));
  await upload.delete();
  await check([upload], (value) => mix(GOOD, () => echo.enqueue(value)));
});

for (const [field, send] of Object.entries(FIELDS)) {
  test(`an odd ${field} does not fail other calls`, () => check(ODD, (value) => mix(GOOD, () => send(value))));
}
