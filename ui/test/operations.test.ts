import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const { network, visitor } = setUp(async (network) => {
  await network.start("--label", "zone=eu");
  await network.fill();
});

test("sinks show their progress, and secrets show their users", async () => {
  await network.call("Objects/Create", { object: { kind: "KIND_SECRET", name: "depot-key", enabled: true, secret: { value: "never shown" } } });
  await network.call("Objects/Create", { object: { kind: "KIND_SINK", name: "archive", enabled: true, sink: { to: `file://${network.folder}/results`, sockets: ["shop.*"] } } });
  await network.run("shop.say", '["kept"]');
  const page = await visitor.visit(`${network.url}/ui/`);
  await page.getByRole("link", { name: "Sinks" }).click();
  await page.locator("dd", { hasText: "shop.*" }).waitFor();
  await page.getByText("By socket").click();
  await page.getByRole("row", { name: /shop.say 0 1 / }).waitFor();
  await page.goto(`${network.url}/ui/secrets`);
  await page.getByRole("row", { name: /depot-key no processor/ }).waitFor();
  assert.equal(await page.getByText("never shown").count(), 0);
  await visitor.done(page);
});

test("a schedule is added and edited, and the list shows its next tick", async () => {
  const page = await visitor.visit(`${network.url}/ui/schedules`);
  await page.getByRole("button", { name: "Schedule a socket…" }).click();
  await page.getByRole("combobox", { name: "Socket" }).fill("shop.order");
  const [hour, time] = new Date().getUTCHours() === 21 ? [18, "18:30"] : [6, "06:30"]; // the schedule must not run during the test
  await page.getByLabel("Cron expression").fill(`30 ${hour} * * 1-5`);
  await page.getByLabel("Time zone").fill("Asia/Tokyo");
  await page.locator(".ticks div", { hasText: `${time} GMT+9` }).nth(4).waitFor();
  await page.getByRole("button", { name: "Schedule", exact: true }).click();
  await page.getByRole("row", { name: new RegExp(`shop.order At ${time}, Monday through Friday 30 ${hour} \\* \\* 1-5 Asia/Tokyo never .* in `) }).waitFor();
  await page.getByRole("row", { name: /shop.order/ }).getByRole("button", { name: "Edit…" }).click();
  await page.getByLabel("Cron expression").fill("0 7 * * *");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("row", { name: /shop.order At 07:00 .* Asia\/Tokyo/ }).waitFor();
  await network.call("Objects/Update", { kind: "KIND_SOCKET", name: "shop.order", object: { kind: "KIND_SOCKET", socket: { scheduled: false } }, fields: ["socket.scheduled"] }); // a tick would add calls to later tests
  await visitor.done(page);
});

test("a named schedule is paused and deleted", async () => {
  await network.call("Objects/SetSchedule", { socket: "shop.order", name: "<b>acme</b>", cron: "0 0 29 2 *" });
  const page = await visitor.visit(`${network.url}/ui/schedules`);
  const row = page.getByRole("row", { name: "shop.order <b>acme</b>" });
  await row.getByRole("button", { name: "Pause" }).click();
  await row.getByRole("button", { name: "Resume" }).waitFor();
  await row.getByRole("button", { name: "Delete…" }).click();
  await page.getByRole("button", { name: "Delete", exact: true }).click();
  await row.waitFor({ state: "detached" });
  await visitor.done(page);
});

test("the audit log lists changes and links to their objects", async () => {
  await network.call("Objects/Update", { kind: "KIND_QUEUE", name: "parcels", object: { kind: "KIND_QUEUE", queue: { maxLength: "7" } }, fields: ["queue.max_length"] });
  const page = await visitor.visit(`${network.url}/ui/audit-log`);
  await page.getByRole("row", { name: /changed queue parcels max_length/ }).waitFor();
  await page.getByLabel("Kind").selectOption("queue");
  await page.getByRole("row", { name: /added processor/ }).first().waitFor({ state: "detached" });
  await page.getByRole("row", { name: /changed queue parcels/ }).getByRole("link").click();
  await page.getByRole("heading", { name: "parcels" }).waitFor();
  await visitor.done(page);
});

