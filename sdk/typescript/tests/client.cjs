'use strict';
// Tests of the client against fake nodes on loopback.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const fs = require('node:fs');
const { createServer } = require('node:http');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { after, test } = require('node:test');
const sdk = require('../elasticcode');

const home = fs.mkdtempSync(join(tmpdir(), 'client-'));
after(() => fs.rmSync(home, { recursive: true }));
for (const name of Object.keys(process.env)) if (name.startsWith('FLOW_')) delete process.env[name];
Object.assign(process.env, { XDG_CONFIG_HOME: home, XDG_RUNTIME_DIR: home });

const HANG = Symbol('no response');

/** Starts a fake node. respond returns JSON, a status with a text, HANG, or nothing to close the connection. */
async function fakeNode(t, respond) {
  const requests = [];
  const server = createServer(async (request, response) => {
    const chunks = [];
    for await (const chunk of request) chunks.push(chunk);
    const body = Buffer.concat(chunks);
    const fields = request.url.includes('Blobs') ? { verb: request.method, body } : JSON.parse(body);
    const received = { method: request.url.replace('/flow.v1.', ''), headers: request.headers, response, ...fields };
    requests.push(received);
    const reply = respond(received, requests.length);
    server.emit('received', received);
    if (reply === undefined) response.destroy();
    else if (Array.isArray(reply)) response.writeHead(reply[0]).end(reply[1]);
    else if (reply !== HANG) response.end(JSON.stringify(reply));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { address: `127.0.0.1:${server.address().port}`, requests, next: async () => (await once(server, 'received'))[0] };
}

const idOf = ({ run, batch }) => `${(run ?? batch).id}-0000`;
const accept = ({ items }) => ({ results: items.map((item) => ({ id: idOf(item) })) });
const dataOf = ({ run, batch }) => batch?.data ?? [run.data];

test('both entry points export everything that is declared', async () => {
  const declared = [...fs.readFileSync(join(__dirname, '../elasticcode/index.d.ts'), 'utf8').matchAll(/^export (?:function|class|const) (\w+)/gm)].map((found) => found[1]);
  const { default: whole, ...named } = await import('../elasticcode/index.mjs');
  assert.deepEqual(Object.keys(sdk).sort(), [...new Set(declared)].sort());
  assert.deepEqual(named, whole);
});

test('an undefined argument before another argument is rejected', async (t) => {
  const node = await fakeNode(t, accept);
  const { total } = sdk.connect(node.address).module('m');
  await assert.rejects(async () => total.enqueue(100, undefined, 2), /argument 2 is undefined/);
  assert.equal(node.requests.length, 0);
});

test('calls of one tick share a request, in batches that keep their order', async (t) => {
  const node = await fakeNode(t, accept);
  const { a, b } = sdk.connect(node.address).module('m');
  const calls = await Promise.all([a.enqueue(1), b.enqueue(sdk.named({ x: 2n ** 64n })), a.enqueue(2, undefined), a.options({ key: 'k', delay: '1m' }).enqueue(3), a.enqueue(4, sdk.named({ z: 1, y: 2 }))]);
  assert.equal(node.requests.length, 1);
  const { items } = node.requests[0];
  assert.deepEqual(items.map(dataOf), [['[1]', '[2]'], ['{"x":18446744073709551616}'], ['[3]'], [undefined]]);
  assert.deepEqual([items[2].run.id, items[2].run.delay, items[3].run.order], ['k', 60000, ['z', 'y']]);
  assert.deepEqual([calls[0].id, calls[2].id], [`${items[0].batch.id}-0000`, `${items[0].batch.id}-0001`]);
});

test("calls to an actor's methods keep their order", async (t) => {
  const node = await fakeNode(t, accept);
  const flow = sdk.connect(node.address);
  await Promise.all(['add', 'add', 'remove', 'add'].map((method, n) => flow.socket(`shop.Cart.${method}`).enqueue('ada', n)));
  assert.deepEqual(node.requests[0].items.map(dataOf), [['["ada",0]', '["ada",1]'], ['["ada",2]'], ['["ada",3]']]);
});

for (const [fault, reply] of Object.entries({ 'a lost connection': undefined, 'a silent node': HANG, "a proxy's error": [502, 'Bad Gateway'], "a proxy's page": [200, '{}'], 'a node without a leader': { results: [{ error: { kind: 'UNAVAILABLE' } }] } })) {
  test(`after ${fault}, the next node gets the same key`, async (t) => {
    const [bad, good] = [await fakeNode(t, () => reply), await fakeNode(t, accept)];
    const socket = sdk.connect([bad.address, good.address]).socket('m.f').options({ enqueueTimeout: '1m' });
    assert.equal((await socket.enqueue(1)).id, idOf(bad.requests[0].items[0]));
    await socket.enqueue(2);
    assert.equal(bad.requests.length, 1);
  });
}

test('a call whose outcome is unknown fails with its key', async (t) => {
  const node = await fakeNode(t, ({ items }, n) => (n === 1 ? undefined : { results: items.map(() => ({ error: { kind: 'EXHAUSTED' } })) }));
  const error = await sdk.connect(node.address).socket('m.f').options({ enqueueTimeout: '200ms' }).enqueue().catch((thrown) => thrown);
  assert.ok(error instanceof sdk.Unreachable, error);
  assert.equal(error.key, node.requests[0].items[0].run.id);
});

test("errors hide the password of a node's address", async (t) => {
  const node = await fakeNode(t, () => [403, 'no']);
  const address = `http://ada:swordfish@${node.address.replace('http://', '')}`;
  await assert.rejects(sdk.connect(address).socket('m.f').enqueue(), { message: /^http:\/\/127.*status 403/ });
});

test('an error after the retries states their limit', async (t) => {
  const node = await fakeNode(t, () => undefined);
  await assert.rejects(sdk.connect(node.address).socket('m.f').options({ enqueueTimeout: '200ms' }).enqueue(), /within 0.2 s/);
});

test('a limit that keeps delaying a call causes a warning', async (t) => {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  const node = await fakeNode(t, ({ items }) => ({ results: [mock.callCount() ? { id: idOf(items[0]) } : { error: { kind: 'EXHAUSTED', reason: 'mailbox is full' } }] }));
  await sdk.connect(node.address).socket('m.f').options({ enqueueTimeout: '1m' }).enqueue();
  assert.deepEqual(mock.calls[0].arguments, ['waiting for capacity: mailbox is full']);
});

test('a full mailbox takes the calls that fit, and does not affect other sockets', async (t) => {
  const stored = [];
  const node = await fakeNode(t, ({ items }) => {
    let blocked = false;
    const store = (item) => {
      if ((item.run ?? item.batch).socket === 'm.other') return { id: idOf(item) };
      if (blocked) return { skipped: true };
      blocked = stored.length + dataOf(item).length > 3;
      return blocked ? { error: { kind: 'EXHAUSTED', reason: 'mailbox is full' } } : (stored.push(...dataOf(item)), { id: idOf(item) });
    };
    return { results: items.map(store) };
  });
  const { f, other } = sdk.connect(node.address).module('m');
  const settled = await Promise.allSettled([...[1, 2, 3, 4, 5, 6].map((n) => f.options({ enqueueTimeout: '1s' }).enqueue(n)), other.enqueue()]);
  assert.deepEqual(stored, ['[1]', '[2]', '[3]']);
  assert.deepEqual(settled.map(({ reason }) => reason?.name ?? 'ok'), ['ok', 'ok', 'ok', 'Full', 'Full', 'Full', 'ok']);
});

test('a full actor fails only its own calls, unless they wait for room', async (t) => {
  let rejections = 0;
  const store = (item) => (dataOf(item).includes('["ada"]') && (item.batch || ++rejections < 3) ? { error: { kind: 'EXHAUSTED', actorFull: true } } : { id: idOf(item) });
  const node = await fakeNode(t, ({ items }) => ({ results: items.map(store) }));
  const add = sdk.connect(node.address).socket('m.Cart.add');
  const settled = await Promise.allSettled(['bob', 'ada', 'eve'].map((id) => add.enqueue(id)));
  assert.deepEqual(settled.map(({ reason }) => reason?.name ?? 'ok'), ['ok', 'Full', 'ok']);
  await add.options({ enqueueTimeout: '1m' }).enqueue('ada');
  assert.equal(rejections, 3);
});

test('a persistent error is not retried', async (t) => {
  const refusal = (persistent) => [503, JSON.stringify({ code: 'unavailable', details: [{ debug: { kind: 'UNAVAILABLE', reason: 'it has moved', persistent } }] })];
  const node = await fakeNode(t, (_, n) => (n < 3 ? refusal(n === 2) : {}));
  await assert.rejects(async () => await sdk.findActors(sdk.connect(node.address).socket('m.Cart'), 'a', 1), { name: 'Unreachable', message: /it has moved/ });
  assert.equal(node.requests.length, 2);
});

test('a spread class gets single calls, also after a lost response', async (t) => {
  const stored = [];
  const error = { kind: 'INVALID', reason: 'the actors of this class are in several shards, so its calls cannot form a batch' };
  const node = await fakeNode(t, ({ items }, count) => {
    if (count === 1) return undefined;
    const refused = items.findIndex((item) => item.batch);
    stored.push(...items.slice(0, refused < 0 ? undefined : refused).flatMap(dataOf));
    return { results: items.map((item, i) => (refused < 0 || i < refused ? { id: idOf(item) } : i === refused ? { error } : { skipped: true })) };
  });
  const flow = sdk.connect(node.address);
  const send = (first) => Promise.all(['add', 'add', 'remove', 'remove'].map((method, n) => flow.socket(`shop.Cart.${method}`).enqueue('ada', first + n)));
  await send(0);
  const before = node.requests.length;
  await send(4);
  assert.deepEqual(stored, [0, 1, 2, 3, 4, 5, 6, 7].map((n) => `["ada",${n}]`));
  assert.equal(node.requests.length, before + 1);
});

test('one invalid call does not fail the rest of its batch', async (t) => {
  const node = await fakeNode(t, ({ items }) => ({ results: items.map((item) => (dataOf(item).includes('[2]') ? { error: { kind: 'INVALID', reason: 'no' } } : { id: idOf(item) })) }));
  const socket = sdk.connect(node.address).socket('m.f');
  const settled = await Promise.allSettled([1, 2, 3].map((n) => socket.enqueue(n)));
  assert.deepEqual(settled.map(({ reason }) => reason?.name ?? 'ok'), ['ok', 'Refused', 'ok']);
});

test('waits share a few polls, which end when nothing waits', async (t) => {
  const node = await fakeNode(t, () => HANG);
  const network = sdk.connect(node.address);
  const stop = new AbortController();
  const waits = [];
  for (let i = 0; i < 30; i++) {
    waits.push(network.call(`call ${i}`).result({ signal: stop.signal }).catch((error) => error));
    await node.next();
  }
  const polls = new Map(node.requests.flatMap((request) => request.items.map(({ id }) => [id, request])));
  assert.equal(polls.size, 30);
  assert.ok(new Set(polls.values()).size <= 8);
  const closed = node.requests.map(({ response }) => response.closed || once(response, 'close'));
  stop.abort('enough');
  assert.deepEqual(await Promise.all(waits), Array(30).fill('enough'));
  await Promise.all(closed);
});

test('a wait survives a temporary error, and fetches a large result', async (t) => {
  const replies = [{ results: [{ error: { kind: 'UNAVAILABLE' } }] }, {}, { results: [{ calls: [{ state: 'finished', resultSize: '9' }] }] }, { state: 'finished', result: '"large"' }];
  const node = await fakeNode(t, () => replies.shift() ?? HANG);
  const network = sdk.connect(node.address);
  assert.equal(await network.call('a').result(), 'large');
  await assert.rejects(network.call('b').result({ timeout: '1ms' }), sdk.Timeout);
});

test('a token goes only to the node that it belongs to', async (t) => {
  const [own, other] = [await fakeNode(t, accept), await fakeNode(t, accept)];
  const sent = async (node, options) => (await sdk.connect(node.address, options).socket('m.f').enqueue(), node.requests.at(-1).headers.authorization);
  fs.mkdirSync(join(home, 'elasticflow'), { recursive: true });
  fs.writeFileSync(join(home, 'elasticflow', 'credentials'), JSON.stringify([{ addresses: [own.address], token: 'stored' }]));
  assert.deepEqual([await sent(own), await sent(other), await sent(own, { token: 'given' })], ['Bearer stored', undefined, 'Bearer given']);
  Object.assign(process.env, { FLOW_API: own.address, FLOW_TOKEN: 'flow_worker_x' });
  t.after(() => ['FLOW_API', 'FLOW_TOKEN'].forEach((name) => delete process.env[name]));
  assert.deepEqual([await sent(own), await sent(other)], ['Bearer flow_worker_x', undefined]);
  assert.equal(await sent({ ...own, address: own.address.replace('127.0.0.1', 'localhost') }), 'Bearer flow_worker_x');
});

test('the local secret is read again after a refusal', async (t) => {
  const node = await fakeNode(t, (request) => (request.headers.authorization === 'Bearer flowlocal_a' ? accept(request) : [401, 'no']));
  const [running, withToken] = [sdk.connect(node.address), sdk.connect(node.address, { token: 'given' })];
  const send = async (network, token, listener = process.getuid()) => {
    fs.mkdirSync(join(home, 'elasticflow'), { recursive: true });
    fs.writeFileSync(join(home, 'elasticflow', 'credentials'), JSON.stringify([{ addresses: [node.address], token, listeners: [listener] }]));
    await network.socket('m.f').enqueue();
  };
  await assert.rejects(send(running, 'flowlocal_a', process.getuid() + 1), sdk.Denied);
  await assert.rejects(send(running, 'flowlocal_outdated'), sdk.Denied);
  await send(running, 'flowlocal_a');
  await assert.rejects(send(withToken, 'flowlocal_a'), sdk.Denied);
});

const handle = (size, name) => ({ '$flow.blob': `/flow.v1.Blobs/u/${'0'.repeat(64)}`, type: 'application/octet-stream', size, ...(name && { name }) });
const finished = (value) => ({ id: 'c', state: 'finished', result: JSON.stringify(value) });

test('an upload fails over, keeps its place among the calls, and is deleted afterwards', async (t) => {
  const bad = await fakeNode(t, () => undefined);
  const good = await fakeNode(t, (request) => (request.items ? accept(request) : request.verb === 'POST' ? handle(request.body.length) : [204, '']));
  const socket = sdk.connect([bad.address, good.address]).socket('m.f').options({ enqueueTimeout: '1m' });
  const data = Buffer.alloc(3e6, 1);
  const calls = [socket.enqueue(data), socket.enqueue(2)];
  data.fill(0);
  await Promise.all(calls);
  while (!good.requests.some(({ verb, method }) => verb === 'DELETE' && method === 'Blobs/u')) await good.next();
  assert.ok(good.requests[0].body.equals(Buffer.alloc(3e6, 1)));
  assert.deepEqual([...new Set(good.requests.flatMap(({ items = [] }) => items.flatMap(dataOf)))], [JSON.stringify([handle(3e6)]), '[2]']);
});

test('a download resumes on the next node', async (t) => {
  let cut;
  const bad = await fakeNode(t, ({ verb, response }) => (verb ? ((cut = response).writeHead(206, { 'Content-Length': 6 }).write('abc'), HANG) : finished(handle(6, 'f'))));
  const good = await fakeNode(t, ({ response }) => (response.writeHead(206, { 'Content-Length': 3 }).end('def'), HANG));
  let text = '';
  for await (const chunk of (await sdk.connect([bad.address, good.address]).socket('m.f').run()).stream()) {
    text += chunk;
    cut.destroy();
  }
  assert.deepEqual([text, good.requests[0].headers.range], ['abcdef', 'bytes=3-5']);
});

test('a download that lacks only its last byte is corrupt, and does not resume', async (t) => {
  for (const size of [6, 3e6]) {
    const withhold = (response) => response.writeHead(206, { 'Content-Length': size }).write(Buffer.alloc(size - 1), () => response.socket.end());
    const node = await fakeNode(t, ({ verb, response }) => (verb ? (withhold(response), HANG) : finished(handle(size, 'f'))));
    const file = await sdk.connect(node.address).socket('m.f').run();
    await assert.rejects(file.bytes(), /data is corrupt/);
    await assert.rejects(file.save(join(home, 'corrupt')), /data is corrupt/);
    assert.equal(node.requests.filter(({ verb }) => verb).length, 2);
  }
});

test('save leaves no partial file, and writes nothing outside its directory', async (t) => {
  const directories = ['../x', join(home, 'x'), 'a//x', 'a\\x', 'a\0'].map((path) => ({ '$flow.dir': { [path]: handle(0) } }));
  const node = await fakeNode(t, ({ verb }) => (verb ? [403, ''] : finished([handle(1, 'f'), ...directories])));
  const [file, ...received] = await sdk.connect(node.address).socket('m.f').run();
  const out = fs.mkdtempSync(join(home, 'out-'));
  await assert.rejects(file.save(join(out, 'f')), sdk.Denied);
  for (const directory of received) await assert.rejects(directory.save(join(out, 'd')), /is not a valid path in a directory/);
  assert.deepEqual(fs.readdirSync(out), []);
});

test('calls with the same policy and tags share a batch', async (t) => {
  const node = await fakeNode(t, accept);
  const socket = sdk.connect(node.address).socket('m.f').options({ retries: 3, retryDelay: '1s', timelimit: 0.0001, noRetry: ['Declined'], tags: { order: 7 } });
  await Promise.all([socket.enqueue(1), socket.enqueue(2), socket.options({ retries: 0 }).enqueue(3)]);
  const [{ batch }, { run }] = node.requests[0].items;
  assert.deepEqual([batch.data, batch.tags, batch.policy], [['[1]', '[2]'], ['order=7'], { retries: 3, retrydelay: 1000, timelimit: 1, noRetry: ['Declined'] }]);
  assert.equal(run.policy.retries, 0);
  await socket.options({ timeLimit: '2s' }).enqueue();
  assert.equal(node.requests[1].items[0].run.policy.timelimit, 2000);
  assert.throws(() => socket.options({ timeLimit: 1, timelimit: 2 }), /spellings of one option/);
  await assert.rejects(socket.options({ retries: -1 }).enqueue(), /retries must be a non-negative integer, not -1/);
  await assert.rejects(socket.options({ noRetry: 'Declined' }).enqueue(), /noRetry must be an array/);
  await assert.rejects(socket.options({ tags: ['order'] }).enqueue(), /tags must be an object/);
  assert.deepEqual(sdk.connect().socket('m.f').options({ retries: 1, timelimit: '2s' }).step(7).document, { run: 'm.f', args: [7], retries: 1, timelimit: '2s' });
});

test('a rejected field or method is explained only by an old node', async (t) => {
  const networks = [[{ version: '0.6.0' }, /runs Flow 0\.6\.0, but this package \(version [\d.]+\) needs 0\.7\.0/], [{ version: '0.7.0+6db5354e' }, /: unknown$/], [undefined, /: unknown$/]];
  for (const [status, code] of [[400, 'invalid_argument'], [404, 'unimplemented']]) {
    for (const [network, reason] of networks) {
      const node = await fakeNode(t, ({ method }) => (method === 'Objects/GetNetwork' ? network : [status, JSON.stringify({ code, message: 'unknown' })]));
      await assert.rejects(sdk.connect(node.address).socket('m.f').options({ retries: 1 }).enqueue(), reason);
    }
  }
});

test('the index that map() passes is not taken for options', () => {
  const socket = sdk.connect().socket('m.f');
  assert.throws(() => ['legal'].map(sdk.event), /works only in a durable function/);
  assert.equal(['legal', 'finance'].map(sdk.workflow.event).length, 2);
  assert.equal([[socket], [socket]].map(sdk.workflow.parallel).length, 2);
});

test('a cost in the options is checked', () => {
  const socket = sdk.connect().socket('m.f');
  socket.options({ cost: 0 }).options({ cost: undefined });
  for (const cost of [-1, '5', null]) assert.throws(() => socket.options({ cost }), /cost/);
});

test('mistakes name their cause', async () => {
  const socket = sdk.connect().socket('m.f');
  assert.throws(() => sdk.connect('localhost'), /is not a valid node address/);
  assert.throws(() => sdk.connect('ftp://ada:swordfish@localhost'), /"ftp:\/\/localhost" is not a valid/);
  assert.throws(() => socket.options({ retires: 3 }), /unknown option retires/);
  assert.throws(() => sdk.workflow.parallel([Promise.resolve()]), /not a call that was already sent/);
  assert.throws(() => sdk.sleep(1), /works only in a durable function/);
  await assert.rejects(socket.enqueue({ rate: Symbol() }), /argument 1, at "rate", is a symbol/);
  await assert.rejects(socket.options({ delay: 'soon' }).enqueue(), /"soon" is not a valid duration/);
  await assert.rejects(socket.enqueue(sdk.file(join(home, 'missing'))), /argument 1 cannot be sent: ENOENT/);
  await assert.rejects(socket.enqueue(sdk.file(home)), /use directory\(\)/);
  await assert.rejects(sdk.connect().upload('data.csv'), /upload\(\) expects a Buffer/);
  await assert.rejects(socket.enqueue(), /no node is running on this machine/);
});

test('a cancellation that has no effect emits a warning', async (t) => {
  const node = await fakeNode(t, ({ id }, count) => ({ id, state: 'running', events: [{ name: count === 1 ? 'cancelling' : 'ignored' }] }));
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  const call = sdk.connect(node.address).call('order');
  assert.deepEqual([await call.cancel(), mock.callCount()], ['running', 0]);
  assert.deepEqual([await call.cancel(), mock.callCount()], ['running', 1]);
  assert.match(mock.calls[0].arguments[0], /^call order was already asked to cancel/);
});

test('concurrent cancellations with the same options share requests', async (t) => {
  const node = await fakeNode(t, ({ id, ids }) => (ids ? { calls: ids.map((id) => (id === '7' ? { id, error: { kind: 'UNAVAILABLE' } } : { id, state: `shared ${id}` })) } : { id, state: `alone ${id}` }));
  const network = sdk.connect(node.address);
  const ids = Array.from({ length: 300 }, (_, i) => `${i}`);
  const states = await Promise.all(ids.map((id) => network.call(id).cancel(id === '3' ? { force: true } : { reason: 'late' })));
  assert.deepEqual(states, ids.map((id) => `${id === '3' || id === '7' ? 'alone' : 'shared'} ${id}`));
  assert.deepEqual(node.requests.map(({ id, ids, reason, force }) => `${id ?? ids.length} ${reason ?? force}`).sort(), ['256 late', '3 true', '43 late', '7 late']);
});

test('a refused cancellation does not fail the concurrent ones', async (t) => {
  const node = await fakeNode(t, ({ id }) => (id === 'own' ? { id, state: 'cancelled' } : [403, '{}']));
  const network = sdk.connect(node.address);
  const [own, other] = await Promise.allSettled([network.call('own').cancel(), network.call('other').cancel()]);
  assert.deepEqual([own.value, other.status], ['cancelled', 'rejected']);
});

test('each call of a shared request has the run tags and the trace of its own context', async (t) => {
  const node = await fakeNode(t, accept);
  let span;
  const socket = sdk.connect(node.address, { trace: () => span }).socket('m.f');
  const send = async (n) => {
    await null;
    span = n === 4 ? 'traced' : undefined;
    return socket.enqueue(n);
  };
  const inner = () => sdk.withRunTags({ tenant: 'b', request: null }, () => send(3));
  await Promise.all([sdk.withRunTags({ tenant: 'a', request: 7 }, () => Promise.all([send(1), send(2), inner()])), send(4), send(5)]);
  const sent = node.requests[0].items.map((item) => [dataOf(item).join(''), (item.run ?? item.batch).runTags, item.run?.traceparent]);
  assert.deepEqual(sent, [['[1][2]', ['tenant=a', 'request=7'], undefined], ['[3]', ['tenant=b'], undefined], ['[4]', undefined, 'traced'], ['[5]', undefined, undefined]]);
});

test('invalid run tags are refused before their block runs', () => {
  for (const tags of [null, ['a=b'], new Map(), { a: undefined }, { a: {} }, { '': 1 }, { 'a=': 1 }, { a: '\n' }, { a: '\ud800' }, { 'flow.a': 1 }, { ab: 'é'.repeat(63) }])
    assert.throws(() => sdk.withRunTags(tags, assert.fail), sdk.Refused);
  sdk.withRunTags({ ...Array(8).fill('é'.repeat(63)) }, () => {
    assert.throws(() => sdk.withRunTags({ a: 1 }, assert.fail), /too many run tags: 9/);
    assert.equal(sdk.withRunTags({ a: 1, 0: null }, () => 'ran'), 'ran');
  });
});

test('deadlines, snoozes and limits check their input', async (t) => {
  const node = await fakeNode(t, accept);
  const socket = sdk.connect(node.address).socket('m.f');
  for (const options of [{ deadline: -1 }, { deadline: '3651d' }, { afterRetries: 'wait' }, { sharedLimit: 'llm' }]) await assert.rejects(async () => socket.options(options).enqueue());
  await socket.options({ deadline: 1e-5, afterRetries: 'stall' }).enqueue();
  assert.deepEqual(node.requests.map(({ items }) => items[0].run.policy), [{ deadline: 1, afterRetries: 'stall' }]);
  for (const options of ['1m', { after: -1 }, { after: NaN }, { after: null }, { after: '3651d' }, { after: 1, pause: true }, { after: 1, puase: 'key' }]) assert.throws(() => new sdk.Snooze(options));
  for (const members of ['llm', { name: 'a b' }, { name: 'a', concurrency: NaN }, { name: 'a', rate: '1/s' }]) assert.throws(() => new sdk.Limit(members));
});

const SEVEN = { id: 'c', state: 'finished', result: '7' };
const listed = (kind) => ({ objects: [{ name: 'shop.Cart.count', socket: { kind } }] });

/** Returns the method of an actor on a node with these responses. */
async function scriptedMethod(t, ...responses) {
  const node = await fakeNode(t, () => responses.shift());
  return { ...node, count: sdk.connect(node.address).module('shop').Cart.get('ada').count };
}

test('a read has no key or options, and is repeated after a failure', async (t) => {
  const { count, requests } = await scriptedMethod(t, undefined, [503, ''], {}, SEVEN);
  for (const options of [{ key: 'k' }, { delay: 1 }, { tags: { a: 1 } }, { retries: 0 }]) await assert.rejects(count.options(options).read(), sdk.Refused);
  assert.equal(await count.read(1), 7);
  assert.deepEqual(requests.map(({ method, id, data, timeout }) => [method, id, data, timeout]), Array(4).fill(['Actors/Read', undefined, '["ada",1]', 20_000]));
});

test('a read becomes a call after a timeout, if its method is read-only', async (t) => {
  for (const first of [[504, ''], [504, '{"details":[{"debug":{"kind":"DEADLINE"}}]}']]) {
    const { count, requests } = await scriptedMethod(t, first, listed('FUNCTION_READONLY_METHOD'), SEVEN, first, listed('FUNCTION_METHOD'), first, {});
    assert.equal(await count.read(), 7);
    await assert.rejects(count.read(), /not a read-only method/);
    await assert.rejects(count.read(), sdk.NotFound);
    assert.equal(requests.filter(({ method, id }) => method === 'Tasks/Run' && id).length, 1);
  }
});

test('a queued read logs its reason', async (t) => {
  const queued = { id: 'c', state: 'queued', waiting: 'processor shop is stopped' };
  const ended = { results: [{ calls: [SEVEN] }] };
  const { count, requests } = await scriptedMethod(t, { ...queued, state: 'running' }, ended, queued, ended);
  const warn = t.mock.method(process, 'emitWarning', () => {});
  assert.deepEqual([await count.read(), warn.mock.callCount(), await count.read(), requests[0].headers.prefer], [7, 0, 7, 'report-wait']);
  assert.deepEqual(warn.mock.calls.map((call) => call.arguments[0]), ['the read of shop.Cart.count is waiting: processor shop is stopped']);
});

test('an actor that is named by a string can be read', async (t) => {
  const { address, requests } = await scriptedMethod(t, SEVEN);
  process.env.FLOW_API = address;
  t.after(() => delete process.env.FLOW_API);
  assert.equal(await sdk.actor('shop.Cart', 'ada').count.read('tea'), 7);
  await assert.rejects(sdk.actor('shop.Cart', 'ada', { delay: 1 }).count.read(), /cannot have the option delay/);
  assert.deepEqual(requests.map(({ method, socket, data }) => [method, socket, data]), [['Actors/Read', 'shop.Cart.count', '["ada","tea"]']]);
});

test('aborting a read closes its connection', async (t) => {
  const [{ count, next, requests }, stop] = [await scriptedMethod(t, HANG), new AbortController()];
  const rejected = assert.rejects(count.options({ signal: stop.signal }).read(), /enough/);
  const { response } = await next();
  stop.abort(new Error('enough'));
  await Promise.all([rejected, once(response, 'close')]);
  assert.equal(requests.length, 1);
});

const turn = () => new Promise(setImmediate);

/** Sends calls in separate turns of the event loop, and returns their promises. */
async function inTurns(...sends) {
  const sent = [];
  for (const send of sends) {
    sent.push(send());
    await turn();
  }
  return sent;
}

test('calls of later ticks wait for a slow request, and then share a batch', async (t) => {
  const node = await fakeNode(t, (request, n) => (n === 1 ? HANG : accept(request)));
  const { f, other } = sdk.connect(node.address).module('m');
  const first = f.enqueue(1);
  const held = await node.next();
  const later = await inTurns(() => f.enqueue(2), () => f.enqueue(3));
  await other.enqueue(4);
  held.response.end(JSON.stringify(accept(held)));
  await Promise.all([first, ...later]);
  assert.deepEqual(node.requests.map(({ items }) => items.map(dataOf)), [[['[1]']], [['[4]']], [['[2]', '[3]']]]);
});

for (const name of ['shop.Cart', 'shop.cart'])
  test(`a slow request delays every method of its actor in ${name}, and no other actor`, async (t) => {
    const node = await fakeNode(t, (request, n) => (n === 1 ? HANG : accept(request)));
    const flow = sdk.connect(node.address);
    const carts = flow.socket(name);
    const first = carts.get(7).add.enqueue(1);
    const held = await node.next();
    const later = await inTurns(() => carts.get('7').remove.enqueue(2), () => flow.socket(`${name}.add`).enqueue(7, 3));
    await carts.get(8).add.enqueue(4);
    held.response.end(JSON.stringify(accept(held)));
    await Promise.all([first, ...later]);
    assert.deepEqual(node.requests.flatMap(({ items }) => items.flatMap(dataOf)), ['[7,1]', '[8,4]', '["7",2]', '[7,3]']);
  });

test('a call waits until an earlier run() is stored, but not for its result', async (t) => {
  const node = await fakeNode(t, (request) => (request.items ? accept(request) : HANG));
  const { f } = sdk.connect(node.address).module('m');
  const result = f.run(1);
  const held = await node.next();
  await f.enqueue(2);
  assert.deepEqual(node.requests.slice(1).map(({ items }) => items.map(dataOf)), [[['[1]']], [['[2]']]]);
  assert.equal(node.requests[1].items[0].run.id, held.id);
  held.response.end(JSON.stringify(finished(5)));
  assert.equal(await result, 5);
});

test('a run() that its repetition has stored does not fail with its own request', async (t) => {
  const node = await fakeNode(t, (request) => (request.method === 'Tasks/Send' ? accept(request) : request.method === 'Tasks/Run' ? HANG : { results: [{ calls: [finished(5)] }] }));
  const { f } = sdk.connect(node.address).module('m');
  const result = f.run(1);
  const held = await node.next();
  await f.enqueue(2);
  held.response.writeHead(429).end(JSON.stringify({ details: [{ debug: { kind: 'EXHAUSTED', actorFull: true } }] }));
  assert.equal(await result, 5);
});

test('a call of a later tick waits for an upload, also for one that fails', async (t) => {
  for (const fails of [false, true]) {
    const node = await fakeNode(t, (request) => (request.items ? accept(request) : request.verb === 'POST' ? HANG : [204, '']));
    const flow = sdk.connect(node.address);
    const cart = flow.socket('m.Cart').get('ada');
    const first = cart.add.enqueue(Buffer.alloc(3e6)).then(() => 'stored', (error) => error.name);
    const held = await node.next();
    const [second] = await inTurns(() => cart.remove.enqueue());
    await flow.socket('m.other').enqueue();
    held.response.writeHead(fails ? 400 : 200).end(JSON.stringify(handle(3e6)));
    await second;
    assert.equal(await first, fails ? 'Refused' : 'stored');
    assert.deepEqual(node.requests.flatMap(({ items = [] }) => items.map(({ run }) => run.socket)), ['m.other', ...(fails ? [] : ['m.Cart.add']), 'm.Cart.remove']);
  }
});

test('a call behind one that keeps failing has its own timeout', async (t) => {
  for (const [name, refuse] of Object.entries({ Full: () => ({ results: [{ error: { kind: 'EXHAUSTED' } }] }), Unreachable: () => undefined })) {
    let respond = refuse;
    const node = await fakeNode(t, (request) => respond(request));
    const { f } = sdk.connect(node.address).module('m');
    const patient = f.options({ enqueueTimeout: '1h' }).enqueue(1);
    await node.next();
    await assert.rejects(f.options({ enqueueTimeout: '50ms' }).enqueue(2), { name });
    respond = accept;
    await patient;
    assert.deepEqual([...new Set(node.requests.flatMap(({ items }) => items.flatMap(dataOf)))], ['[1]']);
  }
});

test('a call that waits for room delays neither another actor nor another client', async (t) => {
  let isFull = true;
  const node = await fakeNode(t, ({ items }) => ({ results: items.map((item) => (isFull && dataOf(item).includes('["ada",1]') ? { error: { kind: 'EXHAUSTED', actorFull: true } } : { id: idOf(item) })) }));
  const carts = sdk.connect(node.address).socket('m.Cart');
  const patient = carts.get('ada').add.options({ enqueueTimeout: '1h' }).enqueue(1);
  await node.next();
  await carts.get('bob').add.enqueue(2);
  await sdk.connect(node.address).socket('m.Cart').get('ada').add.enqueue(3);
  isFull = false;
  await patient;
  assert.deepEqual([...new Set(node.requests.flatMap(({ items }) => items.flatMap(dataOf)))], ['["ada",1]', '["bob",2]', '["ada",3]']);
});

test('the ID of a call that a method has submitted is refused with the alternative', () => {
  const call = require('../elasticcode/lib/call.cjs').childHandle(Promise.resolve(1));
  assert.throws(() => call.id, /id is not available .* give it a tag/);
  assert.equal(call.then, undefined); // enqueue() can resolve with it
});

test('history and force are sent only if they are set, because a node of 0.7.0 knows neither', async (t) => {
  const node = await fakeNode(t, () => ({ token: 'flow_scoped_a', calls: 1 }));
  const flow = sdk.connect(node.address);
  for (const isSet of [undefined, false, true]) {
    await sdk.scopedToken(flow.socket('chat.Room').get('lobby'), { watch: true, history: isSet });
    await flow.socket('m.f').schedules.backfill('daily', { since: new Date(1000), force: isSet });
  }
  assert.deepEqual(node.requests.map(({ history, force }) => history ?? force), [undefined, undefined, undefined, undefined, true, true]);
  assert.deepEqual([node.requests[4].history, node.requests[5].force], [true, true]);
});

/** Starts a fake node with a shard that has the calls which isLost selects. It lacks a quorum until restore(). */
async function nodeWithLostShard(t, isLost, code) {
  const [stored, error] = [[], { kind: 'UNAVAILABLE', code, reason: 'no quorum' }];
  let isDown = true;
  const store = (run) => (stored.push(JSON.parse(run.data)[0]), { id: `${run.id}-0000` });
  const node = await fakeNode(t, (request) => {
    if (request.method === 'Tasks/Wait') return { results: request.items.map(({ id }, item) => ({ item, calls: [{ id, state: 'finished', result: '1' }] })) };
    if (request.method === 'Tasks/Run') return isDown && isLost(request) ? [503, JSON.stringify({ code: 'unavailable', details: [{ debug: error }] })] : { ...store(request), state: 'finished', result: '1' };
    let blocked = false;
    const results = request.items.map(({ run }) => {
      if (blocked) return { skipped: true };
      if (!isLost(run) || (!isDown && !request.parkedShards)) return store(run);
      blocked = !request.byShard && !request.parkedShards;
      return isDown ? { error, shard: 's' } : { skipped: true, shard: 's' };
    });
    return { results };
  });
  return { ...node, stored, restore: () => (isDown = false) };
}

test('a lost shard delays only its own calls of a socket, and they keep their order', async (t) => {
  const node = await nodeWithLostShard(t, (run) => run.data.includes('lost'), 'SHARD_LOST');
  const socket = sdk.connect(node.address).socket('m.f');
  const send = (name) => socket.options({ key: name }).enqueue(name);
  const lost = [socket.run('lost 1')];
  await node.next();
  lost.push(send('lost 2'));
  await Promise.all([send('well 1'), (lost.push(send('lost 3')), send('well 2'))]);
  await socket.run('well 3');
  node.restore();
  await Promise.all([...lost, socket.run('lost 4')]);
  assert.deepEqual(node.stored, ['well 1', 'well 2', 'well 3', 'lost 1', 'lost 2', 'lost 3', 'lost 4']);
});

test('only a generated key is replaced to avoid a lost shard', async (t) => {
  const keys = new Set(['mine']);
  const node = await nodeWithLostShard(t, (run) => (keys.size < 4 && keys.add(run.id), keys.has(run.id)), 'KEY_IN_LOST_SHARD');
  const socket = sdk.connect(node.address).socket('m.f');
  await socket.run('generated');
  const mine = socket.options({ key: 'mine' }).enqueue('given');
  await socket.enqueue('later');
  node.restore();
  assert.equal((await mine).id, 'mine-0000');
  assert.deepEqual(node.stored, ['generated', 'later', 'given']);
});

test('a key that may be stored is not replaced', async (t) => {
  const refusal = { results: [{ error: { kind: 'UNAVAILABLE', code: 'KEY_IN_LOST_SHARD' }, shard: 's' }] };
  const node = await fakeNode(t, (request, n) => (n === 1 ? undefined : n === 2 ? refusal : accept(request)));
  await sdk.connect(node.address).socket('m.f').enqueue(1);
  assert.deepEqual([node.requests.length, new Set(node.requests.map(({ items }) => items[0].run.id)).size], [3, 1]);
});

test('a whole number becomes a bigint only beyond 2**53', () => {
  const { decode } = require('../elasticcode/lib/values.cjs');
  for (const number of [1799516989303620, 9007199254740991, 9007199254740992n, -9007199254740992n, 10000000000000000n]) assert.deepEqual(decode(`[${number}]`), [number]);
});
