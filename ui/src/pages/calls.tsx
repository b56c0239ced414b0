import { useEffect, useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { CallInfo, FindCallsRequest, ListCallsRequest, ListCallsResponse } from "../api/messages";
import { shortId } from "../common/call";
import { count } from "../common/count";
import { Command, Empty, ErrorMessage, LiveData } from "../common/components";
import { Text } from "../common/text";
import { exact } from "../common/time";
import { useLive } from "../live/live";
import { setQuery, href, Link, useRoute } from "../router";
import { NameFilter, SinceFilter, SocketFilter } from "../common/filters";
import { CallActions } from "./calls-actions";
import { SearchResults } from "./calls-search";
import { useStableList } from "./calls-stable-list";
import { CallTable, Selection } from "./calls-table";

const page = 50;
const states = ["running", "queued", "waiting", "finished", "failed", "expired", "cancelled"];

/** Calls lists calls, newest first. The filters are stored in the URL. */
export function Calls() {
  const { query } = useRoute();
  const chosen = (name: string): string => query.get(name) ?? "";
  const [state, socket, run, text, type, since, until] = [chosen("state"), chosen("socket"), chosen("run"), chosen("text"), chosen("type"), chosen("since"), chosen("until")];
  const [selected, select] = useState<CallInfo[]>([]);
  useEffect(() => select([]), [query.toString()]);
  const list: ListCallsRequest = { rows: page, results: true, ascend: chosen("order") === "oldest" };
  if (state === "unfinished") list.unfinished = true;
  else if (state) list.states = state.split(",");
  if (socket) list.socket = socket;
  if (run) list.tracking = run;
  if (since) list.since = since;
  // Filtering by text, error or end time needs a scan. The other filters use an ordered list.
  const find: FindCallsRequest | undefined = text || type || until ? {} : undefined;
  if (find) {
    Object.assign(find, text && { text }, type && { type }, until && { until }, since && { since }, socket && { socket }, run && { tracking: run });
    if (list.states) find.states = list.states;
    if (list.unfinished) find.unfinished = true;
  }
  const listed = useLive("Tasks/ListCalls", find ? undefined : list, 2000).data;
  const filtered = !!(state || socket || run || since || find);
  return (
    <section>
      <header className="title">
        <h1>Runs</h1>
        <Find text={text} />
        <CallActions targets={{ list, find, selected }} filtered={filtered} none={!!listed && !listed.calls} />
      </header>
      <div className="filters">
        <div className="segments" role="group" aria-label="State">
          {["", "unfinished", ...states].map((s) => (
            <button key={s} aria-pressed={state.split(",").includes(s)} onClick={() => setQuery({ state: s })}>
              {s || "all"}
            </button>
          ))}
        </div>
        <SinceFilter value={since} />
        <SocketFilter value={socket} />
        {run && <Chip name="run" leave={{ run: "" }}>{shortId(run)}</Chip>}
        <NameFilter label="Error" value={type} choose={(chosen) => setQuery({ type: chosen })} />
        {until && <Chip name="before" leave={{ until: "" }}>{exact(until).slice(0, 16)}</Chip>}
      </div>
      <Selection value={{ selected, select }}>{find ? <SearchResults request={find} /> : <CallList key={JSON.stringify(list)} request={list} filtered={filtered} />}</Selection>
    </section>
  );
}

/** Chip shows a removable filter. */
function Chip({ name = "", leave, children }: { name?: string; leave: Record<string, string>; children: string }) {
  return (
    <button className="chip" onClick={() => setQuery(leave)} title="Remove this filter">
      {name} <Text>{children}</Text> ✕
    </button>
  );
}

/** Find is the search box. It stores the submitted text in the URL. */
function Find({ text }: { text: string }) {
  const [typed, setTyped] = useState(text);
  useEffect(() => setTyped(text), [text]);
  return (
    <form className="find" role="search" aria-label="In calls" onSubmit={(event) => (event.preventDefault(), setQuery({ text: typed.trim() }))}>
      <input type="search" aria-label="Search calls for text" placeholder="Text in arguments, results, errors" value={typed} onChange={(event) => (setTyped(event.target.value), !event.target.value && setQuery({ text: "" }))} />
      <button disabled={typed.trim() === text}>Search</button>
    </form>
  );
}

/** CallList shows the calls that match a request, and loads older ones on demand. */
export function CallList({ request, filtered }: { request: ListCallsRequest; filtered: boolean }) {
  const [older, setOlder] = useState<CallInfo[]>([]);
  const [next, setNext] = useState<string>();
  const { live, newer, showNewer } = useStableList(request);
  return (
    <LiveData live={live} rows={10}>
      {(data) =>
        data.calls?.length ? (
          <>
            <div className="above">
              <span className="muted">{summary(data)}</span>
              {newer && (
                <button className="chip newer" onClick={() => (setOlder([]), setNext(undefined), showNewer())}>
                  ↑ {newer} newer
                </button>
              )}
              <button className="quiet" onClick={() => setQuery({ order: request.ascend ? "" : "oldest" })}>
                {request.ascend ? "Oldest first ↑" : "Newest first ↓"}
              </button>
            </div>
            <CallTable calls={[...data.calls, ...older.filter((old) => !data.calls?.some((call) => call.id === old.id))]} />
            <More request={request} token={next ?? data.nextPageToken} found={(calls, token) => (setOlder([...older, ...calls]), setNext(token))} />
          </>
        ) : (
          <NoCalls filtered={filtered} gates={data.atGates} request={request} />
        )
      }
    </LiveData>
  );
}

function summary(data: ListCallsResponse): string {
  const gates = Number(data.atGates ?? 0);
  return `${count(data.total, "call matches", "calls match")}${gates ? `, and ${count(gates, "message is", "messages are")} waiting at gates` : ""}.`;
}

/** More loads the next page of a list of calls. */
export function More({ request, token, found }: { request: ListCallsRequest; token: string | undefined; found: (calls: CallInfo[], token: string) => void }) {
  const [error, setError] = useState<ApiError>();
  const [busy, setBusy] = useState(false);
  if (!token) return null;
  const load = () => {
    setBusy(true);
    setError(undefined);
    callApi("Tasks/ListCalls", { ...request, pageToken: token })
      .then((response) => found(response.calls ?? [], response.nextPageToken ?? ""), (e: unknown) => setError(toApiError(e)))
      .finally(() => setBusy(false));
  };
  return (
    <div className="more">
      {error && <ErrorMessage error={error} />}
      <button onClick={load} disabled={busy}>
        {busy ? "Loading…" : request.ascend ? "Show newer" : "Show older"}
      </button>
    </div>
  );
}

function NoCalls({ filtered, gates, request }: { filtered: boolean; gates: string | undefined; request: ListCallsRequest }) {
  if (!filtered) {
    return (
      <Empty title="No calls yet">
        <Link to={href("/deploy")}>Deploy a repository</Link>, or run: <Command>flowcli run SOCKET ARGUMENT</Command>
      </Empty>
    );
  }
  return (
    <Empty title="No matching calls">
      {gates && Number(gates) > 0 && (
        <p>
          {count(gates, "message is", "messages are")} waiting at gates for other arguments.{" "}
          <Link to={href("/flows", { at: request.socket })}>See what is missing</Link>.
        </p>
      )}
      {(request.states || request.unfinished) && <RelaxFilter filter="state" label="in any state" request={{ ...request, states: undefined, unfinished: undefined }} />}
      {request.socket && <RelaxFilter filter="socket" label="at any socket" request={{ ...request, socket: undefined }} />}
      {request.since && <RelaxFilter filter="since" label="at any time" request={{ ...request, since: undefined }} />}
      <button onClick={() => setQuery({ state: "", socket: "", run: "", since: "" })}>Show all calls</button>
    </Empty>
  );
}

/** RelaxFilter shows how many calls would match without one filter. */
function RelaxFilter({ filter, label, request }: { filter: string; label: string; request: ListCallsRequest }) {
  const total = useLive("Tasks/ListCalls", { ...request, rows: 1, results: false }, 10_000).data?.total;
  return total && <button onClick={() => setQuery({ [filter]: "" })}>{`${count(total, "call")} ${label}`}</button>;
}
