// Takes the screenshots for docs/guides/web-ui.md. The charts show real calls, so this takes 15 minutes. MINUTES=1 is
// quicker, and leaves the charts almost empty. ONLY=editor,call selects pictures by name.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { open } from "./browser.js";
import { Network, until } from "./network.js";

/** A saga whose second step is slow. It fails if a city has no cars. */
const trips = `import random, time
from elasticcode import durable, step

def _reserve(what, city):
    time.sleep({"flight": 0.08, "hotel": 0.45, "car": 0.05}[what] * random.uniform(0.7, 1.4))
    if what == "car" and city == "Venice":
        raise LookupError(f"no car is available in {city}")
    return what

@durable
async def book(city: str):
    booked = []
    try:
        for what in "flight", "hotel", "car":
            booked.append(await step(f"book {what}", lambda: _reserve(what, city)))
    except LookupError:
        for what in reversed(booked):
            await step(f"cancel {what}", lambda: time.sleep(0.06))
        raise
    return booked
`;

const book = (city: string, customer: string) => network.call("Tasks/Run", { socket: "trips.book", data: JSON.stringify([city]), tags: [`customer=${customer}`], timeout: "120000" });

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
      network.commit({ trips, depot, billing: `${readFileSync(`${network.folder}/repo/billing.py`, "utf8")}\n# Refunds are charged too.\n` }, "Charge refunds");
      await network.call("Objects/Control", { processor: "billing", action: "restart" });
    }
    const send = (socket: string, count: number, data: (i: number) => unknown[]) => network.call("Tasks/SubmitBatch", { socket, data: Array.from({ length: count }, (_, i) => JSON.stringify(data(i))) });
    await send("billing.Cart.add", n + 12, (i) => [`cus_${2200 + (i % 9)}`, "tea"]);
    await send("billing.charge", n, (i) => [`cus_${2200 + i}`, (broken && i % 4 === 0 ? -1 : 1) * (1200 + ((i * 7) % (broken ? 39 : 14 + (minute % 4))))]);
    await send("office.report", 8 + (minute % 5), (i) => [i]);
    for (let i = 0; i < 3 + (minute % 4); i++) await book(minute % 5 === 3 && i === 0 ? "Venice" : "Oslo", `${2200 + i}`);
    if (minute < minutes - 1) await setTimeout(60_000 - (Date.now() % 60_000) + 500);
  }
}

const folder = "../docs/pictures";
const network = new Network("6");
try {
  await network.start();
  await network.fill();
  network.billing();
  network.commit({ trips }, "Book trips");
  network.cli("spawn", "-g", network.repo, "-m", "trips");
  await network.run("office.letter", '["the stamp is lost"]');
  await network.run("shop.say", '["paper"]');
  const { awaiting } = await network.workflows(release);
  network.commit({ trips, depot }, "Weigh each parcel");
  await network.call("Objects/Control", { processor: "depot", action: "restart" });
  await history(Number(process.env.MINUTES ?? 15));
  await network.causeBackpressure(24);
  await book("Lisbon", "2203");
  await network.run("billing.Cart.add", '["cus_2207", "tea"]');
  const failed = await book("Venice", "2207");
  await network.run("billing.charge", '["cus_2201", 4800]');
  await book("Oslo", "2201");
  mkdirSync(folder, { recursive: true });
  const browser = await open();
  try {
    for (const [name, path, colorScheme, seen] of [
      ["flow", "flows?flow=depot.parcel", "light", "backpressure"],
      ["overview", "?range=15m", "light", "failed to start"],
      ["function", "functions?name=trips.book&range=15m", "light", "by total time"],
      ["runs", "runs", "light", "no car is available"],
      ["call", `calls/${failed.id}`, "dark", "cancel flight"],
      ["workflow", `calls/${awaiting}`, "light", "Review…"],
      ["editor", "workflows/edit?name=release", "light", "Open run"],
      ["code", "code?name=depot&compare=yes", "dark", "scales.weigh"],
    ] as const) {
      if (process.env.ONLY && !process.env.ONLY.split(",").includes(name)) continue;
      const page = await browser.newPage({ viewport: { width: 1440, height: ["overview", "editor", "function"].includes(name) ? 1040 : name === "code" ? 900 : name === "runs" || name === "call" ? 640 : 780 }, colorScheme });
      page.setDefaultTimeout(120_000);
      await page.goto(`${network.url}/ui/${path}`);
      await page.getByText(seen).first().waitFor();
      await page.locator(".live").waitFor();
      if (name === "overview") await page.locator(".function-name .health-badge").first().waitFor();
      if (name === "call") await page.getByRole("region", { name: "Selected step" }).getByText("Traceback").waitFor();
      if (name === "editor") await page.locator(".step-card").last().click().then(() => page.getByText("Preview, with").waitFor());
      await page.getByRole("link", { name: "Actors" }).waitFor(); // the sidebar is complete
      await page.screenshot({ path: `${folder}/${name}.png`, animations: "disabled" });
      await page.close();
    }
  } finally {
    await browser.close();
  }
} finally {
  await network.remove();
}
