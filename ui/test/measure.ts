import { statSync } from "node:fs";
import type { Page } from "playwright-core";

/** Cost is what a view takes of the browser and the network. */
export interface Cost {
  /** Bytes that came over the network, packed as they came. */
  bytes: number;
  /** Milliseconds of the main thread. */
  work: number;
  /** The longest time for which the page did not listen, in milliseconds. */
  longest: number;
}

/** Meter measures a page from the next address that it goes to. */
export class Meter {
  private bytes = 0;
  private before = { bytes: 0, work: 0 };

  private constructor(private readonly page: Page, private readonly work: () => Promise<number>) {}

  static async on(page: Page): Promise<Meter> {
    const session = await page.context().newCDPSession(page);
    const meter = new Meter(page, async () => {
      const { metrics } = await session.send("Performance.getMetrics");
      return 1000 * (metrics.find((m) => m.name === "TaskDuration")?.value ?? 0);
    });
    // Time of the processor: a machine that does much else does not make a page slow.
    await session.send("Performance.enable", { timeDomain: "threadTicks" });
    await session.send("Network.enable");
    // A worker's script does not finish loading in the page's session. It counts by its file, once: after that the browser has it.
    const [scripts, workers] = [new Set<string>(), new Set<string>()];
    session.on("Network.requestWillBeSent", ({ requestId, request }) => request.url.includes(".worker-") && scripts.add(requestId));
    session.on("Network.loadingFinished", ({ requestId, encodedDataLength }) => (meter.bytes += scripts.has(requestId) ? 0 : encodedDataLength));
    page.on("worker", (worker) => {
      if (!workers.has(worker.url())) meter.bytes += statSync(`${new URL(worker.url()).pathname.replace("/ui/", "dist/")}.gz`).size;
      workers.add(worker.url());
    });
    await page.addInitScript(() => {
      // What the worker of all tabs asks for counts, too: so the page asks by itself.
      delete (globalThis as { SharedWorker?: unknown }).SharedWorker;
      const seen = globalThis as unknown as { longest: number };
      seen.longest = 0;
      new PerformanceObserver((list) => list.getEntries().forEach((task) => (seen.longest = Math.max(seen.longest, task.duration)))).observe({ type: "longtask", buffered: true });
    });
    return meter;
  }

  /** cost is what it took since it was asked last. */
  async cost(): Promise<Cost> {
    const now = { bytes: this.bytes, work: await this.work() };
    const cost = { bytes: now.bytes - this.before.bytes, work: Math.round(now.work - this.before.work), longest: await this.page.evaluate(() => Math.round((globalThis as unknown as { longest: number }).longest)) };
    this.before = now;
    return cost;
  }
}
