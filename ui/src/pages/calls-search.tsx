import { useEffect, useRef, useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { CallInfo, FindCallsRequest, FindCallsResponse } from "../api/messages";
import { ended } from "../common/call";
import { Empty, ErrorMessage } from "../common/components";
import { Time } from "../common/time";
import { setQuery } from "../router";
import { CallTable } from "./calls-table";

/** A search pauses after this many matches, or after scanning this many calls. */
const maxMatches = 50;
const maxScanned = 200_000;

/** Search is a request for a search. The node cannot search only stalled calls, so the console selects them. */
export type Search = FindCallsRequest & { stalled?: boolean };

/** findCalls returns a page of a search. */
export async function findCalls({ stalled, ...request }: Search, signal: AbortSignal): Promise<FindCallsResponse> {
  const page = await findPage(request, signal);
  return stalled ? { ...page, calls: page.calls?.filter((call) => call.stalled) } : page;
}

/** findPage sends the requests for a page. The key can be an idempotency key, whose calls come first, or a mailbox key such as an actor's ID. */
async function findPage({ key, ...filters }: FindCallsRequest, signal: AbortSignal): Promise<FindCallsResponse> {
  if (!key) return callApi("Tasks/FindCalls", filters, signal);
  const [{ calls = [] }, page] = await Promise.all([callApi("Tasks/FindCalls", { key }, signal), callApi("Tasks/FindCalls", { ...filters, mailboxKey: key }, signal)]);
  const keyed = calls.filter((call) => matches(call, filters));
  return { ...page, calls: [...(filters.pageToken ? [] : keyed), ...(page.calls ?? []).filter(({ id }) => !keyed.some((call) => call.id === id))] };
}

/** matches applies the filters that the node ignores when it looks up an idempotency key. Lists lack arguments, so a text must be elsewhere. */
function matches(call: CallInfo, { states, unfinished, socket, tracking, since, until, tags = [], type, text }: FindCallsRequest): boolean {
  const inState = (!states && !unfinished) || !!states?.includes(call.state ?? "") || (!!unfinished && !ended(call.state));
  const received = Number(call.received);
  return (
    inState && (!socket || socket === call.socket) && (!tracking || tracking === call.tracking) &&
    received >= Number(since ?? 0) && received < Number(until ?? Infinity) && tags.every((tag) => call.tags?.includes(tag)) &&
    (!type || [call.error?.type, ...(call.error?.bases ?? [])].some((name) => name === type || name?.endsWith(`.${type}`))) &&
    (!text || [call.id, call.name, call.result, call.error?.type, call.error?.message].join("\n").toLowerCase().includes(text.toLowerCase()))
  );
}

/** SearchResults searches calls, newest first, and shows its progress. */
export function SearchResults({ request }: { request: Search }) {
  const [calls, setCalls] = useState<CallInfo[]>([]);
  const [looked, setLooked] = useState(0);
  const [total, setTotal] = useState(0);
  const [reached, setReached] = useState("");
  const [next, setNext] = useState<string | undefined>("");
  const [busy, setBusy] = useState(true);
  const [error, setError] = useState<ApiError>();
  const stop = useRef(new AbortController());
  const key = JSON.stringify(request);

  const go = async (from: string) => {
    const stopping = (stop.current = new AbortController());
    setBusy(true);
    setError(undefined);
    let [pageToken, found, read] = [from, 0, 0];
    try {
      do {
        const page = await findCalls({ ...request, rows: maxMatches, pageToken }, stopping.signal);
        if (stopping.signal.aborted) return;
        found += page.calls?.length ?? 0;
        read += Number(page.looked ?? 0);
        pageToken = page.nextPageToken ?? "";
        setCalls((before) => [...before, ...(page.calls ?? [])]);
        setLooked((before) => before + Number(page.looked ?? 0));
        setTotal(Number(page.total ?? 0));
        setReached(page.reached ?? "");
        setNext(pageToken);
      } while (pageToken && found < maxMatches && read < maxScanned);
    } catch (e) {
      if (stopping.signal.aborted) return;
      setError(toApiError(e));
    }
    setBusy(false);
  };
  useEffect(() => {
    setCalls([]);
    setLooked(0);
    setNext("");
    const soon = setTimeout(() => void go(""), 250); // debounce typing
    return () => {
      clearTimeout(soon);
      stop.current.abort();
    };
  }, [key]);
  const over = !busy && !next && !error;
  return (
    <>
      <p className="muted" role="status">
        {calls.length.toLocaleString()} found{over ? `. Searched all ${looked.toLocaleString()} calls` : `. Searched ${looked.toLocaleString()} of about ${Math.max(total, looked).toLocaleString()} calls`}
        {reached && !over && <>, back to <Time at={reached} /></>}.{" "}
        {busy && (
          <button className="quiet" onClick={() => (stop.current.abort(), setBusy(false))}>
            Stop
          </button>
        )}
      </p>
      {error && <ErrorMessage error={error} retry={() => void go(next ?? "")} />}
      {calls.length > 0 && <CallTable calls={calls} />}
      {calls.length === 0 && over && (
        <Empty title="No matching calls">
          {request.text && <p>The search covers IDs, names, arguments, results and errors. Values over 256 KiB are skipped.</p>}
          {request.noSteps && <button onClick={() => setQuery({ show: "all" })}>Search steps too</button>}
        </Empty>
      )}
      {!busy && next && (
        <div className="more">
          <button onClick={() => void go(next)}>Continue searching</button>
        </div>
      )}
    </>
  );
}
