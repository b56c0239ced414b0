import { useMemo, useState, type ReactNode } from "react";
import { blocksOf } from "./blocks";
import { tokensOf } from "./json";

/** Invisible and bidirectional control characters, which can disguise one text as another. */
const hidden = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\u3164\ufeff\ufff9-\ufffb]/g;

const names: Record<string, string> = {
  "\u001b": "escape",
  "\u202e": "right-to-left override",
  "\u202d": "left-to-right override",
  "\u2066": "left-to-right isolate",
  "\u2067": "right-to-left isolate",
  "\u2069": "end of isolate",
  "\u200b": "zero-width space",
  "\u200f": "right-to-left mark",
  "\u200e": "left-to-right mark",
  "\ufeff": "byte-order mark",
};

/** visible replaces each invisible character in user text with a marker. */
export function visible(text: string): ReactNode {
  const parts: ReactNode[] = [];
  let from = 0;
  for (const match of text.matchAll(hidden)) {
    if (match.index > from) parts.push(text.slice(from, match.index));
    const code = match[0].charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
    parts.push(
      <span key={match.index} className="sign" title={`U+${code} ${names[match[0]] ?? "invisible character"}`}>
        {code.replace(/^00/, "")}
      </span>,
    );
    from = match.index + match[0].length;
  }
  if (from === 0) return text;
  parts.push(text.slice(from));
  return parts;
}

/** Text renders short user text, such as a name or a message. */
export function Text({ children, className }: { children: string | undefined; className?: string }) {
  return (
    <bdi className={className} title={children && children.length > 20 ? children : undefined}>
      {visible((children ?? "").replaceAll("\n", " ↵ "))}
    </bdi>
  );
}

/** The number of characters that a browser can lay out without a noticeable pause. */
const initialLength = 20_000;

/** LongText renders multiline text, such as a log, a traceback or code. */
export function LongText({ children, tail = false }: { children: string; tail?: boolean }) {
  const [showAll, setShowAll] = useState(false);
  const cut = !showAll && children.length > initialLength;
  const shown = cut ? (tail ? children.slice(-initialLength) : children.slice(0, initialLength)) : children;
  // The time that Chromium takes to lay out a block grows with the square of its length.
  const blocks = blocksOf(shown, initialLength);
  const more = cut && (
    <button type="button" className="quiet" onClick={() => setShowAll(true)}>
      Show the other {(children.length - initialLength).toLocaleString()} characters
    </button>
  );
  return (
    <div className="long" tabIndex={shown.length > 600 ? 0 : undefined}>
      {tail && more}
      <pre dir="auto">{blocks.length === 1 ? visible(shown) : blocks.map((block, i) => <span key={i} className="text-block">{visible(block)}</span>)}</pre>
      {!tail && more}
    </div>
  );
}

/** Value pretty-prints JSON, and leaves every number and string unchanged. */
export function Value({ json }: { json: string | undefined }) {
  const text = useMemo(() => (json === undefined ? "" : indentJSON(json)), [json]);
  return json === undefined ? <span className="muted">none</span> : <LongText>{text}</LongText>;
}

/**
 * indentJSON indents JSON without parsing it. Parsing would lose the last digits of 9223372036854775809 and the
 * decimal point of 1.0.
 */
export function indentJSON(json: string): string {
  if (json.length > 2_000_000) return json;
  const tokens = tokensOf(json);
  const line = tokens.join("").replaceAll(",", ", ");
  if (line.length <= 80 && !line.includes("{")) return tokens.map((t) => (t === "," ? ", " : t === ":" ? ": " : t)).join("");
  let depth = 0;
  const parts: string[] = [];
  tokens.forEach((t, i) => {
    const empty = (t === "{" || t === "[") && "}]".includes(tokens[i + 1] ?? "?");
    const closes = (t === "}" || t === "]") && "{[".includes(tokens[i - 1] ?? "?");
    if ((t === "}" || t === "]") && !closes) parts.push("\n", "  ".repeat(Math.max(0, --depth)));
    parts.push(t);
    if ((t === "{" || t === "[") && !empty) parts.push("\n", "  ".repeat(++depth));
    if (t === ",") parts.push("\n", "  ".repeat(depth));
    if (t === ":") parts.push(" ");
  });
  return parts.join("");
}

/** fromBase64 decodes a bytes field of a response as UTF-8. */
export function fromBase64(bytes: string | undefined): string {
  return new TextDecoder().decode(Uint8Array.from(atob(bytes ?? ""), (c) => c.charCodeAt(0)));
}
