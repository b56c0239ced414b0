/** withLineFeeds returns text as a text area or the code editor holds it, with LF at the end of each line. */
export const withLineFeeds = (text: string): string => text.replace(/\r\n?/g, "\n");

/**
 * keepLineEndings restores the line endings that an editor has replaced with LF. The lines before and after the edit
 * stay as they were. The edited lines get CRLF if the text had it.
 */
export function keepLineEndings(before: string, edited: string): string {
  if (!before.includes("\r")) return edited;
  const [old, lines] = [before.split(/(?<=\n|\r(?!\n))/), edited.split(/(?<=\n)/)];
  const same = (i: number): boolean => withLineFeeds(old.at(i) ?? "") === lines.at(i);
  const shorter = Math.min(old.length, lines.length);
  let [head, tail] = [0, 0];
  while (head < shorter && same(head)) head++;
  while (head + tail < shorter && same(-tail - 1)) tail++;
  const changed = lines.slice(head, lines.length - tail).join("").replaceAll("\n", before.includes("\r\n") ? "\r\n" : "\n");
  return [...old.slice(0, head), changed, ...old.slice(old.length - tail)].join("");
}
