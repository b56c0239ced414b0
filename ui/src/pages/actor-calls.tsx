import { useEffect, useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { CallInfo } from "../api/messages";
import { ErrorMessage, Skeleton } from "../common/components";
import { Panel } from "../common/panel";
import { Time } from "../common/time";
import { href, Link } from "../router";
import { CallTable } from "./calls-table";

const shownCalls = 20;
/** The search of one method stops after this many pages, or after scanning this many calls. */
const [maxPages, maxScanned] = [5, 20_000];
/** A search is repeated after ten times its own duration, but within these limits, in milliseconds. */
const [minPause, maxPause] = [3000, 60_000];

interface Found {
  calls: CallInfo[];
  /** If the search stopped early, how far back it got, in Unix microseconds. Otherwise 0. */
  reached: number;
}

/** findCalls returns an actor's latest calls of one method. Calls have no index by actor, so it searches their arguments for the ID. */
async function findCalls(socket: string, actor: string, signal: AbortSignal): Promise<Found> {
  // Quotes exclude longer IDs. A number may have been sent without them, and other characters may have been escaped.
  const text = /^[a-z_][\w.@-]*$/i.test(actor) ? `"${actor}"` : actor;
  const calls: CallInfo[] = [];
  for (let [pageToken, pages, scanned] = ["", 1, 0]; ; pages++) {
    const page = await callApi("Tasks/FindCalls", { socket, text, inputs: true, rows: pages === 1 ? shownCalls : 100, pageToken }, signal);
    calls.push(...(page.calls ?? []).filter(({ mailboxKey }) => mailboxKey === actor));
    pageToken = page.nextPageToken ?? "";
    scanned += Number(page.looked ?? 0);
    if (!pageToken || calls.length >= shownCalls) return { calls, reached: 0 };
    if (pages === maxPages || scanned >= maxScanned) return { calls, reached: Number(page.reached ?? 0) };
  }
}

function useActorCalls(sockets: string[] | undefined, actor: string) {
  const [result, setResult] = useState<{ found?: Found; error?: ApiError }>({});
  useEffect(() => {
    if (!sockets) return;
    const stop = new AbortController();
    const search = async (): Promise<Found> => {
      const all: Found[] = [];
      for (const socket of sockets) all.push(await findCalls(socket, actor, stop.signal)); // the page's other requests need the remaining connections
      const calls = all.flatMap((one) => one.calls).sort((a, b) => Number(b.received) - Number(a.received)).slice(0, shownCalls);
      const reached = Math.max(0, ...all.map((one) => one.reached));
      return { calls, reached: reached > Number(calls[shownCalls - 1]?.received ?? 0) ? reached : 0 };
    };
    const poll = async () => {
      while (!stop.signal.aborted) {
        const start = performance.now();
        if (!document.hidden) await search().then((found) => setResult({ found }), (e: unknown) => stop.signal.aborted || setResult(({ found }) => ({ found, error: toApiError(e) })));
        await new Promise((resume) => setTimeout(resume, Math.min(maxPause, Math.max(minPause, 10 * (performance.now() - start)))));
      }
    };
    void poll();
    return () => stop.abort();
  }, [JSON.stringify(sockets), actor]);
  return result;
}

/** ActorCalls lists an actor's latest calls. `sockets` are those of its methods, or undefined until they have loaded. */
export function ActorCalls({ sockets, actor }: { sockets: string[] | undefined; actor: string }) {
  const { found, error } = useActorCalls(sockets, actor);
  return (
    <Panel title="Recent calls" end={<Link to={href("/runs", { key: actor })}>Search all calls</Link>}>
      {error ? <ErrorMessage error={error} /> : !found && <Skeleton rows={3} />}
      {found && found.reached > 0 && <p className="muted">Calls before <Time at={`${found.reached}`} /> may be missing, because the search stopped there.</p>}
      {found && (found.calls.length > 0 ? <CallTable calls={found.calls} what="Method" /> : !found.reached && <p className="muted">No calls of this actor are stored.</p>)}
    </Panel>
  );
}
