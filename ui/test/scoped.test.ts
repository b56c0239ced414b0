// Runs the chat example and the browser module of release 0.7.0, which use only HTTP.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import type { Page } from "playwright-core";
import { assertAccessible } from "./axe.js";
import { lacksNginx, refusals, setUpChat } from "./chat-site.js";
import { until } from "./network.js";

if (lacksNginx) console.log("scoped.test: SKIPPED, nginx is not installed");

const release = "6db5354e";

const reports = `import os, time
from elasticcode import this_call

def export(latch):
    print("not for end users")
    this_call().emit("first page")
    this_call().progress(1, 2, "halfway")
    while not os.path.exists(latch):
        time.sleep(0.05)
    return "exported"
`;

describe("end users", { skip: lacksNginx && "nginx is not installed" }, () => {
  const { network, beta, gamma, visitor, urls, join, say } = setUpChat((path) => execFileSync("git", ["show", `${release}:${path}`], { encoding: "utf8" }), reports);

  test("a page follows one call's progress", async () => {
    const latch = `${network.folder}/latch`;
    const { id = "" } = await network.call("Tasks/Submit", { socket: "reports.export", data: JSON.stringify(latch) });
    const token = network.cli("token", "add", "--call", id).trim();
    writeFileSync(`${network.folder}/repo/web/export.html`, `<link rel="icon" href="data:,"><ol></ol><p></p><script type="module">
      import { open } from "./browser.mjs";
      new EventSource("${urls.proxy}/flow.v1/scoped?token=${token}").addEventListener("result", ({ data }) => document.querySelector("p").append("EventSource ", data));
      for await (const { type, value } of open("${urls.proxy}", () => "${token}").events())
        document.querySelector("ol").appendChild(document.createElement("li")).append(type, " ", JSON.stringify(value));
      </script>`);
    const page = await visitor.visitInNewProfile();
    await page.goto(`${urls.site}/export.html`);
    await page.getByText("halfway").waitFor();
    writeFileSync(latch, "");
    for (const text of ['result "exported"', 'EventSource "exported"']) await page.getByText(text).waitFor();
    assert.deepEqual((await page.getByRole("listitem").allTextContents()).sort(), ['item "first page"', 'progress {"done":1,"total":2,"message":"halfway"}', 'result "exported"']);
    await visitor.done(page);
  });

  test("a user cannot enter another room, or speak as someone else", async () => {
    await fetch(`${urls.site}/join?name=Carol`, { method: "POST" });
    const page = await join("Carol", "Carol,Dan");
    await page.getByText("This name is taken.").waitFor();
    await page.getByLabel("Name").fill("Eve");
    await page.getByRole("button", { name: "Join" }).click();
    await page.getByText("You are not a member of this room.").waitFor();
    const codes = await page.evaluate(`(async () => {
      const token = () => fetch("/room-token?room=lobby", { method: "POST" }).then((r) => r.text());
      const post = async (path, body) => {
        const { status } = await fetch("${urls.proxy}/flow.v1/scoped/" + path, { method: "POST", headers: { Authorization: "Bearer " + await token() }, body: JSON.stringify(body) });
        return status;
      };
      return [await post("history?actor_id=Carol,Dan", {}), await post("history", { actor_id: "Carol,Dan" }), await post("say", { text: "hi", subject: "Carol" }), await post("add", ["Eve"])];
    })()`);
    assert.deepEqual(codes, [400, 400, 400, 403]);
    assert.equal((await fetch(`${urls.proxy}/flow.v1/watch/chat.Room/lobby`)).status, 404);
    assert.equal((await fetch(`${network.url}/flow.v1/watch/chat.Room/lobby`)).status, 401);
    await visitor.done(page, refusals);
  });

  test("two users get each message once, across a lost response, a renewal and a failover", async () => {
    // Short tokens could expire before their first use, so the test ends the first tokens by revoking their creator.
    let creator = "";
    await until("the creator has a token", async () => Boolean((creator = network.cli("token", "add", "-u", "web").trim())));
    const giveFirstToken = async (page: Page, subject: string): Promise<void> => {
      const response = await fetch(`${network.url}/flow.v1.Access/CreateScopedToken`, {
        method: "POST",
        headers: { Authorization: `Bearer ${creator}`, "Content-Type": "application/json" },
        body: JSON.stringify({ class: "chat.Room", actorId: "lobby", methods: ["say", "history"], watch: true, subject }),
      });
      assert.equal(response.status, 200);
      const { token } = (await response.json()) as { token: string };
      await page.route(/room-token/, (route) => route.fulfill({ body: token }), { times: 1 });
    };
    const ada = await join("Ada", "lobby", (page) => giveFirstToken(page, "Ada"));
    await say(ada, "Is anyone here?");
    const bob = await join("Bob", "lobby", async (page) => {
      await giveFirstToken(page, "Bob");
      await page.route(/scoped\/history/, (route) => route.abort(), { times: 1 });
      await page.route(/scoped\/say/, (route) => route.fetch().then(() => route.abort()), { times: 1 });
    });
    await say(bob, "Yes, and <b>tags</b> stay text.");
    const reloads: string[] = []; // a page that loaded the history again would hide a gap in its stream
    for (const page of [ada, bob]) page.on("request", (request) => request.url().endsWith("/history") && reloads.push(request.url()));
    const renewals = [ada, bob].map((page) => page.waitForResponse(/room-token/));
    // During a stall, the request can time out and still take effect.
    const revoke = () => network.call("Access/RevokeTokens", { ids: creator.split("_").slice(1, 2) }).then(() => true, (error) => String(error).includes('"code":"not_found"'));
    await Promise.all([...renewals, until("the creator's token is revoked", revoke)]);
    await say(ada, "Our tokens were renewed.");

    await until("the network tolerates a node failure", async () => (await network.call("Objects/GetNetwork", {})).lossesTolerated === 1);
    let name = "";
    await until("the partition has a leader", async () => Boolean((name = (await network.call("Objects/GetNetwork", {})).groups?.at(-1)?.leader ?? "")));
    const leader = { alpha: network, beta, gamma }[name];
    assert.ok(leader);
    await leader.stop("SIGKILL");
    await say(ada, "The leader has failed.");
    for (const page of [ada, bob]) {
      await page.getByText("The leader has failed.").waitFor();
      await page.getByRole("listitem").filter({ hasText: "Ada 3" }).waitFor();
      assert.deepEqual(await page.locator("#messages p").allTextContents(), ["Ada Is anyone here?", "Bob Yes, and <b>tags</b> stay text.", "Ada Our tokens were renewed.", "Ada The leader has failed."]);
      assert.deepEqual(await page.getByRole("listitem").allTextContents(), ["Ada 3", "Bob 1"]);
    }
    assert.deepEqual(reloads, []);
    await assertAccessible(ada);

    (leader === beta ? gamma : beta).cli("actor", "delete", "chat.Room", "lobby");
    await say(bob, "A new start.");
    assert.deepEqual(await bob.locator("#messages p").allTextContents(), ["Bob A new start."]);
    for (const page of [ada, bob]) await visitor.done(page, refusals);
  });
});
