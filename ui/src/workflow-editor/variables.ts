// These functions find the variables that a step reads, and where their values come from.
import { fieldsIn } from "../common/data.js";
import { allSteps, keysOf, nameOf, textOf, type Lane, type Step } from "./document.js";
import { find, passesInput, placeOf } from "./edits.js";
import { selector, tokenize, tokenizeTemplate, type Token } from "./expression.js";

/** Origin is a value that can be pinned: the workflow's input, a step's output or answer, or what a step passes to one of its lanes. */
export interface Origin {
  step: Step;
  role: "input" | "output" | "answer" | Lane["role"];
  /** The variable is the first element of the value, this many levels down. */
  depth?: number;
}

/** Variable is `input`, `prev`, `item`, `steps.NAME`, or the `answer` to an approval. */
export interface Variable {
  name: string;
  /** Where its value can come from, nearest first. A typed value is pinned at the first. */
  origins: [Origin, ...Origin[]];
}

const givesAnswer = (step: Step): boolean => step.kind === "event" && ["answer", "both"].includes(textOf(step.keys.gives));

/** waits reports whether a step is a wait or an approval. */
export const waits = ({ kind }: Step): boolean => kind === "sleep" || kind === "event";

function surroundings(root: Step, step: Step): { parent: Step; lane: Lane; earlier: Step[] } | undefined {
  const place = placeOf(root, step.id);
  const parent = find(root, place?.parent);
  const lane = place && parent?.lanes[place.lane];
  return parent && lane && { parent, lane, earlier: lane.steps.slice(0, place.index) };
}

/** previousStep returns the step before another one in the same lane. */
export const previousStep = (root: Step, step: Step): Step | undefined => surroundings(root, step)?.earlier.at(-1);

function incoming(root: Step, step: Step): Variable["origins"] {
  const around = surroundings(root, step);
  const previous = around?.earlier.at(-1);
  if (!around) return [{ step: root, role: "input" }];
  if (!previous) return entering(root, around.parent, around.lane);
  return [{ step: previous, role: "output" }, ...(waits(previous) && !givesAnswer(previous) ? incoming(root, previous) : [])];
}

/** entering returns the origins of the value that the first step of a lane receives. */
function entering(root: Step, step: Step, { role }: Lane): Variable["origins"] {
  if (["steps", "member", "branch", "else"].includes(role)) return incoming(root, step);
  const list = role === "body" && step.keys.over === undefined ? incoming(root, step) : [];
  return [{ step, role }, ...list.map((origin) => ({ ...origin, depth: (origin.depth ?? 0) + 1 }))];
}

/** inherited returns the variables of a step other than prev. An inner `item` hides an outer one. */
function inherited(root: Step, step: Step): Variable[] {
  const around = surroundings(root, step);
  if (!around) return [{ name: "input", origins: [{ step: root, role: "input" }] }];
  const { parent, lane, earlier } = around;
  const own = lane.role === "body" ? "item" : lane.role === "on_error" ? "input" : undefined;
  const named = earlier.filter(nameOf).map((one): Variable => ({ name: `steps.${nameOf(one)}`, origins: [{ step: one, role: "output" }, ...(waits(one) && !givesAnswer(one) ? incoming(root, one) : [])] }));
  const all = [...inherited(root, parent), ...(own ? [{ name: own, origins: entering(root, parent, lane) }] : []), ...named];
  return [...new Map(all.map((variable) => [variable.name, variable])).values()];
}

/** variablesOf returns all the variables of a step. */
export const variablesOf = (root: Step, step: Step): Variable[] => [
  { name: "prev", origins: incoming(root, step) },
  ...(allSteps(step).some(givesAnswer) ? [{ name: "answer", origins: [{ step, role: "answer" }] } satisfies Variable] : []),
  ...inherited(root, step),
];

/** valueFrom returns a variable's value as JSON, from the first origin for which `known` has one. */
export function valueFrom(origins: Origin[], known: (origin: Origin) => string | undefined): { json: string; origin: Origin } | undefined {
  for (const origin of origins) {
    let json = known(origin);
    for (let n = origin.depth ?? 0; n > 0; n--) json = json?.startsWith("[") ? fieldsIn(json)[0]?.json : undefined;
    if (json !== undefined) return { json, origin };
  }
  return undefined;
}

/** writtenValue returns a value that is part of the workflow: its default input, or the first item of a map's own list. */
export const writtenValue = ({ step: { keys }, role }: Origin): string | undefined => (role === "input" ? keys.data : role === "body" ? fieldsIn(keys.over ?? "")[0]?.json : undefined);

/** mentions reports whether an expression reads a variable. */
export function mentions(tokens: Token[], name: string): boolean {
  const words = tokens.filter(({ text }) => text.trim() && ![".", "?", "["].includes(text));
  const step = /^steps\.([^]*)/.exec(name)?.[1];
  return words.some(({ text, kind }, i) => kind === "variable" && (step === undefined ? text === name : text === "steps" && [step, JSON.stringify(step), `'${step}'`].includes(words[i + 1]?.text ?? "")));
}

/** reads reports whether running a step needs the value that a variable has before the step. */
export function reads(step: Step, name: string): boolean {
  const { kind, keys, lanes } = step;
  if (name === "answer") return allSteps(step).some(givesAnswer);
  const texts = [...Object.values(keysOf(keys.with)), keys.value, name === "item" ? undefined : keys.filter, keys.over?.startsWith('"') ? keys.over : undefined].map((json) => textOf(json));
  const expressions = [...[...texts, ...lanes.map((lane) => lane.condition ?? "")].map(tokenize), tokenizeTemplate(textOf(keys.template))];
  if (expressions.some((tokens) => mentions(tokens, name))) return true;
  if (name !== "prev") return lanes.some(({ role, steps }) => !(name === "item" && role === "body") && steps.some((one) => reads(one, name)));
  if (kind === "run") return passesInput(step);
  if (kind === "map") return keys.over === undefined;
  if (kind === "filter" || waits(step)) return true;
  return lanes.some(({ role, steps: [first] }) => role !== "or_else" && role !== "target" && (!first || reads(first, name)));
}

/** pathText returns the expression for a field of a variable. In a filter, an element of the incoming list is `item`. */
export function pathText(step: Step, name: string, path: (string | number | null)[]): string {
  const select = (keys: typeof path): string => keys.map((key) => (typeof key === "string" ? selector(key) : `[${key}]`)).join("");
  if (step.kind === "filter" && name === "prev" && typeof path[0] !== "string" && path.length > 0) return pathText(step, "item", path.slice(1));
  const start = name.startsWith("steps.") ? `steps${selector(name.slice("steps.".length))}` : name;
  const every = path.indexOf(null);
  return every < 0 ? start + select(path) : `${start}${select(path.slice(0, every))}.map(row, row${select(path.slice(every + 1))})`;
}
