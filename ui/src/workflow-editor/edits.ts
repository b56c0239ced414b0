import { membersOf } from "../common/json.js";
import { allSteps, keysOf, nameOf, newStep, objectOf, textOf, withKeys, type Lane, type Step } from "./document.js";
import { renameStep, tokenize, tokenizeTemplate } from "./expression.js";

/** Place is a position between steps: before step number `index` of a parent's lane. */
export interface Place {
  parent: number;
  lane: number;
  index: number;
}

/** update returns a tree in which one step is replaced. */
export const update = (root: Step, id: number, change: (step: Step) => Step): Step =>
  root.id === id ? change(root) : { ...root, lanes: root.lanes.map((lane) => ({ ...lane, steps: lane.steps.map((step) => update(step, id, change)) })) };

const updateLane = (root: Step, { parent, lane }: Place, change: (steps: Step[]) => Step[]): Step =>
  update(root, parent, (step) => ({ ...step, lanes: step.lanes.map((one, i) => (i === lane ? { ...one, steps: change(one.steps) } : one)) }));

export const find = (root: Step, id: number | undefined): Step | undefined => allSteps(root).find((step) => step.id === id);

/** placeOf returns the place before a step, or undefined for the root. */
export function placeOf(root: Step, id: number): Place | undefined {
  for (const parent of allSteps(root)) {
    for (const [lane, { steps }] of parent.lanes.entries()) {
      const index = steps.findIndex((step) => step.id === id);
      if (index >= 0) return { parent: parent.id, lane, index };
    }
  }
  return undefined;
}

export const insert = (root: Step, place: Place, step: Step): Step => updateLane(root, place, (steps) => steps.toSpliced(place.index, 0, step));

export function remove(root: Step, id: number): Step {
  const place = placeOf(root, id);
  return place ? updateLane(root, place, (steps) => steps.toSpliced(place.index, 1)) : root;
}

/** move moves a step. It returns the same tree if the place is inside that step. */
export function move(root: Step, id: number, to: Place): Step {
  const [step, from] = [find(root, id), placeOf(root, id)];
  if (!step || !from || find(step, to.parent)) return root;
  const later = from.parent === to.parent && from.lane === to.lane && from.index < to.index;
  return insert(remove(root, id), later ? { ...to, index: to.index - 1 } : to, step);
}

const placesIn = (parent: Step): Place[] =>
  parent.lanes.flatMap(({ steps }, lane) => [{ parent: parent.id, lane, index: 0 }, ...steps.flatMap((step, i) => [...placesIn(step), { parent: parent.id, lane, index: i + 1 }])]);

/** shift moves a step to the previous or next place in document order, which can be inside or outside another step. */
export function shift(root: Step, id: number, by: -1 | 1): Step {
  const [step, from, rest] = [find(root, id), placeOf(root, id), remove(root, id)];
  const places = placesIn(rest);
  const to = places[places.findIndex(({ parent, lane, index }) => parent === from?.parent && lane === from.lane && index === from.index) + by];
  return step && from && to ? insert(rest, to, step) : root;
}

/** rename changes a step's name, and the expressions that refer to it. An empty name leaves the expressions unchanged. */
export function rename(root: Step, id: number, name: string): Step {
  const [step, place] = [find(root, id), placeOf(root, id)];
  const old = step && nameOf(step);
  const renamed = update(root, id, (step) => ({ ...step, keys: withKeys(step.keys, { name: name ? JSON.stringify(name) : undefined }) }));
  if (!place || !old || !name) return renamed;
  const expression = (json: string, tokens = tokenize): string => (json.startsWith('"') ? JSON.stringify(renameStep(tokens(textOf(json)), old, name)) : json);
  const value = (key: string, json: string): string => {
    if (key === "with") return objectOf(Object.fromEntries(Object.entries(keysOf(json)).map(([argument, one]) => [argument, expression(one)])));
    return key === "template" ? expression(json, tokenizeTemplate) : ["over", "value", "filter"].includes(key) ? expression(json) : json;
  };
  const inLane = (lane: Lane): Lane => ({ ...lane, steps: lane.steps.map(inStep), ...(lane.condition && { condition: renameStep(tokenize(lane.condition), old, name) }) });
  const inStep = (step: Step): Step => ({ ...step, keys: Object.fromEntries(Object.entries(step.keys).map(([key, json]) => [key, value(key, json)])), lanes: step.lanes.map(inLane) });
  return updateLane(renamed, place, (steps) => steps.map((step, i) => (i > place.index ? inStep(step) : step)));
}

