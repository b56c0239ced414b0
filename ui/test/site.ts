// Tests the manual's website, which `make docs` builds into bin/site. `make docs-test` runs this file.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";
import { after, afterEach, test } from "node:test";
import type { Page } from "playwright-core";
import { open } from "./browser.js";
import { within } from "./visitor.js";

const types: Record<string, string> = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".json": "application/json", ".svg": "image/svg+xml" };
const server = createServer((request, response) => {
  const path = new URL(request.url ?? "/", "http://site").pathname.replace(/\/$/, "/index.html");
  readFile(join("../bin/site", path)).then(
    (content) => response.writeHead(200, { "content-type": types[extname(path)] ?? "text/plain" }).end(content),
    () => response.writeHead(404).end(),
  );
});
await once(server.listen(0, "127.0.0.1"), "listening");
const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
const browser = await open();
after(async () => (await browser.close(), server.close()));
afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));

/** visit opens a page, and blocks and records its requests to other hosts. Indexing the manual takes time, so search is optional. */
async function visit(path: string, { colorScheme = "light", search = false }: { colorScheme?: "light" | "dark"; search?: boolean } = {}) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 }, colorScheme });
  context.setDefaultTimeout(within(60));
  const foreign: string[] = [];
  await context.route((url) => url.origin !== origin, (route) => (foreign.push(route.request().url()), route.abort()));
  if (!search) await context.route("**/search_index.json", (route) => route.fulfill({ json: { config: { lang: ["en"], separator: " ", pipeline: [], fields: {} }, docs: [] } }));
  const page = await context.newPage();
  await page.goto(origin + path);
  return { page, foreign };
}

/** ask types a query, and returns the pages of the first three results. */
async function ask(page: Page, query: string): Promise<string[]> {
  const box = page.getByRole("textbox", { name: "Search" });
  const results = page.locator(".md-search-result__item > a:first-child");
  const type = async (text: string) => (await box.fill(text), box.press("End")); // typing each key would also search for the prefixes
  await type("");
  await results.first().waitFor({ state: "detached" });
  await type(query);
  await results.first().waitFor();
  const links = await results.evaluateAll((all) => all.slice(0, 3).map((link) => (link as HTMLAnchorElement).pathname));
  return links.map((link) => link.slice(1, -1));
}

test("search answers ordinary questions, and nothing is requested from another host", async () => {
  const { page, foreign } = await visit("/", { search: true });
  const questions = [...(await readFile("test/questions.txt", "utf8")).matchAll(/^([\w/-]+) +(.+)/gm)];
  assert.ok(questions.length >= 40);
  const missed: string[] = [];
  for (const [, wanted = "", question = ""] of questions) {
    const found = await ask(page, question);
    if (!found.includes(wanted)) missed.push(`"${question}" finds ${found.join(", ")} instead of ${wanted}`);
  }
  assert.deepEqual(missed, []);
  for (const [word, guide] of Object.entries({ idempotency: "guides/idempotency", backup: "operations/backup", Kafka: "guides/sources", kuberne: "operations/kubernetes" })) {
    assert.equal((await ask(page, word))[0], guide);
  }
  assert.deepEqual(foreign, []);
});

test("search leaves out decisions and upgrade steps", async () => {
  const { docs } = JSON.parse(await readFile("../bin/site/search/search_index.json", "utf8")) as { docs: { location: string }[] };
  assert.deepEqual(docs.filter(({ location }) => /^(decisions|releases)\//.test(location)), []);
});

test("a page has navigation, copy buttons and a dark theme", async () => {
  const { page, foreign } = await visit("/start/", { colorScheme: "dark" });
  await page.locator("body[data-md-color-scheme=slate]").waitFor();
  await page.getByRole("button", { name: "Copy to clipboard" }).first().waitFor();
  await page.getByRole("link", { name: "Concepts", exact: true }).first().click();
  await page.getByRole("heading", { name: "Networks and nodes" }).waitFor();
  assert.deepEqual(foreign, []);
});

test("the copy button of a terminal session copies only its commands", async () => {
  const { page } = await visit("/guides/data-flow/");
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.locator(".highlight", { hasText: "-n paid" }).getByRole("button", { name: "Copy to clipboard" }).click();
  await page.getByText("Copied to clipboard").waitFor({ state: "attached" });
  const lines = (await page.evaluate(() => navigator.clipboard.readText())).trim().split("\n");
  assert.deepEqual(lines, ["flowcli add plug -n paid -s shop.total -t shop.receipt", "flowcli run shop.total 4 2 --follow"]);
});

test("the home page has a tab for each language", async () => {
  const { page } = await visit("/");
  for (const [language, code] of Object.entries({ Go: "func subscribe", TypeScript: "subscribe = durable", Python: "def subscribe" })) {
    await page.locator(".tabbed-labels label", { hasText: language }).click();
    await page.locator(".highlight", { hasText: code }).waitFor();
  }
});

test("choosing a language in a guide switches all its examples", async () => {
  const { page } = await visit("/guides/tasks/");
  await page.locator(".tabbed-labels label", { hasText: "Go" }).first().click();
  await page.locator(".highlight", { hasText: "go run ./cmd/welcome" }).waitFor();
  await page.locator(".highlight", { hasText: "python3 -m scripts.welcome" }).waitFor({ state: "hidden" });
  await page.locator(".highlight", { hasText: "flowcli call result $id" }).waitFor(); // it belongs to no tab
});

test("a pipe in a table's code has no backslash", async () => {
  const { page } = await visit("/reference/functions/");
  await page.getByRole("cell", { name: "Optional[X], X | None", exact: true }).waitFor();
});

test("an old address leads to the page or section that has moved", async () => {
  for (const [old, current] of Object.entries({
    "/API/": "/reference/api/",
    "/guides/execution/#snooze": "/guides/retries/#snooze",
    "/guides/execution/#unknown": "/guides/tasks/",
    "/operations/trouble/#durable-calls-stall": "/operations/trouble/#retries-keep-failing",
    "/operations/trouble/#full-disk": "/operations/trouble/#full-disk",
  })) {
    const { page } = await visit("/");
    await page.evaluate((url) => location.assign(url), old);
    await page.waitForURL(origin + current);
  }
});
