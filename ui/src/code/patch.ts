/**
 * patchOf gives a function's new text as a patch of its file. It has no lines of context and the function's place is not
 * known, so it needs `git apply --unidiff-zero` (git-apply(1)), which searches the file for the old lines.
 */
export function patchOf(file: string, before: string, after: string): string {
  const lines = (text: string, sign: string): string[] => text.trimEnd().split("\n").map((line) => sign + line);
  const [old, fresh] = [lines(before, "-"), lines(after, "+")];
  return [`--- a/${file}`, `+++ b/${file}`, `@@ -1,${old.length} +1,${fresh.length} @@`, ...old, ...fresh, ""].join("\n");
}