test("a processor rolls back to an earlier commit, then follows its branch again", async () => {
  const runs = async () => {
    const { processor } = (await network.call("Objects/Get", { kind: "KIND_PROCESSOR", name: "office" })).object ?? {};
    return processor?.serving ? undefined : processor?.resolvedCommit;
  };
  const first = await runs();
  network.commit({ office: 'def letter(reason=""):\n    return "signed"\n\ndef stamp(one, two):\n    pass\n\ndef report(day):\n    pass\n\ndef sign(name=""):\n    pass\n' });
  const page = await visitor.visit(`${network.url}/ui/code?name=office`);
  await page.getByRole("button", { name: "Roll out the branch" }).click();
  await until("the new commit runs", async () => ![undefined, first].includes(await runs()));
  const second = await runs();
  await page.getByRole("row", { name: first?.slice(0, 7) ?? "?" }).getByRole("button", { name: "Roll back…" }).click();
  await page.getByRole("button", { name: "Pin commit", exact: true }).click();
  await until("the first commit runs again", async () => (await runs()) === first);
  await page.getByText("pinned:").waitFor();
  await page.getByRole("button", { name: "Roll out the branch" }).click();
  await until("it follows its branch again", async () => (await runs()) === second);
  await page.getByText("pinned:").waitFor({ state: "detached" });
  await visitor.done(page);
});

test("a canary is promoted and undone, and a lock refuses changes", async () => {
  const processor = async () => (await network.call("Objects/Get", { kind: "KIND_PROCESSOR", name: "office" })).object?.processor ?? {};
  const before = (await processor()).resolvedCommit;
  network.commit({ office: 'def letter(reason=""):\n    return "sealed"\n\ndef stamp(one, two):\n    pass\n\ndef report(day):\n    pass\n\ndef sign(name=""):\n    pass\n\ndef fold():\n    pass\n' });
  const page = await visitor.visit(`${network.url}/ui/code?name=office`);
  const setCanary = async (value: string) => {
    await page.getByRole("button", { name: "Set canary…" }).click();
    await page.getByLabel("Share and time").fill(value);
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
  };
  await setCanary("10%,1h");
  await page.getByRole("button", { name: "Roll out the branch" }).click();
  await page.getByText("canary with 10% of the runs").waitFor();
  await page.getByRole("row", { name: "fold new, and not compared" }).waitFor();
  await setCanary("");
  await page.getByRole("button", { name: "Lock…" }).click();
  await until("the canary is promoted", async () => !(await processor()).serving);
  await page.getByLabel("Reason").fill("Black Friday");
  await page.getByRole("button", { name: "Lock", exact: true }).click();
  await page.getByRole("button", { name: "Unlock" }).waitFor();
  const undo = async () => {
    await page.getByRole("button", { name: "Undo deployment…" }).click();
    await page.getByRole("button", { name: "Roll back", exact: true }).click();
  };
  await undo();
  await page.getByText(/processor office was locked by .*: Black Friday/).waitFor();
  await page.getByRole("button", { name: "Unlock" }).click();
  await page.getByText("not locked").waitFor();
  await undo();
  await until("the earlier commit runs", async () => {
    const { serving, resolvedCommit } = await processor();
    return !serving && resolvedCommit === before;
  });
  await visitor.done(page, /status of 4\d\d/);
});

test("nodes and processors show labels, and explain unmet requirements", async () => {
  const films = { kind: "KIND_PROCESSOR", name: "films", enabled: true, requestedStatus: "running" } as const;
  await network.call("Objects/Create", { object: { ...films, processor: { gitrepo: network.repo, module: "shop", concurrency: 1, needs: ["gpu=a100"] } } });
  await network.call("Objects/Create", { object: { kind: "KIND_SOCKET", name: "films.say", enabled: true, socket: { processor: "films", queue: "orders", function: "say" } } });
  const { id = "" } = await network.call("Tasks/Submit", { socket: "films.say", data: '["cut"]' });
  let text = "";
  await until("the call waits for the label", async () => /gpu=a100/.test((text = (await network.call("Tasks/Explain", { id })).text ?? "")));
  const page = await visitor.visit(`${network.url}/ui/code?name=films`);
  await page.getByText(text).waitFor();
  await page.getByRole("listitem").filter({ hasText: /^gpu=a100$/ }).waitFor();
  await page.getByRole("button", { name: "All pages" }).click();
  await page.getByRole("link", { name: "Queues" }).click();
  await page.getByRole("row", { name: "films.say 1 5 bytes" }).waitFor();
  await page.goto(`${network.url}/ui/nodes`);
  await page.getByText(text).waitFor();
  await page.getByRole("listitem").filter({ hasText: /^zone=eu$/ }).waitFor();
  await network.call("Objects/Update", { kind: "KIND_PROCESSOR", name: "films", object: { kind: "KIND_PROCESSOR", processor: { needs: ["zone=eu"] } }, fields: ["processor.needs"] });
  await page.getByText(text).waitFor({ state: "detached" });
  await visitor.done(page);
});

