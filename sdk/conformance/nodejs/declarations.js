// Declares the functions of nodejs.js, without reading its tags. The driver renames that file to functions.js, and this one to nodejs.js.
import { actor, durable, task } from "elasticcode";
import * as functions from "./functions.js";

const TASKS = {
  echo: {},
  decline: { retries: 2, retryDelay: "1h", noRetry: ["PaymentError"] },
  flaky: { retries: 2, retryDelay: "1h" },
  fail: { retries: 0 },
  count_up: {},
  meet: {},
};

const ACTORS = {
  Board: { record: { retries: 0 }, top: { kind: "readonly" }, clear: {} },
  Counter: { add: { retries: 0 }, meet: {}, read: { kind: "readonly" }, reset_later: {}, reset: {}, add_approved: { kind: "durable" } },
};

/** Every export that is not listed above is a durable function. @param {string} own @param {Function} code */
function declare(own, code) {
  const name = `nodejs.${own}`;
  if (own in ACTORS) return actor({ name, class: code, methods: ACTORS[own] });
  return own in TASKS ? task({ name, run: code, ...TASKS[own] }) : durable({ name, run: code });
}

export default Object.fromEntries(Object.entries(functions).map(([own, code]) => [own, declare(own, code)]));
