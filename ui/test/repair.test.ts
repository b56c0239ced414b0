import assert from "node:assert/strict";
import { test } from "node:test";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const { network, visitor } = setUp();

test("a function whose attempts keep failing is found, paused, retried and resumed", async () => {
  const socket = "office.letter";
  const calls = async () => (await network.call("Tasks/ListCalls", { socket, unfinished: true })).calls ?? [];
  network.cli("update", "socket", socket, "--retries", "9", "--retry-delay", "1h");
  await network.call("Tasks/SubmitBatch", { socket, data: ['["a"]', '["b"]', '["c"]'] });
  const page = await visitor.visit(`${network.url}/ui/`);
  await page.getByRole("link", { name: `Inspect: ${socket} is retrying` }).click();
  await page.getByRole("button", { name: "Pause function" }).click();
  await until("the socket is paused", async () => (await calls())[0]?.cause === "socket_paused");
  await page.getByRole("button", { name: "Retry…" }).click();
  await page.getByRole("button", { name: "Retry 3" }).click();
  await page.getByText("3 of 3 retried.").waitFor();
  await page.keyboard.press("Escape");
  assert.deepEqual((await calls()).map(({ state }) => state), ["queued", "queued", "queued"]);
  await page.getByText("3 attempts in a row have failed").waitFor();
  await page.getByRole("button", { name: "Resume function" }).click();
  await page.getByText("6 attempts in a row have failed").waitFor();
  await visitor.done(page);
});
