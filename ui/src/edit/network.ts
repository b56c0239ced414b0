import type { FlowPlug, FlowSocket, Seen, TopologyResponse } from "../api/messages";
import { find, put, type Change, type Draft, type Item, type Section } from "./draft";

/** Exported is the network as a document, and marks of what is in it. */
export interface Exported {
  items: Partial<Record<Section, Item[]>>;
  seen: Seen[];
}

/** What a draft makes of an object that one sees. */
export type Fate = "new" | "changed" | "gone" | "";

export interface DrawnSocket extends FlowSocket {
  fate: Fate;
}

export interface DrawnPlug extends FlowPlug {
  fate: Fate;
}

const fateOf = (change: Change | undefined): Fate => (!change ? "" : change.fresh ? "new" : change.item ? "changed" : "gone");

/** drawn lays a draft over the flow as it is. */
export function drawn(flow: TopologyResponse, draft: Draft): { sockets: DrawnSocket[]; plugs: DrawnPlug[] } {
  const there = new Set((flow.sockets ?? []).map((s) => s.name));
  const sockets: DrawnSocket[] = (flow.sockets ?? []).map((socket) => ({ ...socket, fate: fateOf(find(draft, "sockets", socket.name ?? "")) }));
  const plugs: DrawnPlug[] = (flow.plugs ?? []).map((plug) => {
    const change = find(draft, "plugs", plug.name ?? "");
    return { ...plug, ...(change?.item && plugOf(change.item)), fate: fateOf(change) };
  });
  const shown = new Set(plugs.map((p) => p.name));
  for (const { section, name, item, takes, fresh } of draft.changes) {
    if (section === "sockets" && item && fresh && !there.has(name)) {
      sockets.push({ id: name, name, processor: String(item.processor ?? ""), function: String(item.function ?? ""), queue: String(item.queue ?? item.processor ?? ""), arguments: takes ?? [], place: draft.places[name], fate: "new" });
    }
    if (section === "plugs" && item && fresh && !shown.has(name)) plugs.push({ ...plugOf(item), fate: "new" });
  }
  const known = new Set(sockets.map((s) => s.name));
  return { sockets, plugs: plugs.filter((p) => known.has(p.source) && known.has(p.target)) };
}

function plugOf(item: Item): FlowPlug {
  return { name: item.name, source: String(item.from), target: String(item.to), argument: String(item.argument ?? ""), type: String(item.type ?? "RESULT") };
}

/** itemOf is an object as the draft has it, or else as it is. */
export const itemOf = (draft: Draft, exported: Exported, section: Section, name: string): Item | undefined =>
  find(draft, section, name)?.item ?? exported.items[section]?.find((item) => item.name === name);

/** free gives a name that nobody has: the wanted one, or that with a number. */
export function free(draft: Draft, exported: Exported, section: Section, wanted: string): string {
  const taken = (name: string) => !!itemOf(draft, exported, section, name) || !!find(draft, section, name);
  for (let n = 1; ; n++) {
    const name = n === 1 ? wanted : `${wanted}-${n}`;
    if (!taken(name)) return name;
  }
}

/** join draws a plug from a socket to an argument of another. The only argument of a function needs no name. */
export function join(draft: Draft, exported: Exported, plug: { from: string; to: string; argument: string; type: string }, takes: string[]): { draft: Draft; name: string } {
  const item: Omit<Item, "name"> = { from: plug.from, to: plug.to };
  if (plug.argument && takes.length > 1) item.argument = plug.argument;
  if (plug.type === "ERROR") item.type = "ERROR";
  const wanted = `${plug.from}-${plug.type === "ERROR" ? "error-" : ""}${plug.to}${item.argument ? `.${String(item.argument)}` : ""}`;
  const name = free(draft, exported, "plugs", wanted.slice(0, longestName));
  return { draft: put(draft, { section: "plugs", name, item: { ...item, name } as Item, fresh: true }, exported.seen), name };
}

const longestName = 72;

/** without takes a socket away, and the plugs that lead from it and to it. */
export function without(draft: Draft, exported: Exported, plugs: FlowPlug[], socket: string): Draft {
  for (const plug of plugs) {
    if (plug.source === socket || plug.target === socket) draft = put(draft, { section: "plugs", name: plug.name ?? "" }, exported.seen);
  }
  return put(draft, { section: "sockets", name: socket }, exported.seen);
}
