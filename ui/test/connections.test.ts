import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { assertAccessible } from "./axe.js";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const { network, visitor } = setUp((network) => network.start(), "4");

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const status = (page: Page) => page.getByRole("dialog").getByRole("status");

test("an OAuth 2 connection is tested, corrected and tested again", async (t) => {
  const api = createServer(({ url, headers: { authorization = "" } }, response) => {
    if (url !== "/token") response.writeHead(authorization === "Bearer granted" ? 200 : 401).end();
    else if (authorization === `Basic ${btoa("shop:right-secret")}`) response.end('{"access_token": "granted"}');
    else response.writeHead(401).end("the secret wrong-secret is unknown");
  });
  t.after(() => api.close().closeAllConnections());
  await once(api.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  const page = await visitor.visit(`${network.url}/ui/connections?new=yes`);
  await page.getByLabel("Type").selectOption("HTTP API with OAuth 2");
  for (const [label, value] of Object.entries({ Name: "shop", "Base URL": `${url}/v1`, "Token URL": `${url}/token`, "Client ID": "shop", "Client secret": "wrong-secret" })) {
    await page.getByLabel(label, { exact: true }).fill(value);
  }
  await button(page, "Add connection").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  const row = page.getByRole("row", { name: /shop HTTP API with OAuth 2/ });
  await row.getByRole("button", { name: "Test" }).click();
  await status(page).getByText(/cannot get an OAuth 2 token: .*401.*the secret \*\*\* is unknown/).waitFor();
  await assertAccessible(page);
  await button(page, "Close").click();

  await row.getByRole("button", { name: "Edit…" }).click();
  await page.getByLabel("Client secret").fill("right-secret");
  await button(page, "Save").click();
  await row.getByRole("button", { name: "Test" }).click();
  await until("a worker has the new secret", async () => {
    await status(page).locator(".state").waitFor();
    if ((await status(page).textContent())?.includes("got an OAuth 2 token, and the server responded with 200 OK")) return true;
    await button(page, "Test again").click();
    return false;
  });
  await visitor.done(page);
});

test("a test adds a missing socket, and shows why a connection does not start", async () => {
  await network.call("Objects/Create", { object: { kind: "KIND_PROCESSOR", name: "bare", processor: { gitrepo: "builtin:sql" } } });
  const page = await visitor.visit(`${network.url}/ui/connections`);
  await page.getByRole("row", { name: /bare/ }).getByRole("button", { name: "Test" }).click();
  await button(page, "Add socket and test").click();
  await status(page).getByText(/does not start: .*the variable DSN is not set/s).waitFor();
  await visitor.done(page, /status of 404/);
});
