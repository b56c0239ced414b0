import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { binaries, freePort } from "./network.js";
import { setUp } from "./setup.js";

const { network, visitor } = setUp((network) => network.start());

test("a processor's page lists the versions on its external nodes", async (t) => {
  const cwd = join(network.folder, "app");
  mkdirSync(cwd);
  writeFileSync(join(cwd, "shop.py"), "from elasticcode import task\n\n@task\ndef order(number):\n    return number\n");
  network.cli("add", "join-token", "shop", "--processor", "shop");
  const page = await visitor.visit(`${network.url}/ui/code?name=shop`);
  await page.getByText("No version has arrived yet").waitFor();

  for (const release of ["v1", "v2"]) {
    const flags = ["--app=shop", "--processor=shop", "--cpus=1", `--release=${release}`, `--name=pod-${release}`, `--runtime=${network.folder}/run`, `--port=${await freePort()}`];
    const node = spawn(join(binaries, "node"), ["worker", ...flags], { cwd, stdio: ["ignore", "ignore", "inherit"] });
    const exited = once(node, "exit");
    t.after(() => (node.kill(), exited));
    await page.getByRole("row", { name: new RegExp(`^${release}~\\w{12} pod-${release} 0 0 current`) }).waitFor();
  }
  await page.getByRole("row", { name: /^v1~\w{12} pod-v1 0 0 old/ }).waitFor();
  assert.equal(await page.getByRole("button", { name: /^Roll out/ }).count(), 0);
  await visitor.done(page);
});
