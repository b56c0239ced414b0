import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type Axe from "axe-core";
import type { Page } from "playwright-core";
import { resize } from "./visitor.js";

declare const axe: typeof Axe; // a global of the page

/**
 * violationsOf runs axe in the page's theme. It then switches to the other theme, in which only colors differ.
 * It disables animations, because text has less contrast while it fades in.
 */
export async function violationsOf(page: Page): Promise<string[]> {
  await page.emulateMedia({ reducedMotion: "reduce" });
  const [loaded, dark] = await page.evaluate(() => ["axe" in globalThis, matchMedia("(prefers-color-scheme: dark)").matches]);
  if (!loaded) await page.evaluate(readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8"));
  const check = async (theme: string, options: Axe.RunOptions): Promise<string[]> => {
    const violations = await page.evaluate(async (options) => (await axe.run({ ...options, resultTypes: ["violations"], selectors: false })).violations, options);
    return violations.map(({ id, nodes }) => `${theme}: ${id}: ${nodes[0]?.html.slice(0, 160)}`);
  };
  const [first, second] = dark ? (["dark", "light"] as const) : (["light", "dark"] as const);
  const found = await check(first, {});
  await page.emulateMedia({ colorScheme: second });
  return [...found, ...(await check(second, { runOnly: ["color-contrast", "link-in-text-block"] }))];
}

/** assertAccessible fails if the page has a violation or scrolls sideways, on a phone or on a desktop. */
export async function assertAccessible(page: Page): Promise<void> {
  for (const width of [390, 1440]) {
    await resize(page, width, 900);
    assert.deepEqual(await violationsOf(page), []);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
  }
}
