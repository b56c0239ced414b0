import { execFileSync } from "node:child_process";
import { chromium, type Browser } from "playwright-core";

/**
 * The browsers to look for. UI_TEST_BROWSER selects one by name or path. The headless shell comes first, because
 * it opens a profile three times as fast.
 */
const names: string[] = process.env.UI_TEST_BROWSER ? [process.env.UI_TEST_BROWSER] : ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];

/** program returns the path of an installed browser, or undefined. */
export function program(): string | undefined {
  for (const name of names) {
    try {
      return execFileSync("which", [name], { encoding: "utf8" }).trim();
    } catch {
      continue;
    }
  }
  return undefined;
}

/** These flags save CPU. Fewer processes exchange fewer messages, and no page lives long enough to repay V8's optimizing compilers. */
const frugal = ["--disable-gpu", "--in-process-gpu", "--enable-features=NetworkServiceInProcess2", "--js-flags=--no-maglev --no-turbofan --no-flush-bytecode"];

/**
 * open starts a headless browser. Chromium needs --no-sandbox as root, which is acceptable because it loads only
 * our pages.
 */
export async function open(...flags: string[]): Promise<Browser> {
  const executablePath = program();
  if (!executablePath) throw new Error(`no browser is installed (looked for ${names.join(", ")})`);
  const launch = () => chromium.launch({ executablePath, headless: true, args: [...frugal, "--disable-quic", ...flags, ...(process.getuid?.() === 0 ? ["--no-sandbox"] : [])] });
  // On a busy machine, Chromium occasionally crashes while it starts, before it has loaded a page.
  return launch().catch(launch);
}
