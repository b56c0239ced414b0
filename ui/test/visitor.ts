import assert from "node:assert/strict";
import { availableParallelism, loadavg } from "node:os";
import type { Browser, Page } from "playwright-core";
import { open } from "./browser.js";
import { Profile } from "./profile.js";

/** within converts seconds to a timeout in milliseconds, scaled by the machine's load. */
export const within = (seconds: number): number => seconds * 1000 * Math.max(1, (loadavg()[0] ?? 0) / availableParallelism());

/** Visitor opens each view in a clean profile and records browser errors. It starts its browser on first use. */
export class Visitor {
  readonly errors: string[] = [];
  private browser: Promise<Browser> | undefined;
  /** The open pages. Each has its profile if later tests may reuse it. */
  private readonly pages = new Map<Page, Profile | undefined>();
  private readonly idle: Profile[] = [];

  constructor(private readonly flags: string[] = []) {}

  /** visit opens a URL, or a blank page by default. */
  async visit(url?: string): Promise<Page> {
    const profile = this.idle.pop() ?? (await this.newProfile());
    const page = this.begin(profile.page, profile);
    if (url) await page.goto(url);
    return page;
  }

  /** visitInNewProfile opens a blank page with empty caches. It is never reused, so a test may add scripts to it. */
  async visitInNewProfile(): Promise<Page> {
    return this.begin((await this.newProfile()).page);
  }

  /** visitWithoutWorker opens a blank page that polls without the shared worker. Playwright cannot see a shared worker's requests. */
  async visitWithoutWorker(): Promise<Page> {
    const page = await this.visitInNewProfile();
    await page.addInitScript("delete globalThis.SharedWorker");
    return page;
  }

  /**
   * done leaves a page and fails the test on a policy violation, an exception or a missing file. The browser
   * also logs rejected requests, so `expected` matches those that are allowed.
   */
  async done(page: Page, expected?: RegExp): Promise<void> {
    await page.unrouteAll({ behavior: "ignoreErrors" }); // a route's handler may still be running
    const profile = this.pages.get(page);
    if (profile && (await profile.reset())) this.idle.push(profile);
    else await page.context().close();
    this.pages.delete(page);
    assert.deepEqual(this.errors.splice(0).filter((text) => !expected?.test(text)), []);
  }

  /** closePages closes the pages that failed tests left open. */
  async closePages(): Promise<void> {
    for (const page of this.pages.keys()) await page.context().close();
    this.pages.clear();
  }

  async close(): Promise<void> {
    await (await this.browser)?.close();
  }

  private async newProfile(): Promise<Profile> {
    const profile = await Profile.create(await (this.browser ??= open(...this.flags)));
    profile.page.context().on("weberror", (error) => this.errors.push(error.error().message));
    profile.page.context().on("console", (message) => message.type() === "error" && this.errors.push(message.text()));
    return profile;
  }

  private begin(page: Page, reusable?: Profile): Page {
    this.errors.length = 0; // left over from a failed test
    this.pages.set(page, reusable);
    page.context().setDefaultTimeout(Math.min(within(30), 120_000));
    return page;
  }
}

/** rendered waits until the page has rendered the changes that it has received so far. */
export const rendered = (page: Page): Promise<unknown> => page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));

/** resize changes the size of the viewport, and waits until the page has been rendered for the new size. */
export async function resize(page: Page, width: number, height: number): Promise<void> {
  await page.setViewportSize({ width, height });
  await rendered(page);
}

/**
 * navigateTo navigates through the history API, which is faster than a reload. It visits an empty view first, so
 * that nothing from the previous view matches.
 */
export async function navigateTo(page: Page, path: string): Promise<void> {
  await page.getByRole("navigation", { name: "Breadcrumbs" }).waitFor();
  for (const to of ["nowhere", path]) await page.evaluate((to) => (history.pushState(null, "", `/ui/${to}`), dispatchEvent(new PopStateEvent("popstate"))), to);
}
