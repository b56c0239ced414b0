import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { functions, listMethods, stringMethods } from "../src/workflow-editor/signatures.js";
import { assertAccessible } from "./axe.js";
import { until } from "./network.js";
import { setUp } from "./setup.js";

/** echo responds with the request that it received. */
const echo = createServer((request, response) => {
  void text(request).then((body) => response.setHeader("Content-Type", "application/json").end(JSON.stringify({ url: request.url, type: request.headers["content-type"], body })));
}).unref();

const { network, visitor } = setUp(async (network) => {
  await Promise.all([network.start(), once(echo.listen(0, "127.0.0.1"), "listening")]);
  const { port } = echo.address() as AddressInfo;
  network.cli("spawn", "-g", "builtin:http", "-n", "api", "--env", `URL=http://127.0.0.1:${port}`);
  // The tests only edit the steps of these two.
  network.cli("spawn", "-g", "builtin:sql", "-n", "db", "--env", `DSN=postgres://nobody@127.0.0.1:${port}/none`);
  network.cli("spawn", "-g", "builtin:mail", "-n", "post", "--env", "HOST=127.0.0.1", "--env", `PORT=${port}`, "--env", "FROM=flow@example.com");
}, "4");

/** The node rejects unfinished drafts. */
const rejected = /status of 400/;

/** edit saves a pipeline, and opens its first step in the editor. */
async function edit(name: string, ...steps: string[]): Promise<Page> {
  writeFileSync(join(network.folder, "tree.json"), `{"pipeline": [${steps.join(", ")}]}`);
  network.cli("workflow", "save", join(network.folder, "tree.json"), "-n", name);
  const page = await visitor.visit(`${network.url}/ui/workflows/edit?name=${name}`);
  await select(page, 0);
  return page;
}

const select = (page: Page, index: number) => page.locator(".step-card").nth(index).click();
const field = (page: Page, name: string) => page.getByRole("complementary").getByLabel(name, { exact: true });
const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const source = (page: Page, of: string, name: string) => page.getByRole("group", { name: `Source of ${of}` }).getByRole("button", { name }).click();

/** draftOf returns the JSON of the unsaved draft, or undefined if nothing has changed. */
async function draftOf(page: Page): Promise<string | undefined> {
  const stored = await page.evaluate(() => Object.entries<string>(localStorage).find(([key]) => key.includes("flow workflow"))?.[1]);
  return stored && (JSON.parse(stored) as { json: string }).json;
}

const stepsOf = async (page: Page) => (JSON.parse((await draftOf(page)) ?? "{}") as { pipeline?: Record<string, unknown>[] }).pipeline;

test("the forms show what a document says, and change only what is edited", async () => {
  const request = `{"run": "api.request", "input": false, "named": {"method": "post", "query": {"tag": ["a", "b"], "id": 9007199254740993, "none": null, "q": "old"}, "body": [1.0], "accept_status": 404, "cursor_param": "after"}}`;
  const query = `{"run": "db.query", "named": {"sql": "select $1 -- one\\r\\nfrom t\\r\\n"}, "with": {"params": "[1] + prev.ids // all"}}`;
  const send = `{"run": "post.send", "input": false, "named": {"to": ["ada@example.com"], "subject": "Hi", "body": "", "attachments": {"filename": "a.bin", "content": "AA==", "format": "base64"}}}`;
  const page = await edit("kept", request, query, send);
  const values = (...names: string[]) => Promise.all(names.map((name) => field(page, name).inputValue()));
  assert.deepEqual(await values("Method", "Body", "Accepted error statuses", "Cursor parameter"), ["post", "[1.0]", "404", "after"]);
  const rows = await page.getByRole("group", { name: "Query parameters", exact: true }).getByRole("textbox").evaluateAll((all) => all.map((one) => (one as HTMLInputElement).value));
  assert.deepEqual(rows.toSorted(), ["tag", '["a", "b"]', "id", "9007199254740993", "none", "null", "q", "old"].toSorted());
  await source(page, "Query parameters", "Expression");
  await source(page, "Query parameters", "Rows");
  await select(page, 1);
  await page.getByRole("textbox", { name: "sql", exact: true }).waitFor();
  await source(page, "Parameters", "Rows");
  await source(page, "Parameters", "Expression");
  assert.deepEqual(await values("Parameters"), ["[1] + prev.ids // all"]);
  await select(page, 2);
  assert.deepEqual(await values("To", "File name of attachment 1", "Format of attachment 1"), ["ada@example.com", "a.bin", "base64"]);
  await button(page, "Content of attachment 1 is an expression").waitFor();
  const expected = [request, query, send].map((json) => JSON.parse(json) as { named: any });
  assert.deepEqual((await stepsOf(page)) ?? expected, expected);

  await field(page, "To").fill("bob@example.com");
  await select(page, 1);
  await page.getByRole("textbox", { name: "sql", exact: true }).press("Control+Home");
  await page.keyboard.type(" ");
  await select(page, 0);
  await field(page, `Value of parameter ${rows.indexOf("q") / 2 + 1}`).fill("new\nline");
  const edited = [request.replace("old", "new\\nline"), query.replace("select", " select"), send.replace("ada@", "bob@")];
  assert.deepEqual(await stepsOf(page), edited.map((json) => JSON.parse(json)));
  assert.match((await draftOf(page)) ?? "", /9007199254740993/);
  await visitor.done(page, rejected);
});

