import { useEffect, useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { CallInfo, ListCallsRequest, ListCallsResponse } from "../api/messages";
import { shortId } from "../common/call";
import { count } from "../common/count";
import { Command, Empty, ErrorMessage, LiveData } from "../common/components";
import { Text } from "../common/text";
import { exact } from "../common/time";
import { useLive } from "../live/live";
import { setQuery, href, Link, useRoute } from "../router";
import { NameFilter, SinceFilter, SocketFilter } from "../common/filters";
import { CallActions } from "./calls-actions";
import { SearchResults, type Search } from "./calls-search";
import { useStableList } from "./calls-stable-list";
import { CallTable, Selection } from "./calls-table";

const page = 50;
const states = ["running", "queued", "waiting", "stalled", "finished", "failed", "expired", "cancelled"];

/** Calls lists calls, newest first. The filters are stored in the URL. */
export function Calls() {
  const { query } = useRoute();
  const chosen = (name: string): string => query.get(name) ?? "";
  const [state, socket, run, text, type, since, until] = [chosen("state"), chosen("socket"), chosen("run"), chosen("text"), chosen("type"), chosen("since"), chosen("until")];
  const [tag, key] = [chosen("tag"), chosen("key")];
  const [selected, select] = useState<CallInfo[]>([]);
  useEffect(() => select([]), [query.toString()]);
  const list: ListCallsRequest = { rows: page, results: true, inputs: true, ascend: chosen("order") === "oldest" };
  if (state === "unfinished") list.unfinished = true;
  else if (state === "stalled") list.stalled = true;
  else if (state) list.states = state.split(",");
  if (socket) list.socket = socket;
  if (run) list.tracking = run;
  if (since) list.since = since;
  if (tag) list.tags = tag.split(/,\s*(?=[^,=]+=)/);
  // A socket, a run, a key and a stall select their calls whatever caused them. The other filters keep the children that
  // no parent waits for, because the state of a run's first call does not show their failures.
  const hides = !socket && !run && !key && !list.stalled;
  if (hides && chosen("show") !== "all") Object.assign(list, { noTotal: true }, state || tag || text || type || until ? { noSteps: true } : { roots: true });
  // Filtering by text, error, key or end time needs a scan. The other filters use an ordered list.
  const find: Search | undefined = text || type || until || key || (list.stalled && since) ? { inputs: true } : undefined;
  if (find) {
    Object.assign(find, key && { key }, list.tags && { tags: list.tags }, list.noSteps && { noSteps: true });
    Object.assign(find, text && { text }, type && { type }, until && { until }, since && { since }, socket && { socket }, run && { tracking: run });
    if (list.states) find.states = list.states;
    if (list.unfinished || list.stalled) Object.assign(find, { unfinished: true, stalled: list.stalled });
  }
  const listed = useLive("Tasks/ListCalls", find ? undefined : list, 2000).data;
  const filtered = !!(state || socket || run || since || tag || find);
  return (
    <section>
      <header className="title">
        <h1>Runs</h1>
        <Find text={text} />
        <CallActions targets={{ list: list.roots ? { ...list, roots: false, noSteps: true } : list, find, selected }} filtered={filtered} none={!!listed && !listed.calls && !listed.nextPageToken} />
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
        <NameFilter label="Tag" hint="KEY=VALUE" value={tag} choose={(chosen) => setQuery({ tag: chosen })} />
        <NameFilter label="Key" hint="key or actor" value={key} choose={(chosen) => setQuery({ key: chosen })} />
        {hides && (
          <label className="choice">
            <input type="checkbox" checked={chosen("show") === "all"} onChange={(event) => setQuery({ show: event.target.checked ? "all" : "" })} />
            <span>Show steps and child calls</span>
          </label>
        )}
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
        data.calls?.length || data.nextPageToken ? (
          <>
            <div className="above">
              <span className="muted">{summary(data, request)}</span>
              {newer && (
                <button className="chip newer" onClick={() => (setOlder([]), setNext(undefined), showNewer())}>
                  ↑ {newer} newer
                </button>
              )}
              <button className="quiet" onClick={() => setQuery({ order: request.ascend ? "" : "oldest" })}>
                {request.ascend ? "Oldest first ↑" : "Newest first ↓"}
              </button>
            </div>
            <CallTable calls={[...(data.calls ?? []), ...older.filter((old) => !data.calls?.some((call) => call.id === old.id))]} />
            <More request={request} token={next ?? data.nextPageToken} found={(calls, token) => (setOlder([...older, ...calls]), setNext(token))} />
          </>
        ) : (
          <NoCalls filtered={filtered} gates={data.atGates} request={request} />
        )
      }
    </LiveData>
  );
}

function summary(data: ListCallsResponse, { roots, noTotal }: ListCallsRequest): string {
  const gates = Number(data.atGates ?? 0);
  const n = noTotal ? (data.calls?.length ?? 0) : data.total;
  if (n === 0) return "The latest calls are all steps or child calls of older runs.";
  return `${noTotal && data.nextPageToken ? "At least " : ""}${roots ? count(n, "run") : count(n, "call matches", "calls match")}${gates ? `, and ${count(gates, "message is", "messages are")} waiting at gates` : ""}.`;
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
  const hidden = (request.roots || request.noSteps) && <RelaxFilter filter="show" value="all" label="among steps and child calls" request={{ ...request, roots: false, noSteps: false }} />;
  if (!filtered) {
    return (
      <Empty title="No calls yet">
        {hidden}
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
      {hidden}
      {(request.states || request.unfinished || request.stalled) && <RelaxFilter filter="state" label="in any state" request={{ ...request, states: undefined, unfinished: undefined, stalled: undefined }} />}
      {request.socket && <RelaxFilter filter="socket" label="at any socket" request={{ ...request, socket: undefined }} />}
      {request.since && <RelaxFilter filter="since" label="at any time" request={{ ...request, since: undefined }} />}
      <button onClick={() => setQuery({ state: "", socket: "", run: "", since: "", tag: "" })}>Show all calls</button>
    </Empty>
  );
}

/** RelaxFilter shows how many calls would match without one filter. */
function RelaxFilter({ filter, value = "", label, request }: { filter: string; value?: string; label: string; request: ListCallsRequest }) {
  const total = useLive("Tasks/ListCalls", { ...request, rows: 1, results: false, noTotal: false }, 10_000).data?.total;
  return total && <button onClick={() => setQuery({ [filter]: value })}>{`${count(total, "call")} ${label}`}</button>;
}
