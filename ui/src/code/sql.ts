import { StreamLanguage } from "@codemirror/language";

const keywords = new Set(
  `all alter and any array as asc begin between by call case cast conflict create cross default delete desc distinct do drop else end except exists
  filter for from full group having if ilike in index inner insert intersect interval into is join key lateral left like limit matched merge not nothing
  offset on or order outer over partition primary recursive returning right select set table then truncate union update using values view when where with`.split(/\s+/),
);

/** State has the text that ends the string or comment which continues from the previous line. */
interface State {
  closing: string;
}

/** sqlLanguage highlights PostgreSQL's keywords, strings, numbers, parameters and comments. */
export const sqlLanguage = StreamLanguage.define<State>({
  startState: () => ({ closing: "" }),
  languageData: { commentTokens: { line: "--" } },
  token(stream, state) {
    if (!state.closing && stream.match(/^(\/\*|'|\$([a-z_]\w*)?\$)/i)) state.closing = stream.current() === "/*" ? "*/" : stream.current();
    if (state.closing) {
      const kind = state.closing === "*/" ? "comment" : "string";
      if (stream.skipTo(state.closing) && stream.match(state.closing)) state.closing = "";
      else stream.skipToEnd();
      return kind;
    }
    if (stream.match(/^--.*/)) return "comment";
    if (stream.match(/^(\$?\d[\d.]*|(null|true|false)\b)/i)) return "number";
    if (stream.match(/^(\w[\w$]*|"[^"]*")/)) return keywords.has(stream.current().toLowerCase()) ? "keyword" : null;
    stream.next();
    return null;
  },
});
