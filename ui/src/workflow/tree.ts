import type { CallInfo } from "../api/messages";
import { asData } from "../look/call";

/** Part is a piece of a workflow's tree, with the path by which errors and steps name it. */
export interface Part {
  path: string;
  kind: "run" | "pipeline" | "parallel" | "map" | "funnel" | "segment" | "sleep" | "event";
  /** What it is called, runs, waits for, or how long. */
  title: string;
  /** Its place among its neighbours: target, or_else, on_error; else empty. */
  role: string;
  parts: Part[];
}

type Json = { [key: string]: unknown };

const kinds = ["pipeline", "parallel", "map", "funnel", "segment", "sleep", "event", "run"] as const;
const below = (path: string, label: string): string => (path ? `${path}.${label}` : label);

/** treeOf reads the tree of a workflow; undefined: the call is none, or its tree is a part of another's. Only names are read of it: values stay text elsewhere. */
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
  if (form.target !== undefined) parts.push(read(form.target, below(path, "target"), "target"));
  if (form.or_else !== undefined) parts.push(read(form.or_else, below(path, "or_else"), "or else"));
  if (form.on_error !== undefined) parts.push(read(form.on_error, "on_error", "on error"));
  const each = kind === "map" && typeof what === "object" ? read(what, "", "").title : `${what as string}`;
  const own = kind === "pipeline" || kind === "parallel" || kind === "funnel" ? "" : each;
  return { path, kind, title: [form.name, own].filter(Boolean).join(": "), role, parts };
}

/** stepsOf gives the calls of a run that are steps of a workflow: those that name it, and of its lists' members those that name these. */
export function stepsOf(workflow: string, calls: CallInfo[]): CallInfo[] {
  const within = new Set([workflow]);
  return calls.filter((call) => {
    if (!within.has(call.flowparent ?? "") || call.plug) return false;
    if (call.isWorkflow) within.add(call.id ?? ""); // what a step answers with is another tree, with paths of its own
    return true;
  });
}

/** membersOf gives those steps that a list of any length made: their paths are its own and a number, or two of a segment. */
export function membersOf(part: Part, steps: CallInfo[]): CallInfo[] {
  const begin = part.path ? `${part.path}.` : "";
  const form = part.kind === "segment" ? /^\d+\.\d+$/ : /^\d+$/;
  return steps.filter((step) => step.path?.startsWith(begin) && form.test(step.path.slice(begin.length)));
}

/** lies says that a path is that of a part, or of something in it. All lies in the root. */
export const lies = (path: string | undefined, around: string | undefined): boolean => !around || `${path ?? ""}.`.startsWith(`${around}.`);

/** under gives the steps of a part and of all in it. */
export const under = (part: Part, steps: CallInfo[]): CallInfo[] => steps.filter((step) => lies(step.path, part.path));
