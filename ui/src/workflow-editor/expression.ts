// These functions work on the text of CEL expressions. The node parses and evaluates them.
import { functions, listMethods, stringMethods } from "./signatures.js";

/** Token is a piece of an expression. Joining all tokens restores the text. */
export interface Token {
  text: string;
  kind: "string" | "number" | "variable" | "name" | "other";
}

const pattern = /("""[^]*?"""|'''[^]*?'''|"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?)|(\d[\w.]*)|([A-Za-z_]\w*)|\/\/.*|\s+|[^]/g;
const variables = ["input", "prev", "item", "run", "steps"];

export function tokenize(expression: string): Token[] {
  let previous = "";
  return [...expression.matchAll(pattern)].map(([text, string, number, name]): Token => {
    const isField = previous === "." || previous === "?";
    if (text.trim()) previous = text === "?" && previous !== "." ? "" : text;
    return { text, kind: string ? "string" : number ? "number" : !name ? "other" : variables.includes(name) && !isField ? "variable" : "name" };
  });
}

/** tokenizeTemplate is tokenize for a template, in which only the text between double braces is an expression. */
export const tokenizeTemplate = (template: string): Token[] =>
  template.split(/(?<=\{\{)([^]*?)(?=\}\})/).flatMap((text, i) => (i % 2 ? tokenize(text) : [{ text, kind: "other" as const }]));

const reserved = /^(in|as|break|const|continue|else|false|for|function|if|import|let|loop|namespace|null|package|return|true|var|void|while)$/;

/** selector returns the text that selects a field: `.total`, or `["unit price"]` if the name is not an identifier. */
export const selector = (name: string): string => (/^[A-Za-z_]\w*$/.test(name) && !reserved.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`);

/** openHole returns the unfinished expression at the end of a template, or undefined if the template ends in plain text. */
export const openHole = (template: string): string | undefined => /\{\{((?:(?!\}\}|\{\{)[^])*)$/.exec(template)?.[1];

/** withPath appends a path to the text before the caret. It completes a path that the text has begun. */
export function withPath(before: string, path: string, template: boolean): string {
  if (template && openHole(before) === undefined) return `${before}{{ ${path} }}`;
  const begun = /[\w.[\]]*$/.exec(before)?.[0] ?? "";
  return path.startsWith(begun) ? before + path.slice(begun.length) : `${before}${begun.endsWith("[") ? "" : " "}${path}`;
}

/** renameStep replaces the references to a step. It leaves strings, and fields that have the same name, unchanged. */
export function renameStep(tokens: Token[], from: string, to: string): string {
  const texts = tokens.map(({ text }) => text);
  const significant = texts.flatMap((text, i) => (text.trim() ? [i] : []));
  significant.forEach((at, n) => {
    if (tokens[at]?.kind !== "variable" || texts[at] !== "steps") return;
    const next = significant.slice(n + 1, n + 4);
    const [first, second, third] = next.map((i) => texts[i]);
    const length = first === "." && second === from ? 2 : first === "[" && third === "]" && (second === JSON.stringify(from) || second === `'${from}'`) ? 3 : 0;
    if (length === 0) return;
    texts.fill("", at + 1, (next[length - 1] ?? at) + 1);
    texts[at] = `steps${selector(to)}`;
  });
  return texts.join("");
}

/** Completion replaces the text from `from` up to the caret. */
export interface Completion {
  from: number;
  insert: string;
  label: string;
  /** The value in the chosen run, if it is known. */
  value: unknown;
  /** The parameters of a function, in parentheses. */
  parameters?: string;
}

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === "object" && value !== null && !Array.isArray(value);
const maxCompletions = 8;

/** complete suggests variables, fields and functions for the text before the caret. `scope` has the variables, with any known values. */
export function complete(before: string, scope: Record<string, unknown>): Completion[] {
  if (["string", "number"].includes(tokenize(before).at(-1)?.kind ?? "")) return [];
  const names = { ...scope };
  const resolve = (chain: string): unknown => chain.split(/[.[\]]+/).filter(Boolean).reduce<unknown>((value, key) => (typeof value === "object" && value ? (value as Record<string, unknown>)[key] : undefined), names);
  // In `list.map(x, …)`, x has the fields of the list's first element.
  for (const [, list = "", name = ""] of before.matchAll(/([\w.[\]]+)\s*\.(?:map|filter|all|exists|exists_one)\(\s*(\w+)\s*,/g)) names[name] = resolve(`${list}.0`);
  const [, chain = "", typed = ""] = /(?<![\w.)\]])((?:[\w[\]]+\.)*)(\w*)$/.exec(before) ?? [];
  const parent = chain ? resolve(chain) : typed && names;
  const fields = Object.entries(isObject(parent) ? parent : {}).filter(([key]) => key.startsWith(typed) && key !== typed).map(([key, value]) => ({
    from: before.length - typed.length - (chain ? 1 : 0), insert: chain ? selector(key) : key, label: key, value,
  }));
  const methods = !chain ? undefined : Array.isArray(parent) ? listMethods : typeof parent === "string" ? stringMethods : undefined;
  const start = methods ? typed : chain + typed;
  const calls = (methods ?? (start && !Object.hasOwn(names, start) ? functions : [])).filter((signature) => signature.startsWith(start)).map((signature) => {
    const [label = "", parameters = ""] = signature.split(/(?=\()/);
    return { from: before.length - start.length, insert: parameters === "()" ? signature : `${label}(`, label, value: undefined, parameters };
  });
  return [...fields, ...calls].slice(0, maxCompletions);
}