test("rows mix text and expressions, and the body is sent in the chosen format", async () => {
  const page = await edit("sent", '{"run": "api.request", "input": false, "named": {"query": {"big": 12345678901234567890}}}');
  const sent = async () => {
    const { id = "" } = await network.call("Tasks/Submit", { workflow: await draftOf(page), data: '{"n": 7}' });
    const { result, error } = await network.ended(id);
    return (JSON.parse(result ?? assert.fail(error?.message)) as { body: { url: string; type: string; body: string } }).body;
  };
  await button(page, "Add parameter").click();
  await page.keyboard.type("big");
  await page.getByText("Two rows have the same name").waitFor();
  await field(page, "Name of parameter 2").fill("n");
  await button(page, "Value of parameter 2 is an expression").click();
  await field(page, "Value of parameter 2").fill("input.n +");
  await page.getByRole("complementary").getByText(/column \d+/).waitFor();
  await field(page, "Value of parameter 2").fill("input.n + 1");
  await field(page, "Method").selectOption("POST");
  await field(page, "Body format").selectOption("Form");
  await button(page, "Add field").click();
  await field(page, "Name of field 1").fill("note");
  await field(page, "Value of field 1").fill('a "b"\nc');
  assert.deepEqual(await sent(), { url: "/?big=12345678901234567890&n=8", type: "application/x-www-form-urlencoded", body: "note=a+%22b%22%0Ac" });

  await field(page, "Body format").selectOption("json");
  assert.deepEqual(JSON.parse((await sent()).body), { note: 'a "b"\nc' });

  await field(page, "Body format").selectOption("multipart");
  await button(page, "Add file").click();
  await field(page, "Name of field 2").fill("upload");
  await field(page, "File name of field 2").fill("n.csv");
  await button(page, "Content of field 2 is an expression").click();
  await field(page, "Content of field 2").pressSequentially("csv.en\n[input])");
  await page.reload(); // the rows are read from the stored expression
  await select(page, 0);
  assert.equal(await field(page, "Content of field 2").inputValue(), "csv.encode([input])");
  assert.match((await sent()).body, /name="upload"; filename="n.csv"[^]*\r\n\r\nn\r\n7\r\n/);
  await assertAccessible(page);

  for (const row of ["field 2", "field 1"]) await button(page, `Remove ${row}`).click();
  await field(page, "Body format").selectOption("text");
  await field(page, "Body").fill("{two\nlines");
  assert.equal((await sent()).body, "{two\nlines");
  await visitor.done(page, rejected);
});

test("turning pagination off removes its arguments, and turning it on again restores them", async () => {
  const named = { paginate: "cursor", items: "page.body.rows", cursor: "page.body.?next", cursor_param: "after", max_pages: 5 };
  const page = await edit("paged", JSON.stringify({ run: "api.request", input: false, named }));
  const choose = async (option: string) => (await field(page, "Pagination").selectOption(option), (await stepsOf(page))?.[0]?.named);
  assert.deepEqual(await choose("link"), { paginate: "link", items: named.items, max_pages: 5 });
  assert.equal(await choose("none"), undefined);
  assert.deepEqual(await choose("cursor"), named);
  assert.equal(await field(page, "Next cursor").inputValue(), named.cursor);
  await visitor.done(page, rejected);
});

test("the SQL editor follows undo, and a duplicate is edited separately", async () => {
  const page = await edit("copied", '{"name": "rows", "run": "db.query", "input": false, "named": {"sql": "select 1"}}');
  const statement = page.getByRole("textbox", { name: "sql", exact: true });
  const statements = async () => (await stepsOf(page))?.map(({ name, named }) => `${name}: ${(named as { sql: string }).sql}`);
  await page.keyboard.press("Control+d");
  await page.getByRole("heading", { name: "rows_2" }).waitFor();
  const replace = async (text: string) => (await statement.press("Control+a"), await page.keyboard.insertText(text));
  await replace("select 2 -- two\nfrom t");
  await until("the copy has changed", async () => `${await statements()}` === "rows: select 1,rows_2: select 2 -- two\nfrom t");
  await statement.press("Control+z"); // undoes the typing, but not the duplicate
  await until("the typing is undone", async () => `${await statements()}` === "rows: select 1,rows_2: select 1");
  await replace("select 3");
  await until("the copy has changed", async () => !!(await statements())?.includes("rows_2: select 3"));
  await button(page, "Undo").click();
  await statement.filter({ hasText: "select 1" }).waitFor();
  await assertAccessible(page);
  await visitor.done(page, rejected);
});

test("the node knows every function that completion suggests", async () => {
  const argument = (name: string) => (name === "x" ? name : name === "object.field" ? "input.field" : "input");
  for (const signature of [...functions, ...[...listMethods, ...stringMethods].map((method) => `input.${method}`)]) {
    await network.call("Workflows/Check", { workflow: JSON.stringify({ value: signature.replace(/[\w.]+(?=[,)])/g, argument) }), data: "null" });
  }
  await assert.rejects(network.call("Workflows/Check", { workflow: '{"value": "csv.unknown(input)"}', data: "null" }));
});
