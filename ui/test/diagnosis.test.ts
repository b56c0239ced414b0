import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { spansOf } from "../src/waterfall/ansi.js";
import { typedForm } from "../src/workflow/answer-form.js";
import { assertAccessible } from "./axe.js";
import { binaries, until } from "./network.js";
import { setUp } from "./setup.js";
import { navigateTo } from "./visitor.js";

const desk = (wait: string) => `
from dataclasses import dataclass
from typing import Literal, Optional
from elasticcode import Event, Snooze, Socket, actor, durable, event, step, task

@dataclass
class Decision:
    amount: int
    method: Literal["card", "voucher"]
    note: Optional[str] = None

    def __post_init__(self):
        if self.amount > 100:
            raise ValueError("the limit is 100")

decided = Event("decided", Decision)

@task
def say(text):
    print(text, end="")

@task
def pay(amount):
    return amount

@durable
async def refund(order):
    await step("check", lambda: order)
    return await Socket(pay).submit((await event(decided)).amount)

@durable
async def nap(order):
    ${wait}
    return order

@actor
class Cart:
    def add(self, sku):
        self.sku = sku

@actor
class Wishes:
    def add(self, sku):
        self.sku = sku
`;

const deploy = (wait: string) => (network.commit({ desk: desk(wait) }), network.cli("spawn", "-g", network.repo, "-m", "desk", "-w", "1"));
const { network, visitor } = setUp(async (network): Promise<unknown> => network.start().then(() => deploy(`raise Snooze(after="1m")`)));
const submit = async (socket: string, data: string, ...tags: string[]) => (await network.call("Tasks/Submit", { socket, data, tags })).id ?? "";
const jsonLines = (...args: string[]) => network.cli(...args).split("\n").filter(Boolean).map((line) => JSON.parse(line) as Record<string, unknown>);
const sample = (name: string) => readFileSync(`../internal/api/logformat/testdata/${name}.txt`, "utf8");

test("only colors and bold text are taken from escape sequences", () => {
  const styles = (text: string) => spansOf(text).map(({ text, color, bold }) => `${text}:${color}${bold ? "!" : ""}`).join(" ");
  assert.equal(styles("a\x1b[1;31mb\x1b[22mc\x1b[md"), "a: b:red! c:red d:");
  assert.equal(styles("\x1b[38;5;3ma\x1b[38;2;0;200;0mb\x1b[38;5;21mc"), "a:yellow b:green c:blue");
  assert.equal(styles("\x1b[8;37;48;5;31ma\x1b[2J"), "a\x1b[2J:");
  assert.equal(spansOf("\x1b[31ma".repeat(2000)).map(({ text }) => text).join(""), "a".repeat(2000));
});

test("an answer that is not an object has one field", () => {
  const { fields, encode } = typedForm({ anyOf: [{ type: "integer" }, { type: "null" }] });
  assert.equal(encode(fields), undefined);
  assert.equal(encode(fields.map((field) => ({ ...field, text: "9007199254740993" }))), "9007199254740993");
  assert.deepEqual(typedForm({}).fields, []);
});

test("a library's records have levels, fields and colors, and stay text", async () => {
  const markup = "<img src=x onerror=alert(1)>\x1b]8;;javascript:alert(1)\x07link\x1b[8m shown";
  const { id = "" } = await network.run("desk.say", JSON.stringify([`${sample("pino-json")}${sample("nestjs")}${JSON.stringify({ level: 40, msg: markup, [markup]: markup })}\n`]));
  for (const follow of [[], ["-f"]]) {
    assert.deepEqual(jsonLines("logs", id, "--level", "error", "--json", ...follow).map(({ level, message }) => `${level} ${message}`), ["ERROR sample 3", "CRITICAL sample 4", "ERROR undefined", "CRITICAL undefined"]);
  }
  assert.equal((await network.call("Tasks/Logs", { id })).logs?.[0]?.marks, undefined, "earlier clients get no new marks");
  const page = await visitor.visit(`${network.url}/ui/calls/${id}?pane=log`);
  const log = page.getByRole("group", { name: "Log lines" });
  assert.match(await log.locator(".error").first().innerText(), /^\d\d:\d\d:\d\d\.\d+\s+ERROR\s+sample 3\s+\d+ fields$/);
  await log.locator(".ansi-red", { hasText: "sample 3" }).waitFor();
  await log.locator(".error").first().getByRole("button").click();
  await log.getByText("err.stack").waitFor();
  await log.getByRole("button", { name: "1 field" }).click();
  assert.equal(await log.locator("pre", { hasText: "<img src=x onerror=alert(1)>1B]8;;javascript:alert(1)07link shown" }).count(), 2);
  assert.equal(await log.locator("img, a").count(), 0);
  const width = async () => (await log.boundingBox())?.width ?? 0;
  const narrow = await width();
  await page.getByRole("button", { name: "Full width" }).click();
  await until("the log is wide", async () => (await width()) > 2 * narrow);
  await assertAccessible(page);
  await page.getByLabel("Lowest level").selectOption("ERROR");
  assert.equal(await log.locator(".record").count(), 4);
  await visitor.done(page);
});

