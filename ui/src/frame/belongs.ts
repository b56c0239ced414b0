import { useEffect, useSyncExternalStore } from "react";

let view: string | undefined;
const hearers = new Set<() => void>();

function set(to: string | undefined): void {
  view = to;
  hearers.forEach((hear) => hear());
}

/** useBelongsTo names the view of a page whose address does not tell it: a workflow has the address of a call. */
export function useBelongsTo(path: string | undefined): void {
  useEffect(() => {
    set(path);
    return () => set(undefined);
  }, [path]);
}

/** useBelonging gives what the page has named. */
export function useBelonging(): string | undefined {
  return useSyncExternalStore(
    (hear) => {
      hearers.add(hear);
      return () => hearers.delete(hear);
    },
    () => view,
  );
}
