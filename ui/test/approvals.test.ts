import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { assertAccessible } from "./axe.js";
import { setUp } from "./setup.js";

const { network, visitor } = setUp((network) => network.start());

function save(name: string, pipeline: unknown[]): void {
  writeFileSync(`${network.folder}/${name}.json`, JSON.stringify({ pipeline }));
  network.cli("workflow", "save", `${network.folder}/${name}.json`, "-n", name);
}

/** request starts a saved workflow whose approval has a title, and returns the call's ID. */
async function request(name: string, title: string): Promise<string> {
  save(name, [{ event: "release", title }]);
  return (await network.call("Tasks/Submit", { socket: name, data: "[4711]" })).id ?? "";
}

test("the Overview's headline agrees with the list below it", async () => {
  save("idle", [{ sleep: 0 }]); // an empty network has no Overview
  const page = await visitor.visit(`${network.url}/ui/`);
  const headline = (name: string) => page.getByRole("heading", { name, level: 1, exact: true }).waitFor();
  await headline("Nothing needs attention");
  // A failed workflow is not a failing function.
  const { id = "" } = await network.call("Tasks/Submit", { workflow: '{"name": "intake", "event": "ok"}' });
  await page.locator(".attention").getByText("intake awaits approval").waitFor();
  await headline("1 item needs attention");
  await network.call("Workflows/Answer", { id, event: "ok", refuse: true });
  await page.locator(".attention").getByText("intake: 1 failure today").waitFor();
  await headline("1 item needs attention");
  await assertAccessible(page);
  await visitor.done(page);
});

test("the inbox shows an approval's title as text", async () => {
  await request("payout", "Release <b>payout</b>?");
  const page = await visitor.visit(`${network.url}/ui/approvals`);
  await page.getByRole("cell", { name: "Release <b>payout</b>? release", exact: true }).waitFor();
  await visitor.done(page);
});

test("a run's banner names its approval, also in a nested workflow, and has the button", async () => {
  save("audit", [{ sleep: 0 }, { event: "release", title: "Confirm the audit" }]);
  save("transfer", [{ event: "release", title: "Release the payout" }, "audit"]);
  const { id = "" } = await network.call("Tasks/Submit", { socket: "transfer", data: "[4711]" });
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  const banner = page.getByRole("status", { name: "Current status" });
  await banner.getByText("Release the payout").waitFor();
  await assertAccessible(page);
  for (const title of ["Release the payout", "Confirm the audit"]) {
    await banner.getByText(`Waiting for approval: ${title}`).waitFor();
    assert.doesNotMatch(await banner.innerText(), /[0-9a-f]{8}-/, "the banner shows no ID");
    await banner.getByRole("button", { name: "Review…" }).click();
    await page.getByRole("dialog", { name: title }).getByRole("button", { name: "Approve", exact: true }).click();
  }
  await page.getByRole("row", { name: /^workflow transfer finished/ }).waitFor();
  assert.equal(await banner.count(), 0);
  await visitor.done(page);
});

test("on a phone, a run's approval is in a bar above the bottom bar until it is decided", async () => {
  const id = await request("refund", "Refund the order?");
  const page = await visitor.visit();
  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto(`${network.url}/ui/calls/${id}`);
  const bar = page.getByRole("status", { name: "Current status" });
  await bar.getByText("Refund the order?").waitFor();
  const { y = 0, height = 0 } = (await bar.boundingBox()) ?? {};
  assert.equal(Math.round(y + height), (await page.getByRole("navigation", { name: "Frequent views" }).boundingBox())?.y);
  await bar.getByRole("button", { name: "Review…" }).click();
  await page.getByRole("button", { name: "Approve", exact: true }).click();
  await bar.waitFor({ state: "detached" });
  assert.equal((await network.call("Tasks/Result", { id, timeout: "60000" })).state, "finished");
  await visitor.done(page);
});
