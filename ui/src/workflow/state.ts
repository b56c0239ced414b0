import type { CallInfo, PartInfo } from "../api/messages";
import { ended, stateOf as callStateOf } from "../common/call";
import { isWithin, type Part } from "./tree";

/**
 * Outline holds the states of a workflow's parts by path. Calls alone do not show sleeps, or why a part has no
 * call.
 */
export interface Outline {
  of: Map<string, string>;
  /** The states of each part's descendants. */
  within: Map<string, Set<string>>;
  /** The number of members of each map, by state. */
  counts: Map<string, Record<string, number>>;
  /** The ID of each step's call. */
  calls: Map<string, string>;
}

export function outlineOf(parts: PartInfo[]): Outline {
  const outline: Outline = { of: new Map(), within: new Map(), counts: new Map(), calls: new Map() };
  for (const { path = "", state, counts, call } of parts) {
    if (call) outline.calls.set(path, call);
    if (counts) outline.counts.set(path, counts);
    if (!state) continue;
    outline.of.set(path, state);
    for (let dot = path.indexOf("."); dot >= 0; dot = path.indexOf(".", dot + 1)) {
      const around = path.slice(0, dot);
      outline.within.set(around, (outline.within.get(around) ?? new Set<string>()).add(state));
    }
  }
  return outline;
}

/**
 * stateOf returns a part's state, given its own call and its descendants' calls. It returns "" if the state is
 * unknown.
 */
export function stateOf(call: CallInfo, part: Part, own: CallInfo | undefined, inner: CallInfo[], outline: Outline): string {
  const reported = outline.of.get(part.path);
  if (!own?.error && call.awaits?.some((a) => isWithin(a.path, part.path))) return "waiting";
  if (own) return reported === "taken over" ? reported : (callStateOf(own) ?? "");
  if (!part.path) return call.state ?? "";
  if (reported === "not taken") return reported;
  if (inner.some((step) => !ended(step.state))) return "running";
  // The outline may be older than the calls.
  if (reported && !(reported === "not begun" && inner.length > 0)) return reported;
  const within = outline.within.get(part.path) ?? new Set<string>();
  if (within.has("refused") || inner.some((step) => step.error)) return "failed";
  if (["sleeping", "not begun", "not answered"].some((state) => within.has(state))) return ended(call.state) ? "not finished" : "running";
  return inner.length + within.size > 0 ? "finished" : "";
}
