import { useEffect, useRef, useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { CallInfo, FindCallsRequest } from "../api/messages";
import { Empty, ErrorMessage } from "../common/components";
import { Time } from "../common/time";
import { CallTable } from "./calls-table";

/** A search pauses after this many matches, or after scanning this many calls. */
const maxMatches = 50;
const maxScanned = 200_000;

/** SearchResults searches calls, newest first, and shows its progress. */
export function SearchResults({ request }: { request: FindCallsRequest }) {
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
        const page = await callApi("Tasks/FindCalls", { ...request, rows: maxMatches, pageToken }, stopping.signal);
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
      {calls.length === 0 && over && <Empty title="No matching calls">The search covers IDs, names, arguments, results and errors. Values over 256 KiB are skipped.</Empty>}
      {!busy && next && (
        <div className="more">
          <button onClick={() => void go(next)}>Continue searching</button>
        </div>
      )}
    </>
  );
}
