import assert from "node:assert/strict";
import { test } from "node:test";
import type { ListShardsResponse } from "../src/api/messages.js";
import { assertAccessible } from "./axe.js";
import { until } from "./network.js";
import { setUp } from "./setup.js";
import { navigateTo } from "./visitor.js";

const till = `
from elasticcode import actor, durable, event

@actor
class Cart:
    def add(self):
        self.items = 1

    @durable
    async def pay(self):
        await event("paid")
`;
const desk = `
from elasticcode import durable, event

@durable(per="tenant", key_concurrency=1)
async def review(tenant):
    await event("approved")
`;
const ids = Array.from({ length: 8 }, (_, i) => `<b>${i}</b>`);

const { network, visitor } = setUp(async (network) => {
  await network.start("--partitions", "2");
  network.commit({ till, desk });
  network.cli("spawn", "-g", network.repo, "-m", "till", "--partition", "1");
});

const submit = async (method: string, id: string) => (await network.call("Tasks/Submit", { socket: `till.Cart.${method}`, data: JSON.stringify([id]) })).id ?? "";

test("the console shows a call that waits for its actor, and follows the actor to its new shard", async () => {
  // Each actor's durable method waits for an event, which keeps the actor at home until the test answers.
  const payments = new Map<string, string>();
  for (const id of ids) {
    await network.run("till.Cart.add", JSON.stringify([id]));
    const payment = await submit("pay", id);
    await until("the method waits", async () => !!(await network.call("Tasks/GetCall", { id: payment })).awaits);
    payments.set(id, payment);
  }
  network.cli("update", "processor", "till", "--shards", "2");
  const leaving = (await network.call("Objects/ListShards", { processor: "till" })).classes?.[0]?.heldBack ?? [];
  const [id = ""] = leaving;
  const waiting = await submit("add", id);

  const page = await visitor.visit(`${network.url}/ui/runs`);
  await page.getByRole("row").filter({ has: page.getByTitle(waiting) }).locator(".state.warn", { hasText: "moving" }).waitFor();
  await navigateTo(page, `calls/${waiting}`);
  const status = page.getByRole("status", { name: "Current status" });
  await status.getByTitle(payments.get(id) ?? "").waitFor();
  assert.ok((await status.innerText()).includes(`${id}" is moving`));

  await navigateTo(page, "code?name=till");
  const counts = (home: number) => page.getByRole("row", { name: new RegExp(`^till.Cart ${home} ${ids.length - home} finished`) });
  await counts(ids.length).getByRole("link", { name: id }).waitFor();
  await assertAccessible(page);
  await counts(ids.length).getByRole("link", { name: id }).click();
  const notice = page.getByText("moves to another shard when its calls have ended");
  await notice.waitFor();
  await page.getByText("1 waiting until the actor has moved, 1 running").waitFor();
  await page.getByRole("link", { name: "Partition 1" }).waitFor();

  await network.call("Workflows/Answer", { id: payments.get(id), event: "paid" });
  await page.getByRole("link", { name: "Partition 2" }).waitFor();
  await notice.waitFor({ state: "detached" });
  assert.equal((await network.ended(waiting)).state, "finished");
  await navigateTo(page, "actors?class=till.Cart");
  await counts(ids.length - 1).waitFor();
  await navigateTo(page, "nodes");
  await page.getByRole("row", { name: /Partition 2/ }).getByRole("link", { name: /till 2\/2 .* 1 actor$/ }).waitFor();
  await visitor.done(page);
});

// Only an outage keeps a whole class moving for long, so this test edits the node's response.
test("the map and the processor's page show a move that makes no progress", async () => {
  const found: ListShardsResponse = await network.call("Objects/ListShards", { processor: "till" });
  const page = await visitor.visitWithoutWorker();
  await page.route("**/flow.v1.Objects/ListShards", (route) => route.fulfill({ json: { ...found, classes: [{ ...found.classes?.[0], movingFrom: [1], idle: "120000" }] } }));
  await page.goto(`${network.url}/ui/nodes`);
  await page.getByRole("row", { name: /Partition 2/ }).getByRole("link", { name: /1 actor$/ }).waitFor();
  await page.getByRole("row", { name: /Partition 1/ }).getByRole("link", { name: /sending actors/ }).click();
  await page.getByRole("row", { name: /moving from Partition 1 · no progress for 2 min/ }).waitFor();
  await visitor.done(page);
});

test("the console shows the mailbox keys that are held back, and a move of keys", async () => {
  network.cli("spawn", "-g", network.repo, "-m", "desk", "--partition", "1");
  for (const tenant of ids) {
    const { id } = await network.call("Tasks/Submit", { socket: "desk.review", data: JSON.stringify([tenant]) });
    await until("the review waits", async () => !!(await network.call("Tasks/GetCall", { id })).awaits);
  }
  network.cli("update", "processor", "desk", "--shards", "2");
  const found: ListShardsResponse = await network.call("Objects/ListShards", { processor: "desk" });
  const [keys] = found.keyedSockets ?? [];
  const [tenant = ""] = keys?.heldBack ?? [];

  const page = await visitor.visitWithoutWorker();
  await page.goto(`${network.url}/ui/code?name=desk`);
  await page.getByRole("row", { name: /^desk.review finished/ }).getByRole("link", { name: tenant }).click();
  await page.getByRole("row", { name: /desk.review/ }).waitFor();

  await page.route("**/flow.v1.Objects/ListShards", (route) => route.fulfill({ json: { ...found, keyedSockets: [{ ...keys, movingFrom: [1] }] } }));
  await page.goto(`${network.url}/ui/nodes`);
  await page.getByRole("row", { name: /Partition 1/ }).getByRole("link", { name: /^desk .* sending keys/ }).click();
  await page.getByRole("row", { name: /^desk.review moving from Partition 1/ }).waitFor();
  await assertAccessible(page);
  await visitor.done(page);
});

test("the processor's page shows a move that waits for disk space", async () => {
  const found: ListShardsResponse = await network.call("Objects/ListShards", { processor: "till" });
  const page = await visitor.visitWithoutWorker();
  await page.route("**/flow.v1.Objects/ListShards", (route) => route.fulfill({ json: { ...found, classes: [{ ...found.classes?.[0], lowSpace: [2] }] } }));
  await page.goto(`${network.url}/ui/code?name=till`);
  await page.getByRole("row", { name: /waiting for disk space in Partition 2/ }).waitFor();
  await visitor.done(page);
});
