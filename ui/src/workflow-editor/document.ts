import { membersOf } from "../common/json.js";

const kinds = ["pipeline", "parallel", "funnel", "map", "switch", "segment", "sleep", "event", "value", "filter", "template", "run"] as const;
export type Kind = (typeof kinds)[number];

/** Keys maps names to values. The values stay JSON text, so that numbers keep every digit. */
export type Keys = Record<string, string>;

/** Step is a part of a workflow, as the editor holds it. It is never changed in place. */
export interface Step {
  /** Identifies the step while it is edited and moved. It is not saved. */
  id: number;
  kind: Kind;
  /** The keys that contain no other parts, including those that the editor does not know. */
  keys: Keys;
  lanes: Lane[];
}

/** Lane is a sequence of steps inside another step. */
export interface Lane {
  role: "steps" | "member" | "body" | "branch" | "else" | "target" | "or_else" | "on_error";
  steps: Step[];
  /** The expression that selects a branch. */
  condition?: string;
  /** The document has a `pipeline` here, which is kept even if it has only one step. */
  explicit?: boolean;
}

let lastId = 0;

export const newStep = (kind: Kind, keys: Keys = {}, lanes: Lane[] = []): Step => ({ id: ++lastId, kind, keys, lanes });

/** keysOf returns the properties of a JSON object, or none for any other value. */
export const keysOf = (json = ""): Keys => (json.trim().startsWith("{") ? Object.fromEntries(membersOf(json).map(({ name = "", json }) => [name, json])) : {});

/** objectOf is the inverse of keysOf. */
export const objectOf = (keys: Keys): string => `{${Object.entries(keys).map(([name, json]) => `${JSON.stringify(name)}: ${json}`).join(", ")}}`;

/** textOf returns the content of a JSON string, and any other value as JSON. */
export const textOf = (json = ""): string => (json.startsWith('"') ? (JSON.parse(json) as string) : json);

/** withKeys returns changed keys. An undefined value removes its key. */
export const withKeys = (keys: Keys, changes: Record<string, string | undefined>): Keys =>
  Object.fromEntries(Object.entries({ ...keys, ...changes }).filter((entry): entry is [string, string] => entry[1] !== undefined));

const without = (keys: Keys, names: string[]): Keys => Object.fromEntries(Object.entries(keys).filter(([name]) => !names.includes(name)));
const only = (keys: Keys, names: string[]): Keys => Object.fromEntries(Object.entries(keys).filter(([name]) => names.includes(name)));

/** The keys of a step that a document can also write next to a map of that step. */
const stepKeys = ["args", "named", "with", "input", "only", "spread", "priority", "retries", "retry_delay", "timelimit", "no_retry"];
const rootKeys = ["name", "data"];

function listOf(json = "", key: string): string[] {
  if (!json.startsWith("[")) throw new Error(`${key} must be a list`);
  return membersOf(json).map((member) => member.json);
}

function readStep(json: string): Step {
  if (json.startsWith('"')) return newStep("run", { run: json });
  let keys = keysOf(json);
  if (keys.time_limit && !keys.timelimit) keys = { ...without(keys, ["time_limit"]), timelimit: keys.time_limit };
  const kind = kinds.find((one) => Object.hasOwn(keys, one));
  if (!kind) throw new Error(`each part must be a function name, or an object with one of these keys: ${kinds.join(", ")}`);
  const own = keys[kind];
  let lanes: Lane[] = [];
  if (kind === "pipeline") lanes = [{ role: "steps", steps: listOf(own, kind).map(readStep), explicit: true }];
  if (kind === "parallel" || kind === "funnel") lanes = listOf(own, kind).map((member) => readLane("member", member));
  if (kind === "switch") lanes = [...listOf(own, kind).map(readBranch), readLane("else", keys.else)];
  if (kind === "map") {
    const body = readLane("body", own);
    const [step] = body.steps;
    if (!body.explicit && step?.kind === "run" && Object.keys(step.keys).length === 1 && step.lanes.length === 0) {
      body.steps = [{ ...step, keys: { ...step.keys, ...only(keys, stepKeys) } }];
      keys = without(keys, stepKeys);
    }
    lanes = [body];
  }
  const taken = ["pipeline", "parallel", "funnel", "switch", "map"].includes(kind) ? [kind, ...(kind === "switch" ? ["else"] : [])] : [];
  for (const role of ["target", "or_else", "on_error"] as const) if (keys[role]) lanes.push(readLane(role, keys[role]));
  return newStep(kind, without(keys, [...taken, "target", "or_else", "on_error"]), lanes);
}

