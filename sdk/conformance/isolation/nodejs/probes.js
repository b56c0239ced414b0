// The functions of test_isolation.py, which describes their requests.
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import * as flow from "elasticcode";
import { Carriers } from "./carriers.js";

const hooked = new AsyncLocalStorage();
const [carriers, leftovers] = [new Map(), new Map()];

const hook = {
  sync: (call, next) => hooked.run(call, next),
  async: (call, next) => pause(1).then(() => hooked.run(call, next)),
}[readFileSync(new URL("hook.txt", import.meta.url), "utf8")];
if (hook) flow.aroundCall(hook);

function outcome(code) {
  const failed = (error) => `failed: ${error}`;
  try {
    const value = code() ?? null;
    return value instanceof Promise ? value.catch(failed) : value;
  } catch (error) {
    return failed(error);
  }
}

function membersOf(value) {
  if (!value || value === Object.prototype) return [];
  return [...Object.getOwnPropertyNames(value), ...membersOf(Object.getPrototypeOf(value))].filter((name) => !/^_|^constructor$/.test(name));
}

/** One call's probes. */
class Visit {
  call = flow.thisCall();
  signal = this.call.signal;
  seen = { function: { hooked: Boolean(hooked.getStore()) } };

  constructor(request, owner, canWait) {
    Object.assign(this, { request, owner, canWait, marker: request.marker });
  }

  /** Returns the case's carriers. They start in the context of the first call that needs them. */
  carriers() {
    if (!carriers.has(this.request.case)) carriers.set(this.request.case, new Carriers(this.request.peers));
    return carriers.get(this.request.case);
  }

  job(probe) {
    const [carrier, access] = probe.split(".");
    const captured = access === "captured" && (carrier === "hook" ? hooked.getStore() : this.call);
    const job = () => outcome(() => this.observe(probe, captured));
    return access === "bound" ? flow.bindCall(job) : job;
  }

  observe(probe, captured) {
    const { marker, owner, request, canWait } = this;
    const [label, seen] = [`${marker}:${probe}`, {}];
    if (!captured) {
      process.stdout.write(`print=${label}\n`);
      console.warn(`logger=${label}`);
      if (request.writes && owner) seen.submit = outcome(() => Boolean(echo.enqueue(label)));
      else if (request.writes && canWait) seen.submit = outcome(() => echo.enqueue(label).then(Boolean));
    }
    if (owner && canWait) seen.read = outcome(() => owner.notes.get("owner"));
    if (owner && request.writes) seen.write = outcome(() => void owner.notes.set(label, label));
    const call = captured || flow.thisCall();
    const single = { progress: [1, 2, marker], artifact: [marker, Buffer.from("x")], remind: ["wake", { after: "30d" }] };
    const always = { emit: [label], notify: [label], checkpoint: [marker], setCost: [1], setTags: [{ visitor: marker }], visits: [] };
    // The checkpoint follows the item, because it waits until both are stored.
    for (const name of new Set(["setTags", "emit", ...membersOf(call)])) {
      if (name === "deleteState" || (["notify", "remind"].includes(name) && !request.writes)) continue;
      if (name === "notify" && request.ending === "deletion") continue; // a method cannot do both
      const member = outcome(() => call[name]);
      if (member instanceof AbortSignal) seen[name] = { isOwn: member === this.signal, aborted: member.aborted };
      else if (typeof member !== "function") seen[name] = member;
      else if (name in always) seen[name] = outcome(() => call[name](...always[name]));
      else if (!(name in single)) throw new Error(`add the arguments of ${name}`);
      else if (probe === request.once || probe.startsWith("late")) this.seen.function[name] = outcome(() => call[name](...single[name]));
    }
    return canWait ? Promise.all(Object.entries(seen).map(async ([name, value]) => [name, await value])).then(Object.fromEntries) : seen;
  }

  exchangeLeftovers() {
    this.carriers();
    leftovers.set(this.marker, this.request.leaves.map((probe) => this.job(probe)));
    return Promise.all((leftovers.get(this.request.inherits) ?? []).map((job) => job()));
  }

  async meet() {
    const connection = connect(this.request.port, "127.0.0.1").resume();
    connection.write(`${JSON.stringify({ marker: this.marker, pid: process.pid, seen: this.seen })}\n`);
    await once(connection, "close", { signal: this.signal }).finally(() => connection.destroy());
  }
}

/** A synchronous function cannot wait at the barrier, so it returns what it has seen. */
function syncVisit(request, owner) {
  const visit = new Visit(request, owner, false);
  void visit.exchangeLeftovers();
  for (const probe of request.probes) visit.seen[probe] = visit.job(probe)();
  return visit.seen;
}

async function asyncVisit(request, owner) {
  const visit = new Visit(request, owner, true);
  if (request.ending === "time limit") {
    await visit.exchangeLeftovers();
    await pause(2 ** 30, null, { signal: visit.signal });
  }
  await visit.meet();
  await visit.exchangeLeftovers();
  for (const probe of request.probes) visit.seen[probe] = await visit.carriers()[probe.split(".")[0]](visit.job(probe));
  await visit.meet();
  if (request.ending === "deletion") await visit.carriers().emitter(() => visit.call.deleteState());
  if (request.ending === "error") throw new Error(request.marker);
  return request.marker;
}

const inStep = (visit) => async (request) => flow.step(request.marker, () => visit(request), { retries: 0, timeLimit: request.limit ?? undefined });

export const echo = flow.task({ name: "probes.echo", run: (label) => label });
export const crowd = flow.task({
  name: "probes.crowd",
  async run(visitor) {
    flow.thisCall().setTags({ visitor });
    await pause(10);
    return { pid: process.pid, tags: flow.thisCall().tags };
  },
});
export const syncTask = flow.task({ name: "probes.sync_task", run: (request) => syncVisit(request) });
export const asyncTask = flow.task({ name: "probes.async_task", run: (request) => asyncVisit(request) });
export const syncStep = flow.durable({ name: "probes.sync_step", run: inStep(syncVisit) });
export const asyncStep = flow.durable({ name: "probes.async_step", run: inStep(asyncVisit) });

export const Owner = flow.actor({
  name: "probes.Owner",
  methods: { create: {}, wake: {}, sync_method: {}, async_method: {}, sync_readonly: { kind: "readonly" }, async_readonly: { kind: "readonly" } },
  class: class {
    notes = new flow.StoredMap();

    create(marker) {
      this.notes.set("owner", marker);
    }

    wake() {}

    sync_method(request) {
      return syncVisit(request, this);
    }

    async_method(request) {
      return asyncVisit(request, this);
    }

    sync_readonly(request) {
      return syncVisit(request, this);
    }

    async_readonly(request) {
      return asyncVisit(request, this);
    }
  },
});
