import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const { network, visitor } = setUp();

test("calls are found by text in their arguments", async () => {
  const text = '<img src=x onerror="alert(1)"> größer als 9007199254740993';
  await network.run("shop.order", JSON.stringify([text]));
  await network.run("shop.order", '["another"]');
  const page = await visitor.visit(`${network.url}/ui/runs`);
  await page.getByRole("searchbox", { name: "Search calls for text" }).fill("GRÖßER ALS 90071992547409");
  await page.getByRole("button", { name: "Search", exact: true }).click();
  await page.getByText(/found\. Searched all \d+ calls/).waitFor();
  await page.getByText('<img src=x onerror=\\"alert(1)\\"> größer als 9007199254740993').first().waitFor();
  assert.equal(await page.getByText("another").count(), 0);
  await visitor.done(page);
});

test("all calls that match are cancelled, not only those that are shown", async () => {
  const many = 300;
  await network.stopProcessor("shop");
  await network.call("Tasks/SubmitBatch", { socket: "shop.say", data: Array.from({ length: many }, (_, i) => `["unwanted ${i}"]`) });
  await network.call("Tasks/Submit", { socket: "shop.say", data: '["wanted"]' });
  const page = await visitor.visit(`${network.url}/ui/runs?text=unwanted&state=unfinished`);
  await page.getByRole("button", { name: "Cancel…" }).click();
  await page.getByRole("button", { name: `Cancel ${many}` }).click();
  await page.getByText(`${many} of ${many} cancelled.`).waitFor();
  const { total } = await network.call("Tasks/ListCalls", { socket: "shop.say", unfinished: true });
  assert.equal(total, "1");
  await visitor.done(page);
});

test("no action on all matches starts while a partition has no quorum", async () => {
  await network.call("Tasks/Submit", { socket: "office.letter", data: '["wrong"]' });
  await until("the call has failed", async () => !!(await network.call("Tasks/ListDead", { socket: "office.letter" })).letters);
  for (const [path, ...actions] of [["runs", "Cancel…", "Retry…", "Export…"], ["runs?text=wrong", "Cancel…"], ["failures?socket=office.letter", "Retry…"]]) {
    const page = await visitor.visit(`${network.url}/ui/${path}`);
    await page.route("**/flow.v1.Tasks/ListCalls", async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()), asOf: [{ group: 1, index: "7" }, { group: 2 }] } }));
    for (const name of actions) {
      await page.getByRole("button", { name }).first().click();
      const dialog = page.getByRole("dialog");
      await dialog.getByText("partition 2 has no quorum").waitFor();
      assert.ok(await dialog.getByRole("button", { name: /^(Cancel|Retry|Export) \d+$/ }).isDisabled(), `${name} on ${path}`);
      await page.keyboard.press("Escape");
    }
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await visitor.done(page);
  }
  const { letters = [] } = await network.call("Tasks/ListDead", { socket: "office.letter" });
  await network.call("Tasks/DropDead", { ids: letters.map(({ call }) => call?.id ?? "") });
});

test("new calls stay hidden until requested, and rows selected by keyboard export every digit", async () => {
  await network.run("office.report", "[1]");
  await network.run("office.report", "[9007199254740993]");
  const page = await visitor.visit(`${network.url}/ui/runs?socket=office.report`);
  await page.getByRole("row", { name: /9007199254740993$/ }).waitFor();
  await network.run("office.report", '["later"]');
  for (const key of ["j", "j", "k", "x"]) await page.keyboard.press(key);
  await page.getByRole("button", { name: "1 newer" }).waitFor();
  assert.equal(await page.getByText('"later"').count(), 0);
  await page.keyboard.press("Control+k");
  await page.getByLabel("Name, ID or command").fill("export");
  await page.keyboard.press("Enter");
  const [file] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Export 1" }).click()]);
  assert.match(readFileSync(await file.path(), "utf8"), /^\{.*"result":9007199254740993\}\n$/);
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "1 newer" }).click();
  await page.getByRole("row", { name: /"later"$/ }).waitFor();
  await visitor.done(page);
});

