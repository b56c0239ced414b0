import type { LiveSource, LiveState } from "./browser.mjs";

/**
 * Follows a read-only method, a call's status, presence or metrics while the component is mounted, as in
 * `useLive(room.methods.view)`. It subscribes again when the source or the JSON of the arguments changes, so call `open()`
 * outside the component, or in `useMemo`. Without a source, it subscribes to nothing.
 */
export function useLive<A extends unknown[], T>(source: LiveSource<A, T> | null | undefined, ...args: A): LiveState<T>;
