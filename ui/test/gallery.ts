// Takes screenshots of every view and dialog for UI developers: full and empty networks, light and dark themes,
// and two sizes. Arguments: a folder, a pattern for view names, and a pattern for variants such as 1440-light.
import { mkdirSync } from "node:fs";
import type { Page } from "playwright-core";
import { open } from "./browser.js";
import { Network } from "./network.js";
import { showcase } from "./showcase.js";

const [folder = "../bin/gallery", only = "", looks = ""] = process.argv.slice(2);
mkdirSync(folder, { recursive: true });

type Step = (page: Page) => Promise<unknown>;
const click = (name: string): Step => (page) => page.getByRole("button", { name, exact: true }).first().click();
const fill = (label: string, text: string): Step => (page) => page.getByLabel(label).first().fill(text);
const seen = (what: string, hasText: string): Step => (page) => page.locator(what, { hasText }).first().waitFor({ state: "attached" });
const press = (key: string): Step => (page) => page.keyboard.press(key);
const unlessPhone = (step: Step): Step => async (page) => page.viewportSize()?.width !== 390 && step(page);

type Views = Record<string, [path: string, ...Step[]]>;

async function shootAt(network: Network, prefix: string, views: Views, width: number, height: number) {
  const schemes = (["light", "dark"] as const).filter((scheme) => `${width}-${scheme}`.match(looks));
  const page = await browser.newPage({ viewport: { width, height } });
  for (const [view, [path, ...steps]] of Object.entries(views)) {
    if (!(prefix + view).match(only) || schemes.length === 0) continue;
    await page.goto(`${network.url}/ui/${path}`);
    await page.locator(".health b, .login").waitFor();
    await page.locator(".coming, .to-come").first().waitFor({ state: "detached" });
    for (const step of steps) await step(page);
    await page.waitForTimeout(800); // wait for secondary requests
    for (const colorScheme of schemes) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${folder}/${prefix}${view}-${width}-${colorScheme}.png`, animations: "disabled" });
    }
    await page.evaluate(() => localStorage.clear());
  }
  await page.close();
}

const shoot = (network: Network, prefix: string, views: Views) => Promise.all([shootAt(network, prefix, views, 1440, 900), shootAt(network, prefix, views, 390, 844)]);

const paths = ["", "functions", "workflows", "flows", "schedules", "connections", "sources", "code", "runs", "failures", "approvals", "queues", "actors", "query", "nodes", "users", "secrets", "sinks", "audit-log", "write", "deploy"];
const plain = Object.fromEntries(paths.map((path): [string, [string]] => [path || "overview", [path]]));
const browser = await open();
const [full, empty, beta, gamma] = [new Network("4"), new Network(), new Network(), new Network()];
try {
  await showcase(full);
  const call = async (request: object) => `calls/${(await full.call("Tasks/ListCalls", { ...request, rows: 1 })).calls?.[0]?.id}`;
  const failed = await call({ socket: "office.letter" });
  await shoot(full, "", {
    ...plain, metrics: ["functions?name=office.letter"], form: ["functions?name=billing.charge&run=yes"], actor: ["actors?class=billing.Cart&id=ada"], decide: ["approvals", click("Review…")], table: ["flows?as=table"], at: ["flows?flow=shop.bill&at=shop.bill"], edit: ["flows?mode=edit&flow=shop.bill", click("depot"), click("parcel")],
    review: ["flows?mode=edit", click("depot"), click("parcel"), click("Review and apply…")], yaml: ["flows?mode=edit", click("YAML…")],
    search: ["runs?text=sign"], nomatch: ["runs?state=failed&socket=shop.order"], group: ["failures?socket=office.letter"], redrive: ["failures", click("Retry…")],
    failedcall: [failed], twocalls: [`${failed}?tab=compare`], waitingcall: [`${await call({ socket: "depot.parcel" })}?tab=run`],
    repository: ["deploy", fill("Repository", full.repo), fill("Modules", "media, billing"), click("List functions"), seen("h2", "Found")], private: ["deploy", fill("Repository", "https://git.example/shop")],
    editor: ["workflows/edit", unlessPhone(click("Switch")), unlessPhone(click("Approval"))], connection: ["connections?new=yes"], approval: [await call({ awaiting: true })], brokenflow: [await call({ workflows: true, states: ["failed"] })],
    compare: ["code?name=depot&compare=yes"], function: ["code?name=office&fn=sign"], writing: ["code?name=office&fn=sign", click("Edit")], patch: ["code?name=office&fn=sign", click("Export as patch…")],
    publish: ["queues?name=news", click("Publish…"), fill("Routing key", "eu.new")], schedule: ["schedules", click("Schedule a socket…"), fill("Cron expression", "30 2 1 */3 *"), fill("Time zone", "Europe/Berlin")],
    log: [`${await call({ socket: "shop.say" })}?tab=log`], send: [failed, click("Retry…")], correct: ["failures", click("Edit group…")],
    sure: ["nodes", click("Drain…")], keys: ["", press("?")], commands: ["runs", press("Control+k")], find: ["", press("/"), fill("Name, ID or command", "shop")],
  });
  let stopped: Promise<void> | undefined;
  let there = 0;
  const stop: Step = async () => void (++there === (looks ? 1 : 2) && (stopped = full.stop())); // once the page has loaded at both widths
  await shoot(full, "", { unanswered: ["", seen(".rates b", "/s"), stop, seen(".topbar + .aged", "Connection lost")] });
  await (stopped ?? full.stop());
  await empty.start();
  await shoot(empty, "empty-", { ...plain, edit: ["flows?mode=edit"], nowhere: ["nowhere"] });
  await empty.fill();
  const { invite = "" } = await empty.call("Access/Invite", {});
  await Promise.all([beta.start("--name", "beta", "--join", invite), gamma.start("--name", "gamma", "--join", invite)]);
  await shoot(empty, "", { threenodes: ["nodes", seen(".health", "1 can fail")] });
  await Promise.all([beta.stop("SIGKILL"), gamma.stop("SIGKILL")]);
  await shoot(empty, "", { nomajority: ["nodes", seen(".trouble", "Cannot reach beta, gamma")] });
  await empty.stop("SIGKILL");
  await full.start("--local-trust=false");
  await shoot(full, "", { login: [""] });
} finally {
  await Promise.all([browser.close(), ...[full, empty, beta, gamma].map((network) => network.remove())]);
}
