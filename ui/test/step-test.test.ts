import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { assertAccessible } from "./axe.js";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const lab = `
def rows(n):
    return [{"id": 9007199254740993 + i, "name": f"<b>row {i}</b>"} for i in range(n)]

def echo(value="nothing"):
    return value

def refuse(reason):
    raise ValueError(reason)

def nap():
    import time
    time.sleep(3600)
`;

const { network, visitor } = setUp(async (network) => {
  await network.start();
  network.commit({ lab });
  network.cli("spawn", "-g", network.repo, "-m", "lab");
}, "4");

/** The node rejects unfinished drafts. */
const rejected = /status of 40[04]/;

function save(name: string, ...pipeline: unknown[]): void {
  writeFileSync(join(network.folder, "tree.json"), JSON.stringify({ pipeline }));
  network.cli("workflow", "save", join(network.folder, "tree.json"), "-n", name);
}

const edit = (name: string) => visitor.visit(`${network.url}/ui/workflows/edit?name=${name}`);
const select = (page: Page, name: string) => page.getByRole("group", { name: "Graph" }).getByRole("button", { name: new RegExp(`^${name} `) }).first().click();
const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const group = (page: Page, name: string) => page.getByRole("group", { name, exact: true });
const calls = async (socket: string) => (await network.call("Tasks/ListCalls", { socket })).calls?.length ?? 0;

async function pin(page: Page, name: string, json: string): Promise<void> {
  await button(page, `Edit ${name}`).click();
  await page.getByLabel("Value, as JSON").fill(json);
  await button(page, "Pin").click();
  await group(page, name).getByText("pinned", { exact: true }).waitFor();
}

/** run tests the selected step, which has not been tested yet, and returns its result as JSON without spaces. */
async function run(page: Page, confirm = false): Promise<string> {
  await button(page, "Test step").click();
  if (confirm) await button(page, "Run step").click();
  const result = group(page, "Test result");
  await result.waitFor();
  if (await result.getByRole("button", { name: "JSON" }).count()) await result.getByRole("button", { name: "JSON" }).click();
  return ((await result.locator("pre").textContent()) ?? "").replace(/\s/g, "");
}

