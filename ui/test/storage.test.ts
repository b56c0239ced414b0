import assert from "node:assert/strict";
import { test } from "node:test";
import { store } from "../src/edit/storage.js";

test("a draft survives a full localStorage", (t) => {
  let room = 0;
  const setItem = (_: string, text: string) => {
    if (text.length > room) throw new Error("QuotaExceededError");
  };
  Object.defineProperty(globalThis, "localStorage", { value: { setItem }, configurable: true });
  t.after(() => Reflect.deleteProperty(globalThis, "localStorage"));
  const [all, fewer] = ["all of it".repeat(10), "fewer"];
  assert.equal(store("draft", all, fewer), all);
  room = 10;
  assert.equal(store("draft", all, fewer), fewer);
  room = 1000;
  assert.equal(store("draft", all, fewer), all);
});
