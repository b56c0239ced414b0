import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import type { Page } from "playwright-core";
import { assertAccessible } from "./axe.js";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const orders = `import asyncio, logging, os, time
from elasticcode import Socket, durable, event, this_call

def _hold(gate):
    open(gate, "w").close()
    while os.path.exists(gate):
        time.sleep(0.01)

def pack(n, gate=""):
    logging.warning("packing %s", n)
    if n == "broken":
        raise ValueError("the box is torn")
    if n == "slow":
        _hold(gate)
    return n

def count(n, gate):
    if n == "slow":
        _hold(gate)

def render():
    this_call().progress(1, 3, "rendering", data={"page": 9007199254740993})
    time.sleep(600)

@durable
async def fulfil(order):
    await Socket(pack).submit(order)
    await asyncio.sleep(0.01)
    return await event("approved", timeout="3d")

@durable
async def stubborn(reraise):
    try:
        await event("go")
    except asyncio.CancelledError:
        if reraise:
            raise
`;

const { network, visitor } = setUp(async (network) => {
  await network.start();
  network.commit({ orders });
  network.cli("spawn", "-g", network.repo, "-m", "orders");
  await network.run("orders.pack", "[0]"); // otherwise runMap would hold its item for the start of a worker too
});

/**
 * runMap runs a map over some items and a last one, "slow", which waits for as long as its gate file exists. That item
 * is the slowest on any machine, because it is held for longer than all others took together.
 */
async function runMap(map: object, others: unknown[]): Promise<string> {
  const [gate, start, limit] = [`${network.folder}/gate`, performance.now(), 600_000];
  const { id = "" } = await network.call("Tasks/Submit", { workflow: JSON.stringify({ ...map, named: { gate } }), data: JSON.stringify([...others, "slow"]) });
  await until("only the slow item is left", async () => {
    const { finished = 0, failed = 0 } = (await network.call("Workflows/Get", { id })).parts?.[0]?.counts ?? {};
    return finished + failed === others.length && existsSync(gate);
  }, limit);
  await setTimeout(performance.now() - start);
  rmSync(gate);
  await until("the map has finished", async () => (await network.call("Tasks/GetCall", { id })).state === "finished", limit);
  return id;
}

const status = (page: Page) => page.getByRole("status", { name: "Current status" });
const items = (page: Page) => page.getByRole("button", { name: /^item \d+$/ });

test("a map lists failed items first and then the slowest, with their merged logs", async () => {
  const id = await runMap({ name: "parcels", map: "orders.pack", errors: "collect" }, ["a", "b", "c", "d", "e", "broken"]);
  const page = await visitor.visit(`${network.url}/ui/calls/${id}?pane=log`);
  await page.getByRole("row", { name: /item 5 failed ValueError: the box is torn/ }).waitFor();
  assert.deepEqual((await items(page).allTextContents()).slice(0, 2), ["item 5", "item 6"]);
  const log = page.getByRole("group", { name: "Log lines" });
  await log.getByText(/packing \w+/).nth(6).waitFor();
  await page.getByLabel("Search the log").fill("packing slow");
  assert.match(await log.innerText(), /^\d\d:\d\d:\d\d\.\d+\s+parcels\[6\]\s+.*packing slow$/);
  await page.getByLabel("Lowest level").selectOption("ERROR");
  await log.getByText("No matching lines").waitFor();

  await page.getByRole("button", { name: "Show more (2 hidden)" }).click();
  await page.getByRole("button", { name: "item 6" }).click();
  await page.getByRole("tab", { name: "Input" }).click();
  await page.reload(); // the URL holds the selection
  await page.getByRole("region", { name: "Selected step" }).getByText('"slow"').waitFor();
  const bar = page.getByRole("row", { name: /item 5/ }).locator(".bar").last();
  await page.getByRole("button", { name: "item 5" }).click();
  await page.getByRole("button", { name: "Zoom in" }).click();
  await page.getByLabel("Scroll the timeline").waitFor();
  assert.ok(await bar.isVisible(), "zooming keeps the selected row in view");
  await visitor.done(page);
});

test("the slowest item is found beyond the calls that the page samples", async () => {
  const id = await runMap({ map: "orders.count" }, [...Array(1100).keys()]);
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  await page.getByRole("row", { name: /1,101 finished/ }).waitFor();
  await page.getByRole("button", { name: "item 1100" }).waitFor();
  await visitor.done(page);
});