/** unusedName returns an identifier, based on a word, that no step has as its name. */
export function unusedName(root: Step, word: string): string {
  const base = word.replace(/\W+/g, "_").replace(/^(?=\d|$)/, "step_");
  const used = new Set(allSteps(root).slice(1).map(nameOf));
  for (let n = 1; ; n++) if (!used.has(n === 1 ? base : `${base}_${n}`)) return n === 1 ? base : `${base}_${n}`;
}

const copyOf = ({ kind, keys, lanes }: Step): Step => newStep(kind, keys, lanes.map((lane) => ({ ...lane, steps: lane.steps.map(copyOf) })));

/**
 * duplicate inserts a copy after a step, and also returns the copy's ID. Named steps in the copy get new names, to which
 * the copy's own expressions refer. Later steps still read the original.
 */
export function duplicate(root: Step, id: number): [root: Step, copy: number] {
  const [step, place] = [find(root, id), placeOf(root, id)];
  if (!step || !place) return [root, id];
  const copy = copyOf(step);
  let tree = insert(root, { ...place, index: place.index + 1 }, copy);
  for (const one of allSteps(copy).filter(nameOf)) {
    const name = unusedName(tree, nameOf(one).replace(/(?<=.)_\d{1,2}$/, ""));
    tree = one === copy ? update(tree, one.id, (own) => ({ ...own, keys: { ...own.keys, name: JSON.stringify(name) } })) : rename(tree, one.id, name);
  }
  return [tree, copy.id];
}

/** Source is where an argument of a step comes from. A value is JSON text, and is undefined if the function's default applies. */
export type Source = { mode: "incoming" } | { mode: "value"; json: string | undefined } | { mode: "expression"; text: string };

/** passesInput reports whether a step's function receives the incoming value. */
export const passesInput = ({ keys }: Step): boolean => keys.input !== "false" && keys.only !== "true" && Object.keys(keysOf(keys.with)).length === 0;

/** canCompute reports whether an argument can become an expression. That stops the incoming value, on which `spread` and the positions of `args` depend. */
export const canCompute = (step: Step): boolean => !passesInput(step) || (step.keys.spread !== "true" && membersOf(step.keys.args ?? "[]").length === 0);

/** sourceOf returns the source of an argument. `first` is the function's first parameter. */
export function sourceOf(step: Step, name: string, first: string | undefined): Source {
  const [computed, named] = [new Map(Object.entries(keysOf(step.keys.with))), new Map(Object.entries(keysOf(step.keys.named)))];
  if (computed.has(name)) return { mode: "expression", text: textOf(computed.get(name)) };
  return name === first && passesInput(step) && !named.has(name) ? { mode: "incoming" } : { mode: "value", json: named.get(name) };
}

/**
 * withSource sets the source of an argument. A step with an expression does not pass the incoming value. If the
 * first parameter received that value, it therefore gets the expression `prev`.
 */
export function withSource(step: Step, name: string, first: string | undefined, source: Source): Step {
  const received = first !== undefined && sourceOf(step, first, first).mode === "incoming";
  const replacesInput = name === first && (received || (source.mode === "value" && source.json === undefined));
  const keepsInput = source.mode === "incoming" || (passesInput(step) && !replacesInput);
  const named = withKeys(keysOf(step.keys.named), { [name]: source.mode === "value" ? source.json : undefined });
  let computed = withKeys(keysOf(step.keys.with), { [name]: source.mode === "expression" ? JSON.stringify(source.text) : undefined });
  const computes = Object.keys(computed).length > 0;
  if (computes && keepsInput && received) computed = { [first]: '"prev"', ...computed };
  const orNone = (keys: Record<string, string>) => (Object.keys(keys).length > 0 ? objectOf(keys) : undefined);
  const changed = { ...step, keys: withKeys(step.keys, { named: orNone(named), with: orNone(computed) }) };
  const passes = keepsInput && !computes;
  if (passes === passesInput(step) && computes === Object.keys(keysOf(step.keys.with)).length > 0) return changed;
  return { ...step, keys: withKeys(changed.keys, { input: keepsInput || computes ? undefined : "false", only: undefined, spread: passes ? step.keys.spread : undefined }) };
}
