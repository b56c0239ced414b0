import { ApiError, callApi } from "./client";
import type { ListCallsRequest, ListCallsResponse } from "./messages";

/**
 * listLatest returns a page of calls for an action. It fails while a partition has no quorum, because calls can then be
 * missing or outdated. A page that only displays calls needs no check, because NetworkAlert reports the outage.
 */
export async function listLatest(request: ListCallsRequest, signal?: AbortSignal): Promise<ListCallsResponse> {
  const page = await callApi("Tasks/ListCalls", request, signal);
  const lost = page.asOf?.find(({ index }) => !Number(index ?? 0));
  if (lost) throw new ApiError("unavailable", `Cannot list all calls, because partition ${lost.group} has no quorum. Restart the nodes that are down, and try again.`);
  return page;
}

const endOfTime = "9223372036854775807";

/** requireQuorums reads an empty list. Use it for searches and dead letters, whose responses do not report an outage. */
export async function requireQuorums(signal: AbortSignal): Promise<void> {
  await listLatest({ since: endOfTime, rows: 1, noTotal: true }, signal);
}
