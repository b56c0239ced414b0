import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { Gone, NotFound, blob, connect, directory, file, named } from "elasticcode";

const flow = connect();
const media = flow.module<typeof import("./media")>("media");
const array = blob(new Float64Array(300_000).fill(2), [100_000, 3]);
const note = file('Köln "1".txt');

/** The compiler checks this function. It never runs. */
async function mistakes() {
  // @ts-expect-error
  await media.read.run("note.txt");
  // @ts-expect-error
  await media.sum.run(await flow.upload(Buffer.alloc(1)));
}

async function memory() {
  // The sizes are around the inline limit and the size of a frame.
  const buffers = [0, 32768, 32769, 2 ** 20 - 1, 2 ** 20, 2 ** 20 + 1, ...Array(6).fill(30_000)].map((size) => randomBytes(size));
  assert.deepEqual(await media.echo.run({ buffers }), { buffers });
  assert.deepEqual(await Promise.all(buffers.map((buffer) => media.echo.run(buffer))), buffers);
  const echoed = await media.echo.run(named({ value: array }));
  assert.deepEqual([echoed, echoed.shape], [array, array.shape]);
  assert.equal(await flow.run(media.ones.step().pipe(media.sum.step()), 1e5), 1e5);
  assert.equal(await flow.run(media.sum.step(), array), 6e5);
  assert.deepEqual(await flow.run(media.sum.map([array, array])), [6e5, 6e5]);
  const uploaded = await flow.upload(array);
  assert.deepEqual(await Promise.all([media.sum.run(uploaded), media.sum.run(uploaded)]), [6e5, 6e5]);
  await uploaded.delete();
  await assert.rejects(media.sum.run(uploaded), (error) => error instanceof NotFound || error instanceof Gone);
  await assert.rejects(flow.socket("media.missing").run(Buffer.alloc(3e7)), NotFound);
}

async function files() {
  writeFileSync(note.path, "hello");
  const [path, ...texts] = await media.read.run(note);
  assert.deepEqual([path.endsWith(`/${note.name}`), existsSync(path), texts], [true, false, ["hello", "hello"]]);
  const same = await media.echo.run(note);
  assert.equal(await (await media.overwrite.run(same)).text(), "changed");
  assert.deepEqual([same.name, same.type, await same.text(), String(await same.bytes({ start: 1, end: 3 }))], [note.name, "text/plain", "hello", "el"]);
  assert.throws(() => same.path, /use save\(\)/);
  const [passed, total] = await media.nested.run(same);
  assert.deepEqual([await passed.text(), total], ["hello", 1e5]);

  mkdirSync("tree/deep", { recursive: true });
  for (let i = 0; i < 260; i++) writeFileSync(`tree/deep/${i}`, "x".repeat(i)); // more than one upload holds
  symlinkSync(note.path, "tree/link");
  writeFileSync("large", randomBytes(2 << 20));
  const { input, tree } = await media.copy.run(file("large"), directory("tree"));
  await Promise.all([input.save("out/large"), tree.save("out/tree")]);
  assert.deepEqual([...directory("out/tree").files.keys()], [...directory("tree").files.keys()]);
  for (const name of ["large", ...[...tree.files.keys()].map((name) => `tree/${name}`)]) assert.ok(readFileSync(`out/${name}`).equals(readFileSync(name)), name);

  const failed = await media.plot.enqueue(note);
  await assert.rejects(failed.result(), /diverged/);
  const artifacts = await failed.artifacts();
  assert.deepEqual([artifacts["plot.png"].type, await artifacts["plot.png"].text(), await artifacts["input.txt"].text()], ["image/png", "second", "hello"]);
}

async function stateful() {
  const [album, data] = [media.Album.get("ada"), randomBytes(1e5)];
  await album.swap.run(Buffer.from("small"));
  assert.deepEqual(await album.swap.run(data), Buffer.from("small"));
  assert.deepEqual(await album.swap.run(Buffer.alloc(0)), data);
  assert.deepEqual(await album.forward.run(data), data);
  while ((await media.Album.get("other").count.run()) !== data.length) await pause(10);

  const relay = await media.relay.enqueue(array);
  while (!(await relay.awaits()).length) await pause(10);
  await relay.answer("more", data);
  assert.deepEqual(await relay.result(), [array, 6e5, data]);
  // A rerun replays the first turn with the handles of another call.
  const rerun = flow.call(execFileSync("flowcli", ["workflow", "rerun", relay.id, "--from", "2"], { encoding: "utf8" }).trim());
  await rerun.answer("more", data);
  assert.deepEqual(await rerun.result(), [array, 6e5, data]);
  await assert.rejects(media.misuse.run(note), /a durable function cannot read/);
  await assert.rejects(media.misuse.run(), /a durable function cannot create stored blobs/);
}

async function stored() {
  const model = media.Model.get("m");
  const describe = () => JSON.parse(execFileSync("flowcli", ["-o", "json", "actor", "show", "media.Model", "m"], { encoding: "utf8" }));
  assert.deepEqual([await model.total.run(), await model.total.run(), describe().state], [1e5, 1e5, null]);
  await model.train.run(note);
  const trained = describe();
  assert.deepEqual([await model.total.run(), await model.notes.run()], [1e5 + 1, "hello"]);
  assert.deepEqual(describe(), trained);
  await model.train.run();
  assert.equal(await model.total.run(), 1e5 + 2);
  assert.equal(await model.evaluate.run(), 1e5 + 2);
  assert.deepEqual([describe().state.score, describe().state.source], [1e5 + 2, trained.state.source]);

  const items: any[] = [];
  for await (const item of (await media.frames.enqueue(note)).items()) items.push(item);
  assert.deepEqual([await items.pop().text(), items], ["hello", [0, 1, 2].map((i) => Buffer.alloc(1e5, i))]);
}

memory().then(files).then(stateful).then(stored).then(() => console.log("passed"));