test("editing a function reports error lines, detects conflicts and exports a patch", async () => {
  const text = (result: string) => `def stock(number):\n    return ${result}`;
  const page = await visitor.visit(`${network.url}/ui/code?name=shop&fn=stock`);
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const type = async (result: string) => {
    await page.getByLabel("Source code").press("Control+a");
    await page.keyboard.insertText(text(result));
  };
  await button("Edit").click();
  await type("1 +");
  await button("Save").click();
  await page.getByRole("alert").getByText(/line 2/).waitFor();
  await type('"mine"');
  network.cli("task", "code", "shop.stock", "-d", text('"theirs"'), "--no-wait");
  await assert.rejects(network.call("Objects/Update", { kind: "KIND_TASK", name: "shop.stock", object: { task: { code: text("0") } }, fields: ["task.code"], expectCode: "" }), /was changed after you read it/);
  await page.reload(); // the edit survives a reload
  await page.locator("td.gone", { hasText: '"theirs"' }).waitFor();
  await button("Overwrite").click();
  await page.getByText("version 2 is running").waitFor();
  assert.equal((await network.run("shop.stock", "[1]")).result, '"mine"');
  assert.match(network.cli("task", "code", "shop.stock", "--versions"), /"mine"[^]*"theirs"/);
  await page.getByLabel("Earlier versions").selectOption("1");
  await page.locator("td.gone", { hasText: '"theirs"' }).waitFor();

  await button("Export as patch…").click();
  const [patch] = await Promise.all([page.waitForEvent("download"), button("Download").click()]);
  execFileSync("git", ["-C", `${network.folder}/repo`, "apply", "--unidiff-zero", await patch.path()]);
  assert.ok(readFileSync(`${network.folder}/repo/shop.py`, "utf8").includes(`9.50}\n\n${text('"mine"')}\n\ndef bill`));
  await visitor.done(page, /status of 400/);
});

test("a routing key previews its targets, and the graph shows its queue and rate", async () => {
  const page = await visitor.visit(`${network.url}/ui/queues?name=news`);
  await page.getByRole("button", { name: "Publish…" }).click();
  await page.getByLabel("Routing key").fill("us.new");
  await page.getByText("No socket matches this key.").waitFor();
  await page.getByLabel("Routing key").fill("eu.new");
  await page.getByText("Routes to 1 socket: office.sign").waitFor();
  const graph = await page.context().newPage(); // a rate covers only ten seconds, so the graph must load before the call runs
  await graph.goto(`${network.url}/ui/flows`);
  await graph.locator(".queue-box", { hasText: "news" }).waitFor();
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await Promise.all([page.getByText("Sent to").waitFor(), graph.locator(".plug-label", { hasText: /second-paper.*0\.1\/s/ }).waitFor()]);
  await graph.getByLabel("View", { exact: true }).focus();
  await graph.getByLabel("View", { exact: true }).selectOption("flow office.sign");
  await graph.getByText("3 sockets, 2 plugs").waitFor();
  await visitor.done(page);
});

test("the graph pauses and restarts a processor, and every click on its slots counts", async () => {
  const shop = async () => (await network.call("Objects/Get", { kind: "KIND_PROCESSOR", name: "shop" })).object ?? {};
  const page = await visitor.visit(`${network.url}/ui/flows?at=shop.say`);
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  await button("Pause").click();
  await until("it is paused", async () => (await shop()).status === "paused");
  await button("Resume").click();
  await until("it runs", async () => (await shop()).status === "running");
  const before = Number((await shop()).processor?.restarted ?? 0);
  await button("Restart").click();
  await until("it was restarted", async () => Number((await shop()).processor?.restarted) > before);
  await page.locator("aside").getByRole("link", { name: "shop", exact: true }).click();
  await button("Add a slot").dblclick();
  await page.locator("dd", { hasText: /^\d of 3/ }).waitFor();
  await button("Remove a slot").click({ clickCount: 3 });
  await page.getByRole("button", { name: "Remove a slot", disabled: true }).waitFor();
  assert.equal((await shop()).processor?.concurrency, 1);
  await visitor.done(page);
});

test("a group of failures shows when they happened", async () => {
  await network.rolledOut("shop"); // the restart above deploys a newer commit, and failures are counted by commit
  for (const _ of [1, 2]) await network.run("shop.bill", "[1, 2]");
  const page = await visitor.visit(`${network.url}/ui/failures?socket=shop.bill`);
  await page.locator(".spark > :first-child .failed").waitFor();
  assert.equal(await page.locator(".spark .failed").count(), 2);
  await page.goto(`${network.url}/ui/code?name=shop`);
  await page.locator(".versions").getByText(/\d+ recent calls, 2 failed/).waitFor();
  await visitor.done(page);
});
