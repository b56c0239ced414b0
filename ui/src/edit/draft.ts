import { useCallback, useEffect, useState } from "react";
import type { Function as FunctionJSON, Seen } from "../api/messages";
import type { Places } from "../flow/arrange";
import { store } from "./store";
import { storageKey } from "../api/base";

/** Section is a part of a document, in the order in which its objects refer to those before. */
export const sections = ["queues", "processors", "sockets", "plugs"] as const;
export type Section = (typeof sections)[number];
export type Value = string | number | boolean | null | Value[] | { [word: string]: Value };

/** Item is an object as a document has it: its name, and the words that are not usual. */
export type Item = { name: string } & { [word: string]: Value };

/** Change is what becomes of an object; without an item it is to go. */
export interface Change {
  section: Section;
  name: string;
  item?: Item;
  /** It is not there yet. */
  fresh?: boolean;
  /** What its function takes: of a socket that is not there yet. */
  takes?: string[];
  /** Of a processor that is not there yet. */
  functions?: FunctionJSON[];
}

/** Draft is what somebody wants to change, and where the boxes of new sockets stand. */
export interface Draft {
  changes: Change[];
  /** What was seen of objects when their change began: a document that has changed since is a conflict. */
  seen: Seen[];
  places: Places;
}

const empty: Draft = { changes: [], seen: [], places: {} };
const kept = storageKey("flow draft");
const mostSteps = 100;

interface Steps {
  past: Draft[];
  now: Draft;
  coming: Draft[];
}

/** read gives what this browser has kept: a reload, a crash or a look elsewhere loses nothing. */
function read(): Steps {
  try {
    const steps = JSON.parse(localStorage.getItem(kept) ?? "") as Steps;
    if (Array.isArray(steps.now.changes)) return steps;
  } catch {
    // there is none, or it is of another version
  }
  return { past: [], now: empty, coming: [] };
}

/** useDraft keeps the draft of this browser, with steps back and forth. All tabs have the same one. */
export function useDraft() {
  const [steps, setSteps] = useState(read);
  useEffect(() => {
    const hear = (event: StorageEvent) => event.key === kept && setSteps(read());
    addEventListener("storage", hear);
    return () => removeEventListener("storage", hear);
  }, []);
  const keep = useCallback((next: (steps: Steps) => Steps) => {
    setSteps((before) => {
      const after = next(before);
      return store(kept, after, { past: [], now: after.now, coming: [] });
    });
  }, []);
  const change = useCallback((edit: (draft: Draft) => Draft) => keep(({ past, now }) => ({ past: [...past, now].slice(-mostSteps), now: edit(now), coming: [] })), [keep]);
  return {
    draft: steps.now,
    change,
    /** place moves a box, which is no step: nothing of the network changes. */
    place: useCallback((places: Places) => keep((s) => ({ ...s, now: { ...s.now, places: { ...s.now.places, ...places } } })), [keep]),
    tidy: useCallback(() => keep((s) => ({ ...s, now: { ...s.now, places: {} } })), [keep]),
    undo: steps.past.length > 0 ? () => keep(({ past, now, coming }) => ({ past: past.slice(0, -1), now: { ...past.at(-1)!, places: now.places }, coming: [now, ...coming] })) : undefined,
    redo: steps.coming.length > 0 ? () => keep(({ past, now, coming }) => ({ past: [...past, now], now: { ...coming[0]!, places: now.places }, coming: coming.slice(1) })) : undefined,
    drop: useCallback(() => keep(() => ({ past: [], now: empty, coming: [] })), [keep]),
  };
}

export const find = (draft: Draft, section: Section, name: string): Change | undefined => draft.changes.find((c) => c.section === section && c.name === name);

/** put sets what becomes of an object. One that was only in the draft is forgotten when it is to go. */
export function put(draft: Draft, change: Change, seen: Seen[]): Draft {
  const before = find(draft, change.section, change.name);
  const others = draft.changes.filter((c) => c !== before);
  const next = { ...before, ...change };
  if (!("item" in change)) delete next.item;
  if (!next.item && before?.fresh) return { ...draft, changes: others };
  const mark = before ? undefined : seen.find((s) => s.kind === kindOf[change.section] && s.name === change.name);
  return { ...draft, changes: [...others, next], seen: mark ? [...draft.seen, mark] : draft.seen };
}

const kindOf = { queues: "KIND_QUEUE", processors: "KIND_PROCESSOR", sockets: "KIND_SOCKET", plugs: "KIND_PLUG" } as const;

/** documentOf writes a draft as a document. */
export function documentOf(draft: Draft): string {
  const document: Record<string, unknown> = {};
  const remove: Record<string, string[]> = {};
  for (const section of sections) {
    const items = draft.changes.filter((c) => c.section === section);
    const there = items.flatMap((c) => c.item ?? []);
    const gone = items.filter((c) => !c.item).map((c) => c.name);
    if (there.length > 0) document[section] = there;
    if (gone.length > 0) remove[section] = gone;
  }
  return JSON.stringify(Object.keys(remove).length > 0 ? { ...document, remove } : document);
}
