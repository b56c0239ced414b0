import assert from "node:assert/strict";
import { test } from "node:test";
import { setUp } from "./setup.js";

const { network, visitor } = setUp((network) => network.start());

test("the UI shows the backup's progress, and warns when it lags", async () => {
  const page = await visitor.visitWithoutWorker();
  const info = await network.call("Objects/GetNetwork", {});
  let backup: object = { to: "s3:///bucket/flow", state: "current", position: "1700000000000000", lag: "2000" };
  await page.route("**/flow.v1.Objects/GetNetwork", (route) => route.fulfill({ json: { ...info, backup } }));
  await page.goto(`${network.url}/ui/nodes`);
  await page.getByRole("row", { name: /s3:\/\/\/bucket\/flow.*2 s.*current/ }).waitFor();
  assert.equal(await page.locator(".trouble").count(), 0);
  backup = { ...backup, state: "failing", lag: "360000", problem: "the request to the bucket failed" };
  await page.locator(".trouble", { hasText: "The backup is 6 min behind" }).waitFor();
  await page.getByText("the request to the bucket failed").waitFor();
  await visitor.done(page);
});
