import assert from "node:assert/strict";
import { test } from "node:test";
import { patchOf } from "../src/code/patch.js";
import { blocksOf } from "../src/common/blocks.js";
import { csvLine } from "../src/common/csv.js";
import { keepLineEndings } from "../src/common/line-endings.js";

test("an edit keeps the text's line endings", () => {
  for (const [before, edited, expected] of [
    ["a\nb", "a\nb\nc", "a\nb\nc"], ["a\r\nb", "a\nb\nc", "a\r\nb\r\nc"], ["a\r\nb\r\n", "ab\n", "ab\r\n"], ["a\r\n", "a\n\n", "a\r\n\r\n"], ["a\r\n", "", ""],
    ["a\nb\r\nc\rd\n", "a\nB\nc\nd\n", "a\nB\r\nc\rd\n"], ["a\r\na\r\n", "a\n", "a\r\n"],
  ] as const) assert.equal(keepLineEndings(before, edited), expected, JSON.stringify([before, edited]));
});

test("long text is divided after line breaks, and never inside a surrogate pair", () => {
  for (const expected of [[""], ["a\nbc"], ["abcd", "efgh", "i"], ["a\n", "bcde", "\nf"], ["a\nb\n", "c"], ["abc", "😀d"], ["ab😀", "c"]]) {
    assert.deepEqual(blocksOf(expected.join(""), 4), expected);
  }
});

test("CSV marks formulas as text, and leaves numbers and other text unchanged", () => {
  for (const cell of ["=1+1", "+1", "-1+1", "--force", "@SUM(A1)", "\t=1", "\ta", " =1", "＝1"]) assert.equal(csvLine([cell]), `'${cell}\n`);
  for (const cell of ["-5", "-1.5e-07", "9007199254740993", "a=b", " a ", ""]) assert.equal(csvLine([cell]), `${cell}\n`);
  assert.equal(csvLine(['=A("b",1)', "\r=1", "-1\n=1", "a\r\nb"]), `"'=A(""b"",1)","'\r=1","'-1\n=1","a\r\nb"\n`);
});

test("a patch keeps the white space at the end of a function", () => {
  assert.equal(patchOf("a.py", "old  \n", "new\r\n"), "--- a/a.py\n+++ b/a.py\n@@ -1,1 +1,1 @@\n-old  \n+new\r\n");
});
