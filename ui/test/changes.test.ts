import assert from "node:assert/strict";
import { test } from "node:test";
import { Changes, outcomes, type Send } from "../src/api/changes.js";
import { ApiError, parseError } from "../src/api/error.js";
import type { Caller, Method } from "../src/api/methods.js";
import { samePlug } from "../src/edit/same-plug.js";
import { firstArgument, withFirstArgument } from "../src/run/fields.js";

type Handler = (request: Record<string, unknown>, attempt: number) => unknown;

/** fake returns a Changes whose node is the given handlers, and the requests that it has sent. */
function fake(handlers: Partial<Record<Method, Handler>>) {
  const log: [Method, Record<string, unknown>][] = [];
  const sent = (method: Method) => log.filter(([one]) => one === method).map(([, request]) => request);
  const call = async (method: Method, request: Record<string, unknown>) => (log.push([method, request]), (await handlers[method]?.(request, sent(method).length)) ?? {});
  return { changes: new Changes(call as Caller<Method>, async () => {}), sent };
}

const lose = () => Promise.reject(new TypeError("Failed to fetch"));
const refuse = (code: string) => Promise.reject(new ApiError(code, code));
const publish = (send: Send) => send("Tasks/Publish", { queue: "news" });
const create = (send: Send, kind: "KIND_QUEUE" | "KIND_PROCESSOR" | "KIND_SOCKET") => send("Objects/Create", { object: { kind, name: "shop" } });

test("an unconfirmed request keeps its key for the next click, and a confirmed one does not", async () => {
  let down = true;
  const { changes, sent } = fake({ "Tasks/Publish": () => (down ? lose() : {}) });
  await assert.rejects(changes.run(publish), { outcome: outcomes.unknown });
  down = false;
  assert.deepEqual(await changes.run(publish), { changes: 1, lost: true });
  assert.equal(new Set(sent("Tasks/Publish").map(({ id }) => id)).size, 1);
  assert.deepEqual(await changes.run(publish), { changes: 1, lost: false });
  assert.equal(new Set(sent("Tasks/Publish").map(({ id }) => id)).size, 2);
});

test("an equal request in flight is not sent again", async () => {
  const { changes, sent } = fake({});
  await Promise.all([changes.run(publish), changes.run(publish)]);
  assert.equal(sent("Tasks/Publish").length, 1);
});

test("a timeout, or a refusal that a lost attempt may have caused, is not called a failure", async () => {
  await assert.rejects(fake({ "Tasks/Publish": () => refuse("deadline_exceeded") }).changes.run(publish), { outcome: outcomes.unknown });
  const { changes } = fake({ "Objects/Update": (_, attempt) => (attempt === 1 ? lose() : refuse("permission_denied")) });
  await assert.rejects(changes.run((send) => send("Objects/Update", {})), { outcome: outcomes.unknown });
});

test("a name that was taken before is not mistaken for a lost success", async () => {
  const { changes, sent } = fake({ "Objects/List": () => ({ objects: [{ name: "shop" }] }), "Objects/Create": (_, attempt) => (attempt === 1 ? lose() : refuse("already_exists")) });
  await assert.rejects(changes.run((send) => create(send, "KIND_QUEUE")), { code: "already_exists", outcome: outcomes.nothing });
  assert.deepEqual(sent("Objects/Delete"), []);
});

test("a failed action deletes what it has created, unless that has calls", async () => {
  const work = async (send: Send) => {
    for (const kind of ["KIND_QUEUE", "KIND_PROCESSOR", "KIND_SOCKET"] as const) await create(send, kind);
  };
  for (const [held, outcome, deleted] of [["0", outcomes.nothing, ["KIND_PROCESSOR", "KIND_QUEUE"]], ["1", outcomes.part, []]] as const) {
    const { changes, sent } = fake({ "Objects/Get": () => ({ held }), "Objects/Create": (_, attempt) => attempt === 3 && refuse("permission_denied") });
    await assert.rejects(changes.run(work), { code: "permission_denied", outcome });
    assert.deepEqual(sent("Objects/Delete").map(({ kind }) => kind), deleted);
  }
});

