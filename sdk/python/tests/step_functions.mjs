// The functions of step_functions.py, for Node.js.
import { AsyncLocalStorage } from "node:async_hooks";
import { appendFileSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { call, continueAsNew, event, file, step, thisCall, workflow } from "elasticcode";

const language = new AsyncLocalStorage();
const read = (folder, name) => readFileSync(`${folder}/${name}`, "utf8");

function trace(folder, name) {
  appendFileSync(`${folder}/${name}`, ".");
  return statSync(`${folder}/${name}`).size;
}

const crash = () => process.kill(process.pid, "SIGKILL");

function crashOnce(folder, name) {
  if (folder && trace(folder, name) === 1) crash();
}

export function double(n) {
  return n + n;
}

/** @durable */
export async function forms() {
  return [
    await step("coroutine", async () => pause(1, ["a", 1])),
    await step("lambda", () => pause(1, ["a", 1])),
    await step("blocking", () => ["a", double(0.5)]),
    await step("outer", () => step("inner", () => thisCall().step)),
    await step("calls", () => call("step_functions.double", 21)),
  ];
}

/** @durable */
export async function identity() {
  const inner = await language.run("fr", () => step("who", () => [thisCall().id, thisCall().key, thisCall().step, thisCall().socket, language.getStore()]));
  return [thisCall().id, thisCall().step ?? "", inner];
}

class ValueError extends Error {
  name = "ValueError";
}

/** @durable */
export async function failures() {
  const closures = [() => Promise.reject(new ValueError()), () => () => {}, () => workflow.sleep(1)];
  const outcomes = await Promise.allSettled(closures.map((closure) => step("fail", closure, { noRetry: ["ValueError"], retries: 0 })));
  return outcomes.map(({ reason }) => reason.type);
}

/** @durable */
export async function streams(rounds) {
  const { emit } = thisCall();
  emit(["turn", rounds]);
  await step("speak", () => Array.from({ length: 300 }).forEach((_, n) => emit(n)));
  await event("next");
  return rounds > 1 ? continueAsNew(rounds - 1) : emit("end");
}

/** @durable */
export async function floods(size, count) {
  try {
    for (let n = 0; n < count; n++) thisCall().emit("x".repeat(size));
  } catch (error) {
    await step("wait", () => null);
    return error.message;
  }
}

/** @durable */
export async function oversized_item() {
  await step("speak", () => ["kept", "x".repeat(256 << 10)].forEach((item) => thisCall().emit(item)), { retries: 2 });
}

export function plain(count) {
  for (let n = 0; n < count; n++) thisCall().emit(n);
  return count;
}

export function large_file() {
  writeFileSync("data.bin", "x".repeat(100_000));
  return file("data.bin");
}

/** @durable */
export async function files() {
  const received = await call("step_functions.large_file");
  thisCall().emit(received);
  return [await step("read", async () => (await received.bytes()).length), await step("forward", () => thisCall().emit(received) ?? received)];
}

/** @actor */
export class Account {
  balance = 10;

  /** @durable */
  async add_interest(folder) {
    const interest = await step("interest", () => crashOnce(folder, "interest") ?? this.balance >> 1);
    thisCall().emit((this.balance += interest));
    return this.balance;
  }

  emits() {
    thisCall().emit(1);
  }
}

/** @durable */
export async function crashes_in_every_step(folder) {
  const work = (name) => crashOnce(folder, name) ?? name;
  const names = [];
  for (const group of [0, 1, 2]) names.push(...(await Promise.all([0, 1].map((n) => step("work", () => work(`${group}-${n}`))))));
  await call("step_functions.double", thisCall().id + process.env.FLOW_CALL); // a replay for a step must see the function's ID
  return [...names, await step("last", () => work("last"))];
}

/** @durable */
export async function retried(folder) {
  function flaky() {
    const { checkpoint, emit, lastCheckpoint = null, retries } = thisCall();
    emit([retries, lastCheckpoint]);
    checkpoint(retries);
    if (trace(folder, "flaky") < 3) throw new Error("again");
  }
  await step("flaky", flaky, { retries: 2, retryDelay: "1ms" });
  return step("slow", () => pause(3_600_000), { timeLimit: "100ms" }).catch((error) => error.type);
}

/** @durable */
export async function abandons(folder) {
  step("forever", () => {
    const { emit, signal } = thisCall();
    emit("started");
    return pause(3_600_000, null, { signal }).finally(() => trace(folder, "stopped"));
  });
  await event("leave");
}

/** @durable */
export async function diverges(folder) {
  await step(read(folder, "name"), () => null);
  return step("second", () => (trace(folder, "second") > 1 ? read(folder, "name") : (writeFileSync(`${folder}/name`, "changed") ?? crash())));
}

/** @durable */
export async function fragile(folder) {
  return [await step("once", () => trace(folder, "once")), await step("read", () => read(folder, "needed"))];
}

/** @durable */
export async function long_journal(rounds) {
  let total = 0;
  for (let n = 0; n < rounds; n++) for (const one of await Promise.all([0, 1, 2].map(() => step("one", () => 1)))) total += one;
  return total;
}

/** @durable */
export async function large_bytes() {
  const data = await step("download", () => Buffer.alloc(50_000, "a"));
  const uses = [() => data[0], () => `${data}`, () => step("encode", () => data.toString("base64"))];
  const outcomes = await Promise.allSettled(uses.map(async (use) => use()));
  const size = await step("read", async () => (await data.bytes()).length);
  return [[...outcomes.map(({ reason }) => /as a File; read it in a step/.test(reason?.message)), [data.size, data.length ?? data.size, data.byteLength].every((each) => each === size)], data];
}
