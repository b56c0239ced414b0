// Declares the functions of nodejs.js, without reading its tags. The driver renames that file to functions.js, and this one to nodejs.js.
import { actor, durable, task } from "elasticcode";
import * as functions from "./functions.js";

const TASKS = {
  echo: {},
  decline: { retries: 2, retryDelay: "1h", noRetry: ["PaymentError"] },
  flaky: { retries: 2, retryDelay: "1h" },
  fail: { retries: 0 },
  count_up: {},
  read_counter: {},
  send_in_task: { retries: 0 },
  announce: { retries: 0 },
  announce_nonsense: { retries: 0 },
  meet: {},
  nap: { retries: 0 },
  own_snooze: { retries: 0 },
  charge: { retries: 1, retryDelay: "1ms", noRetry: ["PaymentError"], afterRetries: "stall", deadline: "3d" },
  read_tags: {},
  cached_tags: { cache: "1h" },
  pass_tags: {},
  set_tags: { retries: 0 },
  hold: { sharedLimit: "single" },
  limited_nap: { retries: 0, sharedLimit: "single" },
  nested: { retries: 0, sharedLimit: "roomy" },
  spend: { retries: 0, sharedLimit: "tokens", cost: 60 },
  spend_freely: { retries: 0 },
  spend_unestimated: { retries: 0, sharedLimit: "tokens" },
  check_cost: { retries: 0, sharedLimit: "tokens" },
  read_retry_after: {},
  tally: { batch: 4, per: "tenant", maxWait: "1h", retries: 0 },
  retried_tally: { batch: 4, per: "tenant", maxWait: "1h", retries: 2, retryDelay: "1s" },
  gather: { batch: 2 },
};

const DURABLES = { saga: { afterRetries: "stall" }, paced: { sharedLimit: "hourly" }, spend_in_steps: { sharedLimit: "tokens", cost: 60 } };

const ACTORS = {
  Board: { record: { retries: 0 }, top: { kind: "readonly" }, clear: {} },
  Counter: {
    add: { retries: 0 }, meet: {}, read: { kind: "readonly" }, reset_later: {}, reset: {}, add_approved: { kind: "durable" },
    misread: { kind: "readonly" }, add_and_read: {}, send: { retries: 0 },
    add_later: {}, charge: { retries: 0, afterRetries: "stall" }, read_tags: {}, add_tags_later: {}, add_tags: {},
  },
  Herald: { announce: { retries: 0 } },
  Holder: { hold: { sharedLimit: "single" } },
  Spender: { spend: { sharedLimit: "tokens", cost: 60 } },
};

/** Every function that is not a task or an actor is durable. @param {string} own @param {Function} code */
function declare(own, code) {
  const name = `nodejs.${own}`;
  if (own in ACTORS) return actor({ name, class: code, methods: ACTORS[own] });
  return own in TASKS ? task({ name, run: code, ...TASKS[own] }) : durable({ name, run: code, ...DURABLES[own] });
}

export default Object.fromEntries(Object.entries(functions).map(([own, code]) => [own, typeof code === "function" ? declare(own, code) : code]));
