import assert from "node:assert/strict";
import { test } from "node:test";
import { fieldsIn, gridOf, plainText } from "../src/common/data.js";
import { allSteps, nameOf, read } from "../src/workflow-editor/document.js";
import { withPath } from "../src/workflow-editor/expression.js";
import { pathText, reads, valueFrom, variablesOf } from "../src/workflow-editor/variables.js";

test("JSON is split without changing its numbers and strings", () => {
  assert.deepEqual(fieldsIn('{ "a:\\"": [1.0, {"b": "]}"}], "": 9007199254740993 , "c": "\\\\"}'), [
    { key: 'a:"', json: '[1.0, {"b": "]}"}]' }, { key: "", json: "9007199254740993" }, { key: "c", json: '"\\\\"' },
  ]);
  assert.deepEqual(fieldsIn("[[],{}]"), [{ key: 0, json: "[]" }, { key: 1, json: "{}" }]);
  for (const json of ["[ ]", "{}", '"[1]"', "1"]) assert.deepEqual(fieldsIn(json), []);
});

test("only a list of objects with few columns is a table", () => {
  const columns = (json: string) => gridOf(fieldsIn(json))?.columns;
  assert.deepEqual(columns('[{"b": 1, "2": 1}, {"__proto__": 2}, {}]'), ["b", "2", "__proto__"]);
  const wide = JSON.stringify(Array.from({ length: 51 }, (_, i) => ({ [`key ${i}`]: i })));
  for (const json of ['[{"a": 1}, null]', '{"a": {"b": 1}}', "[{}]", wide]) assert.equal(columns(json), undefined);
});

test("a string keeps its quotes if it looks like another value", () => {
  assert.deepEqual(['"ada"', '"7"', '"null"', '""', '"ada "', "7"].map(plainText), ["ada", '"7"', '"null"', '""', '"ada "', "7"]);
});

test("a clicked field becomes a path in the expression", () => {
  const [value, filter] = ['{"value": "1"}', '{"filter": "true"}'].map((json) => allSteps(read(json))[1]);
  assert.ok(value && filter);
  assert.equal(pathText(value, "steps.my rows", ["in", 2, 'a"b']), 'steps["my rows"]["in"][2]["a\\"b"]');
  assert.equal(pathText(value, "prev", ["body", null, "id"]), "prev.body.map(row, row.id)");
  assert.equal(pathText(filter, "prev", [null, "id"]), "item.id");
  assert.deepEqual(["", "prev", "size(", "a + b", "[", "{{ 1 + "].map((before) => withPath(before, "prev.id", before.startsWith("{{"))), ["prev.id", "prev.id", "size(prev.id", "a + b prev.id", "[prev.id", "{{ 1 + prev.id"]);
  assert.equal(withPath("{{ 1 }} and ", "prev.id", true), "{{ 1 }} and {{ prev.id }}");
});

test("a test needs only the variables that the step reads", () => {
  const needs = (step: unknown) => {
    const [, one] = allSteps(read(JSON.stringify({ pipeline: [step] })));
    return ["prev", "input", "item", "steps.a"].filter((name) => one && reads(one, name)).join();
  };
  assert.equal(needs("f"), "prev");
  assert.equal(needs({ run: "f", input: false, named: { text: "prev" } }), "");
  assert.equal(needs({ run: "f", with: { x: "steps['a'].input + 'prev'" } }), "steps.a");
  assert.equal(needs({ template: "prev {{ item }}" }), "item");
  assert.equal(needs({ filter: "item > steps.ab" }), "prev");
  assert.equal(needs({ over: "input", map: { value: "item + prev + steps.?a" } }), "input,steps.a");
  assert.equal(needs({ parallel: [{ value: "1" }, { pipeline: [{ value: "2" }, "f"] }] }), "");
  assert.equal(needs({ switch: [{ if: "true", then: { value: "1" } }] }), "prev");
});

test("a pin reaches a step through waits and maps, but not a fallback or an error handler", () => {
  const root = read(JSON.stringify({
    pipeline: [{ name: "a", run: "f" }, { sleep: 1 }, { map: { map: { name: "inner", run: "f", or_else: { name: "fallback", run: "f" } } } }],
    on_error: { name: "handler", run: "f" },
  }));
  const values = (name: string) => {
    const step = allSteps(root).find((one) => nameOf(one) === name) ?? root;
    return Object.fromEntries(variablesOf(root, step).map(({ name, origins }) => [name, valueFrom(origins, ({ role, step }) => (role === "input" ? "0" : nameOf(step) === "a" ? "[[1, 2]]" : undefined))?.json]));
  };
  assert.deepEqual(values("inner"), { prev: "1", item: "1", input: "0", "steps.a": "[[1, 2]]" });
  assert.equal(values("fallback").prev, undefined);
  assert.deepEqual(values("handler"), { prev: undefined, input: undefined });
});
