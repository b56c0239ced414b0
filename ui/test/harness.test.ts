import assert from "node:assert/strict";
import { test } from "node:test";
import { violationsOf } from "./axe.js";
import { setUp } from "./setup.js";
import { resize } from "./visitor.js";

const { network, visitor } = setUp((network) => network.start());

test("a reused tab has no state from the previous test", async () => {
  const page = await visitor.visit(`${network.url}/ui/secrets`);
  const state = () => page.evaluate(() => [localStorage.left, sessionStorage.left, document.cookie, history.length, innerWidth, matchMedia("(prefers-color-scheme: dark)").matches]);
  const clean = await state();
  await page.evaluate(() => ((localStorage.left = sessionStorage.left = document.cookie = "a=b"), history.pushState(null, "", "#next")));
  await page.emulateMedia({ colorScheme: "dark" });
  await resize(page, 390, 844);
  await visitor.done(page);
  assert.ok((await visitor.visit(`${network.url}/ui/secrets`)) === page);
  assert.deepEqual(await state(), clean);
  await page.evaluate(() => reportError(new Error("uncaught")));
  await assert.rejects(visitor.done(page), /uncaught/);
});

test("axe finds faults of one theme or width in elements that have passed before", async () => {
  const page = await visitor.visitInNewProfile();
  await page.setContent(`<html lang="en"><title>Faults</title>
    <style>
      @media (max-width: 400px) { span { display: none } }
      @media (max-width: 400px) and (prefers-color-scheme: dark) { div { background: #222 } }
      @media (max-width: 400px) and (prefers-color-scheme: light) { a { color: #111; text-decoration: none } }
    </style>
    <main><div><h1>Heading</h1></div><p>This sentence has a <a href="#">link</a> in it.</p><button><span>Save</span></button></main>`);
  assert.deepEqual(await violationsOf(page), []);
  await resize(page, 390, 844);
  assert.deepEqual((await violationsOf(page)).map((text) => text.split(": <")[0]), ["dark: button-name", "dark: color-contrast", "light: link-in-text-block"]);
  await visitor.done(page);
});

test("axe checks a placeholder as it looks after it has faded in", async () => {
  const page = await visitor.visitInNewProfile();
  await page.route("**/assets/index-*.js", (route) => route.fulfill({ contentType: "text/javascript", body: "" })); // keep the page in its loading state
  await page.goto(`${network.url}/ui/`);
  const opacity = await page.locator(".coming").evaluate((placeholder) => {
    for (const fade of placeholder.getAnimations()) {
      fade.pause();
      fade.currentTime = 200;
    }
    return Number(getComputedStyle(placeholder).opacity);
  });
  assert.ok(opacity > 0 && opacity < 0.5, `the opacity is ${opacity}`);
  assert.deepEqual((await violationsOf(page)).filter((text) => text.includes("color-contrast")), []);
  await visitor.done(page);
});
