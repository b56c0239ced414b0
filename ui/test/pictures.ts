// Takes the screenshots for docs/guides/web-ui.md. The charts show real calls, so this takes 15 minutes. MINUTES=1 is
// quicker, and leaves the charts almost empty. ONLY=editor,call selects pictures by name.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import type { Page } from "playwright-core";
import { open } from "./browser.js";
import { Network, until } from "./network.js";

/** draft connects a socket's result to a new socket. */
async function draft(page: Page): Promise<void> {
  for (const name of ["shop", "say"]) await page.getByRole("button", { name, exact: true }).click();
  await page.locator(".box.new").waitFor();
  await page.locator(".box", { hasText: "shop.stock" }).click();
  await page.getByLabel("Connect output of shop.stock to").selectOption("shop.say-2: text");
  for (const name of ["Add plug", "Close"]) await page.getByRole("button", { name }).click();
  await page.locator(".box.new").hover(); // wait until the graph stops moving
}

/** charge runs a function from its form. */
async function charge(page: Page): Promise<void> {
  await page.getByLabel("customer").fill("cus_2207");
  await page.getByLabel("amount").fill("48050");
  await page.getByRole("button", { name: "Run", exact: true }).click();
  await page.locator(".outcome .data-view").waitFor();
  await page.getByRole("row", { name: /finished .*48050/ }).waitFor();
}

/** release saves a workflow with a map, a switch and an approval, and runs it to the end. */
async function release(): Promise<void> {
  const pipeline = [
    { name: "clips", run: "media.clips", with: { film: "input.film" } },
    { name: "encoded", map: "media.encode", concurrency: 2 },
    { switch: [{ if: "size(steps.encoded) > 5", then: { event: "reviewed", title: "Review a long film" } }] },
    { name: "publish", run: "media.publish", with: { parts: '{"film": input.film,\n "clips": steps.encoded.map(c, c.clip)}' } },
  ];
  writeFileSync(`${network.folder}/release.json`, JSON.stringify({ pipeline }));
  network.cli("workflow", "save", `${network.folder}/release.json`, "-n", "release");
  const { id } = await network.call("Tasks/Submit", { socket: "release", data: '[{"film": "alps"}]' });
  await until("the release awaits approval", async () => !!(await network.call("Tasks/GetCall", { id, inner: true })).awaits);
  await setTimeout(4000); // long enough to be folded
  await network.call("Workflows/Answer", { id, event: "reviewed" });
  await network.call("Tasks/Result", { id, timeout: "120000" });
}

/** A version of the depot module that fails to start. */
const depot = 'import scales\n\ndef parcel(bill):\n    """Packs for ten minutes."""\n    return scales.weigh(bill)\n';

/** history sends a few dozen calls each minute. Charges start to fail after a deployment near the end. */
async function history(minutes: number): Promise<void> {
  for (let minute = 0; minute < minutes; minute++) {
    const n = Math.round(24 + 10 * Math.sin(minute / 2.5) + (minute % 3));
    const broken = minute >= minutes - 4;
    if (minute === minutes - 4) {
      network.commit({ depot, billing: `${readFileSync(`${network.folder}/repo/billing.py`, "utf8")}\n# Refunds are charged too.\n` }, "Charge refunds");
      await network.call("Objects/Control", { processor: "billing", action: "restart" });
    }
    const send = (socket: string, count: number, data: (i: number) => unknown[]) => network.call("Tasks/SubmitBatch", { socket, data: Array.from({ length: count }, (_, i) => JSON.stringify(data(i))) });
    await send("billing.Cart.add", n + 12, (i) => [`cus_${2200 + (i % 9)}`, "tea"]);
    await send("billing.charge", n, (i) => [`cus_${2200 + i}`, (broken && i % 4 === 0 ? -1 : 1) * (1200 + ((i * 7) % (broken ? 39 : 14 + (minute % 4))))]);
    await send("office.report", 8 + (minute % 5), (i) => [i]);
    if (minute < minutes - 1) await setTimeout(60_000 - (Date.now() % 60_000) + 500);
  }
}

const folder = "../docs/pictures";
const network = new Network("6");
try {
  await network.start();
  await network.fill();
  network.billing();
  network.cli("update", "socket", "office.letter", "--retries", "2", "--retrydelay", "200ms");
  const failed = await network.run("office.letter", '["the stamp is lost"]');
  await network.run("shop.say", '["paper"]');
  const { awaiting } = await network.workflows(release);
  network.commit({ depot }, "Weigh each parcel");
  await network.call("Objects/Control", { processor: "depot", action: "restart" });
  await history(Number(process.env.MINUTES ?? 15));
  await network.causeBackpressure(24);
  mkdirSync(folder, { recursive: true });
  const browser = await open();
  try {
    for (const [name, path, colorScheme, seen] of [
      ["flow", "flows?flow=depot.parcel", "light", "backpressure"],
      ["overview", "?range=15m", "light", "failed to start"],
      ["function", "functions?name=billing.charge&range=15m&run=yes", "light", "Recent runs"],
      ["call", `calls/${failed.id}`, "dark", "Traceback"],
      ["workflow", `calls/${awaiting}`, "light", "Review…"],
      ["editor", "workflows/edit?name=release", "light", "Open run"],
      ["designer", "flows?mode=edit&flow=depot.parcel", "light", "No changes yet"],
      ["code", "code?name=depot&compare=yes", "dark", "scales.weigh"],
    ] as const) {
      if (process.env.ONLY && !process.env.ONLY.split(",").includes(name)) continue;
      const page = await browser.newPage({ viewport: { width: 1440, height: name === "overview" || name === "editor" ? 1040 : name === "function" || name === "code" ? 900 : 780 }, colorScheme });
      page.setDefaultTimeout(120_000);
      await page.goto(`${network.url}/ui/${path}`);
      await page.getByText(seen).first().waitFor();
      await page.locator(".live").waitFor();
      if (name === "overview") await page.locator(".function-name .health-badge").first().waitFor();
      if (name === "function") await charge(page);
      if (name === "call") await page.locator("a.chip").waitFor();
      if (name === "editor") await page.locator(".step-card").last().click().then(() => page.getByText("Preview, with").waitFor());
      if (name === "designer") await draft(page);
      await page.screenshot({ path: `${folder}/${name}.png`, animations: "disabled" });
      await page.close();
    }
  } finally {
    await browser.close();
  }
} finally {
  await network.remove();
}
