import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { violationsOf } from "./axe.js";
import { setUp } from "./setup.js";
import { navigateTo, resize } from "./visitor.js";

const { network, visitor } = setUp(undefined, "4");

/** squeezed returns the texts that wrap after every few letters, because their column is too narrow. */
const squeezed = (page: Page): Promise<string[]> =>
  page.evaluate(() =>
    [...document.querySelectorAll("main bdi")]
      .filter((text) => {
        const lines = new Set([...text.getClientRects()].map(({ top }) => top)).size;
        return lines > 2 && (text.textContent?.length ?? 0) / lines < 5;
      })
      .map((text) => text.textContent ?? ""),
  );

test("every view is accessible in light and dark mode, by keyboard, at 200% zoom and on a phone", async () => {
  network.billing();
  const failed = await network.run("office.letter", "[]");
  const printed = await network.run("shop.say", '["paper"]');
  await network.run("billing.Cart.add", '["ada", "tea"]');
  await network.call("Objects/Create", { object: { kind: "KIND_SECRET", name: "depot-key", enabled: true, secret: { value: "a value" } } });
  await network.call("Objects/Create", { object: { kind: "KIND_USER", name: "importer", enabled: true, user: { service: true, roles: ["viewer"] } } });
  await network.call("Access/AddToken", { user: "importer", description: "nightly import" });
  const { id: awaiting } = await network.call("Tasks/Submit", { workflow: '{"name": "refund", "pipeline": [{"event": "approved"}]}', data: '{"order": 4711}' });
  writeFileSync(join(network.folder, "bill.json"), '{"pipeline": [{"map": "billing.charge", "with": {"customer": "item", "amount": "1"}, "over": "[\'ada\']"}, {"switch": [{"if": "false", "then": {"event": "ok"}}], "or_else": "shop.say"}]}');
  network.cli("workflow", "save", join(network.folder, "bill.json"), "-n", "bill");
  await network.run("bill", "[1]");
  const found: string[] = [];
  const page = await visitor.visit(`${network.url}/ui/`);
  const views = {
    "": ".function-name", "flows?at=shop.say": ".box", "flows?as=table": "tbody tr", "flows?mode=edit": ".box", workflows: "tbody tr", runs: "tbody tr", "runs?text=sign": "tbody tr", [`calls/${failed.id}`]: "a.chip",
    failures: "tbody tr", "code?name=depot&fn=parcel": ".long", queues: "tbody tr", schedules: "tbody tr", sinks: ".empty", sources: ".empty", nodes: ".legend a", "audit-log?kind=queue": "tbody tr",
    functions: ".sparkline", "functions?name=office.letter": ".plot", "functions?name=billing.charge&tab=triggers&run=yes": ".field", approvals: "tbody tr", [`calls/${awaiting}?row=part-0`]: ".bar.waiting", [`calls/${printed.id}?pane=log`]: ".log",
    "actors?class=billing.Cart": "tbody tr", "actors?class=billing.Cart&id=ada": ".long", "query?sql=select name, queue from socket": "tbody tr", users: "tbody tr", "users?new=yes": "fieldset label", secrets: "tbody tr",
    connections: ".empty", actors: ".classes .card", write: ".writing", deploy: ".command", "workflows/edit": ".gap.vacant", nowhere: ".empty", "schedules?new=yes": "dialog input",
    "connections?new=yes": "dialog select", "workflows/edit?name=bill&view=yaml": "textarea", "workflows/edit?name=bill": ".graph .terse",
  };
  await page.locator(".live").waitFor();
  await page.getByRole("button", { name: "All pages" }).click();
  const sidebar = await page.getByRole("navigation", { name: "Views", exact: true }).locator(".entries a").evaluateAll((links) => links.map((link) => link.getAttribute("href")));
  assert.ok(sidebar.length > 0);
  assert.deepEqual(sidebar.filter((to) => !Object.keys(views).some((path) => `/ui/${path.split("?")[0]}` === to)), [], "pages that this test does not visit");
  for (const [path, filled] of Object.entries(views)) {
    const report = (faults: string[]) => found.push(...faults.map((fault) => `/ui/${path}: ${fault}`));
    await resize(page, 1440, 900);
    await navigateTo(page, path);
    await page.locator(filled).first().waitFor().catch(() => report([`${filled} did not appear`]));
    if (path === "workflows/edit?name=bill") await page.locator(".step-card").first().click().then(() => page.getByText('= "ada"').waitFor());
    report(await violationsOf(page));
    const skipped = await page.evaluate(() =>
      [...document.querySelectorAll<HTMLElement>("a, button, input, select, summary, .react-flow__node-socket")].filter((e) => e.checkVisibility() && (e.tabIndex < 0 || getComputedStyle(e).visibility === "hidden")).map((e) => e.outerHTML),
    );
    report(skipped.map((html) => `Tab skips ${html.slice(0, 160)}`));
    // 640 px is the viewport at 200% zoom, 720 px is the narrowest layout with a sidebar, and 390 px is a phone.
    for (const width of [1440, 720, 640, 390]) {
      if (width !== 1440) await resize(page, width, width === 640 ? 450 : 844);
      if ((await page.evaluate(() => document.documentElement.scrollWidth)) > width) report([`scrolls sideways at ${width} px`]);
      report((await squeezed(page)).map((text) => `"${text}" is squeezed at ${width} px`));
    }
    report((await violationsOf(page)).map((fault) => `on a phone: ${fault}`));
  }
  await resize(page, 1440, 900);
  await page.keyboard.press("Control+k");
  await page.getByRole("dialog").getByRole("option").first().waitFor();
  found.push(...(await violationsOf(page)).map((fault) => `the palette: ${fault}`));
  await visitor.done(page);
  assert.deepEqual(found, []);
});

test("reduced motion disables animations and keeps the placeholder rows visible", async () => {
  const page = await visitor.visit();
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.route("**/assets/index-*.js", (route) => route.fulfill({ contentType: "text/javascript", body: "" })); // keep the page in its loading state
  await page.goto(`${network.url}/ui/`);
  assert.deepEqual(await page.locator(".coming").evaluate((rows) => [getComputedStyle(rows).opacity, document.getAnimations().length]), ["1", 0]);
  await visitor.done(page);
});
