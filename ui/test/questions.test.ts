import { test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { until } from "./network.js";
import { within } from "./visitor.js";
import { setUp } from "./setup.js";

// Each test sets up a common user question and answers it from the Overview, within a given number of clicks
// and five seconds.

const { network, visitor } = setUp(async (network) => {
  await network.start();
  await network.fill();
  await network.causeBackpressure(6);
});

/** asked opens the Overview, performs the clicks and waits for the answers. */
async function asked(clicks: ((page: Page) => Locator)[], ...answers: RegExp[]): Promise<void> {
  const page = await visitor.visit(`${network.url}/ui/`);
  await page.locator(".live").waitFor();
  for (const click of clicks) await click(page).first().click();
  for (const answer of answers) await page.locator("main, header").getByText(answer).first().waitFor({ timeout: within(5) });
  await visitor.done(page);
}

const view = (name: string) => (page: Page) => page.getByRole("navigation", { name: "Views" }).getByRole("link", { name, exact: true });

test("the Overview shows the bottleneck without a click", () => asked([], /socket depot.parcel, the target of plug billed, is full/, /^bottleneck$/));

test("the Overview shows the rates of accepted and completed calls", async () => {
  const page = await visitor.visit(`${network.url}/ui/`);
  await page.getByRole("link", { name: /^Accepted .*\/s/ }).waitFor();
  await network.call("Tasks/SubmitBatch", { socket: "office.report", data: Array.from({ length: 20 }, () => "[1]") });
  for (const name of [/^Accepted [1-9]/, /^Completed [1-9]/]) await page.getByRole("link", { name }).waitFor();
  await visitor.done(page);
});

test("failed calls are retried in three clicks", async () => {
  await network.run("office.letter", '["no ink"]');
  const { letters = [] } = await network.call("Tasks/ListDead", { rows: 256 });
  await asked(
    [(page) => page.getByRole("link", { name: "Inspect and retry" }), (page) => page.getByRole("button", { name: "Retry…" }), (page) => page.getByRole("button", { name: `Retry ${letters.length}` })],
    new RegExp(`${letters.length} of ${letters.length} retried`),
  );
});

test("the bottleneck is one click away", () => asked([(page) => page.locator(".causes").getByRole("link", { name: "shop.bill", exact: true })], /Go to depot.parcel/));

test("a call and its result are found by ID", async () => {
  const call = await network.run("office.letter", '["who knows"]');
  const page = await visitor.visit(`${network.url}/ui/`);
  await page.locator(".live").waitFor();
  await page.keyboard.press("/");
  await page.keyboard.insertText(call.id?.slice(0, 20) ?? "");
  await page.getByRole("option", { name: "calls containing" }).waitFor(); // a partial ID is searched as text and causes no failed request
  await page.keyboard.insertText(call.id?.slice(20) ?? "");
  await page.getByRole("option", { name: `call ${call.id}` }).click();
  for (const text of ["ValueError: who knows", "attempt 1 on alpha", "Traceback"]) await page.getByText(text).first().waitFor({ timeout: within(5) });
  await visitor.done(page);
});

test("a call is found by the short ID that lists show", async () => {
  const { id = "" } = await network.run("shop.say", '["short"]');
  const short = id.slice(0, 9) + id.slice(-12);
  const page = await visitor.visit(`${network.url}/ui/`);
  await page.getByRole("button", { name: "Search or run…" }).click();
  await page.getByLabel("Name, ID or command").fill(short);
  await page.getByRole("option", { name: `call ${id}` }).waitFor();
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await page.getByText(/^1 found\. Searched all/).waitFor();
  await page.getByRole("link", { name: short, exact: true }).waitFor();
  await visitor.done(page);
});

test("a call is found by its idempotency key, at the URL that flowcli prints", async () => {
  const { id = "" } = await network.call("Tasks/Submit", { socket: "shop.say", data: "[1]", id: "invoice-17" });
  const page = await visitor.visit(`${network.url}/ui/`);
  await page.getByRole("button", { name: "Search or run…" }).click();
  await page.getByLabel("Name, ID or command").fill("invoice-17");
  await page.keyboard.press("Enter");
  await page.waitForURL(network.cli("ls", "call", id, "--web").trim(), { timeout: within(5) });
  await visitor.done(page);
});

test("a value's provenance is two clicks away", async () => {
  await network.run("shop.order", "[4711]");
  await until("the downstream call has run", async () => (await network.call("Tasks/ListCalls", { socket: "shop.price", rows: 1, results: true })).calls?.[0]?.result?.includes("4711") ?? false);
  const page = await visitor.visit(`${network.url}/ui/`);
  await page.getByRole("row", { name: /shop.order .*4711/ }).getByRole("link").first().click();
  await page.getByRole("tab", { name: "Provenance" }).click();
  for (const name of [/shop.order .*4711/, /shop.price .*4711/, /shop.stock .*4711/]) await page.getByRole("row", { name }).waitFor({ timeout: within(5) });
  await visitor.done(page);
});

test("the running commit and a failed rollout are one click away", async () => {
  const [processor] = (await network.call("Objects/List", { kind: "KIND_PROCESSOR", filter: "name=depot" })).objects ?? [];
  network.commit({ depot: "import a_module_that_nobody_has\n\ndef parcel(bill):\n    return bill\n" });
  await network.call("Objects/Control", { processor: "depot", action: "restart" });
  await until("the rollout has failed", async () => !!(await network.call("Objects/Get", { kind: "KIND_PROCESSOR", name: "depot" })).related?.some(({ deployment }) => deployment?.nextStatus === "failed"));
  const runs = (processor?.processor?.resolvedCommit ?? "?").slice(0, 7);
  await asked([view("Code")], new RegExp(runs), /failed to start/, /No module named 'a_module_that_nobody_has'/);
});

test("the Overview shows fault tolerance without a click", () => asked([], /1 node · no redundancy/));

test("CPU usage and unmet slot requests are one click away", async () => {
  await network.call("Objects/Update", { kind: "KIND_PROCESSOR", name: "office", object: { kind: "KIND_PROCESSOR", processor: { concurrency: 9 } }, fields: ["processor.concurrency"] });
  await until("there are too few", async () => !!(await network.call("Objects/Get", { kind: "KIND_PROCESSOR", name: "office" })).object?.processor?.shortfall);
  await asked([view("Nodes")], /\d+ slots on 3 CPUs/, /has \d of 9/);
});

test("a schedule's last and next ticks are one click away", async () => {
  await network.call("Objects/Update", { kind: "KIND_SOCKET", name: "office.sign", object: { kind: "KIND_SOCKET", socket: { interval: "1", scheduled: true } }, fields: ["socket.interval", "socket.scheduled"] });
  await until("a scheduled call has finished", async () => !!(await network.call("Tasks/ListCalls", { socket: "office.sign", states: ["finished"] })).calls);
  const page = await visitor.visit(`${network.url}/ui/`);
  await view("Schedules")(page).click();
  await page.getByRole("row", { name: /office.sign .*every 1.0 s \d\d:\d\d:\d\d/ }).waitFor({ timeout: within(5) });
  await page.getByRole("row", { name: /office.report .*Europe\/Berlin never .* in \d+/ }).waitFor({ timeout: within(5) });
  // The page reads the latest call every ten seconds, and that call may have just started.
  await page.getByRole("row", { name: /office.sign .*\d\d:\d\d:\d\d finished/ }).waitFor();
  await visitor.done(page);
});
