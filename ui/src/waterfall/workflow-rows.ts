import type { Awaited, CallInfo } from "../api/messages";
import { ended } from "../common/call";
import { labelOf } from "../workflow-editor/catalog";
import { stateOf, type Outline } from "../workflow/state";
import { isWithin, membersOf, stepsUnder, type Part } from "../workflow/tree";
import { awaitedRow, callRow, extentOf, kindOf, ranked, toMillis, type Row, type Segment } from "./rows";

const roleLabels: Record<string, string> = { target: "Target", "or else": "Fallback", "on error": "On error" };

const units: Record<string, number> = { us: 0.001, ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, "": 1000 };

/** parseSleep converts the duration of a sleep, such as "1h30m" or "90", to milliseconds. */
const parseSleep = (text: string): number => [...text.matchAll(/([\d.]+)\s*(us|ms|[smhd]|)/g)].reduce((sum, [, n, unit = ""]) => sum + Number(n) * (units[unit] ?? 0), 0);

/** workflowRow returns the row of a workflow's root part, with a descendant for each part and item. */
export function workflowRow(call: CallInfo, root: Part, outline: Outline, steps: CallInfo[], now: number): Row {
  const end = ended(call.state) ? toMillis(call.finished) : now;
  // The history records the name of an answered event but not its path, so answers are assigned in order.
  const answers = (call.events ?? []).filter(({ name }) => name === "answered");
  const awaits = call.awaits ?? [];

  /** Sleeps and decided approvals have no call. They start at `start`, when the previous part ended. */
  function partRow(part: Part, start: number): Row {
    // A switch or a map has a call of its own only if its expression failed.
    const own = steps.findLast((step) => (step.path ?? "") === part.path && (step.hidden || ["run", "value", "filter", "template"].includes(part.kind)));
    const state = stateOf(call, part, own, own ? [own] : stepsUnder(part, steps), outline);
    const begun = !["", "not begun", "skipped", "not taken"].includes(state);
    const row: Row = {
      ...(own ? callRow(own, now) : { segments: [], children: [], id: outline.calls.get(part.path) }),
      key: `part-${part.path}`, kind: roleLabels[part.role] ?? (part.kind === "run" ? "" : labelOf(part.kind)), name: part.title, state, path: begun && !part.role ? part.path : undefined,
    };
    if (part.kind === "event") Object.assign(row, eventOf(part, state, start));
    if (part.kind === "sleep" && (state === "sleeping" || state === "over")) row.segments = [{ kind: "waiting", from: start, to: Math.max(start, Math.min(end, start + parseSleep(part.target))) }];
    if (part.kind === "run") row.children = awaitsIn(part).map(nestedEventRow);
    if ((part.kind === "map" || part.kind === "segment") && !own) Object.assign(row, itemsOf(part));
    let at = start;
    for (const inner of part.parts) {
      const follows = part.kind === "pipeline" || inner.role === "target" || inner.role === "or else";
      const ran = stepsUnder(inner, steps).length > 0 || outline.of.has(inner.path);
      if (!ran && (inner.role === "or else" || inner.role === "on error")) continue;
      const child = partRow(inner, follows ? Math.max(at, extentOf(row.segments)?.to ?? 0) : start);
      at = Math.max(at, extentOf(child.segments)?.to ?? 0);
      row.children.push(inner.branch ? { ...child, note: [inner.branch, child.note].filter(Boolean).join(" · "), collapsed: child.state === "not taken" } : child);
    }
    const extent = extentOf(row.children.flatMap(({ segments }) => segments));
    if (row.segments.length === 0 && extent) row.segments = [{ kind: kindOf(state), ...extent }];
    return row;
  }

  function eventOf(part: Part, state: string, start: number): Partial<Row> {
    const awaited = awaits.find(({ path = "" }) => path === part.path);
    if (awaited) return (({ note, segments }) => ({ awaited, note, segments }))(awaitedRow(awaited, now));
    const index = state === "answered" || state === "refused" ? answers.findIndex(({ note }) => `${note} `.startsWith(`${part.target} `)) : -1;
    const [answer] = index < 0 ? [] : answers.splice(index, 1);
    if (!answer) return {};
    const segments: Segment[] = [{ kind: "waiting", from: start, to: Math.max(start, toMillis(answer.time)) }];
    return { segments, note: answer.note?.slice(part.target.length).replace(/^ was refused:/, "").trim() };
  }

  /** nestedEventRow returns the row of an event that is not a part of the tree. Its path tells it apart from others with its name. */
  function nestedEventRow(awaited: Awaited): Row {
    const row = awaitedRow(awaited, now);
    return { ...row, kind: labelOf("event"), note: [awaited.path && `part ${awaited.path}`, row.note].filter(Boolean).join(" · ") };
  }

  /** awaitsIn returns the events awaited in the items of a map, or in the workflow that a step returned. */
  const awaitsIn = (part: Part) => awaits.filter(({ path }) => isWithin(path, part.path) && !part.parts.some((other) => isWithin(path, other.path)));

  function itemsOf(part: Part): Partial<Row> {
    const prefix = part.path ? `${part.path}.` : "";
    const indexOf = (path = ""): string => path.slice(prefix.length).split(".").slice(0, part.kind === "segment" ? 2 : 1).join(".");
    const items = new Map<string, Row>();
    const members = membersOf(part, steps);
    // An item with several steps is a workflow of its own, and may share its path with its first step.
    for (const member of members) if (!items.get(indexOf(member.path))?.call?.isWorkflow) items.set(indexOf(member.path), { ...callRow(member, now), name: `item ${indexOf(member.path)}`, collapsed: true });
    for (const step of stepsUnder(part, steps)) {
      const item = items.get(indexOf(step.path));
      if (item && item.call !== step && !step.isWorkflow) item.children.push(callRow(step, now));
    }
    for (const awaited of awaitsIn(part)) {
      const [index, row] = [indexOf(awaited.path), nestedEventRow(awaited)];
      const item = items.get(index) ?? { key: `item-${prefix}${index}`, name: `item ${index}`, state: "", segments: row.segments, children: [] };
      items.set(index, { ...item, state: "waiting", note: undefined, collapsed: false, children: [...item.children, row] });
    }
    const counts = new Map(Object.entries(outline.counts.get(part.path) ?? {}));
    if (counts.size === 0) for (const { state } of items.values()) counts.set(state, (counts.get(state) ?? 0) + 1);
    const note = [...counts].map(([state, n]) => `${n.toLocaleString()} ${state}`).join(", ");
    return { children: ranked([...items.values()]), ranked: true, note };
  }

  return partRow(root, toMillis(call.received));
}
