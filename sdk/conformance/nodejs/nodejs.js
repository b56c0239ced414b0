// The functions of the conformance suite. python/python.py describes them.
import { appendFileSync, readFileSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { basename } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { Event, StoredMap, call, connect, continueAsNew, event, patched, shield, sleep, step, thisCall } from "elasticcode";

const RELEASE = readFileSync(new URL("release.txt", import.meta.url), "utf8");
const AMOUNT = new Event("amount", (value) => {
  if (!Number.isInteger(value)) throw new TypeError("expected an integer");
  return value;
});
const network = connect();

class PaymentError extends Error {}

class Declined extends PaymentError {
  code = "no_funds";
}

const write = (/** @type {string} */ log, /** @type {string} */ line) => appendFileSync(log, `${line}\n`);
const note = (/** @type {string} */ log, /** @type {string} */ line) => step("note", () => write(log, line));

// Values and errors

/** @param {unknown} value */
export function echo(value) {
  return value;
}

/** @durable @param {{to: string, value: unknown}} request */
export async function relay(request) {
  return call(request.to, request.value);
}

/** @task retries=2 retryDelay=1h noRetry=PaymentError @param {string} log */
export function decline(log) {
  write(log, "tried");
  throw new Declined("declined", { cause: new PaymentError("the bank refused") });
}

/** @task retries=2 retryDelay=1h @param {string} log */
export function flaky(log) {
  write(log, `try ${thisCall().retries}`);
  throw new Error("busy");
}

/** @task retries=0 @param {unknown} _ */
export function fail(_) {
  throw new Error("broken");
}

/** @durable @param {{to: string, value: unknown}} request */
export async function inspect_error(request) {
  return call(request.to, request.value).catch(({ type, code, cause }) => ({ type: type.split(".").at(-1), code, cause: cause.type.split(".").at(-1) }));
}

/** @durable @param {boolean} declared */
export async function due_year(declared) {
  const due = step("due", () => new Date("2001-02-03"), declared ? { returns: (text) => new Date(text) } : {});
  return due.then((date) => date.getUTCFullYear(), (error) => error.type);
}

// Discovery and recovery

/** @durable @param {string} log */
// A comment can separate a declaration from its function.
export async function checkout(log) {
  await note(log, "charged");
  await event("ship");
  await note(log, "shipped");
  return RELEASE;
}

const screens = () => (RELEASE === "patched" ? patched("fraud-check") : RELEASE === "removed");

/** @durable @param {string} log */
export async function screen(log) {
  await event("paid");
  const first = screens();
  if (first) await note(log, "screened");
  await event("ship");
  await note(log, "shipped");
  return [first, screens()];
}

/** @durable */
export async function patch_in_step() {
  return await step("decide", () => patched("fraud-check"), { retries: 0 });
}

/** @param {number} limit */
export function* count_up(limit) {
  for (let n = 0; n < limit; n++) yield n;
  return limit;
}

/** @durable */
export async function unrepeatable() {
  await call("nodejs.echo", Math.random());
  await event("go");
}

/** @durable @param {number[]} values */
export async function mutate(values) {
  values.push(2);
  values = await call("nodejs.echo", values);
  values.push(await event("go"));
  return call("nodejs.echo", values);
}

// State

/** @actor */
export class Board {
  scores = new StoredMap();
  ranking = new StoredMap();

  /** @task retries=0 @param {{player: string, score: number}} entry */
  async record(entry) {
    const { player, score } = entry;
    if (await this.scores.has(player)) this.ranking.delete([await this.scores.get(player), player]);
    this.scores.set(player, score);
    this.ranking.set([score, player], true);
    thisCall().notify(player);
    if (score < 0) throw new Declined("declined");
    return this.top();
  }

  /** @readonly */
  async top() {
    return (await this.ranking.range({ reverse: true, limit: 2 })).map(([key]) => key[1]);
  }

  clear() {
    thisCall().deleteState();
  }
}

/** @actor */
export class Counter {
  total = 0;

  /** @task retries=0 @param {number} amount */
  add(amount) {
    this.total += amount;
    if (this.total < 0) throw new Declined("declined");
    return this.total;
  }

  /** @param {string} log */
  meet(log) {
    return meet(log);
  }

  /** @readonly */
  read() {
    return this.total;
  }

  reset_later() {
    thisCall().remind("reset", { after: "1d" });
  }

  reset() {
    this.total = 0;
  }

  /** @durable @param {number} amount */
  async add_approved(amount) {
    this.total += amount;
    await event("approved");
    return this.total;
  }
}

// Events

/** @durable */
export async function approval() {
  return event("approved", { timeout: "3d" }).catch((error) => error.type);
}

/** @durable */
export async function basket() {
  const items = [];
  const collect = async () => {
    for (;;) items.push(await event("add"));
  };
  await Promise.race([collect(), event("close", { timeout: "1d" })]).catch(() => {});
  return items;
}

/** @durable @param {string} basketId */
export async function fill(basketId) {
  for (const [name, value] of [["add", 1], ["add", 2], ["add", 3], ["close", null], ["add", 4]]) await network.call(basketId).answer(name, value);
}

/** @durable @param {unknown[]} seen */
export async function rounds(seen) {
  const value = await Promise.race([event("left"), event("right")]);
  return value === null ? seen : continueAsNew([...seen, value]);
}

/** @durable */
export async function lost_race() {
  await Promise.race([event("go"), sleep("1h")]);
  return event("go");
}

/** @durable */
export async function double_amount() {
  return event(AMOUNT, { timeout: "1d", reply: (amount) => 2 * amount });
}

// Cancellation

/** @durable @param {{log: string, hours: number}} request */
export async function reserve(request) {
  await shield(async () => {
    await sleep(3600 * request.hours);
    await note(request.log, `reserved ${request.hours}`);
  });
}

/** @durable @param {{log: string, hours: number[]}} request */
export async function order(request) {
  const children = request.hours.map((hours) => call("nodejs.reserve", { log: request.log, hours }));
  try {
    await Promise.race([Promise.all(children), sleep("30d")]);
  } catch (error) {
    await note(request.log, "released");
    throw error;
  }
}

/** @durable */
export async function remind_twice() {
  const answer = event("approved");
  for (let n = 0; n < 2; n++) {
    const value = await Promise.race([shield(() => answer), sleep("1h")]);
    if (value) return value;
  }
  return "expired";
}

/** @durable @param {string} log */
export async function return_early(log) {
  const answer = event("approved");
  shield(() => answer);
  shield(async () => note(log, await answer));
  return "returned";
}

/** The lock is the name of an abstract Unix socket. @param {string} log @param {boolean} hold */
function lock(log, hold) {
  return new Promise((resolve) => {
    const server = createServer().on("error", () => resolve("overlaps"));
    server.listen(`\0${basename(log)}`, () => (hold ? write(log, "holding") : server.close(() => resolve("alone"))));
  });
}

/** @durable @param {string} log */
export async function stubborn(log) {
  return step("hold", () => lock(log, true)).catch(() => step("compensate", () => lock(log, false)));
}

/** @durable @param {string} log */
export async function overdue(log) {
  return step("hold", () => lock(log, !statSync(log).size), { timeLimit: "500ms", retries: 10, retryDelay: "1ms" });
}

// Concurrency

/** @param {string} log */
export async function meet(log) {
  write(log, "here");
  for (;;) {
    const count = readFileSync(log, "utf8").split("\n").length - 1;
    if (count >= 9) return count;
    await pause(10);
  }
}

/** @durable @param {string} log */
export async function meet_in_step(log) {
  return step("meet", () => meet(log));
}
