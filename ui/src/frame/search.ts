import { callApi, toApiError } from "../api/client";
import type { Kind } from "../api/messages";
import { href } from "../router";

/** Hit is a search result and the URL that shows it. */
export interface Hit {
  kind: string;
  name: string;
  to: string;
}

/** The object kinds that have a page, each with a function that returns an object's URL. */
const kinds: [Kind, string, (name: string) => string][] = [
  ["KIND_SOCKET", "function", (name) => href("/functions", { name })],
  ["KIND_PROCESSOR", "processor", (name) => href("/code", { name })],
  ["KIND_QUEUE", "queue", (name) => href("/queues", { name })],
  ["KIND_SOURCE", "source", (name) => href("/sources", { name })],
  ["KIND_SINK", "sink", (name) => href("/sinks", { name })],
  ["KIND_NODE", "node", () => href("/nodes")],
];
const fullId = /^([0-9a-f]-?){32}$/i;
/** The short form of an ID. A text search uses only its last group, because the groups before it are missing. */
const shortId = /^[0-9a-f]{8}-([0-9a-f]{12})$/i;

const callHit = (id = "", kind = "call"): Hit => ({ kind, name: id, to: href(`/calls/${encodeURIComponent(id)}`) });

async function byId(id: string, signal: AbortSignal): Promise<Hit[]> {
  try {
    if (fullId.test(id)) return [callHit((await callApi("Tasks/GetCall", { id }, signal)).id)];
    return shortId.test(id) ? ((await callApi("Tasks/Resolve", { id }, signal)).calls ?? []).map((call) => callHit(call.id)) : [];
  } catch (e) {
    // The call's page shows its final state and how to retain calls for longer.
    return toApiError(e).info?.kind === "GONE" ? [callHit(id, "deleted call")] : [];
  }
}

async function byName(text: string, kind: Kind, word: string, to: (name: string) => string, signal: AbortSignal): Promise<Hit[]> {
  const part = text.split(",")[0];
  if (!part) return [];
  const { objects = [], total } = await callApi("Objects/List", { kind, rows: 6, filter: `name=${part}` }, signal);
  const hits = objects.map(({ name = "" }) => ({ kind: word, name, to: to(name) }));
  const hidden = Number(total ?? 0) - hits.length;
  return hidden > 0 ? [...hits, { kind: word, name: `… and ${hidden.toLocaleString()} more`, to: kind === "KIND_SOCKET" ? href("/functions", { text: part }) : to("") }] : hits;
}

/**
 * search looks up a call by ID or key, and objects by name. "run NAME" finds the forms that run functions. The last
 * hit links to a full-text search of calls.
 */
export async function search(text: string, signal: AbortSignal): Promise<Hit[]> {
  const [, toRun = ""] = /^run\s+(.+)/i.exec(text) ?? [];
  const runs = byName(toRun, "KIND_SOCKET", "run", (name) => href("/functions", { name, run: "yes" }), signal);
  const keyed = callApi("Tasks/FindCalls", { key: text }, signal).then(
    ({ calls = [] }) => calls.map(({ id, socket }) => ({ ...callHit(id, "key"), name: `${text} at ${socket}` })),
    () => [],
  );
  const named = kinds.map(([kind, word, to]) => byName(text, kind, word, to, signal));
  const within = { kind: "calls containing", name: text, to: href("/runs", { text: text.replace(shortId, "$1"), show: /^[\da-f-]{8,}$/i.test(text) ? "all" : "" }) };
  return [...(await Promise.all([runs, byId(text, signal), keyed, ...named])).flat(), within];
}
