import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type Axe from "axe-core";
import type { Page } from "playwright-core";
import { resize } from "./visitor.js";

/** Appearance stands for all elements that have the same classes and computed colors, as do all their ancestors. */
interface Appearance {
  passed?: boolean;
  children: Map<string, Appearance>;
}

// These are globals of the page.
declare const axe: typeof Axe;
declare const appearances: Appearance;

/**
 * checkContrast runs in the page. Contrast takes three quarters of axe's time, so it leaves out text whose appearance
 * has already passed in this document, such as the sidebar in the next view.
 */
async function checkContrast(): Promise<Axe.Result[]> {
  const properties = ["color", "backgroundColor", "backgroundImage", "opacity", "mixBlendMode", "textShadow", "fontSize", "fontWeight"] as const;
  const unchecked = new Map<Element, Appearance>();
  const collect = (element: Element, parent: Appearance) => {
    const style = getComputedStyle(element);
    if (style.display === "none") return;
    const overlay = ["absolute", "fixed"].includes(style.position) && JSON.stringify(element.getBoundingClientRect()); // its background depends on its position
    const key = [element.tagName, element.classList, overlay, ...properties.map((name) => style[name])].join();
    const appearance: Appearance = parent.children.get(key) ?? { children: new Map() };
    parent.children.set(key, appearance);
    const hasText = element.matches("input, select, textarea") || [...element.childNodes].some((node) => node instanceof Text && node.data.trim());
    if (hasText && !appearance.passed) unchecked.set(element, appearance);
    for (const child of element.children) collect(child, appearance);
  };
  collect(document.documentElement, appearances);
  if (unchecked.size === 0) return [];
  const { passes, violations } = await axe.run([...unchecked.keys()], { runOnly: ["color-contrast"], elementRef: true, selectors: false });
  for (const { element, any } of passes.flatMap(({ nodes }) => nodes)) {
    const appearance = element && unchecked.get(element);
    if (appearance && any[0]?.data?.contrastRatio) appearance.passed = true; // hidden text passes without being measured
  }
  return violations;
}

/** checkRules runs in the page. It also reports whether the page has links in text, whose colors must differ from the text's. */
async function checkRules(options: Axe.RunOptions) {
  const { violations, inapplicable } = await axe.run({ ...options, resultTypes: ["violations"], selectors: false });
  return { violations, hasLinksInText: !inapplicable.some(({ id }) => id === "link-in-text-block") };
}

/** violationsOf runs axe in the page's theme. It then switches to the other theme, in which only colors differ. */
export async function violationsOf(page: Page): Promise<string[]> {
  const [loaded, dark] = await page.evaluate(() => ["axe" in globalThis, matchMedia("(prefers-color-scheme: dark)").matches]);
  if (!loaded) await page.evaluate(`${readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8")}; globalThis.appearances = { children: new Map() }`);
  const [first, second] = dark ? (["dark", "light"] as const) : (["light", "dark"] as const);
  const found: string[] = [];
  const report = (theme: string, violations: Axe.Result[]) => found.push(...violations.map(({ id, nodes }) => `${theme}: ${id}: ${nodes[0]?.html.slice(0, 160)}`));

  const { violations, hasLinksInText } = await page.evaluate(checkRules, { rules: { "color-contrast": { enabled: false } } });
  report(first, violations);
  report(first, await page.evaluate(checkContrast));
  await page.emulateMedia({ colorScheme: second });
  report(second, await page.evaluate(checkContrast));
  if (hasLinksInText) report(second, (await page.evaluate(checkRules, { runOnly: ["link-in-text-block"] })).violations);
  return found;
}

/** assertAccessible fails if the page has a violation or scrolls sideways, on a phone or on a desktop. */
export async function assertAccessible(page: Page): Promise<void> {
  for (const width of [390, 1440]) {
    await resize(page, width, 900);
    assert.deepEqual(await violationsOf(page), []);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
  }
}
