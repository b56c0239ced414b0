import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { Network, until } from "./network.js";
import { setUp } from "./setup.js";
import { navigateTo, within } from "./visitor.js";

const { network, visitor } = setUp();

const visit = (path: string, on = network): Promise<Page> => visitor.visit(on.url + path);
const done = (page: Page): Promise<void> => visitor.done(page);

test("the Overview shows waiting calls with their causes, and failures", async () => {
  await network.run("office.letter", '["no ink"]');
  await network.run("shop.say", '["paper"]');
  const page = await visit("/");
  assert.match(page.url(), /\/ui\/$/, "/ redirects to the UI");
  await page.locator(".causes").getByText("gate: missing two").waitFor();
  await page.getByText("1 node · no redundancy").waitFor();
  await page.getByText("no ink").first().waitFor();
  await done(page);
});

test("a call is found by ID and shows its error, log and timeline", async () => {
  const failed = await network.run("office.letter", '["nobody signed"]');
  const page = await visit("/ui/");
  await page.locator(".live").waitFor();
  await page.keyboard.press("/");
  await page.keyboard.insertText(failed.id ?? "");
  await page.getByRole("option").first().waitFor();
  await page.keyboard.press("Enter");
  await page.getByText("ValueError: nobody signed").waitFor();
  await page.getByText("attempt 1 on alpha").waitFor();
  await page.getByRole("tab", { name: "Logs" }).click();
  await page.getByText("No output", { exact: true }).waitFor();
  await page.getByRole("tab", { name: "Output" }).click();
  await page.getByRole("link", { name: "Open letter(), line 5" }).click();
  await page.locator(".function[open]", { hasText: "raise ValueError(reason)" }).waitFor();
  await done(page);
});

test("user text is displayed verbatim", async () => {
  const typed = '<img src=x onerror=alert(1)> </script> \u202etxt.exe \u001b[2J 9007199254740993';
  const call = await network.run("shop.say", JSON.stringify([typed]));
  const page = await visit(`/ui/calls/${call.id}?tab=log`);
  const log = page.locator(".long pre");
  await log.waitFor();
  assert.equal((await log.innerText()).trim(), "<img src=x onerror=alert(1)> </script> 202Etxt.exe 1B[2J 9007199254740993");
  const large = await network.run("shop.order", "[9223372036854775809]");
  await page.goto(`${network.url}/ui/calls/${large.id}`);
  await page.locator(".pane pre", { hasText: /^9223372036854775809$/ }).waitFor();
  await page.getByRole("button", { name: "Rerun…" }).click();
  await page.getByRole("button", { name: "Rerun", exact: true }).click();
  await page.waitForURL((url) => !url.pathname.endsWith(large.id ?? "?"));
  await page.locator(".pane pre", { hasText: /^9223372036854775809$/ }).waitFor();
  await done(page);
});

test("names, results and errors are displayed verbatim in every view", async () => {
  const name = "<img/src=x/onerror=alert(1)>9007199254740993"; // names cannot contain spaces or invisible characters
  await network.call("Objects/Create", { object: { kind: "KIND_SOCKET", name, enabled: true, socket: { processor: "office", queue: "orders", function: "sign" } } });
  const typed = "<img src=x onerror=alert(1)> </script> \u202etxt.exe \u001b[31m 9007199254740993";
  const seen = "<img src=x onerror=alert(1)> </script> 202Etxt.exe 1B[31m 9007199254740993";
  const failed = await network.run("office.letter", JSON.stringify([typed]));
  await network.run(name, "[9007199254740993]");
  await network.plug(`${name}plug`, name, "office.stamp", "two"); // add the plug after the run, so that the gate still lacks an argument
  const page = await visit("/ui/");
  const shows = async (path: string, ...texts: string[]) => {
    await navigateTo(page, path);
    for (const text of texts) await page.locator("main").getByText(text).filter({ visible: true }).first().waitFor();
  };
  await shows("", name, seen, "9007199254740993");
  await shows("runs", name, seen);
  await shows(`calls/${failed.id}`, `ValueError: ${seen}`);
  await shows("failures", seen);
  await shows("functions?name=office.letter", seen);
  await shows(`functions?name=${encodeURIComponent(name)}`, name, "9007199254740993");
  await shows(`query?sql=${encodeURIComponent("select socket, message from call")}`, name, seen);
  for (const view of ["functions", "flows", "flows?as=table", `flows?at=${encodeURIComponent(name)}`, "flows?mode=edit", "queues?name=orders", "audit-log"]) await shows(view, name);
  await page.keyboard.press("/");
  await page.keyboard.insertText(name);
  await page.getByRole("option").filter({ hasText: `function ${name}` }).first().waitFor();
  await network.call("Objects/Delete", { kind: "KIND_SOCKET", name, force: true });
  await done(page);
});

