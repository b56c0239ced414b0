import type { Kind } from "../api/messages";
import { useLive } from "../live/live";

const every = 30_000;
/** A network with more objects of a kind than this gets the pages for that kind. */
const sample = 50;

/**
 * useUnusedViews returns the paths of the pages for features that the network does not use. It treats a list that
 * is loading, or that the user may not read, as empty.
 */
export function useUnusedViews(connected: boolean, awaiting: number): Set<string> {
  const useList = (kind: Kind, rows: number) => useLive("Objects/List", connected ? { kind, rows } : undefined, every).data;
  const useCount = (kind: Kind) => Number(useList(kind, 1)?.total ?? 0);
  const [sockets, processors, queues] = [useList("KIND_SOCKET", sample), useList("KIND_PROCESSOR", sample), useList("KIND_QUEUE", sample)];
  const workflows = useLive("Tasks/ListCalls", connected ? { workflows: true, rows: 1, noTotal: true } : undefined, every).data;
  const schedules = useLive("Objects/ListSchedules", connected ? { named: true, rows: 1 } : undefined, every).data;
  const hasAccounts = useCount("KIND_USER") > 1; // every network has root
  const used = {
    "/workflows": workflows?.calls || processors?.nextPageToken || processors?.objects?.some(({ processor }) => processor?.builtinEcho && processor.overrides),
    "/flows": useCount("KIND_PLUG"),
    "/schedules": schedules?.schedules,
    "/connections": processors?.nextPageToken || processors?.objects?.some(({ processor }) => processor?.gitrepo?.startsWith("builtin:")),
    "/sources": useCount("KIND_SOURCE"),
    "/approvals": awaiting,
    // Each deployment creates a direct queue without limits.
    "/queues": queues?.nextPageToken || queues?.objects?.some(({ queue }) => queue?.qtype !== "direct" || queue.maxLength || queue.maxLengthBytes),
    "/actors": sockets?.nextPageToken || sockets?.objects?.some(({ socket }) => socket?.kind?.endsWith("METHOD")),
    "/query": false,
    "/users": hasAccounts,
    "/secrets": useCount("KIND_SECRET"),
    "/sinks": useCount("KIND_SINK"),
    "/audit-log": hasAccounts,
  };
  return new Set(Object.entries(used).flatMap(([path, isUsed]) => (isUsed ? [] : [path])));
}
