// Runs examples/chat, and follows a status and metrics, over the WebSocket.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { describe, test } from "node:test";
import type { Page } from "playwright-core";
import { build } from "vite";
import { assertAccessible } from "./axe.js";
import { lacksNginx, refusals, setUpChat } from "./chat-site.js";
import { until } from "./network.js";

if (lacksNginx) console.log("live.test: SKIPPED, nginx is not installed");

const reports = `from elasticcode import durable, event, this_call

@durable
async def export():
    this_call().progress(1, 2)
    await event("approved")
    this_call().progress(data={"stage": "sending"})
    await event("sent")
    return "exported"
`;

describe("live pages", { skip: lacksNginx && "nginx is not installed" }, () => {
  const { network, beta, gamma, visitor, urls, join, say } = setUpChat((path) => readFileSync(`../${path}`, "utf8"), reports);

  /** Opens a React page that prints the state of each source, which is JavaScript. */
  async function showLive(sources: Record<string, string>): Promise<Page> {
    const contents = `import { createElement } from "react";
      import { createRoot } from "react-dom/client";
      import { open } from "elasticcode/browser.mjs";
      import { useLive } from "elasticcode/react.mjs";
      const sources = { ${Object.entries(sources).map(([name, source]) => `${name}: ${source}`).join()} };
      function Row({ name }) {
        const { value, error, stale } = useLive(sources[name]);
        return createElement("p", { id: name }, JSON.stringify({ value, error: error?.message, stale }));
      }
      createRoot(document.querySelector("main")).render(Object.keys(sources).map((name) => createElement(Row, { name, key: name })));`;
    const entry = `${network.folder}/live.js`;
    writeFileSync(entry, contents);
    const alias = { react: resolve("node_modules/react"), "react-dom": resolve("node_modules/react-dom"), elasticcode: resolve("../sdk/typescript/elasticcode") };
    await build({ configFile: false, publicDir: false, logLevel: "error", resolve: { alias }, define: { "process.env.NODE_ENV": '"production"' },
      build: { outDir: `${network.folder}/repo/web`, emptyOutDir: false, minify: false, lib: { entry, name: "live", formats: ["iife"], fileName: () => "live.js" } } });
    writeFileSync(`${network.folder}/repo/web/live.html`, `<link rel="icon" href="data:,"><main></main><script src="live.js"></script>`);
    const page = await visitor.visitInNewProfile();
    await page.goto(`${urls.site}/live.html`);
    return page;
  }

  test("a React page follows a durable call's status and a query of metrics", async () => {
    const { id = "" } = await network.call("Tasks/Submit", { socket: "reports.export" });
    const opened = (address: string, ...flags: string[]) => `open("${address}", () => "${network.cli("token", "add", ...flags).trim()}")`;
    const page = await showLive({
      status: `${opened(urls.proxy, "--call", id)}.status`,
      metrics: `${opened(urls.proxy, "--metrics", '{"sockets": ["reports.export"]}')}.metrics`,
      refused: `${opened(`${urls.proxy}/plain`, "--call", id)}.status`,
    });
    const shows = (name: string, text: string) => page.locator(`#${name}`, { hasText: text }).waitFor()
      .catch(async () => assert.fail(`${name} lacks ${text}: ${await page.locator("main").innerHTML()}`));
    await shows("status", '"progress":{"done":1,"total":2}},"stale":false');
    await network.call("Workflows/Answer", { id, event: "approved", data: "null" });
    await shows("status", '"data":{"stage":"sending"}');
    await network.call("Workflows/Answer", { id, event: "sent", data: "null" });
    await shows("status", '"result":"exported"');
    await shows("metrics", '"succeeded":"1"');
    await shows("refused", "let it forward the headers Upgrade and Connection");
    await visitor.done(page, refusals);
  });

  test("three users keep their views through a deployment, new shards and a killed server", async () => {
    const [ada, bob, cy] = [await join("Ada"), await join("Bob"), await join("Cy")];
    const pages = { ada, bob, cy };
    let x = 100;
    /** Sends a message, and waits until each page has it, all three names, and the cursors of the two others. */
    async function meet(page: Page, text: string): Promise<void> {
      await say(page, text);
      for (const each of Object.values(pages)) {
        await each.getByRole("log").getByText(text).waitFor();
        await each.locator("#here", { hasText: /^Ada, Bob, Cy$/ }).waitFor();
        await each.getByRole("status").getByText("Joined as").waitFor();
        await each.mouse.move((x += 45), 150 + x / 2);
      }
      for (const each of Object.values(pages)) await until("a page has two cursors", async () => (await each.locator("#cursors span").count()) === 2);
    }
    await meet(ada, "Is anyone here?");
    await say(ada, "@Bob Cy cannot read this.");

    const code = readFileSync("../examples/chat/chat.py", "utf8").replace("return View(shown,", 'return View([Message(0, "Flow", "New code."), *shown],');
    network.commit({ chat: code });
    network.cli("spawn", "-g", network.repo, "-m", "chat");
    for (const page of Object.values(pages)) await page.getByText("New code.").waitFor(); // although the actor has not changed

    const partition = async () => (await network.call("Actors/Get", { class: "chat.Room", actorId: "lobby" })).partition;
    network.cli("update", "network", "--partitions", "3");
    network.cli("update", "processor", "chat", "--shards", "3", "-w", "3");
    await until("the room has moved", async () => ((await partition()) ?? 0) > 1);
    await meet(bob, "We have moved.");

    await until("the network tolerates a node failure", async () => (await network.call("Objects/GetNetwork", {})).lossesTolerated === 1);
    const { visits = [] } = await network.call("Actors/Get", { class: "chat.Room", actorId: "lobby" });
    const { nodes = [] } = await network.call("Objects/GetNetwork", {});
    const victim = nodes.find(({ id }) => visits.some(({ server }) => server?.startsWith(`${id}/`)));
    const killed = { alpha: network, beta, gamma }[victim?.name ?? ""];
    assert.ok(killed);
    await killed.stop("SIGKILL");
    await meet(cy, "A server has failed.");
    const survivor = killed === beta ? gamma : beta;
    await until("the dead server's visits have ended", async () => (await survivor.call("Actors/Get", { class: "chat.Room", actorId: "lobby" })).visits?.length === 3);

    const all = ["Flow New code.", "Ada Is anyone here?", "Ada @Bob Cy cannot read this.", "Bob We have moved.", "Cy A server has failed."];
    for (const [name, page] of Object.entries(pages)) {
      await page.getByRole("listitem").filter({ hasText: "Cy 1" }).waitFor();
      assert.deepEqual(await page.locator("#messages p").allTextContents(), all.filter((text) => page !== cy || !text.includes("@Bob")));
      assert.deepEqual(await page.getByRole("listitem").allTextContents(), ["Ada 2", "Cy 1", "Bob 1"]);
      if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` });
    }
    await assertAccessible(ada);

    await visitor.done(cy, refusals);
    await ada.locator("#here", { hasText: /^Ada, Bob$/ }).waitFor();
    await until("Cy's cursor has vanished", async () => (await ada.locator("#cursors span").allTextContents()).join() === "Bob");
    for (const page of [ada, bob]) await visitor.done(page, refusals);
  });
});
