import { useViewportStore, type Viewport } from "@xyflow/react";
import { createContext } from "react";
import type { Places } from "./arrange";

/** Afar is whether one looks from so far that small writing cannot be read: then a box is its name, and a plug a line. */
export const Afar = createContext(false);

const smallest = 0.42;

export const useAfar = (): boolean => useViewportStore(({ transform: [, , zoom] }) => zoom < smallest);

/** fitting is how a picture is fitted into its frame: the buttons on the right cover no box. */
export const fitting = { maxZoom: 1, padding: { top: "24px", bottom: "24px", left: "24px", right: "52px" } } as const;

/** cornerOf is where a large picture opens: at its top, near enough to be read, so that a few dozen boxes are drawn and not hundreds. */
export function cornerOf(places: Places): Viewport {
  const [zoom, margin, all] = [0.7, 24, Object.values(places)];
  return { zoom, x: margin - zoom * Math.min(...all.map(({ x }) => x)), y: margin - zoom * Math.min(...all.map(({ y }) => y)) };
}
