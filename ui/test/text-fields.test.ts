import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Locator, Page } from "playwright-core";
import type { Kind, Object as ObjectJSON } from "../src/api/messages.js";
import { binaries, until } from "./network.js";
import { setUp } from "./setup.js";

const notes = `import os

def echo(text: str, anything=None, n: int = 0):
    return [text, anything, n]

def key():
    return os.environ["KEY"]
`;

const { network, visitor } = setUp(async (network) => {
  await network.start();
  network.commit({ notes });
  network.cli("spawn", "-g", network.repo, "-m", "notes");
}, "4");

/** Joining these lines would turn the condition into a comment. */
const statement = "\tdelete from orders -- it's \"$refunded\" \\ `now`\n  where id = 3 \n";
const withCRLF = "Dear Ada,\r\n\r\n\tthank you. \r\n";

const visit = (path: string): Promise<Page> => visitor.visit(`${network.url}/ui/${path}`);
const button = (page: Page, name: string): Locator => page.getByRole("button", { name, exact: true });
const field = (page: Page, name: string | RegExp): Locator => page.getByRole("textbox", { name, exact: true });
const get = async (kind: Kind, name: string): Promise<ObjectJSON | undefined> => (await network.call("Objects/Get", { kind, name })).object;

/** paste replaces the text of a field through the clipboard. */
async function paste(into: Locator, text: string): Promise<void> {
  await into.page().context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await into.press("Control+a");
  await into.page().evaluate((text) => navigator.clipboard.writeText(text), text);
  await into.press("Control+v");
}

/** prepend types at the start of a field. */
async function prepend(into: Locator, text: string): Promise<void> {
  await into.press("Control+Home");
  await into.page().keyboard.type(text);
}

