import { useMemo, useRef, useState } from "react";
import { ask, told, type Refusal } from "../api/ask";
import type { Point, TopologyResponse } from "../api/messages";
import { refresh } from "../live/live";
import { arranged, type Places } from "./arrange";
import { shapeOf, useLayout } from "./layout";

/** Placing is where the boxes of a view stand, and the ways to change that. */
export interface Placing {
  /** Undefined until the first layout is done. */
  places: Places | undefined;
  /** Somebody has moved a box, so the picture is no longer laid out as a whole. */
  byHand: boolean;
  /** move stores places, and gives all that it stored: the other boxes are pinned, or they would follow their neighbour. */
  move: (moved: Places) => Places;
  tidy: () => void;
  error: Refusal | undefined;
}

/** One's own moves outrank the network's answers for so many milliseconds after they were stored: an older answer may be on its way. */
const ownFor = 5000;

/** usePlaces keeps the places of a view in the network, where everybody sees the same. */
export function usePlaces(view: string, flow: TopologyResponse): Placing {
  const [own, setOwn] = useState(new Map<string, Point | undefined>());
  const [error, setError] = useState<Refusal>();
  const sent = useRef(Promise.resolve());
  const shape = shapeOf(flow);
  const laid = useLayout(shape);
  const fixed: Places = {};
  for (const { name = "", place } of flow.sockets ?? []) {
    const at = own.has(name) ? own.get(name) : place;
    if (at) fixed[name] = { x: at.x ?? 0, y: at.y ?? 0 };
  }
  const places = useMemo(() => laid && arranged(shape, fixed, laid), [laid, JSON.stringify(fixed)]);
  const store = (changed: [string, Point | undefined][]) => {
    if (changed.length === 0) return;
    const now = new Map([...own, ...changed]);
    setOwn(now);
    // One after the other: arrow keys move a box faster than a node answers.
    sent.current = sent.current
      .then(() => ask("Objects/Place", { view, places: changed.map(([socket, at]) => ({ socket, at })) }))
      .then(() => {
        setError(undefined);
        refresh();
        setTimeout(() => setOwn((then) => (then === now ? new Map() : then)), ownFor);
      }, (e: unknown) => setError(told(e)));
  };
  const move = (moved: Places): Places => {
    const all = { ...Object.fromEntries(Object.entries(places ?? {}).filter(([name]) => !Object.hasOwn(fixed, name))), ...moved };
    store(Object.entries(all).map(([name, { x, y }]) => [name, { x: Math.round(x), y: Math.round(y) }]));
    return all;
  };
  return { places, byHand: Object.keys(fixed).length > 0, move, tidy: () => store(Object.keys(fixed).map((name) => [name, undefined])), error };
}
