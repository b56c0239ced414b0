// Runs the test files in one process, so that they share Playwright, the browser and its caches.
// Arguments select files: `npm test -- login oidc`.

import { readdirSync } from "node:fs";
import { describe } from "node:test";
import "./setup.js"; // its hook closes the browser, so it must not belong to the first file's suite

const suffix = ".test.js";
const all = readdirSync(import.meta.dirname).filter((file) => file.endsWith(suffix)).map((file) => file.slice(0, -suffix.length));
for (const name of process.argv.length > 2 ? process.argv.slice(2) : all) describe(name, async () => void (await import(`./${name}${suffix}`)));
