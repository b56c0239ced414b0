import assert from "node:assert/strict";
import { test } from "node:test";
import type { Argument } from "../src/api/messages.js";
import { membersOf } from "../src/common/json.js";
import { errorOf, fieldsOf, inputOf, warningsOf, withData, type Field } from "../src/run/fields.js";

const form = (parameters: Record<string, Argument>): Field[] =>
  fieldsOf(Object.entries(parameters).map(([name, argument], position) => ({ name, argument: { kind: "POSITIONAL_OR_KEYWORD", position, ...argument } })));
const typed = (fields: Field[], ...texts: string[]): Field[] => fields.map((field, i) => ({ ...field, text: texts[i] ?? "" }));
const errors = (fields: Field[]) => fields.map((field) => errorOf(field, fields));

test("typed text becomes JSON of the declared type, with every digit", () => {
  for (const [type, text, json] of [
    ["string", "007", '"007"'], ["string", ' a "b" ', '" a \\"b\\" "'], ["string null", "null", '"null"'],
    ["integer", " +007 ", "7"], ["integer", "-0", "-0"], ["integer", "9223372036854775809", "9223372036854775809"],
    ["number", "1.0", "1.0"], ["number", ".5", "0.5"], ["number", "-.5", "-0.5"], ["number", "5.", "5"], ["number", "1E3", "1E3"], ["boolean", "false", "false"],
    ["string[]", "a, b\n\nc", '["a, b", "c"]'], ["integer[]", "1\n 2", "[1, 2]"],
    ["", "ada", '"ada"'], ["", "\ta\nb \n", '"\\ta\\nb \\n"'], ["", "12", "12"], ["", "007", '"007"'], ["object", '{"a": 1.0}', '{"a": 1.0}'],
  ] as const) {
    const fields = typed(form({ x: { type } }), text);
    assert.deepEqual([errors(fields), inputOf(fields)], [[undefined], { data: `{"x": ${json}}` }], `${type}: ${text}`);
  }
});

test("a field explains what is wrong with its text", () => {
  for (const [type, text, error] of [
    ["integer", "480.50", "Enter a whole number."], ["number", "1,5", "Enter a number, such as 12.5."], ["number", "NaN", "Enter a number, such as 12.5."], ["integer", "+-1", "Enter a whole number."],
    ["integer[]", "1\n\nx", "Line 3: Enter a whole number."], ["", "{'a': 1}", "Enter valid JSON."], ["string", "", "Enter a value."],
  ] as const) assert.deepEqual(errors(typed(form({ x: { type } }), text)), [error], `${type}: ${text}`);
});

test("untouched defaults are not sent, and positional-only arguments go by position", () => {
  const optional = { hasDefault: true, defaultText: "1" };
  assert.deepEqual(inputOf(typed(form({ a: optional, b: optional, rest: { kind: "VAR_KEYWORD" } }), "", "2")), { data: '{"b": 2}' });
  const mixed = form({ a: { kind: undefined }, b: optional, c: optional, d: { ...optional, kind: "KEYWORD_ONLY" } });
  assert.deepEqual(inputOf(typed(mixed, "1", "2")), { data: "[1, 2]" });
  assert.deepEqual(inputOf(typed(mixed, "1", "", "", "4")), { positional: ["1"], named: { d: "4" } });
  assert.match(errors(typed(mixed, "1", "", "3"))[1] ?? "", /later argument/);
});

test("every value survives the switch from JSON to the form and back", () => {
  const values = ['""', '"a"', '"12"', '" a "', '"a\\nb"', '"a\\rb"', '"[1]"', '"null"', "null", "true", "12", "1.0", "9223372036854775809", "[]", '[""]', '["a\\nb"]', '["a", "b"]', "[1, 2]", '[1, "2"]', '{"a": [1, {"b": "]"}]}'];
  for (const type of ["", "string", "string null", "integer", "number", "boolean", "string[]", "integer[]", "object"])
    for (const json of values) assert.deepEqual(inputOf(withData(form({ x: { type } }), `[${json}]`) ?? []), { data: `{"x": ${json}}` }, `${type}: ${json}`);
});

test("a string with line breaks is shown as text, however long it is", () => {
  for (const type of ["string", ""])
    for (const text of [" a\n\tb\n", "a\r\nb", "select 1\n".repeat(1000)]) assert.equal(withData(form({ x: { type } }), JSON.stringify([text]))?.[0]?.text, text);
});

test("arguments that the form cannot show stay JSON", () => {
  for (const data of ["[1, 2]", '{"y": 1}', "[1", "1, two=2"]) assert.equal(withData(form({ x: {} }), data), undefined, data);
});

test("JSON that differs from the declared parameters gets warnings", () => {
  const fields = form({ a: { type: "integer" }, b: { type: "string null" }, c: {} });
  assert.deepEqual(warningsOf(fields, '["1", null]'), ["a is declared as integer.", "c is required."]);
  assert.deepEqual(warningsOf(fields, '[1, "", 0]'), []);
});

test("the members of JSON keep their text", () => {
  assert.deepEqual(membersOf('{"a:": 1.0, "b": [1, {"c": ",}"}]}'), [{ name: "a:", json: "1.0" }, { name: "b", json: '[1, {"c": ",}"}]' }]);
  assert.deepEqual(membersOf("[ ]"), []);
});

test("the input schema gives a field its choices and its description", () => {
  const inputSchema = JSON.stringify({ properties: { size: { enum: ["1", "large", null], description: "The cup." }, shots: { enum: [1, 2] }, mixed: { enum: [1, "a"] } } });
  const fields = fieldsOf([{ task: { inputSchema } }, ...["size", "shots", "mixed"].map((name, position) => ({ name, argument: { kind: "POSITIONAL_OR_KEYWORD" as const, position } }))]);
  assert.deepEqual(fields.map(({ choices, description }) => [choices, description]), [[["1", "large"], "The cup."], [["1", "2"], undefined], [undefined, undefined]]);
  assert.deepEqual(inputOf(typed(fields, "1", "2", "1")), { data: '{"size": "1", "shots": 2, "mixed": 1}' });
  assert.deepEqual(warningsOf(fields, '["huge", 2, 1]'), ["size is declared as one of: 1, large."]);
  assert.deepEqual(warningsOf(fields, "[null, 2, 1]"), []);
});