test("steps are tested one at a time, each with the pinned result of the one before", async () => {
  save("chain", { name: "rows", run: "lab.rows" }, { name: "kept", filter: "true" }, { name: "ok", event: "ok" }, { name: "note", template: "To " });
  const page = await edit("chain");
  await select(page, "kept");
  await button(page, "Test step").click();
  await page.getByRole("alert").getByText("needs a value for prev").waitFor();

  await select(page, "rows");
  await pin(page, "input", "2");
  await button(page, "Test step").click();
  await page.getByRole("dialog").getByText("calls lab.rows").waitFor();
  await button(page, "Back").click();
  assert.match(await run(page, true), /^\[\{"id":9007199254740993,/);
  await button(page, "Pin result").click();

  await select(page, "kept");
  const condition = page.getByLabel("Keep an item if");
  await condition.fill("");
  await page.getByTitle("Insert item.id", { exact: true }).first().click();
  await page.keyboard.type(" == 9007199254740994");
  assert.equal(await condition.inputValue(), "item.id == 9007199254740994");
  assert.equal(await run(page), '[{"id":9007199254740994,"name":"<b>row1</b>"}]');
  await button(page, "Pin result").click();

  await page.reload(); // the pins survive
  await select(page, "note");
  await page.getByTitle("Insert prev[0].name", { exact: true }).click(); // the approval passes the pin on
  await button(page, "steps.rows").click();
  await page.getByTitle("Insert steps.rows[0].id", { exact: true }).click();
  await page.getByText('= "To <b>row 1</b>9007199254740993"').waitFor(); // the preview
  assert.equal(await run(page), '"To<b>row1</b>9007199254740993"');
  assert.equal(await calls("lab.rows"), 1);
  await assertAccessible(page);
  await visitor.done(page, rejected);
});

test("every kind of step can be tested, and none of them waits", async () => {
  save(
    "kinds", { name: "first", value: "1" }, { name: "pause", sleep: "3d" }, { name: "ask", event: "ok", gives: "both" },
    { name: "each", over: [5, 6], map: { pipeline: [{ name: "twice", value: "item * 2" }, { name: "sum", value: "[item, prev, steps.first, input]" }] } },
    { name: "choice", switch: [{ if: "prev > 1", then: { pipeline: [{ sleep: "3d" }, { value: "'big'" }] } }] },
    { name: "both", parallel: [{ value: "steps.first" }, "lab.echo"] },
  );
  const page = await edit("kinds");
  await select(page, "pause");
  await pin(page, "prev", '{"z": 1.0, "a": 123456789012345678901234567890}');
  assert.equal(await run(page), '{"z":1.0,"a":123456789012345678901234567890}');
  await pin(page, "prev", "7");
  await pin(page, "input", "some text");
  await select(page, "ask");
  await pin(page, "answer", "true");
  assert.equal(await run(page), "[7,true]");
  await select(page, "sum");
  await pin(page, "prev", "99");
  assert.equal(await run(page), '[5,99,7,"sometext"]');
  await select(page, "each");
  assert.equal(await run(page), '[[5,10,7,"sometext"],[6,12,7,"sometext"]]');
  await select(page, "choice");
  await pin(page, "prev", "2");
  assert.equal(await run(page), '"big"');
  await button(page, "Pin result").click();
  await select(page, "both");
  assert.equal(await run(page, true), '[7,"big"]');
  await visitor.done(page, rejected);
});

test("a step is tested with the values of a past run, however large", async () => {
  save("past", "lab.rows", { name: "size", value: "size(prev) + input" });
  await network.run("past", "[10000]");
  const before = await calls("lab.rows");
  const page = await edit("past");
  await select(page, "size");
  await group(page, "prev").getByText("from the run").waitFor();
  assert.equal(await run(page), "20000");
  await button(page, "Pin prev").click();
  await group(page, "prev").getByText("10,000 rows").waitFor();
  await button(page, "Unpin prev").click();
  await group(page, "prev").getByText("from the run").waitFor();
  assert.equal(await calls("lab.rows"), before);
  await visitor.done(page, rejected);
});

test("failed tests and drafts are not failures of the network, and a test can be cancelled", async () => {
  save("broken", { name: "no", run: "lab.refuse", named: { reason: "on purpose" }, input: false, retries: 0 }, { name: "slow", run: "lab.nap", input: false });
  const page = await edit("broken");
  await select(page, "no");
  await button(page, "Test step").click();
  await button(page, "Run step").click();
  await page.getByRole("alert").getByText("ValueError: on purpose").waitFor();
  await page.getByLabel("reason", { exact: true }).fill("again");
  await page.getByText("The step has changed since this test.").waitFor();
  await button(page, "Run draft…").click();
  await button(page, "Run").click();
  const failedDrafts = async () => (await network.call("Tasks/ListCalls", { workflows: true, states: ["failed"], tags: ["flow.draft=true"] })).calls?.length;
  await until("the draft has failed", async () => (await failedDrafts()) === 2);
  assert.equal((await network.call("Tasks/SummarizeDead", {})).total, undefined);
  assert.equal((await network.call("Metrics/GetHealth", {})).failing, undefined);

  await select(page, "slow");
  await button(page, "Test step").click();
  await button(page, "Run step").click();
  await button(page, "Cancel test").click();
  await page.getByRole("region", { name: "Test" }).getByText("cancelled").waitFor();
  await visitor.done(page, rejected);
});

test("a result of 100,000 rows opens without rendering them all", async () => {
  const { id } = await network.call("Tasks/Submit", { socket: "lab.rows", data: "[100000]" });
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  const result = group(page, "Result");
  await result.getByText("100,000 rows").waitFor();
  await result.getByRole("cell", { name: "9007199254740993", exact: true }).waitFor();
  assert.equal(await result.getByRole("row").count(), 51);
  await button(page, "Last rows").click();
  await result.getByRole("cell", { name: "<b>row 99999</b>" }).waitFor();
  assert.ok((await page.locator("*").count()) < 3000);
  await assertAccessible(page);
  await visitor.done(page);
});

test("the value under approval is a table", async () => {
  const { id } = await network.call("Tasks/Submit", { workflow: '{"event": "ok"}', data: '{"payouts": [{"to": "ada\\u202e", "cents": 9007199254740993}, {"to": "7", "memo": null}]}' });
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  await button(page, "Review…").first().click();
  const value = group(page, "Value under review");
  await value.getByRole("table").waitFor();
  assert.deepEqual(await value.getByRole("cell").allTextContents(), ["0", "ada202E", "9007199254740993", "", "1", '"7"', "", "null"]);
  await assertAccessible(page);
  await visitor.done(page);
});
