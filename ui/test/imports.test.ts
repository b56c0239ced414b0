// Runs examples/imports, with its Hono server and its page.

import assert from "node:assert/strict";
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, symlinkSync } from "node:fs";
import { resolve } from "node:path";
import { after, test } from "node:test";
import type { Page } from "playwright-core";
import { freePort, until } from "./network.js";
import { setUp } from "./setup.js";

let server: ChildProcess | undefined;
let site = "";

after(async () => void (server?.kill("SIGKILL") && (await once(server, "exit"))));

const { network, visitor } = setUp(async (network) => {
  await network.start();
  const cwd = `${network.folder}/imports`;
  cpSync("../examples/imports", cwd, { recursive: true, filter: (path) => !path.endsWith("node_modules") });
  // The node installs nothing if the repository has node_modules.
  mkdirSync(`${cwd}/node_modules`);
  for (const name of ["@hono", "hono", "tsx", "zod"]) symlinkSync(resolve("../sdk/typescript/node_modules", name), `${cwd}/node_modules/${name}`);
  symlinkSync(resolve("../sdk/typescript/elasticcode"), `${cwd}/node_modules/elasticcode`);
  execFileSync("sh", ["-c", "git init -q && git add --force . && git -c user.name=Test -c user.email=test@example.com commit -qm Start"], { cwd });
  network.cli("spawn", "-g", cwd);
  const port = await freePort();
  site = `http://127.0.0.1:${port}`;
  const env = { ...process.env, FLOW_API: network.url, PUBLIC_FLOW_URL: network.url, PORT: `${port}` };
  server = spawn(process.execPath, ["--import", "tsx", "src/server.ts"], { cwd, env, stdio: ["ignore", "ignore", "inherit"] });
  await until("the server responds", async () => (await fetch(site)).ok);
});

async function start(products: string[]): Promise<Page> {
  const page = await visitor.visitInNewProfile();
  await page.goto(site);
  await page.evaluate(`document.querySelector("textarea").value = ${JSON.stringify(products.join("\n"))}`); // fill() takes minutes for so many lines
  await page.getByRole("button", { name: "Start" }).click();
  return page;
}

async function statesOf(socket: string): Promise<(string | undefined)[]> {
  const { calls = [] } = await network.call("Tasks/ListCalls", { socket });
  return calls.map(({ state }) => state);
}

test("a page cancels an import, which discards its prices", async () => {
  const page = await start(Array.from({ length: 5000 }, (_, i) => `Tea ${i}`));
  await page.getByText(/^Imported [1-9]\d+ of 5000 rows$/).waitFor();
  await page.getByRole("button", { name: "Cancel" }).click();
  await page.getByText("Cancelled. The list has 0 prices.").waitFor();
  assert.deepEqual(await statesOf("imports.importPrices"), ["cancelled"]);
  assert.deepEqual(await statesOf("imports.PriceList.discard"), ["finished"]);
  await visitor.done(page);
});

test("a failed row does not stop an import", async () => {
  const page = await start(["Tea", "Jam?", "Rye"]);
  await page.getByText("Finished. The list has 2 prices. Skipped rows: 1.").waitFor();
  await visitor.done(page);
});
