// These functions split the text of a list or an object into its members, and join them again. The text is JSON, or a
// CEL literal whose members are expressions. Each member stays text, so an edit of one cannot change the others.
import { isJSON } from "../common/json.js";
import { tokenize, type Token } from "./expression.js";

/** Member is an element of a list, whose name is empty, or a property of an object. `text` is JSON or an expression. */
export interface Member {
  name: string;
  text: string;
}

/** stringOf returns the content of a quoted string, or undefined for any other expression. */
export const stringOf = (text: string): string | undefined => (text.startsWith('"') && isJSON(text) ? (JSON.parse(text) as string) : /^'([^'\\\n]*)'$/.exec(text)?.[1]);

const joined = (tokens: Token[]): string => tokens.map(({ text }) => text).join("").trim();
const isComment = ({ text }: Token): boolean => text.startsWith("//");

/** split returns the comma-separated parts between two brackets, or undefined if the text is anything else. */
function split(text: string, brackets: "[]" | "{}"): Token[][] | undefined {
  const tokens = tokenize(text.trim());
  // A comment belongs to no member. In a raw string, the tokenizer takes a backslash for an escape.
  const unclear = tokens.some((token, i) => isComment(token) || (token.kind === "string" && /^b?r$/i.test(tokens[i - 1]?.text ?? "") && /\\["']/.test(token.text)));
  if (unclear || tokens.shift()?.text !== brackets[0] || tokens.pop()?.text !== brackets[1]) return undefined;
  const parts: Token[][] = [[]];
  let depth = 0;
  for (const token of tokens) {
    depth += /^[([{]$/.test(token.text) ? 1 : /^[)\]}]$/.test(token.text) ? -1 : 0;
    if (depth < 0) return undefined;
    if (depth === 0 && token.text === ",") parts.push([]);
    else parts.at(-1)?.push(token);
  }
  return depth > 0 ? undefined : joined(parts.at(-1) ?? []) ? parts : parts.slice(0, -1);
}

/** elementsOf returns the elements of a list, or undefined if the text is not a list literal. */
export const elementsOf = (text: string): Member[] | undefined => split(text, "[]")?.map((tokens) => ({ name: "", text: joined(tokens) }));

/** repeatedName returns a name that two members have. */
export const repeatedName = (members: Member[]): string | undefined => members.map(({ name }) => name).find((name, i, names) => name && names.indexOf(name) < i);

/** propertiesOf returns the properties of an object, or undefined unless the text is an object literal with fixed, distinct names. */
export function propertiesOf(text: string): Member[] | undefined {
  const members = split(text, "{}")?.map((tokens) => {
    const colon = tokens.findIndex((token) => token.text === ":");
    return { name: (colon > 0 && stringOf(joined(tokens.slice(0, colon)))) || "", text: joined(tokens.slice(colon + 1)) };
  });
  return members?.every(({ name }) => name) && !repeatedName(members) ? members : undefined;
}

/** asExpression returns an expression with the value of a JSON text. CEL lacks some of JSON's escapes, and rounds long numbers. */
export const asExpression = (json: string): string =>
  json.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.e+-]*/gi, (token) => {
    if (token.startsWith('"')) return JSON.stringify(JSON.parse(token));
    const exact = /^-?\d+$/.test(token) ? BigInt.asIntN(64, BigInt(token)) === BigInt(token) : token.length <= 16 || `${Number(token)}` === token;
    return exact ? token : `json.decode("${token}")`;
  });

function join(members: Member[], enclose: (inside: string) => string): string {
  const all = (write: (text: string) => string) => enclose(members.map(({ name, text }) => (name ? `${JSON.stringify(name)}: ${write(text)}` : write(text))).join(", "));
  const json = all((text) => text);
  return isJSON(json) ? json : all((text) => (isJSON(text) ? asExpression(text) : tokenize(text).some(isComment) ? `${text}\n` : text));
}

/** listText is the inverse of elementsOf. The result is JSON if every element is. */
export const listText = (elements: Member[]): string => join(elements, (inside) => `[${inside}]`);

/** objectText is the inverse of propertiesOf. It leaves out members without a name. */
export const objectText = (properties: Member[]): string => join(properties.filter(({ name }) => name), (inside) => `{${inside}}`);
