import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { allSteps, nameOf, read, write, type Step } from "../src/workflow-editor/document.js";
import { canCompute, duplicate, find, move, placeOf, rename, shift, sourceOf, withSource, type Source } from "../src/workflow-editor/edits.js";
import { variablesOf } from "../src/workflow-editor/variables.js";
import { complete } from "../src/workflow-editor/expression.js";
import { asExpression, elementsOf, listText, objectText, propertiesOf } from "../src/workflow-editor/literals.js";

const parse = (root: Step): unknown => JSON.parse(write(root).json);
const tree = (document: unknown): Step => read(JSON.stringify(document));
const named = (root: Step, name: string): Step => allSteps(root).find((step) => nameOf(step) === name) ?? assert.fail(`no step is named ${name}`);

test("a document keeps its structure, its unknown keys and every digit", () => {
  for (const json of [
    '{"name": "n", "map": {"run": "a", "args": [9223372036854775809, 1.0]}, "concurrency": 2, "on_error": {"run": "b"}}',
    '{"pipeline": [{"switch": [{"if": "prev > 1", "then": {"pipeline": [{"run": "a"}]}}], "else": {"sleep": 1}}, {"run": "b", "colour": "red", "or_else": {"pipeline": []}}], "timeout": "1h"}',
    '{"funnel": [{"run": "a"}, {"pipeline": [{"run": "b"}, {"event": "ok"}]}], "errors": "collect", "target": {"run": "c", "named": {"__proto__": 1}}}',
  ]) assert.equal(write(read(json)).json, json);
  assert.deepEqual(parse(tree({ map: "a", spread: true, concurrency: 8 })), { map: { run: "a", spread: true }, concurrency: 8 });
  for (const json of ["[]", "{}", '{"pipeline": "a"}', '{"switch": [{"if": "true"}]}']) assert.throws(() => read(json), /must/);
});

test("each step has the path that the node gives it", () => {
  const root = tree({ pipeline: [{ map: { pipeline: ["a", "b"] } }, { switch: [{ if: "true", then: "c" }], else: "d", or_else: "e" }], on_error: "f" });
  assert.deepEqual([...write(root).paths.values()], ["", "0", "0.*.0", "0.*.1", "1", "1.0", "1.else", "1.or_else", "on_error"]);
});

test("the graph can show every valid tree of the conformance file", () => {
  const { cases } = JSON.parse(readFileSync("../messages/tree/testdata/trees.json", "utf8")) as { cases: { tree: unknown }[] };
  assert.ok(cases.length > 20);
  for (const one of cases) {
    const { json } = write(tree(one.tree));
    assert.equal(write(read(json)).json, json);
  }
});

test("renaming a step changes only the references that can see it", () => {
  const document = (name: string, reference: string) => ({
    parallel: [
      { pipeline: [
        { name, run: "a" },
        { map: { run: "b", named: { x: "steps.old" }, with: { y: `${reference}.n + input.steps.old + "steps.old" + steps.older` } }, over: reference },
        { switch: [{ if: `size(${reference}) > 1`, then: { template: `steps.old is {{ ${reference} }}` } }] },
      ] },
      { value: "steps.old" },
    ],
  });
  const root = tree(document("old", "steps.old"));
  const spaced = rename(root, named(root, "old").id, "new name");
  assert.deepEqual(parse(spaced), document("new name", 'steps["new name"]'));
  assert.deepEqual(parse(rename(spaced, named(root, "old").id, "old")), parse(root));
});

test("a step moves through every place, but never into itself", () => {
  let root = tree({ pipeline: [{ name: "x", run: "a" }, { name: "loop", map: { name: "inner", run: "b" } }] });
  const { id } = named(root, "x");
  const paths = Array.from({ length: 4 }, () => write((root = shift(root, id, 1))).paths.get(id));
  assert.deepEqual(paths, ["0.*.0", "0.*.1", "1", "1"]);
  assert.deepEqual(variablesOf(root, find(root, id) ?? root).flatMap(({ name }) => name.split("steps.")[1] ?? []), ["loop"]);
  assert.equal(move(root, named(root, "loop").id, placeOf(root, named(root, "inner").id) ?? assert.fail()), root);
  assert.equal(write(move(root, named(root, "loop").id, { parent: root.id, lane: 0, index: 2 })).paths.get(id), "0");
});

test("the first parameter keeps the incoming value when another argument becomes an expression", () => {
  const step = named(tree({ pipeline: [{ name: "s", run: "a" }] }), "s");
  const computed = withSource(step, "day", "order", { mode: "expression", text: "input.day" });
  assert.deepEqual(sourceOf(computed, "order", "order"), { mode: "expression", text: "prev" });
  const fixed = withSource(withSource(computed, "day", "order", { mode: "value", json: "1.0" }), "order", "order", { mode: "value", json: undefined });
  assert.deepEqual([fixed.keys.with, fixed.keys.named, fixed.keys.input], [undefined, '{"day": 1.0}', "false"]);
  assert.deepEqual(Object.keys(withSource(fixed, "order", "order", { mode: "incoming" }).keys), ["name", "run", "named"]);
});

