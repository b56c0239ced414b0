import { listLatest, requireQuorums } from "../api/lists";
import type { CallInfo, FindCallsRequest, ListCallsRequest } from "../api/messages";
import { findCalls, type Search } from "./calls-search";

/** Targets is the target of a bulk action: the selected calls, or else all that match the filter. */
export interface Targets {
  list: ListCallsRequest;
  find: Search | undefined;
  selected: CallInfo[];
}

/** pages yields the targeted calls, newest first. `narrow` skips calls to which an action does not apply. */
export async function* pages({ list, find, selected }: Targets, narrow: FindCallsRequest, results: boolean, signal: AbortSignal): AsyncGenerator<CallInfo[]> {
  if (selected.length > 0) return yield selected.toSorted((a, b) => Number(b.received) - Number(a.received));
  // The node lists the calls in any of a request's states, so further states would widen the user's filter.
  const filter = list.states || list.unfinished || list.stalled ? { skipProtected: narrow.skipProtected } : narrow;
  if (find) await requireQuorums(signal);
  let pageToken = "";
  do {
    const page = find
      ? await findCalls({ ...filter, ...find, inputs: false, rows: 100, pageToken }, signal)
      : await listLatest({ ...filter, ...list, results, inputs: false, ascend: false, rows: results ? 100 : 1000, pageToken }, signal);
    yield page.calls ?? [];
    pageToken = page.nextPageToken ?? "";
  } while (pageToken);
}
