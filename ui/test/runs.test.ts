import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { assertAccessible } from "./axe.js";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const trips = `import asyncio, time
from elasticcode import Socket, actor, durable, step

def _reserve(what, full):
    print("reserving", what)
    if what == full:
        raise ValueError(f"no {what} is free")
    time.sleep(0.3 if what == "hotel" else 0)
    return what

def _release(what):
    if what == "flight":
        raise TimeoutError("the airline does not respond")

@durable
async def book(city, full=""):
    booked = []
    try:
        for what in "flight", "hotel", "car":
            booked.append(await step(f"book {what}", lambda: _reserve(what, full)))
    except Exception:
        await asyncio.gather(*(step(f"cancel {what}", lambda what=what: _release(what)) for what in booked), return_exceptions=True)
        raise
    return booked

def quote(n):
    if n == 119:
        raise KeyError("no such airline")
    return n

@durable
async def compare(count):
    return sum(await asyncio.gather(*(Socket(quote).submit(n) for n in range(count))))

def announce(n):
    Socket(quote).enqueue(n)

@actor
class Wallet:
    def pay(self, amount):
        return amount
`;

let [saga, fanOut] = ["", ""];
const { network, visitor } = setUp(async (network) => {
  await network.start();
  network.commit({ trips });
  network.cli("spawn", "-g", network.repo, "-m", "trips");
  saga = (await network.call("Tasks/Run", { socket: "trips.book", data: '["Oslo", "car"]', id: "trip-7", tags: ["customer=ada"], timeout: "60000" })).id ?? "";
  fanOut = (await network.run("trips.compare", "[120]")).id ?? "";
  await network.run("trips.announce", "[119]");
  await network.run("trips.Wallet.pay", '["ada", 5]');
  await network.run("trips.Wallet.pay", '["bob", 6]');
  await until("all calls have ended", async () => !(await network.call("Tasks/ListCalls", { unfinished: true })).calls);
});

const visit = (path: string): Promise<Page> => visitor.visit(`${network.url}/ui/${path}`);
const rows = (page: Page) => page.locator("table.calls tbody tr");
const listed = (page: Page, ...names: string[]) =>
  until(`the list has ${names.join(", ")}`, async () => (await rows(page).locator(".name").allTextContents()).join() === names.join());
const filter = (page: Page, name: string, value: string) => page.getByLabel(name, { exact: true }).fill(value).then(() => page.keyboard.press("Enter"));

test("a run is one row, and a step has its name and its parent", async () => {
  const page = await visit("runs");
  await listed(page, "trips.Wallet.pay bob", "trips.Wallet.pay ada", "trips.announce", "trips.compare", "trips.book");
  await page.getByText("5 runs.").waitFor();
  await assertAccessible(page);
  await page.getByRole("button", { name: "failed" }).click();
  await listed(page, "trips.quote", "trips.compare", "trips.book"); // no parent reports the first failure
  await page.getByLabel("Show steps and child calls").click();
  await rows(page).filter({ hasText: "book car step of trips.book" }).getByRole("link", { name: "trips.book" }).click();
  await page.waitForURL(`**/calls/${saga}`);
  await visitor.done(page);
});

test("a durable call's duration covers all of its turns", async () => {
  const page = await visit("runs?socket=trips.book");
  const [amount, unit] = (await rows(page).locator(".number").innerText()).split(/\s/);
  const { received, finished } = await network.call("Tasks/GetCall", { id: saga });
  const ratio = (Number(amount) * (unit === "ms" ? 1e3 : 1e6)) / (Number(finished) - Number(received));
  assert.ok(ratio > 0.9 && ratio < 1.1, `the list shows ${amount} ${unit}`);
  await visitor.done(page);
});

test("runs are filtered by tag, by idempotency key and by actor", async () => {
  const page = await visit("runs");
  await page.getByRole("link", { name: "customer=ada" }).click();
  await listed(page, "trips.book");
  await filter(page, "Tag", "customer=bob");
  await page.getByText("No matching calls").waitFor();
  await filter(page, "Key", "trip-7");
  await page.getByText(/^0 found\. Searched all/).waitFor();
  await filter(page, "Tag", "");
  await listed(page, "trips.book");
  await filter(page, "Key", "ada");
  await listed(page, "trips.Wallet.pay ada");
  await visitor.done(page);
});

