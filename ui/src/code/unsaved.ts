import { useState } from "react";
import { store } from "../edit/store";

/** Unsaved is what somebody has typed, and the text that was in the function's place when they began. */
interface Unsaved {
  text: string;
  seen: string;
}

/** useUnsaved keeps an edit of a task in the browser: a reload or a look elsewhere loses nothing. */
export function useUnsaved(task: string): [Unsaved | undefined, (next: Unsaved | undefined) => void] {
  const key = `flow code ${task}`;
  const [unsaved, setUnsaved] = useState(() => {
    try {
      return JSON.parse(localStorage.getItem(key) ?? "null") as Unsaved | null;
    } catch {
      return null; // the browser keeps nothing for this page
    }
  });
  return [unsaved ?? undefined, (next) => setUnsaved(store(key, next ?? null))];
}
