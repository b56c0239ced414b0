import type { Browser, CDPSession, Page } from "playwright-core";
import { until } from "./network.js";

const viewport = { width: 1280, height: 900 };

/** noonZone returns a time zone in which it is now about noon. Pages count failures since midnight, and add the date to times of other days. */
function noonZone(): string {
  const behind = new Date().getUTCHours() - 12; // Etc/GMT+1 is one hour behind UTC
  return `Etc/GMT${behind < 0 ? "" : "+"}${behind}`;
}

/**
 * Profile is a browser profile with one tab, which tests use in turn. A new tab must start a renderer and compile
 * every script again, which doubles the cost of loading a page.
 */
export class Profile {
  /** The origins that may have stored data since the last reset. */
  private readonly origins = new Set<string>();

  private constructor(readonly page: Page, private readonly session: CDPSession) {
    page.context().on("framenavigated", (frame) => frame.url().startsWith("http") && this.origins.add(new URL(frame.url()).origin));
  }

  static async create(browser: Browser): Promise<Profile> {
    const context = await browser.newContext({ viewport, timezoneId: noonZone() });
    const page = await context.newPage();
    return new Profile(page, await context.newCDPSession(page));
  }

  /** reset removes everything that a test left behind except the caches, and reports whether it could. */
  async reset(): Promise<boolean> {
    const { page, session } = this;
    if (this.origins.size !== 1 || !page.url().startsWith("http")) return false;
    for (const other of page.context().pages()) if (other !== page) await other.close();
    page.removeAllListeners("request").removeAllListeners("response");
    await session.send("Runtime.evaluate", { expression: 'addEventListener("pagehide", () => (localStorage.clear(), sessionStorage.clear()))' });
    await page.goto("about:blank");
    this.origins.clear();
    await Promise.all([
      page.setViewportSize(viewport),
      page.emulateMedia({ colorScheme: "light", reducedMotion: "no-preference" }),
      page.mouse.move(-1, -1),
      page.context().clearCookies(),
      page.context().clearPermissions(),
      session.send("Page.resetNavigationHistory"),
      this.workerExited(),
    ]);
    return true;
  }

  /** workerExited waits for the shared worker to exit, because it holds the login and the latest responses. */
  private async workerExited(): Promise<void> {
    const { targetInfo: tab } = await this.session.send("Target.getTargetInfo");
    await until("the shared worker has exited", async () => {
      const { targetInfos } = await this.session.send("Target.getTargets");
      return !targetInfos.some(({ type, browserContextId }) => type === "shared_worker" && browserContextId === tab.browserContextId);
    });
  }
}
