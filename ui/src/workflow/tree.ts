import type { CallInfo } from "../api/messages";
import { asData } from "../common/call";

/** Part is a node of a workflow's tree. Errors and steps refer to it by path. */
export interface Part {
  path: string;
  kind: (typeof kinds)[number];
  /** The part's name, followed by its target unless that is an expression. An approval can have a title of its own instead. */
  title: string;
  /** The part's socket, event, duration or expression. */
  target: string;
  /** The part's role in its parent: "target", "or else", "on error", or empty. */
  role: string;
  /** For a branch of a switch, its condition or "otherwise". */
  branch?: string;
  /** For an event, the title that reviewers see. */
  heading?: string | undefined;
  /** For an event, the JSON Schema of the answer. */
  form?: unknown;
  /** For an event, whether the next part receives the answer. */
  usesAnswer?: boolean;
  parts: Part[];
}

type Json = { [key: string]: unknown };

const kinds = ["pipeline", "parallel", "map", "funnel", "segment", "sleep", "event", "switch", "value", "filter", "template", "run"] as const;
const below = (path: string, label: string): string => (path ? `${path}.${label}` : label);

/**
 * treeOf parses a workflow's tree. It returns undefined if the call is not a workflow or is part of another
 * tree. Only names are used, so the precision of values does not matter.
 */
export function treeOf(call: CallInfo): Part | undefined {
  if (!call.isWorkflow || !call.arguments) return undefined;
  const [document] = JSON.parse(asData(call.arguments)) as unknown[];
  return document === null ? undefined : read(document, "", "");
}

function read(json: unknown, path: string, role: string): Part {
  const form: Json = typeof json === "string" ? { run: json } : ((json ?? {}) as Json);
  const kind = kinds.find((k) => form[k] !== undefined) ?? "run";
  const list = (from: unknown): Part[] => (Array.isArray(from) ? from : []).map((member, i) => read(member, below(path, `${i}`), ""));
  const what = form[kind];
  let parts: Part[] = [];
  if (kind === "pipeline" || kind === "parallel" || kind === "funnel") parts = list(what);
  if (kind === "switch") {
    parts = (what as Json[]).map((branch, i) => ({ ...read(branch.then, below(path, `${i}`), ""), branch: `if ${branch.if as string}` }));
    if (form.else !== undefined) parts.push({ ...read(form.else, below(path, "else"), ""), branch: "otherwise" });
  }
  if (form.target !== undefined) parts.push(read(form.target, below(path, "target"), "target"));
  if (form.or_else !== undefined) parts.push(read(form.or_else, below(path, "or_else"), "or else"));
  if (form.on_error !== undefined) parts.push(read(form.on_error, "on_error", "on error"));
  const each = kind === "map" && typeof what === "object" ? read(what, "", "").target : `${what as string}`;
  const own = kind === "pipeline" || kind === "parallel" || kind === "funnel" || kind === "switch" ? "" : each;
  const heading = (form.title as string | undefined) || undefined;
  const computed = kind === "value" || kind === "filter" || kind === "template";
  return { path, kind, title: heading ?? [form.name, !(computed && form.name) && own].filter(Boolean).join(": "), heading, form: form.form, usesAnswer: form.gives === "answer" || form.gives === "both", target: own, role, parts };
}

/** stepsOf returns the calls of a run that are steps of a workflow, including the steps of its members. */
export function stepsOf(workflow: string, calls: CallInfo[]): CallInfo[] {
  const within = new Set([workflow]);
  return calls.filter((call) => {
    if (!within.has(call.flowparent ?? "") || call.plug) return false;
    if (call.isWorkflow) within.add(call.id ?? ""); // a workflow returned by a step is a separate tree with its own paths
    return true;
  });
}

/**
 * membersOf returns the members of a map or segment. Their paths add one index to the part's path, or two for a
 * segment.
 */
export function membersOf(part: Part, steps: CallInfo[]): CallInfo[] {
  const begin = part.path ? `${part.path}.` : "";
  const form = part.kind === "segment" ? /^\d+\.\d+$/ : /^\d+$/;
  return steps.filter((step) => step.path?.startsWith(begin) && form.test(step.path.slice(begin.length)));
}

/** isWithin reports whether a path is equal to or below `around`. Every path is below the root. */
export const isWithin = (path: string | undefined, ancestor: string | undefined): boolean => !ancestor || `${path ?? ""}.`.startsWith(`${ancestor}.`);

/** stepsUnder returns the steps of a part and its descendants. */
export const stepsUnder = (part: Part, steps: CallInfo[]): CallInfo[] => steps.filter((step) => isWithin(step.path, part.path));

/** eventAt returns the event part at a path, which can lead through the items of maps. */
export function eventAt(call: CallInfo, path: string): Part | undefined {
  if (!call.isWorkflow || !call.arguments) return undefined;
  let [json] = JSON.parse(asData(call.arguments)) as (Json | undefined)[];
  for (const label of path ? path.split(".") : []) {
    const members = (json?.pipeline ?? json?.parallel ?? json?.funnel ?? json?.switch) as Json[] | undefined;
    const member = members?.[Number(label)];
    json = (/^\d+$/.test(label) ? (json?.map ?? member?.then ?? member) : json?.[label]) as Json | undefined;
  }
  return json?.event ? read(json, path, "") : undefined;
}
