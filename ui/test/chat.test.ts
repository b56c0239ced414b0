// Runs examples/chat in two tabs, and inspects its actors in the console.

import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { after, test } from "node:test";
import type { Page } from "playwright-core";
import { assertAccessible } from "./axe.js";
import { setUp } from "./setup.js";

const example = "../examples/chat";

const site = createServer((request, response) => {
  const [file, type] = request.url === "/page.js" ? ["page.js", "text/javascript"] : ["index.html", "text/html"];
  response.setHeader("Content-Type", type).end(readFileSync(`${example}/web/${file}`, "utf8").replace(/(?<=^const ENDPOINT = ")[^"]+/, `${network.url}/chat`));
});
const origin = (): string => `http://127.0.0.1:${(site.address() as AddressInfo).port}`;

const { network, visitor } = setUp(async (network) => {
  await once(site.listen(0, "127.0.0.1"), "listening");
  await network.start("--pages", origin());
  network.commit();
  for (const file of ["chat.py", "pyproject.toml"]) cpSync(`${example}/${file}`, `${network.folder}/repo/${file}`);
  network.commit();
  network.cli("spawn", "-g", network.repo, "-m", "chat");
  network.cli("update", "processor", "chat", "--endpoint", "/chat");
});
after(() => void site.close());

async function join(tab: Page, name: string): Promise<Page> {
  await tab.goto(origin());
  await tab.getByLabel("Name").fill(name);
  return tab;
}

async function say(tab: Page, text: string): Promise<void> {
  await tab.getByRole("textbox", { name: "Message" }).fill(text);
  await tab.getByRole("button", { name: "Send" }).click();
  await tab.getByRole("log").getByText(text).waitFor();
}

test("two tabs get each message once, also across a restart of the node", async () => {
  const ada = await join(await visitor.visitInNewProfile(), "Ada");
  await say(ada, "Is anyone here?");
  const bob = await join(await ada.context().newPage(), "Bob");
  await say(bob, "Yes, and <b>tags</b> stay text.");
  await network.stop();
  await network.start("--pages", origin());
  await say(ada, "The node has restarted.");
  for (const tab of [ada, bob]) {
    await tab.getByText("The node has restarted.").waitFor();
    await tab.getByRole("listitem").filter({ hasText: "Ada 2" }).waitFor();
    assert.deepEqual(await tab.locator("#messages p").allTextContents(), ["Ada Is anyone here?", "Bob Yes, and <b>tags</b> stay text.", "Ada The node has restarted."]);
    assert.deepEqual(await tab.getByRole("listitem").allTextContents(), ["Ada 2", "Bob 1"]);
  }
  await assertAccessible(ada);

  network.cli("actor", "delete", "chat.Room", "lobby");
  await say(bob, "A new start.");
  assert.deepEqual(await bob.locator("#messages p").allTextContents(), ["Bob A new start."]);
  await visitor.done(ada, /Failed to load resource/);
});

test("a tab recovers if its first request fails", async () => {
  await network.run("chat.Room.say", JSON.stringify(["lobby", "Eve", "Sent before the tab opened."]));
  const tab = await visitor.visitInNewProfile();
  await tab.route(/Room\.history/, (route) => route.abort(), { times: 1 });
  await tab.route(/Board\.top/, (route) => route.abort(), { times: 1 });
  await say(await join(tab, "Eve"), "Sent from the tab.");
  await tab.getByText("Sent before the tab opened.").waitFor();
  await tab.getByRole("listitem").filter({ hasText: "Eve 2" }).waitFor();
  await visitor.done(tab, /Failed to load resource/);
});

test("an actor's page shows its maps and live notifications", async () => {
  const add = (author: string) => network.run("chat.Board.add", JSON.stringify(["weekly", author]));
  for (const author of "abcdefghijkl") await add(author);
  const page = await visitor.visit(`${network.url}/ui/actors?class=chat.Board&id=weekly`);
  const panel = (name: string) => page.locator(".panel", { has: page.getByRole("heading", { name }) });
  const maps = panel("Stored maps");
  await maps.getByText("12 entries").waitFor();
  await maps.getByLabel("Map").selectOption("scores");
  await maps.getByRole("button", { name: "Next" }).click();
  await maps.getByRole("row", { name: '"l" 1' }).waitFor();
  await maps.getByLabel("Map").selectOption("ranking");
  await maps.getByLabel("Order").selectOption("Descending");
  await panel("Notifications").waitFor();

  await add("c");
  for (const each of [maps, panel("Notifications")]) await each.locator("tbody tr").first().getByText('[2,"c"]').waitFor();
  await assertAccessible(page);
  network.cli("actor", "delete", "chat.Board", "weekly");
  for (const each of [maps, panel("Notifications")]) await each.waitFor({ state: "detached" });
  await visitor.done(page, /404/);
});
