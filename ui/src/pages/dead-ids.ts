import { callApi } from "../api/client";
import { requireQuorums } from "../api/lists";
import type { ListDeadRequest } from "../api/messages";

/** Letter has the fields needed to retry a dead letter in order. */
interface Letter {
  id: string;
  received: bigint;
  place: bigint;
}

/**
 * collect returns the IDs of all matching dead letters, oldest call first. Calls that fail in the meantime are
 * not included.
 */
export async function collect(filter: ListDeadRequest, report: (found: number) => void, signal: AbortSignal): Promise<string[]> {
  await requireQuorums(signal);
  const found: Letter[] = [];
  let pageToken = "";
  do {
    const page = await callApi("Tasks/ListDead", { ...filter, rows: 256, pageToken }, signal);
    for (const { call, place } of page.letters ?? []) {
      found.push({ id: call?.id ?? "", received: BigInt(call?.received ?? 0), place: BigInt(place ?? 0) });
    }
    pageToken = page.nextPageToken ?? "";
    report(found.length);
  } while (pageToken);
  return found.sort((a, b) => Number(a.received - b.received) || Number(a.place - b.place)).map((letter) => letter.id);
}