/** confirm clicks a button of the dialog, and waits until the dialog has closed. */
async function confirm(page: Page, name: string): Promise<void> {
  await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

/** run submits the run form, and returns the call's result. */
async function run(page: Page, verb = "Run"): Promise<unknown> {
  const [response] = await Promise.all([page.waitForResponse("**/Submit"), button(page, verb).click()]);
  return JSON.parse((await network.ended(((await response.json()) as { id: string }).id)).result ?? "");
}

/** runCopied runs the flowcli command in the clipboard with a shell, and returns its result. */
async function runCopied(page: Page): Promise<unknown> {
  const command = await page.evaluate(() => navigator.clipboard.readText());
  return JSON.parse(execFileSync("sh", ["-c", `${binaries}/${command} --api ${network.url}`], { encoding: "utf8" }));
}

test("the run form sends pasted text unchanged, and so do the copied commands", async () => {
  const page = await visit("functions?name=notes.echo&run=yes");
  await paste(field(page, "text"), statement);
  await paste(field(page, "anything"), statement);
  assert.deepEqual(await run(page), [statement, statement, 0]);
  await page.getByText("Copy as").click();
  await button(page, "flowcli").click();
  await page.getByText("Copied the flowcli code.").waitFor();
  assert.deepEqual(await runCopied(page), [statement, statement, 0]);
  await page.getByRole("link", { name: "Open", exact: true }).click();
  await page.evaluate(() => navigator.clipboard.writeText(""));
  await button(page, "Copy as command").click();
  await until("the command is copied", async () => (await page.evaluate(() => navigator.clipboard.readText())) !== "");
  assert.deepEqual(await runCopied(page), [statement, statement, 0]);
  await visitor.done(page);
});

test("Enter starts a new line in a text field, and does not run the function", async () => {
  const page = await visit("functions?name=notes.echo&run=yes");
  await field(page, "text").pressSequentially("delete from orders\nwhere id = 3");
  assert.equal(await field(page, "text").inputValue(), "delete from orders\nwhere id = 3");
  assert.equal(await page.locator(".outcome").count(), 0);
  await visitor.done(page);
});

test("a rerun keeps CRLF in the field that is edited and in the others", async () => {
  const { id } = await network.run("notes.echo", JSON.stringify([withCRLF, withCRLF]));
  const page = await visit(`calls/${id}`);
  await button(page, "Rerun…").click();
  await prepend(field(page, "text"), "Hi\n");
  assert.deepEqual(await run(page, "Rerun"), [`Hi\r\n${withCRLF}`, withCRLF, 0]);
  await visitor.done(page);
});

test("the workflow editor saves pasted and loaded text unchanged", async () => {
  const steps = (text: string, anything: string, template: string, title: string) => [{ name: "note", run: "notes.echo", input: false, named: { text, anything } }, { name: "letter", template }, { name: "check", event: "ok", title }];
  writeFileSync(join(network.folder, "tree.json"), JSON.stringify({ pipeline: steps("old", withCRLF, withCRLF, "Two\nlines") }));
  network.cli("workflow", "save", join(network.folder, "tree.json"), "-n", "post");
  const page = await visit("workflows/edit?name=post");
  const select = (index: number) => page.locator(".step-card").nth(index).click();
  await select(0);
  await paste(field(page, "text"), statement);
  await select(1);
  await prepend(field(page, "Text"), "Hi ");
  await select(2);
  await prepend(field(page, "Title"), "Hi ");
  await button(page, "YAML").click();
  await prepend(field(page, "Workflow as YAML"), "timeout: 1h\n");
  await button(page, "Review and save…").click();
  await confirm(page, "Save");
  const saved = JSON.parse((await get("KIND_PROCESSOR", "post"))?.processor?.overrides?.[0]?.code ?? "") as { pipeline: unknown; timeout: unknown };
  assert.ok(saved.timeout);
  assert.deepEqual(saved.pipeline, steps(statement, withCRLF, `Hi ${withCRLF}`, "Hi Two\nlines"));
  await visitor.done(page, /status of 40[04]/);
});

test("an approval sends its value, its form and its reason unchanged", async () => {
  const answer = async (part: object, name: string | RegExp, verb: string) => {
    const { id = "" } = await network.call("Tasks/Submit", { workflow: JSON.stringify({ event: "ok", gives: "answer", ...part }) });
    const page = await visit("approvals");
    await button(page, "Review…").click();
    await paste(field(page, name), statement);
    await confirm(page, verb);
    await visitor.done(page);
    return network.ended(id);
  };
  assert.equal(JSON.parse((await answer({}, /^Value to approve/, "Approve")).result ?? ""), statement);
  assert.deepEqual(JSON.parse((await answer({ form: { properties: { note: { type: "string" } } } }, "note", "Approve")).result ?? ""), { note: statement });
  const { error } = await answer({}, /^Reason/, "Reject");
  assert.ok(error?.message?.includes(statement), error?.message);
});

test("a secret and its description keep their lines", async () => {
  const pem = "-----BEGIN TEST KEY-----\nbm90IGEga2V5\n-----END TEST KEY-----\n";
  const page = await visit("secrets?new=yes");
  await field(page, "Name").fill("pem");
  await paste(field(page, "Value"), pem);
  await paste(field(page, /^Description/), statement);
  await confirm(page, "Add secret");
  network.cli("spawn", "-g", network.repo, "-m", "notes", "-n", "keys", "--prefix", "keys", "--secret", "KEY=pem");
  assert.equal((await network.run("keys.notes.key", "[]")).result, JSON.stringify(pem));
  assert.equal((await get("KIND_SECRET", "pem"))?.secret?.description, statement);
  await visitor.done(page);
});

test("editing a connection leaves its other settings unchanged", async () => {
  const env = [`URL=${network.url}`, "USERNAME= ada ", "PASSWORD= old ", 'HEADERS={\r\n\t"A": "b"\r\n}'];
  await network.call("Objects/Create", { object: { kind: "KIND_PROCESSOR", name: "ledger", processor: { gitrepo: "builtin:http", module: "http", env } } });
  const page = await visit("connections");
  await button(page, "Edit…").click();
  await paste(field(page, /^Password/), " new ");
  await confirm(page, "Save");
  assert.deepEqual((await get("KIND_PROCESSOR", "ledger"))?.processor?.env?.toSorted(), env.with(2, "PASSWORD= new ").toSorted());
  await visitor.done(page);
});

test("a schedule's arguments keep their lines", async () => {
  const data = '[\n\t"a"\n]\n';
  const socket = { cron: "0 0 1 1 *", scheduled: true, schedulePaused: true, scheduleData: data };
  await network.call("Objects/Update", { kind: "KIND_SOCKET", name: "notes.echo", object: { kind: "KIND_SOCKET", socket }, fields: ["cron", "scheduled", "schedule_paused", "schedule_data"].map((name) => `socket.${name}`) });
  const page = await visit("schedules");
  await button(page, "Edit…").click();
  await prepend(field(page, /^Arguments/), " ");
  await confirm(page, "Save");
  assert.equal((await get("KIND_SOCKET", "notes.echo"))?.socket?.scheduleData, ` ${data}`);
  await visitor.done(page);
});

test("the flow editor keeps a description's white space", async () => {
  await network.call("Objects/Update", { kind: "KIND_SOCKET", name: "notes.key", object: { kind: "KIND_SOCKET", socket: { description: withCRLF } }, fields: ["socket.description"] });
  const page = await visit("flows?mode=edit");
  await page.locator(".box", { hasText: /^notes\.key/ }).click();
  await field(page, /^Description/).press("Tab");
  await page.getByText("No changes yet").waitFor();
  await prepend(field(page, /^Description/), " ");
  await page.keyboard.press("Tab");
  await button(page, "Review and apply…").click();
  await button(page, "Apply 1 change").click();
  await page.getByText("Applied.").waitFor();
  assert.equal((await get("KIND_SOCKET", "notes.key"))?.socket?.description, ` ${withCRLF}`);
  await visitor.done(page);
});

test("the code editor keeps a file's line endings", async () => {
  const text = "def greet():\r\n    return 1\r\n";
  const { commit } = await network.call("Objects/CommitFiles", { repository: "windows", files: [{ name: "windows.py", text }] });
  const head = async () => (await network.call("Objects/ReadRepository", { repository: "windows", rows: 1 })).commits?.[0];
  const page = await visit("write?name=windows");
  await prepend(field(page, "Source code"), "# Hi\n");
  await button(page, "Save and deploy").click();
  await until("the edit is committed", async () => (await head())?.hash !== commit);
  assert.equal((await head())?.files?.[0]?.text, `# Hi\r\n${text}`);
  await visitor.done(page, /status of 404/);
});

test("the CSV export of a query has no formulas", async () => {
  const page = await visit(`query?${new URLSearchParams({ sql: `select '=1+1' "@a", -5 n, 'x' || char(13, 10) || 'y' lines` })}`);
  const [file] = await Promise.all([page.waitForEvent("download"), button(page, "Export CSV").click()]);
  assert.equal(readFileSync(await file.path(), "utf8"), `'@a,n,lines\n'=1+1,-5,"x\r\ny"\n`);
  await visitor.done(page);
});