test("a failed action reports the changes that stay", async () => {
  const { changes } = fake({ "Tasks/RedriveDead": () => refuse("permission_denied") });
  const work = (note?: string) => async (send: Send) => {
    await send("Tasks/EditDead", {});
    if (note) send.keep(note);
    await send("Tasks/RedriveDead", {});
  };
  await assert.rejects(changes.run(work()), { outcome: outcomes.part });
  await assert.rejects(changes.run(work("It is saved.")), { outcome: "It is saved." });
});

test("a restart happens once during a rolling upgrade, without the fields of this release", async () => {
  let restarted = 1;
  const { changes, sent } = fake({
    "Objects/GetNetwork": () => ({ featureLevel: 15 }),
    "Objects/Get": () => ({ object: { processor: { restarted: `${restarted}` } } }),
    "Objects/Control": () => (restarted++, lose()),
  });
  await changes.run((send) => send("Objects/Control", { action: "restart" }));
  assert.deepEqual(sent("Objects/Control"), [{ action: "restart" }]);
});

test("an error keeps only the advice that needs no flag", () => {
  const shown = (hint: string) => parseError(JSON.stringify({ message: `delete it: in use; ${hint}`, details: [{ debug: { hint } }] })).message;
  assert.equal(shown("delete them first, or use --force to delete them too"), "delete it: in use; delete them first");
  assert.equal(shown("--new-owner NAME transfers the user's objects. --force cancels the workflows"), "delete it: in use");
  for (const hint of ["add one: flowcli add user -n ann --role admin", "wait, or cancel it"]) assert.equal(shown(hint), `delete it: in use; ${hint}`);
});

test("a plug is the same if it passes the same output to the same argument", () => {
  const plug = { name: "p", source: "a", target: "b", draftStatus: "" };
  const wanted = { from: "a", to: "b", argument: "x", type: "RESULT", takes: ["x", "y"] };
  assert.equal(samePlug([plug], wanted), plug);
  for (const other of [{ argument: "y" }, { type: "ERROR" }, { to: "c" }]) assert.equal(samePlug([plug], { ...wanted, ...other }), undefined);
  assert.equal(samePlug([{ ...plug, draftStatus: "gone" }], wanted), undefined);
});

test("the first argument is replaced by position or by name", () => {
  assert.deepEqual([firstArgument('["ann", 1]', "id"), firstArgument('{"n": 1, "id": "ann"}', "id"), firstArgument("{}", "id")], ['"ann"', '"ann"', undefined]);
  assert.equal(withFirstArgument('["bob", 1.0]', "id", '"ann"'), '["ann", 1.0]');
  assert.equal(withFirstArgument('{"n": 1.0, "id": "bob"}', "id", '"ann"'), '{"n": 1.0, "id": "ann"}');
});

const lostShard = (code: "KEY_IN_LOST_SHARD" | "SHARD_LOST") => Promise.reject(new ApiError("unavailable", code, { kind: "UNAVAILABLE", code }));
const submit = (id?: string) => (send: Send) => send("Tasks/Submit", { socket: "shop.mail", ...(id && { id }) });

test("a generated key is replaced if it selects a lost shard", async () => {
  const { changes, sent } = fake({ "Tasks/Submit": (_, attempt) => attempt <= 10 && lostShard("KEY_IN_LOST_SHARD") });
  assert.deepEqual(await changes.run(submit()), { changes: 1, lost: false });
  assert.equal(new Set(sent("Tasks/Submit").map(({ id }) => id)).size, 11);
});

test("a key is kept if an attempt may have been stored", async () => {
  const { changes, sent } = fake({ "Tasks/Submit": (_, attempt) => (attempt === 1 ? lose() : lostShard("KEY_IN_LOST_SHARD")) });
  for (const _ of ["first click", "second click"]) await assert.rejects(changes.run(submit()), { outcome: outcomes.unknown });
  assert.equal(new Set(sent("Tasks/Submit").map(({ id }) => id)).size, 1);
});

test("a call that only a lost shard can take has changed nothing", async () => {
  for (const [code, id, attempts] of [["SHARD_LOST", undefined, 1], ["KEY_IN_LOST_SHARD", "order-7", 1], ["KEY_IN_LOST_SHARD", undefined, 257]] as const) {
    const { changes, sent } = fake({ "Tasks/Submit": () => lostShard(code) });
    await assert.rejects(changes.run(submit(id)), { outcome: outcomes.nothing });
    assert.equal(sent("Tasks/Submit").length, attempts);
  }
});
