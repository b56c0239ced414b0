import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Cancelled, NotFound, Refused, RemoteError, connect, named, workflow } from "elasticcode";

const flow = connect();
const shop = flow.module<typeof import("./shop")>("shop");

async function until(holds: () => Promise<unknown>) {
  while (!(await holds())) await pause(10);
}

/** The compiler checks this function. It never runs. */
async function mistakes() {
  // @ts-expect-error
  await shop.prize.run(1);
  // @ts-expect-error
  await shop.price.run(1, { tax: 1 });
  // @ts-expect-error
  await shop.Cart.get("ada").add.enqueue(7);
  // @ts-expect-error: a Date arrives as a string
  (await shop.describe.run()).at.getTime();
  // @ts-expect-error: price takes a number
  shop.describe.step().pipe(shop.price.step());
  // @ts-expect-error
  await flow.run(shop.price.step(), "10");
}

async function functions() {
  assert.equal(await shop.price.run(10, { vat: 0.5 }), 15);
  assert.equal(await flow.socket("shop.price").run(named({ net: 10, vat: 1 })), 20);
  assert.deepEqual(await shop.describe.run(), { size: "S", at: "1970-01-01T00:00:00.000Z" });
  assert.equal(await flow.socket("modern.describe").run(1), "1 L true");
  assert.equal(await flow.socket("plain.same").run(), true);
  assert.equal(await shop.nested.run(3), 3);
  await assert.rejects(shop.fail.run(), (error) => error instanceof RemoteError && error.is("RangeError") && error.traceback.includes("shop.ts:14"));
  await assert.rejects(flow.socket("shop.price").run(), Refused);
  await assert.rejects(shop.price.options({ retryDelay: "2h" }).run(1), /invalid policy/);
  await assert.rejects(flow.socket("shop.prize").enqueue(), NotFound);
  const nets = Array.from({ length: 3000 }, (_, i) => i);
  assert.deepEqual(await Promise.all(nets.map((net) => shop.price.run(net, { vat: 0 }))), nets);
  const large = "x".repeat(2 << 20);
  assert.equal((await flow.socket("shop.describe").run(large)).size, large);
}

async function handles() {
  const later = shop.price.options({ key: "once", delay: "1h" });
  const delayed = await later.enqueue(1);
  assert.deepEqual([(await later.enqueue(1)).id, (await later.find("once")).id, await delayed.state()], [delayed.id, delayed.id, "queued"]);
  const hanging = await shop.hang.enqueue();
  await until(async () => (await hanging.progress()).total === 3);
  await hanging.cancel({ reason: "enough" });
  await assert.rejects(hanging.result(), Cancelled);
  const rows = await shop.rows.options({ retries: 3, retryDelay: "1s", timelimit: "30s", noRetry: ["Declined"], tags: { order: 7 } }).enqueue(4);
  const seen: number[] = [];
  for await (const { n } of rows.items()) seen.push(n);
  assert.deepEqual([seen, await rows.result()], [[0, 1, 2, 3], "done"]);
}

async function workflows() {
  assert.equal((await shop.both.run(10))[0], 12);
  assert.equal(await flow.run(shop.price.step({ vat: 1 }), 2), 4);
  assert.deepEqual(await flow.run(shop.price.map([10, 20]).pipe(workflow.sleep("1ms"))), [12, 24]);
  assert.equal(await flow.run(shop.fail.stepWithoutInput().options({ orElse: shop.price.stepWithoutInput(5) })), 6);
  const gated = await flow.enqueue(workflow.pipeline([workflow.event("net", { gives: "answer" }), shop.price]));
  await gated.pause();
  await gated.resume();
  await gated.answer("net", 10);
  assert.equal(await gated.result(), 12);
}

async function stateful() {
  const cart = shop.Cart.get("ada");
  await Promise.all([cart.add.run("tea"), cart.add.run("tea", { n: 2 })]);
  await until(async () => (await cart.list.run()).bell);
  assert.equal(await cart.checkout.run(), 3);
  const [approved, refused, cancelled] = await Promise.all([5, 6, 7].map((net) => shop.fulfil.enqueue(net)));
  await approved.answer("approved", "ada");
  await refused.refuse("approved", "too much");
  await until(async () => (await cancelled.awaits()).includes("approved"));
  await cancelled.cancel();
  assert.deepEqual(await approved.result(), ["ada", [12]]);
  await assert.rejects(refused.result(), /too much/);
  await assert.rejects(cancelled.result(), Cancelled);
  assert.equal(await shop.Stock.get("undone").hold.run(0), 2);
}

async function scheduled() {
  const { schedules } = shop.price;
  await schedules.set("tokyo", { cron: "0 9 29 2 *", timezone: "Asia/Tokyo", args: [10, { vat: 1 }] });
  assert.equal((await schedules.pause("tokyo")).paused, true);
  const period = { since: new Date("2020-01-01"), until: new Date("2025-01-01") };
  assert.deepEqual([await schedules.backfill("tokyo", period), await schedules.backfill("tokyo", period)], [2, 0]);
  const listed = [];
  for await (const { name, args, kwargs } of schedules.list()) listed.push([name, args, kwargs]);
  assert.deepEqual(listed, [["tokyo", [10], { vat: 1 }]]);
  await schedules.delete("tokyo");
  await assert.rejects(schedules.get("tokyo"), NotFound);
  assert.deepEqual((await shop.Cart.get("ada").add.schedules.set("tea", { interval: "300d", args: ["tea"] })).args, ["ada", "tea"]);
}

functions().then(handles).then(workflows).then(stateful).then(scheduled).then(() => console.log("passed"));