test("an approval has a form for its type, and a discarded answer is reported", async () => {
  const id = await submit("desk.refund", "[7]", "tenant=acme");
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  const review = page.getByRole("button", { name: "Review…" }).first();
  await review.waitFor();
  for (const flags of [[], ["--waiting"]]) {
    assert.deepEqual(["acme", "other"].map((tenant) => jsonLines("ls", "workflows", "--tag", `tenant=${tenant}`, "-o", "jsonl", ...flags).length), [1, 0]);
  }
  const approval = spawnSync(join(binaries, "flowcli"), ["--api", new URL(network.url).host, "approve", id], { encoding: "utf8" });
  assert.equal(approval.status, 0);
  assert.match(approval.stderr, /^warning: workflow \S+ (discarded the answer: .*expected Decision|has received the answer).*\n$/);
  await page.getByText(/The last answer was discarded: .*expected Decision/).waitFor();
  await review.click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("amount").fill("500");
  await dialog.getByLabel("method").selectOption("voucher");
  await dialog.getByRole("button", { name: "Approve" }).click();
  await dialog.getByRole("alert").getByText("the limit is 100").waitFor();
  await dialog.getByLabel("amount").fill("50");
  await dialog.getByRole("button", { name: "Approve" }).click();
  await page.getByRole("row", { name: /decided answered/ }).waitFor();
  assert.equal(await page.getByRole("row", { name: /decided discarded/ }).count(), 2);
  assert.equal((await network.ended(id)).result, "50");
  assert.match(network.cli("workflow", "show", id, "-o", "wide"), /answer discarded: .*the limit is 100/);

  assert.deepEqual(jsonLines("metrics", "desk.refund", "--steps", "-o", "jsonl").map(({ step, child }) => `${step} ${child}`).sort(), ["check undefined", "desk.pay true"]);
  await navigateTo(page, "functions?name=desk.refund");
  await page.getByRole("row", { name: /^desk.pay child call/ }).waitFor();
  await visitor.done(page);
});

test("flowcli selects the calls and audit records of one actor", async () => {
  const ids: unknown[] = [];
  for (const [name, actorId] of [["desk.Cart", "a/1"], ["desk.Cart", "a/10"], ["desk.Wishes", "a/1"]]) {
    ids.push((await network.run(`${name}.add`, JSON.stringify([actorId, "tea"]))).id);
    await network.call("Actors/Delete", { class: name, actorId });
  }
  assert.deepEqual(jsonLines("ls", "calls", "--actor", "desk.Cart/a/1", "-o", "jsonl").map(({ id }) => id), ids.slice(0, 1));
  assert.deepEqual(jsonLines("ls", "calls", "--actor", "desk.Cart/a/1", "--tag", "a=b", "-o", "jsonl"), []);
  assert.deepEqual(jsonLines("ls", "audit", "--actor", "desk.Cart/a/1", "-o", "jsonl").map(({ fields }) => fields), [["actor Cart a/1"]]);
  assert.throws(() => network.cli("ls", "calls", "--actor", "desk.Cart"), /must be PROCESSOR.CLASS\/ID/);
});

test("a list has the start of each input, but only on request", async () => {
  const tags = ["kind=input"];
  for (const request of [{ socket: "desk.pay", data: `{"amount":"${"ä".repeat(200)}"}` }, { socket: "desk.pay", data: `["${"x".repeat(300_000)}"]` }, { workflow: '{"pipeline": ["desk.pay"]}', data: "5" }]) {
    await network.call("Tasks/Run", { ...request, tags });
  }
  const inputs = async (inputs: boolean) => (await network.call("Tasks/ListCalls", { tags, inputs, ascend: true })).calls?.map(({ input }) => input);
  assert.deepEqual(await inputs(true), [`amount="${"ä".repeat(96)}…`, "(300002 bytes)", "5"]);
  assert.deepEqual(await inputs(false), [undefined, undefined, undefined]);
});

test("stalled runs are found, and then retried, cancelled or upgraded", async () => {
  const [first, second] = [await submit("desk.nap", '["order 1"]', "tenant=acme"), await submit("desk.nap", '["order 2"]')];
  const page = await visitor.visit(`${network.url}/ui/functions?name=desk.nap`);
  await page.getByText("2 stalled calls cannot continue").waitFor();
  await page.locator(".health-badge", { hasText: "stalled" }).waitFor();
  assert.deepEqual(jsonLines("ls", "calls", "--stalled", "--actor", "desk.Cart/a", "-o", "jsonl"), []);
  await navigateTo(page, "runs");
  const { commit = "" } = await network.call("Tasks/GetCall", { id: first });
  await page.getByRole("row", { name: new RegExp(`stalled .* "order 1" tenant=acme ${commit.slice(0, 7)}`) }).waitFor();
  await page.getByRole("button", { name: "stalled" }).click();
  await page.getByText("2 calls match").waitFor();
  await navigateTo(page, "runs?state=stalled&text=order 2");
  await page.getByText(/^1 found/).waitFor();

  await navigateTo(page, `calls/${second}`);
  await page.getByRole("button", { name: "Retry", exact: true }).click();
  await until("the call has stalled again", () => network.call("Tasks/GetCall", { id: second }).then(({ stalled, attempts = 0 }) => !!stalled && attempts > 1));
  await page.getByRole("button", { name: "Cancel with force…" }).click();
  await page.getByRole("button", { name: "Cancel with force", exact: true }).click();
  assert.equal((await network.ended(second)).state, "cancelled");
  deploy("pass");
  await navigateTo(page, `calls/${first}`);
  await page.getByRole("button", { name: "Upgrade to the current code" }).click();
  assert.equal((await network.ended(first)).result, '"order 1"');
  await visitor.done(page);
});