test("a failed run opens on the step that failed it", async () => {
  const page = await visit(`calls/${saga}`);
  const pane = page.getByRole("region", { name: "Selected step" });
  await pane.getByRole("heading", { name: "book car" }).waitFor(); // not the compensation that failed later
  await pane.getByRole("button", { name: "Close" }).click();
  await pane.getByRole("heading", { name: "trips.book" }).waitFor();
  await page.goto(`${network.url}/ui/calls/${fanOut}`);
  await page.locator("tr.at", { hasText: "no such airline" }).waitFor();
  await visitor.done(page);
});

test("a run without failures has no attempts", async () => {
  for (const [socket, data, row] of [["trips.book", '["Rome"]', /book car finished/], ["trips.quote", "[1]", /^execution on alpha/]] as const) {
    const page = await visit(`calls/${(await network.run(socket, data)).id}`);
    await page.getByRole("row", { name: row }).waitFor();
    assert.doesNotMatch(await page.locator("main").innerText(), /attempt/i);
    await visitor.done(page);
  }
});

test("a page says that it is loading", async () => {
  const page = await visitor.visitWithoutWorker();
  for (const [method, text] of [["Tasks/GetCall", "Loading…"], ["Journals/Get", "Loading the calls of this run…"]] as const) {
    let release = () => {};
    const released = new Promise<void>((go) => (release = go));
    await page.route(`**/flow.v1.${method}`, (route) => released.then(() => route.continue()));
    await page.goto(`${network.url}/ui/calls/${saga}`);
    await page.getByRole("status").getByText(text).first().waitFor();
    release();
    await page.getByRole("row", { name: /book car failed/ }).waitFor();
    await page.getByText(text).waitFor({ state: "detached" });
  }
  await visitor.done(page);
});

test("the sidebar has the pages that the network uses, and the open page", async () => {
  const page = await visit("sinks");
  const entries = (...names: string[]) =>
    until(`the sidebar has ${names.join(", ")}`, async () => (await page.locator(".entries a").allTextContents()).map((text) => text.replace(/\d+$/, "")).join() === names.join());
  await entries("Overview", "Functions", "Code", "Runs", "Failures", "Actors", "Nodes", "Sinks");
  await network.plug("quoted", "trips.announce", "trips.quote");
  await page.goto(`${network.url}/ui/runs`);
  await entries("Overview", "Functions", "Flows", "Code", "Runs", "Failures", "Actors", "Nodes");
  await page.getByRole("button", { name: "All pages" }).click();
  await page.getByRole("link", { name: "Audit log" }).waitFor();
  await visitor.done(page);
});

test("a durable function's page and flowcli metrics list its steps by total time", async () => {
  const { series } = await network.call("Metrics/Query", { sockets: ["trips.book"], steps: true });
  const steps = series?.[0]?.steps ?? [];
  const names = steps.map(({ name }) => name);
  assert.deepEqual(names.toSorted(), ["book car", "book flight", "book hotel", "cancel flight", "cancel hotel"]);
  const totals = steps.map(({ summary }) => Number(summary?.duration?.mean ?? 0) * Number(summary?.duration?.count));
  assert.ok(totals.every((total, i) => total <= (totals[i - 1] ?? Infinity) + 10), `${totals}`); // the mean is rounded
  assert.ok(Number(steps[names.indexOf("book hotel")]?.summary?.duration?.mean) >= 300_000);
  assert.deepEqual(network.cli("metrics", "trips.book", "--steps", "-o", "tsv").trim().split("\n").map((line) => line.split("\t")[0]), names);
  const page = await visit("functions?name=trips.book");
  const table = page.locator(".panel", { hasText: "by total time" });
  await table.waitFor();
  assert.deepEqual(await table.locator("td.wide").allTextContents(), names);
  await assertAccessible(page);
  await visitor.done(page);
});
