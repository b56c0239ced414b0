/**
 * blocksOf divides text into parts of at most `limit` UTF-16 code units. A part ends after a line break if it has one,
 * and never inside a surrogate pair.
 */
export function blocksOf(text: string, limit: number): string[] {
  const blocks: string[] = [];
  let start = 0;
  while (text.length - start > limit) {
    const longest = text.slice(start, start + limit).replace(/[\ud800-\udbff]$/, "");
    const block = longest.slice(0, longest.lastIndexOf("\n") + 1) || longest;
    blocks.push(block);
    start += block.length;
  }
  return [...blocks, text.slice(start)];
}