function readBranch(json: string): Lane {
  const keys = keysOf(json);
  if (!keys.if || !keys.then || Object.keys(keys).length > 2) throw new Error("each branch of a switch must have exactly the keys if and then");
  return { ...readLane("branch", keys.then), condition: textOf(keys.if) };
}

function readLane(role: Lane["role"], json: string | undefined): Lane {
  if (json === undefined) return { role, steps: [] };
  const step = readStep(json);
  const plain = step.kind === "pipeline" && step.lanes.length === 1 && Object.keys(step.keys).length === 0;
  const steps = plain ? (step.lanes[0]?.steps ?? []) : [step];
  return { role, steps, explicit: plain && steps.length > 0 };
}

/** read parses a workflow document. The root is always a pipeline. It throws an error if the graph cannot show the document. */
export function read(json: string): Step {
  const root = readStep(json.trim());
  if (root.kind === "pipeline") return root;
  const handlers = root.lanes.filter(({ role }) => role === "on_error");
  const step = { ...root, keys: without(root.keys, rootKeys), lanes: root.lanes.filter((lane) => !handlers.includes(lane)) };
  return newStep("pipeline", only(root.keys, rootKeys), [{ role: "steps", steps: [step] }, ...handlers]);
}

/** Written is a document, and the path of each step in it by ID. */
export interface Written {
  json: string;
  paths: Map<number, string>;
}

/** write is the inverse of read. */
export function write(root: Step): Written {
  const paths = new Map<number, string>();
  const below = (path: string, label: string | number): string => (path ? `${path}.${label}` : `${label}`);
  const list = (items: string[]): string => `[${items.join(", ")}]`;
  const sequence = ({ steps }: Lane, path: string): string => list(steps.map((one, i) => step(one, below(path, i))));
  const lane = (one: Lane, path: string): string => (one.steps.length === 1 && one.steps[0] && !one.explicit ? step(one.steps[0], path) : objectOf({ pipeline: sequence(one, path) }));
  function step({ id, kind, keys, lanes }: Step, path: string): string {
    paths.set(id, path);
    const parts: Keys = {};
    if (kind === "parallel" || kind === "funnel") parts[kind] = list(lanes.filter(({ role }) => role === "member").map((one, i) => lane(one, below(path, i))));
    if (kind === "switch") parts.switch = list(lanes.filter(({ role }) => role === "branch").map((one, i) => objectOf({ if: JSON.stringify(one.condition ?? ""), then: lane(one, below(path, i)) })));
    const others: Keys = {};
    for (const one of lanes) {
      if (one.role === "steps") parts.pipeline = sequence(one, path);
      else if (one.role === "body") parts.map = lane(one, below(path, "*"));
      else if (one.role !== "member" && one.role !== "branch" && (one.role !== "else" || one.steps.length > 0)) others[one.role] = lane(one, below(path, one.role));
    }
    return objectOf({ ...only(keys, ["name"]), ...parts, ...keys, ...others });
  }
  // A root that was not a pipeline is written as it was read, as long as it is a single part.
  const [main, ...handlers] = root.lanes;
  const [single, second] = main?.steps ?? [];
  const mergeable = single && !second && !main?.explicit && !single.keys.name && Object.keys(without(root.keys, rootKeys)).length === 0 && handlers.every(({ role }) => role === "on_error");
  return { json: step(mergeable ? { ...single, keys: { ...root.keys, ...single.keys }, lanes: [...single.lanes, ...handlers] } : root, ""), paths };
}

export const nameOf = (step: Step): string => textOf(step.keys.name);

/** allSteps returns a step and its descendants, in document order. */
export const allSteps = (step: Step): Step[] => [step, ...step.lanes.flatMap(({ steps }) => steps.flatMap(allSteps))];