test("every matching failed call is retried once", async () => {
  const { letters = [] } = await network.call("Tasks/ListDead", { rows: 256 });
  const more = 300;
  await Promise.all(Array.from({ length: 3 }, () => network.call("Tasks/SubmitBatch", { socket: "office.letter", data: Array.from({ length: more / 3 }, () => '["many"]') })));
  const dead = async (): Promise<number> => {
    let [count, pageToken] = [0, ""];
    do {
      const page = await network.call("Tasks/ListDead", { rows: 256, pageToken });
      count += page.letters?.length ?? 0;
      pageToken = page.nextPageToken ?? "";
    } while (pageToken);
    return count;
  };
  const all = letters.length + more;
  await until(`${all} have failed`, async () => (await dead()) === all);
  const before = Number((await network.call("Tasks/ListCalls", { socket: "office.letter", rows: 1 })).total);
  const page = await visit("/ui/failures?type=ValueError");
  await page.getByRole("button", { name: "Retry…" }).click();
  await page.getByRole("button", { name: `Retry ${all}` }).click();
  await page.getByText(`${all} of ${all} retried.`).waitFor();
  await until("all have failed once more", async () => (await dead()) === all);
  const total = Number((await network.call("Tasks/ListCalls", { socket: "office.letter", rows: 1 })).total);
  assert.ok(total <= before + all, `${total} calls, and there were ${before}`);
  await done(page);
});

test("a dead letter is edited without losing digits, and retried", async () => {
  await network.run("office.letter", '["to be corrected"]');
  const page = await visit("/ui/failures?socket=office.letter");
  await page.locator("tr", { hasText: "to be corrected" }).getByRole("button", { name: "Edit…" }).click();
  await page.getByRole("textbox", { name: /Arguments/ }).fill("[9007199254740993]");
  await page.getByRole("button", { name: "Save and retry" }).click();
  await until("the call has failed with the edited argument", async () => {
    const { letters } = await network.call("Tasks/ListDead", { rows: 1 });
    return letters?.[0]?.call?.error?.message === "9007199254740993";
  });
  await done(page);
});

test("the graph shows backpressure and links to the bottleneck", async () => {
  await network.causeBackpressure(2);
  const page = await visit("/ui/");
  await page.getByText(/socket depot.parcel, the target of plug billed, is full/).first().waitFor();
  await page.locator(".causes").getByRole("link", { name: "shop.bill", exact: true }).click();
  await page.locator(".plug-label.full", { hasText: "billed" }).waitFor();
  await page.getByLabel(/^plug billed from shop.bill to depot.parcel, .*full$/).waitFor({ state: "attached" });
  await page.getByRole("link", { name: "Go to depot.parcel" }).waitFor();
  await page.keyboard.press("b");
  await page.locator(".box.chosen", { hasText: "depot.parcel" }).waitFor();
  await page.getByRole("button", { name: "Table" }).click();
  await page.getByRole("row", { name: /office.stamp .*missing two/ }).waitFor();
  await done(page);
});

test("the flow shows a placeholder until the graph has loaded", async () => {
  const page = await visit("/ui/runs");
  let load = () => {};
  const asked = new Promise<void>((go) => (load = go));
  await page.route("**/assets/canvas-*.js", async (route) => {
    await asked;
    await route.continue();
  });
  await page.getByRole("link", { name: "Flows", exact: true }).click();
  await page.getByText(/^Drawing \d+ sockets…$/).waitFor();
  load();
  await page.locator(".react-flow__node").first().waitFor();
  await done(page);
});

test("the quickstart runs a first call in an empty network", async () => {
  const empty = new Network();
  try {
    await empty.start();
    empty.commit();
    const page = await visit("/ui/schedules", empty);
    await page.getByRole("link", { name: "Deploy a repository" }).click();
    await page.getByLabel("Repository").fill(empty.repo);
    await page.getByLabel("Module").fill("shop");
    await page.getByRole("button", { name: "List functions" }).click();
    await page.getByRole("combobox", { name: "Function" }).selectOption("shop.say");
    await page.getByLabel(/Arguments/).fill('["hello"]');
    await page.getByRole("button", { name: "Deploy and run" }).click();
    await page.getByText("finished").first().waitFor({ timeout: 60_000 });
    await page.locator("dd", { hasText: '"hello"' }).last().waitFor();
    await done(page);
  } finally {
    await empty.remove();
  }
});

