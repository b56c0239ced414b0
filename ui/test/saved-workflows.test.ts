import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { setUp } from "./setup.js";

const { network, visitor } = setUp(async (network) => void (await network.start()));

function save(name: string, workflow: object) {
  writeFileSync(join(network.folder, "tree.json"), JSON.stringify(workflow));
  network.cli("workflow", "save", join(network.folder, "tree.json"), "-n", name);
}

const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).last().click();

test("a second schedule keeps the first, and both are listed with their input", async () => {
  save("report", { pipeline: [{ value: "input" }], data: { region: "eu" } });
  const page = await visitor.visit(`${network.url}/ui/workflows/edit?name=report&view=triggers`);
  const input = page.getByLabel("Input, as JSON or text");
  for (const [cron, typed] of [["0 6 29 2 *", undefined], ["0 7 29 2 *", "plain text"]] as const) {
    await click(page, "Add a schedule…");
    assert.deepEqual(JSON.parse(await input.inputValue()), { region: "eu" });
    if (typed) await input.fill(typed);
    await page.getByLabel("Cron expression").fill(cron);
    await click(page, "Schedule");
    await page.getByRole("row", { name: cron }).waitFor();
  }
  await click(page, "Edit…");
  assert.equal(await input.inputValue(), '"plain text"');
  await input.fill("[1, 2]");
  await click(page, "Save");
  await input.waitFor({ state: "detached" });
  const { schedules = [] } = await network.call("Objects/ListSchedules", { socket: "report", named: true });
  assert.deepEqual(schedules.map((one) => JSON.parse(one.args ?? one.data ?? "")), [[{ region: "eu" }], [[1, 2]]]);
  await visitor.done(page);
});

test("a failed run links to its step, and a retry from start runs the correction", async () => {
  save("job", { pipeline: [{ value: "input" }, { value: "prev.missing" }] });
  const { id = "" } = await network.call("Tasks/Submit", { socket: "job", positional: ["2"] });
  await network.ended(id);
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  await page.getByRole("link", { name: "Edit the failed step" }).click();
  await page.getByRole("complementary").getByText("prev.missing").first().waitFor();

  save("job", { pipeline: [{ value: "run.started" }, { over: [1], map: { pipeline: [{ value: "1" }, { value: "run.started" }] } }, { value: "[input * 1.5, timestamp(prev[0]) == run.started]" }] });
  await page.goto(`${network.url}/ui/calls/${id}`);
  await click(page, "Retry from failure…");
  await page.getByText("The saved workflow has changed since.").waitFor();
  await click(page, "Cancel");
  await click(page, "Retry from start…");
  await page.getByText("as it is saved now").waitFor();
  await click(page, "Retry");
  await page.waitForURL((url) => !url.pathname.endsWith(id));
  assert.equal((await network.ended(new URL(page.url()).pathname.split("/").at(-1) ?? "")).result, "[3.0,true]");
  await visitor.done(page);
});
