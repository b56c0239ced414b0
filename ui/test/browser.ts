import { execFileSync } from "node:child_process";
import { chromium, type Browser } from "playwright-core";

/** program is the browser of this machine; undefined: there is none. The headless shell is Chromium without windows, and opens a profile three times as fast. */
export function program(): string | undefined {
  for (const name of ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"]) {
    try {
      return execFileSync("which", [name], { encoding: "utf8" }).trim();
    } catch {
      continue;
    }
  }
  return undefined;
}

/** open starts a browser without a window. As root, Chromium runs only without its sandbox: it sees our own pages alone. */
export async function open(...flags: string[]): Promise<Browser> {
  const executablePath = program();
  if (!executablePath) throw new Error("there is no chromium on this machine");
  return chromium.launch({ executablePath, headless: true, args: ["--disable-gpu", "--disable-quic", ...flags, ...(process.getuid?.() === 0 ? ["--no-sandbox"] : [])] });
}
