// Runs examples/chat with scoped tokens, through nginx and three nodes without local trust.

import assert from "node:assert/strict";
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { after, describe, test } from "node:test";
import type { Page } from "playwright-core";
import { assertAccessible } from "./axe.js";
import { freePort, Network, until } from "./network.js";
import { setUp } from "./setup.js";

const missing = spawnSync("which", ["nginx"]).status !== 0;
if (missing) console.log("scoped.test: SKIPPED, nginx is not installed");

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

describe("end users", { skip: missing && "nginx is not installed" }, () => {
  const [beta, gamma] = [new Network(), new Network()];
  const servers: ChildProcess[] = [];
  const refusals = /Failed to load resource|CORS policy/; // nginx's own error pages have no CORS headers
  let [site, proxy] = ["", ""];

  after(async () => {
    await Promise.all(servers.map((server) => server.kill("SIGKILL") && once(server, "exit"))); // without a master, nginx can miss a SIGTERM
    await Promise.all([network, beta, gamma].map((node) => node.stop("SIGKILL"))); // in a graceful stop, each would try to hand over
    await Promise.all([beta.remove(), gamma.remove()]);
  });

  const { network, visitor } = setUp(async (network) => {
    const [nodes, folder, untrusting] = [[network, beta, gamma], network.folder, ["--host", "flow.test"]];
    await network.start();
    network.token = beta.token = gamma.token = network.cli("token", "add").trim();
    await network.stop();
    await network.start(...untrusting);
    const { invite = "" } = await network.call("Access/Invite", {});
    await Promise.all([beta.start("--name", "beta", "--join", invite, ...untrusting), gamma.start("--name", "gamma", "--join", invite, ...untrusting)]);
    network.commit();
    for (const file of ["chat.py", "backend.py", "pyproject.toml", "web"]) cpSync(`../examples/chat/${file}`, `${folder}/repo/${file}`, { recursive: true });
    cpSync("../sdk/typescript/elasticcode/browser.mjs", `${folder}/repo/web/browser.mjs`);
    network.commit({ reports });
    for (const module of ["chat", "reports"]) network.cli("spawn", "-g", network.repo, "-m", module, "-w", "1");
    network.cli("add", "user", "-n", "web", "--service");
    for (const permission of ["RUN_TASK", "READ_SOCKET"]) network.cli("add", "privilege", "-u", "web", "-n", permission, "--on", "chat");

    const port = await freePort();
    [site, proxy] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`];
    const addresses = nodes.map(({ url }) => new URL(url).host);
    const [, location] = /```nginx\n(.*?)```/s.exec(readFileSync("../docs/guides/scoped-tokens.md", "utf8")) ?? [];
    writeFileSync(`${folder}/nginx.conf`, `daemon off; master_process off; pid ${folder}/nginx.pid; error_log stderr crit; events {}
      http {
        access_log off; ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${folder}/${kind};`).join(" ")}
        upstream flow { ${addresses.map((address) => `server ${address};`).join(" ")} }
        server { listen 127.0.0.1:${port + 1}; location / { return 404; } ${location} }
      }`);
    const env = { ...process.env, PYTHONPATH: resolve("../sdk/python"), FLOW_API: addresses.join(), FLOW_TOKEN: network.cli("token", "add", "-u", "web").trim() };
    servers.push(
      spawn("nginx", ["-e", "stderr", "-c", `${folder}/nginx.conf`], { stdio: ["ignore", "ignore", "inherit"] }),
      spawn("python3", ["-B", `${folder}/repo/backend.py`, "--port", `${port}`, "--flow", proxy, "--expire", "1h"], { env, stdio: "ignore" }),
    );
    await until("nginx and the backend respond", async () => (await fetch(site)).ok && (await fetch(`${proxy}/flow.v1/scoped`)).status === 401);
    await until("the network tolerates a node failure", async () => (await network.call("Objects/GetNetwork", {})).lossesTolerated === 1);
  });

  async function join(name: string, room = "lobby", prepare?: (page: Page) => Promise<unknown>): Promise<Page> {
    const page = await visitor.visitInNewProfile();
    await prepare?.(page);
    await page.goto(`${site}/?room=${room}`);
    await page.getByLabel("Name").fill(name);
    await page.getByRole("button", { name: "Join" }).click();
    return page;
  }

  async function say(page: Page, text: string): Promise<void> {
    await page.getByRole("textbox", { name: "Message" }).fill(text);
    await page.getByRole("button", { name: "Send" }).click();
    await page.getByRole("log").getByText(text).waitFor();
  }

  test("a page follows one call's progress", async () => {
    const latch = `${network.folder}/latch`;
    const { id = "" } = await network.call("Tasks/Submit", { socket: "reports.export", data: JSON.stringify(latch) });
    const token = network.cli("token", "add", "--call", id).trim();
    writeFileSync(`${network.folder}/repo/web/export.html`, `<link rel="icon" href="data:,"><ol></ol><p></p><script type="module">
      import { open } from "./browser.mjs";
      new EventSource("${proxy}/flow.v1/scoped?token=${token}").addEventListener("result", ({ data }) => document.querySelector("p").append("EventSource ", data));
      for await (const { type, value } of open("${proxy}", () => "${token}").events())
        document.querySelector("ol").appendChild(document.createElement("li")).append(type, " ", JSON.stringify(value));
      </script>`);
    const page = await visitor.visitInNewProfile();
    await page.goto(`${site}/export.html`);
    await page.getByText("halfway").waitFor();
    writeFileSync(latch, "");
    for (const text of ['result "exported"', 'EventSource "exported"']) await page.getByText(text).waitFor();
    assert.deepEqual((await page.getByRole("listitem").allTextContents()).sort(), ['item "first page"', 'progress {"done":1,"total":2,"message":"halfway"}', 'result "exported"']);
    await visitor.done(page);
  });

  test("a user cannot enter another room, or speak as someone else", async () => {
    await fetch(`${site}/join?name=Carol`, { method: "POST" });
    const page = await join("Carol", "Carol,Dan");
    await page.getByText("This name is taken.").waitFor();
    await page.getByLabel("Name").fill("Eve");
    await page.getByRole("button", { name: "Join" }).click();
    await page.getByText("You are not a member of this room.").waitFor();
    const codes = await page.evaluate(`(async () => {
      const token = () => fetch("/room-token?room=lobby", { method: "POST" }).then((r) => r.text());
      const post = async (path, body) => {
        const { status } = await fetch("${proxy}/flow.v1/scoped/" + path, { method: "POST", headers: { Authorization: "Bearer " + await token() }, body: JSON.stringify(body) });
        return status;
      };
      return [await post("history?actor_id=Carol,Dan", {}), await post("history", { actor_id: "Carol,Dan" }), await post("say", { text: "hi", subject: "Carol" }), await post("add", ["Eve"])];
    })()`);
    assert.deepEqual(codes, [400, 400, 400, 403]);
    assert.equal((await fetch(`${proxy}/flow.v1/watch/chat.Room/lobby`)).status, 404);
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