test("a one-megabyte line is shown in full without widening the page", async () => {
  const line = `${"x".repeat(1_000_000)}</script>`;
  const { id } = await network.run("office.report", JSON.stringify([line]));
  const page = await visit(`/ui/calls/${id}`);
  await page.getByRole("button", { name: /^Show the other/ }).click();
  assert.ok((await page.locator(".long pre").textContent()) === `"${line}"`);
  assert.equal(await page.locator(".long .text-block").count(), 51);
  await page.locator(".long pre").selectText();
  assert.ok((await page.evaluate(() => getSelection()?.toString())) === `"${line}"`, "copying changes the text");
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 1280);
  await done(page);
});

test("a rerun keeps both positional and named arguments", async () => {
  const { id } = await network.call("Tasks/Run", { socket: "office.stamp", positional: ["1.0"], named: { two: "2" } });
  const page = await visit(`/ui/calls/${id}`);
  await page.getByText('"one": 1.0').waitFor();
  await page.keyboard.press("r");
  await page.getByRole("button", { name: "Rerun", exact: true }).click();
  await page.waitForURL((url) => !url.pathname.endsWith(id ?? "?"));
  await page.getByText("[1.0, 2]").waitFor();
  await done(page);
});

test("a foreign Origin or Host is rejected, also for GET, and the UI cannot be framed", async (t) => {
  const status = (method: string, path: string, headers: Record<string, string>) =>
    new Promise((resolve, reject) => {
      request(network.url + path, { method, headers: { "Content-Type": "application/json", ...headers } }, (response) => resolve(response.resume().statusCode)).on("error", reject).end(method === "POST" ? "{}" : "");
    });
  const [Host, Origin, api] = ["other.example", "http://other.example", "/flow.v1.Objects/GetNetwork"];
  assert.equal(await status("POST", api, { Origin: network.url }), 200);
  assert.equal(await status("POST", api, { Origin }), 403);
  assert.equal(await status("POST", api, { Origin, Host }), 403);
  for (const path of ["/metrics", "/readyz"]) {
    assert.equal(await status("GET", path, {}), 200, path);
    assert.equal(await status("GET", path, { Host }), 403, `${path} by another name`);
    assert.equal(await status("GET", path, { Origin }), 403, `${path} from another page`);
  }
  const other = createServer((_, response) => response.setHeader("Content-Type", "text/html").end(`<iframe src="${network.url}/ui/"></iframe>`)).listen(0, "127.0.0.1");
  t.after(() => other.close());
  await once(other, "listening");
  const page = await visitor.visit(`http://127.0.0.1:${(other.address() as AddressInfo).port}/`);
  await until("the browser refuses the frame", async () => visitor.errors.some((text) => text.includes("frame-ancestors")));
  await visitor.done(page, /frame-ancestors/);
});

test("eight tabs load, and a hidden tab updates within two seconds of being shown", async () => {
  const page = await visit("/ui/runs?socket=office.report");
  await page.getByText("1 call matches").waitFor();
  // Playwright reports every page as visible.
  const be = (value: string) => page.evaluate((value) => Object.defineProperty(document, "visibilityState", { value, configurable: true }).dispatchEvent(new Event("visibilitychange")), value);
  await be("hidden");
  await network.run("office.report", "[2]");
  await Promise.all(
    Array.from({ length: 7 }, async () => {
      const tab = await page.context().newPage();
      await tab.goto(page.url());
      await tab.getByText("2 calls match").waitFor();
    }),
  );
  assert.equal(await page.getByText("1 call matches").count(), 1, "a hidden tab does no work");
  await be("visible");
  await page.getByText("2 calls match").waitFor({ timeout: within(2) });
  await done(page);
});

test("a lost connection is reported with the age of the data", async () => {
  const page = await visit("/ui/runs?socket=office.letter");
  await page.locator(".live").waitFor();
  const counted = await page.getByText(/calls match/).textContent();
  await network.stop("SIGKILL");
  await page.getByText(/disconnected for/).waitFor();
  await page.getByText(/Showing data from/).first().waitFor();
  await network.start();
  await page.locator(".live").waitFor();
  await page.locator(".old").first().waitFor({ state: "detached" });
  // No call is counted twice. The first response may have fewer, because a node lists calls while it replays its
  // log.
  await page.getByText(counted ?? "?", { exact: true }).waitFor();
  await visitor.done(page, /ERR_CONNECTION|ERR_EMPTY_RESPONSE/);
});
