/**
 * patchOf returns a patch that replaces a function's source. The function's position is unknown and the patch
 * has no context, so it needs `git apply --unidiff-zero`, which searches the file for the old lines.
 */
export function patchOf(file: string, before: string, after: string): string {
  const lines = (text: string, sign: string): string[] => text.replace(/\n+$/, "").split("\n").map((line) => sign + line);
  const [old, added] = [lines(before, "-"), lines(after, "+")];
  return [`--- a/${file}`, `+++ b/${file}`, `@@ -1,${old.length} +1,${added.length} @@`, ...old, ...added, ""].join("\n");
}
