import { useState } from "react";
import type { CallInfo, ListCallsRequest, ListCallsResponse } from "../api/messages";
import { useLive } from "../live/live";
import { More } from "../pages/calls";
import { CallTable } from "../pages/calls-table";
import { Command, Empty, shellQuote, LiveData } from "../common/components";
import { count } from "../common/count";
import { WithSocket } from "../common/with-socket";
import { href, Link, setQuery, useRoute } from "../router";
import { SavedWorkflows } from "./saved-list";

const views: [key: string, name: string, request: ListCallsRequest][] = [
  ["", "all", {}],
  ["open", "running", { unfinished: true }],
  ["awaiting", "awaiting approval", { awaiting: true }],
  ["failed", "failed", { states: ["failed", "expired"] }],
  ["finished", "finished", { states: ["finished"] }],
];

/** Workflows lists workflows by state. */
export function Workflows() {
  const state = useRoute().query.get("state") ?? "";
  const chosen = views.find(([key]) => key === state)?.[2] ?? {};
  const request: ListCallsRequest = { workflows: true, rows: 100, results: true, inputs: true, ...chosen };
  const live = useLive("Tasks/ListCalls", request, 2000);
  const awaiting = useLive("Tasks/ListCalls", { awaiting: true, rows: 1 }, 3000);
  return (
    <section>
      <header className="title">
        <h1>Workflows</h1>
        {live.data && <span className="muted">{count(live.data.total, "run")}</span>}
        <div className="actions">
          <Link className="button" to={href("/workflows/edit")}>New workflow</Link>
        </div>
      </header>
      <SavedWorkflows />
      <div className="filters">
        <div className="segments" role="group" aria-label="State">
          {views.map(([key, name]) => (
            <button key={key} aria-pressed={key === state} onClick={() => setQuery({ state: key })}>
              {name}
              {key === "awaiting" && Number(awaiting.data?.total ?? 0) > 0 && <b className="badge">{awaiting.data?.total}</b>}
            </button>
          ))}
        </div>
      </div>
      <LiveData live={live} rows={8}>
        {(data) =>
          data.calls?.length ? (
            <Pages key={state} request={request} first={data} />
          ) : state ? (
            <Empty title={state === "awaiting" ? "No workflows awaiting approval" : "No matching workflows"}>
              <button onClick={() => setQuery({ state: "" })}>Show all workflows</button>
            </Empty>
          ) : (
            <Empty title="No workflows yet">
              <p>A workflow runs calls in sequence, in parallel, or once for each element of a list.</p>
              <WithSocket>{(name) => <Command>{`echo ${shellQuote(JSON.stringify({ pipeline: [name] }))} | flowcli workflow run - --data 1`}</Command>}</WithSocket>
            </Empty>
          )
        }
      </LiveData>
    </section>
  );
}

/** Pages shows the first page of a list and those that were loaded after it. */
function Pages({ request, first }: { request: ListCallsRequest; first: ListCallsResponse }) {
  // The list stops updating once it has a second page. New workflows would open a gap between the pages.
  const [loaded, setLoaded] = useState<{ calls: CallInfo[]; next: string }>();
  const calls = loaded?.calls ?? first.calls ?? [];
  return (
    <>
      {loaded && (
        <div className="above">
          <button className="chip" onClick={() => setLoaded(undefined)}>
            Resume live updates
          </button>
        </div>
      )}
      <CallTable calls={calls} what="Workflow" />
      <More request={request} token={loaded?.next ?? first.nextPageToken} found={(page, next) => setLoaded({ calls: [...calls, ...page], next })} />
    </>
  );
}
