// Only colors and bold text are rendered. Backgrounds and concealment are dropped, so that a log cannot hide
// text. All other escape sequences stay in the text, where they are shown as signs.

const styles = /\u001b\[([\d;]*)m/g;
/** The names of the eight basic colors. Black and white would be unreadable in one of the themes. */
const colors = ["gray", "red", "green", "yellow", "blue", "magenta", "cyan", ""];
/** The rest of a text with more styles than this is not colored. */
const maxStyles = 500;

export const withoutColors = (text: string): string => text.replace(styles, "");

/** Span is a part of a text that has one style. */
export interface Span {
  text: string;
  color: string;
  bold: boolean;
}

/** takeColor removes the parameters of a 256-color or RGB code from a list, and returns the nearest basic color. */
function takeColor(codes: number[]): string {
  const nearest = (rgb: number[]) => colors[rgb.reduce((sum, part, i) => sum + (part > 0.6 * Math.max(...rgb) ? 1 << i : 0), 0)] ?? "";
  if (codes.shift() === 2) return nearest(codes.splice(0, 3));
  const n = codes.shift() ?? 0;
  return n < 16 ? (colors[n % 8] ?? "") : n < 232 ? nearest([36, 6, 1].map((unit) => Math.floor((n - 16) / unit) % 6)) : "gray";
}

/** spansOf splits a text at its color codes. */
export function spansOf(text: string): Span[] {
  const spans: Span[] = [];
  let [from, color, bold] = [0, "", false];
  for (const match of text.matchAll(styles)) {
    if (match.index > from) spans.push({ text: text.slice(from, match.index), color, bold });
    from = match.index + match[0].length;
    if (spans.length === maxStyles) return [...spans, { text: withoutColors(text.slice(from)), color: "", bold: false }];
    const codes = (match[1] ?? "").split(";").map(Number);
    for (let code; (code = codes.shift()) !== undefined; ) {
      if (code === 0 || code === 39) color = "";
      if (code === 0 || code === 1 || code === 22) bold = code === 1;
      else if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) color = colors[code % 10] ?? "";
      else if (code === 38) color = takeColor(codes);
      else if (code === 48 || code === 58) takeColor(codes);
    }
  }
  return from < text.length ? [...spans, { text: text.slice(from), color, bold }] : spans;
}
