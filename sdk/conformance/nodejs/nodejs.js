// The functions of the conformance suite. python/python.py describes them.
import { appendFileSync, readFileSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { basename } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { Event, Limit, Refused, RemoteError, Snooze, StoredMap, TimeLimit, Topic, actor, call, connect, continueAsNew, event, patched, retryAfter, shield, sleep, step, task, thisCall, withRunTags, workflow } from "elasticcode";

const RELEASE = readFileSync(new URL("release.txt", import.meta.url), "utf8");
const AMOUNT = new Event("amount", (value) => {
  if (!Number.isInteger(value)) throw new TypeError("expected an integer");
  return value;
});
const SINGLE = new Limit({ name: "single", concurrency: 1, perTag: "tenant" });
new Limit({ name: "roomy", concurrency: 10 });
new Limit({ name: "hourly", keyRate: "1/h", perTag: "tenant" });
const network = connect();

class Outage extends Error {}

class PaymentError extends Error {}

class Declined extends PaymentError {
  code = "no_funds";
}

const write = (/** @type {string} */ log, /** @type {string} */ line) => appendFileSync(log, `${line}\n`);
const note = (/** @type {string} */ log, /** @type {string} */ line) => step("note", () => write(log, line));
const hasLine = (/** @type {string} */ log, /** @type {string} */ line) => readFileSync(log, "utf8").split("\n").includes(line);

/** Returns "refused" if the package refuses a tag or a duration. @param {() => unknown} code */
async function unlessRefused(code) {
  try {
    return await code();
  } catch (error) {
    if (error instanceof Refused || error instanceof RangeError) return "refused";
    throw error;
  }
}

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

// Reads

const totalOf = (/** @type {string} */ id) => network.module("nodejs").Counter.get(id).read.read();

/** @task @param {string} id */
export function read_counter(id) {
  return totalOf(id);
}

/** @durable @param {string} id */
export async function read_in_step(id) {
  const error = await totalOf(id).catch((thrown) => thrown);
  return error instanceof Refused ? step("read", () => totalOf(id)) : "not refused";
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

  /** @task retries=0 @param {any} request */
  async send(request) {
    await network.socket(request.to).answer("paid", request.value ?? null, { match: matchOf(request) });
    if (request.fails) throw new Declined("declined");
  }

  /** @param {string} log */
  meet(log) {
    return meet(log);
  }

  /** @readonly */
  read() {
    return this.total;
  }

  /** @readonly @param {number} amount */
  misread(amount) {
    this.total += amount;
    if (!amount) throw new Declined("declined");
  }

  /** @param {string} other */
  add_and_read(other) {
    this.total++;
    return totalOf(other);
  }

  /** @param {number} amount */
  add_later(amount) {
    this.total += amount;
    if (!thisCall().snoozes) throw new Snooze({ after: "1h" });
    return this.total;
  }

  /** @task retries=0 afterRetries=stall @param {string} log */
  charge(log) {
    this.total += 10;
    charge(log);
    return this.total;
  }

  read_tags() {
    return thisCall().tags;
  }

  /** @param {{block: TagChanges}} request */
  add_tags_later(request) {
    withRunTags(request.block, () => thisCall().remind("add_tags", { after: "1d" }));
  }

  add_tags() {
    for (const value of Object.values(thisCall().tags)) this.total += Number(value);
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
export async function awaited_together() {
  const older = event("go");
  await Promise.race([older, sleep("1h")]);
  return Promise.all([older, event("go")]);
}

/** @durable */
export async function double_amount() {
  return event(AMOUNT, { timeout: "1d", reply: (amount) => 2 * amount });
}

// Matches

const matchOf = (/** @type {any} */ request) => request.number ?? request.match;

/** @durable @param {any} request */
export async function collect(request) {
  const { count = 1, hours = 0, lookback = 0, gated, question } = request;
  if (gated) await event("go");
  const received = [];
  while (received.length < count) {
    try {
      received.push(await event("paid", { match: matchOf(request), timeout: 3600 * hours, lookback: 3600 * lookback, question }));
    } catch (error) {
      if (error instanceof Refused) return "refused";
      if (!(error instanceof RemoteError || error instanceof TimeLimit)) throw error;
      received.push(error instanceof TimeLimit ? "timeout" : "declined");
    }
  }
  return received;
}

/** @durable @param {{match: string, seen: unknown[]}} request */
export async function paid_rounds(request) {
  const value = await event("paid", { match: request.match });
  return value === null ? request.seen : continueAsNew({ ...request, seen: [...request.seen, value] });
}

/** @durable @param {string} match */
export async function paid_amount(match) {
  return event(AMOUNT, { match, timeout: "1d" });
}

/** @durable @param {string} log */
export async function paid_twice(log) {
  const ship = () => {
    if (!hasLine(log, "fixed")) throw new Error("broken");
  };
  const first = await event("paid", { match: "twice" });
  await step("ship", ship, { retries: 0 });
  return [first, await event("paid", { match: "twice" })];
}

/** @durable */
export async function paid_release() {
  const value = await event("paid", { match: RELEASE === "rematched" ? "new" : "old" });
  await event("go");
  return value;
}

/** @durable @param {string} how */
export async function misuse_match(how) {
  const uses = {
    reply: () => event("paid", { match: "a", reply: String }),
    ask: () => network.call(thisCall().id).ask("paid", 1, { match: "a" }),
    lookback: () => event("paid", { lookback: "1h" }),
    tags: () => network.socket("nodejs.collect").answer("paid", 1, { match: "a", tags: {} }),
    part: () => workflow.event("paid", { match: "a" }),
  };
  return unlessRefused(uses[how]);
}

/** @durable @param {any} request */
export async function send_in_turn(request) {
  await network.socket(request.to).answer("paid", request.value ?? null, { match: matchOf(request) });
}

/** @task retries=0 @param {any} request */
export function send_in_task(request) {
  const [socket, match] = [network.socket(request.to).options({ key: request.key }), matchOf(request)];
  return unlessRefused(async () => {
    await (request.fails ? socket.refuse("paid", "no", { match }) : socket.answer("paid", request.value ?? null, { match }));
    return "sent";
  });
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
  // Each retry runs in a new process, which loads the durable runtime within this limit.
  return step("hold", () => lock(log, !statSync(log).size), { timeLimit: "3s", retries: 10, retryDelay: "1ms" });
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

// Snoozes

/** @typedef {{log: string, ms: number, times: number, pause?: "limit" | "key"}} Nap */

/** @task retries=0 @param {Nap} request */
export function nap(request) {
  const { snoozes, retries } = thisCall();
  write(request.log, `snoozes ${snoozes} retries ${retries}`);
  if (snoozes < request.times) throw new Snooze({ after: request.ms / 1000, pause: request.pause });
  return snoozes;
}

/** @durable @param {Nap} request */
export async function nap_in_step(request) {
  return step("nap", () => nap(request), { retries: 0 });
}

/** @durable */
export async function nap_in_turn() {
  await call("nodejs.echo", 1);
  throw new Snooze({ after: "1h" });
}

/** @task retries=0 */
export function own_snooze() {
  class Snooze extends Error {
    after = 1;
  }
  throw new Snooze();
}

// Stalls and deadlines

/** @task retries=1 retryDelay=1ms noRetry=PaymentError afterRetries=stall deadline=3d @param {string} log */
export function charge(log) {
  write(log, "charging");
  if (hasLine(log, "declined")) throw new Declined("declined");
  if (!hasLine(log, "repaired") && RELEASE !== "fixed") throw new Outage("the bank is down");
  return "paid";
}

/** @durable afterRetries=stall @param {{log: string, via: string}} request */
export async function saga(request) {
  const { log, via } = request;
  await note(log, "reserved");
  try {
    if (via === "step") return await step("charge", () => charge(log), { retries: 0 });
    return await (via === "option" ? call({ socket: "nodejs.fail", afterRetries: "stall" }, null) : call("nodejs.charge", log));
  } catch {
    await note(log, "released");
    return "compensated";
  }
}

/** @durable @param {{log: string, via: string, ms: number}} request */
export async function hurry(request) {
  const policy = { retries: 5, retryDelay: "1h", deadline: request.ms / 1000 };
  const start = () => (request.via === "step" ? step("charge", () => charge(request.log), policy) : call({ socket: "nodejs.charge", ...policy }, request.log));
  return unlessRefused(start).catch(({ type, cause }) => [type, cause.type]);
}

/** @durable @param {{log: string, named: boolean, retries: number}} request */
export async function pay(request) {
  const first = thisCall().id;
  await step(request.named ? first : "register", () => null);
  await step("charge", () => charge(request.log), { retries: request.retries, retryDelay: "1h" });
  await event("approved");
  return [first, thisCall().id];
}

// Tags

/** @typedef {import("elasticcode").TagChanges} TagChanges */

export function read_tags() {
  return thisCall().tags;
}

/** @task cache=1h @param {string} _ */
export function cached_tags(_) {
  return thisCall().tags;
}

/** @param {{to: string, block: TagChanges}} request */
export function pass_tags(request) {
  return unlessRefused(async () => ({ inside: await withRunTags(request.block, () => call(request.to)), own: thisCall().tags, after: await call(request.to) }));
}

/** @durable @param {{to: string, block: TagChanges}} request */
export async function pass_tags_durably(request) {
  const read = async () => ({ inside: await call(request.to), step: await step("read", () => thisCall().tags) });
  return unlessRefused(async () => ({ ...(await withRunTags(request.block, read)), own: thisCall().tags, after: await call(request.to) }));
}

/** @task retries=0 @param {{changes: TagChanges[], fail?: boolean}} request */
export function set_tags(request) {
  return unlessRefused(() => {
    for (const changes of request.changes) thisCall().setTags(changes);
    if (request.fail) throw new Declined("declined");
    return thisCall().tags;
  });
}

/** @durable @param {TagChanges[]} ofSteps */
export async function set_tags_durably(ofSteps) {
  const own = thisCall();
  own.setTags({ stage: "started" });
  for (const changes of ofSteps) await step("tag", () => own.setTags(changes));
  await event("go");
  return own.tags;
}

// Shared limits

/** @task sharedLimit=single @param {{log: string, name: string}} request */
export async function hold(request) {
  write(request.log, request.name);
  while (!hasLine(request.log, "open")) await pause(10);
  return request.name;
}

/** @actor */
export class Holder {
  /** @task sharedLimit=single @param {{log: string, name: string}} request */
  hold(request) {
    return hold(request);
  }
}

/** @durable @param {{log: string, name: string}} request */
export async function hold_in_step(request) {
  return step("hold", () => hold(request), { sharedLimit: SINGLE });
}

/** @task retries=0 sharedLimit=single @param {Nap} request */
export function limited_nap(request) {
  return nap(request);
}

/** @durable sharedLimit=hourly @param {string} log */
export async function paced(log) {
  await note(log, "one");
  await note(log, "two");
}

/** @task retries=0 sharedLimit=roomy @param {number} depth */
export function nested(depth) {
  return depth ? call("nodejs.nested", depth - 1).catch((error) => error.type) : "ran";
}

/** @durable @param {string} log */
export async function undeclared_step(log) {
  await step("note", () => write(log, "ran"), { sharedLimit: "missing" });
}

// Costs. A cost of 60 delays a tenant's next start for an hour.

const TOKENS = new Limit({ name: "tokens", costRate: "1000000000/s", perTag: "tenant", keyCostRate: "60/h" });

/** @typedef {{log: string, name: string, real?: number, fails?: boolean}} Spending */

/** @task retries=0 sharedLimit=tokens cost=60 @param {Spending} request */
export function spend(request) {
  write(request.log, request.name);
  if (request.real !== undefined) thisCall().setCost(request.real);
  if (request.fails) throw new Error("the provider has failed");
  return request.name;
}

/** @task retries=0 @param {Spending} request */
export function spend_freely(request) {
  return spend(request);
}

/** @task retries=0 sharedLimit=tokens @param {Spending} request */
export function spend_unestimated(request) {
  return spend(request);
}

/** @actor */
export class Spender {
  /** @task sharedLimit=tokens cost=60 @param {Spending} request */
  spend(request) {
    return spend(request);
  }
}

/** @durable sharedLimit=tokens cost=60 @param {string} log */
export async function spend_in_steps(log) {
  await step("default", () => write(log, "default"));
  await step("free", () => write(log, "free"), { sharedLimit: false });
  await step("own", () => write(log, "own"), { cost: 120 });
  await step("corrected", () => spend({ log, name: "corrected", real: 180 }));
  await network.socket("nodejs.spend").options({ cost: 240 }).run({ log, name: "child" });
  await step("last", () => write(log, "last"));
}

/** @durable @param {string} log */
export async function changed_cost(log) {
  await step("note", () => write(log, "step"), { sharedLimit: TOKENS, cost: RELEASE === "first" ? 1 : 2 });
  await network.socket("nodejs.spend").options({ cost: RELEASE === "first" ? 0 : 3, retries: 0 }).run({ log, name: "child" });
  await event("go");
}

/** @param {() => unknown} action */
async function refusal(action) {
  try {
    await action();
  } catch (error) {
    if (error instanceof Refused) return "refused";
    throw error;
  }
  return "accepted";
}

/** @task retries=0 sharedLimit=tokens @param {any} cost */
export async function check_cost(cost) {
  return [await refusal(() => network.socket("nodejs.echo").options({ cost }).enqueue(1)), await refusal(() => thisCall().setCost(cost))];
}

/** @durable @param {any} cost */
export async function check_step_cost(cost) {
  return refusal(() => step("note", () => 1, { cost }));
}

/** @param {Record<string, string>[]} responses */
export function read_retry_after(responses) {
  return responses.map((headers) => retryAfter(new Headers(headers), "7s"));
}

/** @task batch=4 per=tenant maxWait=1h retries=0 @param {{n: number, does?: string}[]} entries */
export function tally(entries) {
  if (entries.some(({ does }) => does === "raise")) throw new Declined("declined");
  const numbers = entries.map(({ n }) => n).join();
  return entries.filter(({ does }) => does !== "omit").map(({ n, does }) => (does === "decline" ? new Declined("declined") : `${n} in ${numbers}`));
}

/** @task batch=4 per=tenant maxWait=1h retries=2 retryDelay=1s @param {{n: number, does?: string}[]} entries */
export async function retried_tally(entries) {
  return tally(entries);
}

/** @task batch=2 @param {string[]} logs */
export function gather(logs) {
  for (const log of logs) appendFileSync(log, "collected\n");
}

export const count_batch = task({
  name: "nodejs.count_batch", batch: 3, maxWait: "1h", retries: 0,
  input: { "~standard": { version: 1, vendor: "suite", validate: (value) => (Number.isInteger(value) ? { value } : { issues: [{ message: "expected an integer" }] }) } },
  run: (numbers) => numbers.map((n) => (n === 0 && !thisCall().snoozes ? new Snooze({ after: "1m" }) : 10 * n + numbers.length)),
});

// Topics

/** @typedef {{topic?: string, route?: string, key?: string, optional?: boolean, count?: number, fails?: boolean, news: {n: number}}} Announcement */

/** @type {import("elasticcode").Schema<any>} */
const newsSchema = {
  "~standard": { version: 1, validate: (/** @type {any} */ value) => (Number.isInteger(value.n) && typeof (value.mood ?? "") === "string" ? { value } : { issues: [{ message: "not news" }] }) },
};
const NEWS = new Topic("nodejs.news", { schema: newsSchema });

/** @param {Announcement} request */
const publish = ({ topic = NEWS.name, optional, route, key, news }, n = news.n) => new Topic(topic, { optional }).publish({ ...news, n }, { routingKey: route, key });

/** @task retries=0 @param {Announcement} request */
export async function announce(request) {
  await publish(request);
  return "published";
}

/** @task retries=0 */
export async function announce_nonsense() {
  return (await unlessRefused(() => NEWS.publish({ n: "one" }))) ?? "published";
}

/** @durable @param {Announcement} request */
export async function announce_twice(request) {
  await publish(request);
  await event("go");
  await publish(request);
}

/** @actor */
export class Herald {
  /** @task retries=0 @param {Announcement} request */
  async announce(request) {
    for (let i = 0; i < (request.count ?? 1); i++) await publish(request, request.news.n + i);
    if (request.fails) throw new Declined("declined");
  }
}

export const hear = task({
  name: "nodejs.hear",
  subscribe: NEWS,
  binding: RELEASE === "other binding" ? "late" : "eu.#",
  run(/** @type {{log: string, n: number}} */ { log, n }) {
    const { tenant } = thisCall().tags;
    write(log, tenant ? `heard ${n} for ${tenant}` : `heard ${n}`);
  },
});

export const hear_in_order = task({
  name: "nodejs.hear_in_order",
  subscribe: NEWS,
  binding: "keyed",
  per: "who",
  keyConcurrency: 1,
  run: (/** @type {{log: string, who: string, n: number}} */ { log, n }) => write(log, `in order ${n}`),
});

export const hear_together = task({
  name: "nodejs.hear_together", subscribe: NEWS, binding: "together", batch: 10, per: "who", maxWait: "1h",
  run: (/** @type {{log: string, who: string, n: number}[]} */ group) => write(group[0].log, `together ${group.map(({ n }) => n)}`),
});

export const readers = actor({
  name: "nodejs.Reader",
  class: class {
    /** @type {number[]} */
    numbers = [];

    /** @param {{who: string, n: number}} news */
    read(news) {
      this.numbers.push(news.n);
    }
  },
  methods: { read: { subscribe: NEWS, binding: "*.placed", actor: RELEASE === "subscriber without actor" ? undefined : "who", input: newsSchema } },
});

export const invalid = {
  "batch with cache": () => task({ name: "nodejs.invalid", batch: 2, cache: "1h", run: gather }),
  "batch too large": () => task({ name: "nodejs.invalid", batch: 1001, run: gather }),
  "batch with debounce": () => task({ name: "nodejs.invalid", batch: 2, debounce: "1s", run: gather }),
  "topic with the name of a queue": () => new Topic("nodejs"),
  "negative cost": () => task({ name: "nodejs.invalid", cost: -1, run: hold }),
  "invalid cost rate": () => new Limit({ name: "extra", costRate: "1.5/s" }),
  "undeclared limit": () => task({ name: "nodejs.invalid", sharedLimit: "missing", run: hold }),
  "conflicting limits": () => new Limit({ name: "single", concurrency: 2 }),
  "too many limits": () => Array.from({ length: 256 }, (_, n) => new Limit({ name: `extra${n}` })),
  "limit with run_ahead": () => actor({ name: "nodejs.Invalid", class: Holder, runAhead: true, methods: { hold: { sharedLimit: SINGLE } } }),
}[RELEASE]?.();
