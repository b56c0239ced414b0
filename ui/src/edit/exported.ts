import { useCallback, useState } from "react";
import { ask, told, type Refusal } from "../api/ask";
import { sections, type Item, type Section } from "./draft";
import { numbered, type Exported } from "./network";

/** So many names are tried with one question when a new object needs a free one. */
const tried = 32;

/** read asks what a document says of the objects that have some names. The whole document would grow with the network. */
async function read(names: string[]): Promise<Exported> {
  const answer = await ask("Compose/Export", { json: true, names });
  return { items: JSON.parse(answer.text || "{}") as Partial<Record<Section, Item[]>>, seen: answer.seen ?? [] };
}

/** readLike reads the objects that have a name, or that name with a number. */
async function readLike(wanted: string): Promise<Exported> {
  for (let most = tried; ; most *= 2) {
    const found = await read(Array.from({ length: most }, (_, i) => numbered(wanted, i + 1)));
    if (sections.every((section) => (found.items[section]?.length ?? 0) < most / 2)) return found;
  }
}

/** Reader reads what a change needs to know, and then makes the change. */
export interface Reader {
  named: (names: string[], then: (exported: Exported) => void) => void;
  like: (wanted: string, then: (exported: Exported) => void) => void;
}

/** Changes are made in the order in which they were asked for, whichever answer comes first. */
let turn = Promise.resolve();

export function useReader(): { reader: Reader; error: Refusal | undefined } {
  const [error, setError] = useState<Refusal>();
  const after = useCallback((reading: () => Promise<Exported>, then: (exported: Exported) => void) => {
    setError(undefined);
    turn = turn.then(reading).then(then).catch((e: unknown) => setError(told(e)));
  }, []);
  return { reader: { named: (names, then) => after(() => read(names), then), like: (wanted, then) => after(() => readLike(wanted), then) }, error };
}