test("a durable call has a row for each request, timer and event, and keeps the bar of a decided approval", async () => {
  const { id = "" } = await network.call("Tasks/Submit", { socket: "orders.fulfil", data: '["tea"]' });
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  for (const name of [/orders.pack finished orders.py:27/, /timer over orders.py:28/, /event approved waiting orders.py:29 expires/]) await page.getByRole("row", { name }).waitFor();
  await status(page).getByText("Waiting for approval: approved").waitFor();
  await page.getByRole("row", { name: /event approved/ }).getByRole("button", { name: "Review…" }).click();
  await page.getByRole("button", { name: "Approve", exact: true }).click();
  await page.getByRole("row", { name: /event approved answered/ }).locator(".bar.waiting").waitFor();
  await visitor.done(page);
});

test("the graph shows the state of each step, under the editor's names", async () => {
  const pipeline = [
    { name: "sizes", value: "[1, 'broken']" },
    { name: "packed", map: { pipeline: [{ name: "size", value: "item" }, { name: "box", run: "orders.pack" }] }, errors: "collect" },
    { switch: [{ if: "false", then: { sleep: "1h" } }], else: { event: "ship", title: "Ship the parcels" } },
    { name: "labels", map: { name: "label", template: "{{ item }}" } },
  ];
  const { id = "" } = await network.call("Tasks/Submit", { workflow: JSON.stringify({ name: "shipment", pipeline }) });
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  for (const name of [/^Transform sizes.* finished/, /^For each packed/, /^Switch waiting/, /^Wait 1h not taken/, /^Approval Ship the parcels waiting/]) await page.getByRole("row", { name }).waitFor();
  await page.getByRole("tab", { name: "Graph" }).click();
  const step = (name: RegExp) => page.getByRole("group", { name: "Graph" }).getByRole("button", { name });
  for (const name of [/^sizes Transform.* finished/, /^size Transform.* finished/, /^box .* failed/, /^Wait 1h not taken/, /^Ship the parcels Approval.* waiting/, /^label Template.* not begun/]) await step(name).waitFor();
  const pane = page.getByRole("region", { name: "Selected step" });
  await step(/^box/).click();
  await pane.getByText("the box is torn").first().waitFor();
  assert.equal(await step(/^box/).getAttribute("aria-current"), "true");
  await assertAccessible(page);
  await step(/^Ship/).click();
  await pane.getByRole("button", { name: "Review…" }).click();
  await page.getByRole("button", { name: "Approve", exact: true }).click();
  for (const name of [/^Ship.* answered/, /^label .* finished/]) await step(name).waitFor();
  await visitor.done(page);
});

test("the banner names the step or the timer that a workflow waits for", async () => {
  await network.call("Objects/Control", { processor: "orders", action: "pause" });
  const { id = "" } = await network.call("Tasks/Submit", { workflow: '{"pipeline": [{"name": "box", "run": "orders.pack"}, {"sleep": "1h"}]}', data: "1" });
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  for (const text of ["Waiting for step: box", "the processor is paused", "Resume orders"]) await status(page).getByText(text).waitFor();
  await network.call("Objects/Control", { processor: "orders", action: "resume" });
  await status(page).getByText("Waiting for a timer: 1h").waitFor();
  await page.getByRole("button", { name: "Pause" }).click();
  await status(page).getByText("Paused").waitFor();
  await network.call("Tasks/CancelCall", { id });
  await status(page).waitFor({ state: "detached" });
  await visitor.done(page);
});

test("a workflow's banner has the approval of a durable function that is one of its steps", async () => {
  const { id } = await network.call("Tasks/Submit", { workflow: '{"name": "outer", "pipeline": ["orders.fulfil"]}', data: '"tea"' });
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  await page.getByRole("row", { name: /^orders.fulfil waiting/ }).waitFor();
  await status(page).getByRole("button", { name: "Review…" }).click();
  await page.getByRole("button", { name: "Approve", exact: true }).click();
  await page.getByRole("row", { name: /^workflow outer finished/ }).waitFor();
  await visitor.done(page);
});

test("a banner says that a call has finished after a cancellation", async () => {
  for (const reraise of [false, true]) {
    const { id } = await network.call("Tasks/Submit", { socket: "orders.stubborn", data: `[${reraise}]` });
    const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
    await status(page).getByText("Waiting for approval").waitFor();
    await network.call("Tasks/CancelCall", { id });
    await (reraise ? status(page).waitFor({ state: "detached" }) : status(page).getByText("Finished after a cancellation").waitFor());
    await visitor.done(page);
  }
});

test("a running call shows its progress message and data", async () => {
  const { id } = await network.call("Tasks/Submit", { socket: "orders.render" });
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  for (const text of ["1 of 3 · rendering", '"page": 9007199254740993']) await page.getByRole("region", { name: "Selected step" }).getByText(text).waitFor();
  await visitor.done(page);
});
