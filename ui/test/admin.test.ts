import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { until } from "./network.js";
import { setUp } from "./setup.js";

// The node trusts the local user, so the browser is an admin without a login.
const { network, visitor } = setUp((network) => network.start("--access", "closed"));

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });

async function create(kind: string): Promise<Page> {
  const page = await visitor.visit(`${network.url}/ui/`);
  await button(page, "New").click();
  await page.getByRole("link", { name: kind, exact: true }).click();
  await page.getByRole("dialog").waitFor();
  return page;
}

test("a user is added, gets a token that is shown once, and is deleted", async () => {
  const page = await create("User");
  await page.getByLabel("Name", { exact: true }).fill("ann");
  await page.getByLabel("Password").fill("correct horse");
  await page.getByLabel("viewer").check();
  await button(page, "Add user").click();
  const ann = page.getByRole("row", { name: /^ann / });
  await ann.getByRole("button", { name: "Edit…" }).click();
  await page.getByLabel("operator").check();
  await button(page, "Save").click();
  await ann.getByText("operator, viewer").waitFor();
  await ann.getByRole("button", { name: "Set password…" }).click();
  await page.getByLabel("New password").fill("battery staple");
  await button(page, "Set password").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal((await network.call("Access/Login", { user: "ann", password: "battery staple" })).user, "ann");

  await button(page, "Create token…").click();
  await page.getByRole("combobox", { name: "User" }).selectOption("ann");
  await page.getByLabel("Description").fill("nightly import");
  await button(page, "Create token").click();
  const token = (await page.getByRole("dialog", { name: "Token created" }).locator("code").textContent()) ?? "";
  const status = async () => (await fetch(`${network.url}/flow.v1.Access/WhoAmI`, { method: "POST", headers: { "Content-Type": "application/json", Authorization: `Bearer ${token}` }, body: "{}" })).status;
  assert.equal(await status(), 200);
  await button(page, "Done").click();
  await page.getByRole("row", { name: /ann nightly import/ }).getByRole("button", { name: "Revoke…" }).click();
  assert.equal(await page.getByText(token).count(), 0);
  await button(page, "Revoke token").click();
  await until("the token is rejected", async () => (await status()) === 401);

  await ann.getByRole("button", { name: "Delete…" }).click();
  await button(page, "Delete user").click();
  await ann.waitFor({ state: "detached" });
  await visitor.done(page);
});

test("a secret is added, rotated and deleted, and its value is never shown", async () => {
  const version = async () => (await network.call("Objects/Get", { kind: "KIND_SECRET", name: "db" })).object?.version;
  const page = await create("Secret");
  await page.getByLabel("Name", { exact: true }).fill("db");
  await page.getByRole("textbox", { name: "Value" }).fill("first value");
  await button(page, "Add secret").click();
  await button(page, "Rotate…").click();
  const before = await version();
  await page.getByLabel("New value").fill("second value");
  await button(page, "Rotate").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.notEqual(await version(), before);
  assert.doesNotMatch(await page.content(), /(first|second) value/);
  await button(page, "Delete…").click();
  await button(page, "Delete secret").click();
  await page.getByText("No secrets yet").waitFor();
  await visitor.done(page);
});

test("a sink is added, edited and deleted, and a wrong destination is explained", async () => {
  const page = await create("Sink");
  await page.getByLabel("Name", { exact: true }).fill("archive");
  const destination = page.getByRole("textbox", { name: /^Destination/ });
  await destination.fill("carrier-pigeon");
  await button(page, "Add sink").click();
  await page.getByRole("dialog").getByRole("alert").waitFor();
  await destination.fill(`${network.folder}/results`);
  await button(page, "Add sink").click();
  await button(page, "Edit…").click();
  await page.getByLabel("Sockets to export").fill("shop.*, office.*");
  await button(page, "Save").click();
  await page.locator("dd", { hasText: "office.*" }).waitFor();
  assert.deepEqual((await network.call("Objects/Get", { kind: "KIND_SINK", name: "archive" })).object?.sink?.sockets?.toSorted(), ["office.*", "shop.*"]);
  await button(page, "Delete…").click();
  await button(page, "Delete sink").click();
  await page.getByText("No sinks yet").waitFor();
  await visitor.done(page, /status of 400/);
});

test("a source is added, explains why it fails, is drawn in the graph, and is deleted", async () => {
  // The connection has no URL, so the source contacts nothing.
  await network.call("Objects/Create", { object: { kind: "KIND_PROCESSOR", name: "events", enabled: true, processor: { gitrepo: "builtin:kafka" } } });
  await network.call("Objects/Create", { object: { kind: "KIND_QUEUE", name: "events", enabled: true, queue: { qtype: "direct" } } });
  await network.call("Objects/Create", { object: { kind: "KIND_SOCKET", name: "events.publish", enabled: true, socket: { processor: "events", queue: "events", function: "publish" } } });
  const page = await create("Source");
  await page.getByLabel("Name", { exact: true }).fill("orders");
  await page.getByLabel("Connection and topic").fill("events/orders");
  await page.getByLabel("Socket to call").fill("events.publish");
  await button(page, "Add source").click();
  await page.getByText("the variable URL is not set").waitFor();
  await page.locator(".state", { hasText: "failing" }).waitFor();
  await button(page, "Pause").click();
  await button(page, "Resume").click();
  await button(page, "Pause").waitFor();
  await button(page, "All pages").click();
  await page.getByRole("link", { name: "Flows", exact: true }).click();
  await page.getByRole("link", { name: "orders source, failing" }).click();
  await button(page, "Delete…").click();
  await button(page, "Delete source").click();
  await page.getByText("No sources yet").waitFor();
  await visitor.done(page);
});