test("editing an argument leaves the step's other keys as they were", () => {
  const edited = (step: object, ...change: [string, string, Source]) => parse(withSource(tree(step).lanes[0]?.steps[0] ?? assert.fail(), ...change));
  const [value, expression] = [{ mode: "value", json: "2" }, { mode: "expression", text: "input" }] as const;
  for (const keys of [{ only: true }, { input: true }, { input: false }, { spread: true }, { with: { c: "prev" }, input: false }]) {
    assert.deepEqual(edited({ run: "f", named: { b: 1 }, ...keys }, "b", "a", value), { run: "f", named: { b: 2 }, ...keys });
  }
  assert.deepEqual(edited({ run: "f", named: { a: 1 } }, "a", "a", value), { run: "f", named: { a: 2 } });
  assert.deepEqual(edited({ run: "f", named: { a: 1 } }, "b", "a", expression), { run: "f", named: { a: 1 }, with: { b: "input" } });
  const steps = tree({ pipeline: [{ run: "f", spread: true }, { run: "f", args: [1] }, { run: "f", args: [1], input: false }, "f"] }).lanes[0]?.steps;
  assert.deepEqual(steps?.map(canCompute), [false, false, true, true]);
});

test("a duplicate has new names, to which only its own expressions refer", () => {
  const loop = (name: string, inner: string) => ({ name, map: { pipeline: [{ name: inner, run: "a", colour: "red" }, { value: `steps.${inner} + steps.first` }] } });
  const [first, last] = [{ name: "first", run: "a" }, { value: "steps.loop" }];
  const root = tree({ pipeline: [first, loop("loop", "row_2"), last] });
  const [changed, copy] = duplicate(root, named(root, "loop").id);
  assert.deepEqual(parse(changed), { pipeline: [first, loop("loop", "row_2"), loop("loop_2", "row"), last] });
  assert.equal(copy, named(changed, "loop_2").id);
  assert.equal(new Set(allSteps(changed).map(({ id }) => id)).size, allSteps(changed).length);
});

test("a list or an object is split into rows, and joined again unchanged", () => {
  for (const text of ['{"2": 1.0, "1": [9223372036854775809, {"a": ","}], "__proto__": null}', `{"a": x ? "b:" : {'c': [1, 2]}, "d": f(1, ")")}`, "{}"]) assert.equal(objectText(propertiesOf(text) ?? assert.fail(text)), text);
  for (const text of ['["a\\",", prev.map(x, x), """,\n"""]', "[]"]) assert.equal(listText(elementsOf(text) ?? assert.fail(text)), text);
  assert.deepEqual(propertiesOf("{\n  'a': 1,\n}"), [{ name: "a", text: "1" }]);
  for (const text of ["prev", "[1]", '{"a": 1}.a', '{"a": 1} == {"a": 1}', "{key: 1}", '{?"a": x.?y}', '{"": 1}', '{"a": 1, "a": 2}', '{"a": 1 // one\n}', '{"a": f(}']) assert.equal(propertiesOf(text), undefined, text);
  for (const text of ["[1] + [2]", "[1][0]", '[r"\\", ",", r"\\"]']) assert.equal(elementsOf(text), undefined, text);
  assert.equal(listText([{ name: "", text: "prev // all" }, { name: "", text: "12345678901234567890" }]), '[prev // all\n, json.decode("12345678901234567890")]');
  assert.equal(asExpression('["\\/\\ud83d\\ude00 0.12345678901234567890", -1.5e3, 0.12345678901234567890, true]'), '["/😀 0.12345678901234567890", -1.5e3, json.decode("0.12345678901234567890"), true]');
});

test("completion offers variables, fields, functions, and the fields of a list's items", () => {
  const scope = { input: { "unit price": 2 }, steps: { charges: [{ receipt: 1, refundable: true, total: 3 }] } };
  const completed = (text: string) => complete(text, scope).map(({ from, insert }) => text.slice(0, from) + insert);
  assert.deepEqual(completed("size(st"), ["size(steps", "size(string("]);
  assert.deepEqual(completed("1 + csv."), ["1 + csv.encode(", "1 + csv.decode("]);
  assert.deepEqual(completed("steps.charges.f"), ["steps.charges.filter(", "steps.charges.flatten()"]);
  assert.deepEqual(completed("input.un"), ['input["unit price"]']);
  assert.deepEqual(completed("steps.charges.map(c, c.re"), ["steps.charges.map(c, c.receipt", "steps.charges.map(c, c.refundable"]);
  for (const text of ["", '"st', "f().st", "steps.charges", "1 + ", "input.cs", "steps.charges.map(c, c"]) assert.deepEqual(completed(text), [], text);
});
