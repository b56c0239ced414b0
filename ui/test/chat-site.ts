// Runs a version of examples/chat through the manual's nginx block and three nodes without local trust.

import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { after } from "node:test";
import type { Page } from "playwright-core";
import { freePort, Network, until } from "./network.js";
import { setUp } from "./setup.js";

export const lacksNginx = spawnSync("which", ["nginx"]).status !== 0;

/** nginx's own error pages have no CORS headers. */
export const refusals = /Failed to load resource|CORS policy|WebSocket connection/;

/** `read` returns a file of the repository, and `reports` is the code of a second module. The path /plain/ forwards no WebSockets. */
export function setUpChat(read: (path: string) => string, reports: string) {
  const [beta, gamma] = [new Network(), new Network()];
  const servers: ChildProcess[] = [];
  const urls = { site: "", proxy: "" };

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
    mkdirSync(`${folder}/repo/web`);
    for (const file of ["chat.py", "backend.py", "pyproject.toml", "web/index.html", "web/page.js"]) writeFileSync(`${folder}/repo/${file}`, read(`examples/chat/${file}`));
    writeFileSync(`${folder}/repo/web/browser.mjs`, read("sdk/typescript/elasticcode/browser.mjs"));
    network.commit({ reports });
    for (const module of ["chat", "reports"]) network.cli("spawn", "-g", network.repo, "-m", module, "-w", "2");
    network.cli("add", "user", "-n", "web", "--service");
    for (const permission of ["RUN_TASK", "READ_SOCKET"]) network.cli("add", "privilege", "-u", "web", "-n", permission, "--on", "chat");

    const port = await freePort();
    const [site, proxy] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`];
    Object.assign(urls, { site, proxy });
    const addresses = nodes.map(({ url }) => new URL(url).host);
    const [, location] = /```nginx\n(.*?)```/s.exec(readFileSync("../docs/guides/scoped-tokens.md", "utf8")) ?? [];
    writeFileSync(`${folder}/nginx.conf`, `daemon off; master_process off; pid ${folder}/nginx.pid; error_log stderr crit; events {}
      http {
        access_log off; ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${folder}/${kind};`).join(" ")}
        upstream flow { ${addresses.map((address) => `server ${address};`).join(" ")} }
        server { listen 127.0.0.1:${port + 1}; location / { return 404; } ${location}
          location /plain/ { proxy_pass http://flow/; } }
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
    await page.goto(`${urls.site}/?room=${room}`);
    await page.getByLabel("Name").fill(name);
    await page.getByRole("button", { name: "Join" }).click();
    return page;
  }

  async function say(page: Page, text: string): Promise<void> {
    await page.getByRole("textbox", { name: "Message" }).fill(text);
    await page.getByRole("button", { name: "Send" }).click();
    await page.getByRole("log").getByText(text).waitFor();
  }

  return { network, beta, gamma, visitor, urls, join, say };
}