test("1,000 failed calls are edited and retried once while others fail", async () => {
  const fail = (many: number) => network.call("Tasks/SubmitBatch", { socket: "office.letter", data: Array.from({ length: many }, () => '["wrong"]') });
  const dead = (many: number) => until(`${many} have failed`, async () => (await network.call("Tasks/SummarizeDead", { socket: "office.letter" })).total === `${many}`, 60_000, 250);
  await fail(1000);
  await dead(1000);
  const page = await visitor.visit(`${network.url}/ui/failures?socket=office.letter`);
  await page.getByText("1,000 dead letters").waitFor();
  await page.getByRole("button", { name: "Edit group…" }).click();
  await until("its argument is known", async () => (await page.getByLabel("Argument", { exact: true }).inputValue()) === "reason");
  await page.getByLabel("New value, as JSON").fill("9007199254740993");
  await page.getByRole("button", { name: "Preview" }).click();
  await page.getByRole("button", { name: "Update 1000" }).click();
  await fail(50);
  await page.getByText("1000 of 1000 updated and retried.").waitFor();
  await dead(1050);
  assert.match(network.cli("ls", "dead", "--summary"), /1050\W+office.letter\W+ValueError/);
  const pages = [1, 2, 3, 4, 5].map((n) => network.cli("ls", "dead", "--rows", "256", "--page", `${n}`)).join("");
  assert.equal(pages.match(/9007199254740993/g)?.length, 1000);
  await visitor.done(page);
});

test("a failed call is selected in the list and retried once", async () => {
  const { id } = await network.run("office.letter", '["selected"]');
  const page = await visitor.visit(`${network.url}/ui/runs?run=${id}`);
  await page.getByRole("checkbox").check();
  await page.keyboard.press("r");
  await page.getByRole("button", { name: "Retry 1" }).click();
  await page.getByText("1 of 1 retried.").waitFor();
  await page.getByRole("button", { name: "Close" }).first().click();
  await page.keyboard.press("r");
  await page.getByText("0 will be retried").waitFor();
  await visitor.done(page);
});

test("a new commit is compared with the running one", async () => {
  network.commit({ office: 'def letter(reason="nobody signed"):\n    return "signed"\n' }, "Sign letters");
  const page = await visitor.visit(`${network.url}/ui/code?name=office`);
  await page.getByRole("row", { name: /Sign letters/ }).getByRole("button", { name: "Compare" }).click();
  await page.locator("td.new", { hasText: 'return "signed"' }).waitFor();
  await page.locator("td.gone", { hasText: "raise ValueError(reason)" }).waitFor();
  await visitor.done(page);
});

test("a view of too many sockets selects the most relevant ones and pins them", async () => {
  await network.run("office.letter", '["lost"]');
  await network.call("Objects/Create", { object: { kind: "KIND_PROCESSOR", name: "idle", enabled: true, requestedStatus: "running", processor: { builtinEcho: true, concurrency: 1 } } });
  await network.stopProcessor("idle");
  const names = Array.from({ length: 300 }, (_, i) => `a.${1000 + i}`);
  await network.call("Compose/Apply", { text: JSON.stringify({ sockets: names.map((name) => ({ name, processor: "idle", queue: "orders", function: "echo" })) }) });
  const total = Number((await network.call("Objects/Topology", { rows: 1 })).total);
  const page = await visitor.visit(`${network.url}/ui/flows?as=table`);
  await page.getByText(`${total - 300} more sockets are in other views.`).waitFor();
  const row = (name: string) => page.locator("tbody tr", { has: page.getByRole("button", { name, exact: true }) });
  assert.equal(await row("office.letter").count(), 1, "a socket with a dead letter is selected regardless of its name");
  const [first = "", last = ""] = [names[0], names.at(-1)];
  assert.equal(await row(last).count(), 0);

  await network.call("Tasks/Submit", { socket: last, data: '["waits"]' });
  await network.call("Tasks/Submit", { socket: first, data: '["waits"]' });
  await row(first).locator("td.number", { hasText: "1" }).waitFor(); // the page has seen both calls
  assert.equal(await row(last).count(), 0, "the selection changed");
  await page.getByRole("link", { name: "Runs" }).first().click();
  await page.goBack();
  await row(first).waitFor();
  assert.equal(await row(last).count(), 0, "the selection changed after Back");
  await page.getByRole("button", { name: "Refresh selection" }).click();
  await row(last).waitFor();
  assert.equal(await page.locator("tbody tr").count(), 300);
  await visitor.done(page);
});
