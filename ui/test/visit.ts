import assert from "node:assert/strict";
import { availableParallelism, loadavg } from "node:os";
import type { Browser, Page } from "playwright-core";

/** How long an answer may take that is to be there within some seconds: longer where much else is done. */
export const within = (seconds: number): number => seconds * 1000 * Math.max(1, (loadavg()[0] ?? 0) / availableParallelism());

/** Visitor opens views, each in a new profile, and keeps what the browser complained of. */
export class Visitor {
  readonly complaints: string[] = [];

  constructor(private readonly browser: Browser | Promise<Browser>) {}

  /** visit opens an address; without one, a page that has been nowhere yet. */
  async visit(url = "about:blank"): Promise<Page> {
    this.complaints.length = 0; // those of a test that failed
    const context = await (await this.browser).newContext({ viewport: { width: 1280, height: 900 } });
    context.setDefaultTimeout(30_000);
    const page = await context.newPage();
    context.on("weberror", (error) => this.complaints.push(error.error().message));
    context.on("console", (message) => message.type() === "error" && this.complaints.push(message.text()));
    await page.goto(url);
    return page;
  }

  /** done closes a view: a breach of the page's policy, an exception or a missing file fails the test. The browser also names each request that is refused: a test says which it expects. */
  async done(page: Page, expected?: RegExp): Promise<void> {
    await page.context().close();
    assert.deepEqual(this.complaints.splice(0).filter((text) => !expected?.test(text)), []);
  }
}

/** turnTo goes to a view as Back does, which is quicker than loading the page again. It passes an empty one, so that nothing of the view before is found. */
export async function turnTo(page: Page, path: string): Promise<void> {
  await page.locator("nav").first().waitFor();
  for (const to of ["nowhere", path]) await page.evaluate((to) => (history.pushState(null, "", `/ui/${to}`), dispatchEvent(new PopStateEvent("popstate"))), to);
}
