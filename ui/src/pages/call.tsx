import { useState, type ReactNode } from "react";
import type { CallInfo, FlowSocket } from "../api/messages";
import { asData, CallLink, ended, firstLine, isActorCall, isDurable, isMember, SocketLink, stateOf, CallTarget, retryVerb, runTimeOf, shortId, StepParent } from "../common/call";
import { ActionButton, useAction } from "../common/action";
import { Copy, Empty, LiveData, State } from "../common/components";
import { indentJSON, Text } from "../common/text";
import { between, Time } from "../common/time";
import { Conversation } from "../conversation/conversation";
import { useTranscript } from "../conversation/items";
import { useCall } from "../live/call";
import { useLive } from "../live/live";
import { setQuery, href, Link, useRoute } from "../router";
import { useSetTrail } from "../frame/trail";
import { WorkflowActions } from "../workflow/actions";
import { useDefinition } from "../waterfall/graph";
import { formatDeadline, toMillis } from "../waterfall/rows";
import { useReturned, useRun } from "../waterfall/run";
import { RunView } from "../waterfall/view";
import { runCommand } from "../run/snippets";
import { shortCommit } from "../code/commit";
import { confirmAction } from "../common/confirmation";
import { count } from "../common/count";
import { isJSON } from "../common/json";
import { LimitLink } from "../common/links";
import { useStalledChild } from "../common/stalls";
import { CompareCalls } from "./call-compare";
import { useSocket } from "./call-links";
import { Reruns } from "./call-rerun";
import { RetryDialog } from "./call-retry";
import { Tags } from "./calls-table";
import { CallStatus } from "./call-status";
import { SideBySide } from "../common/side-by-side";

/** Call shows one call with its attempts, its result and its wait reason. */
export function Call({ id }: { id: string }) {
  const live = useCall(id, { progress: true });
  const gone = live.error?.info;
  if (gone?.kind === "GONE" && !live.data) {
    return (
      <Empty title="This call is no longer stored">
        <p>{gone.reason}</p>
        <p>{gone.hint}</p>
        <Link to={href("/runs")}>View all calls</Link>
      </Empty>
    );
  }
  return <LiveData live={live}>{(call) => <CallPage call={call} />}</LiveData>;
}

function CallPage({ call }: { call: CallInfo }) {
  const chosen = useRoute().query.get("tab");
  const socket = useSocket(call);
  // A call to a saved workflow, or to a function that returned a workflow, shows that workflow.
  const returned = useReturned(call).data;
  const workflow = call.isWorkflow ? call : returned;
  const run = useRun(call, workflow);
  const definition = useDefinition(workflow);
  useSetTrail(call.isWorkflow || call.workflow ? "/workflows" : "/runs", { name: `${call.stepName ?? call.socket ?? ""} ${shortId(call.id ?? "")}`.trim() });
  const conversation = useTranscript(call, chosen === "conversation");
  const stalledChild = useStalledChild()(call);
  const tabs = [["", "Timeline"], ...(definition ? [["graph", "Graph"]] : []), ...(conversation.transcript.messages.length > 0 ? [["conversation", "Conversation"]] : []), ["run", "Provenance"], ...(call.isWorkflow ? [] : [["compare", "Compare"]])];
  const tab = tabs.find(([key]) => key === chosen)?.[0] ?? "";
  return (
    <section>
      <header className="title">
        <State of={stalledChild && !ended(call.state) ? "stalled" : stateOf(call)} />
        <h1>
          <Text>{call.stepName ?? call.socket}</Text>
        </h1>
        {call.stepName && <StepParent of={call} />}
        <span className="id muted" title={call.id}>
          {call.id}
        </span>
        <Actions call={call} workflow={workflow} socket={socket} />
      </header>
      {call.error && (
        <p className="headline bad">
          <b>{call.error.type}</b> <Text>{firstLine(call.error.message)}</Text>
        </p>
      )}
      <CallStatus call={call} workflow={workflow} top={run.top} />
      {call.stalled && <Mismatch reason={call.stalled} />}
      {isMember(call) && <p>This is member {call.path} of workflow <CallLink id={call.parent} />. Open that workflow to see all of its parts.</p>}
      <Reruns call={call} workflow={workflow} />
      <div className="tabs" role="tablist" aria-label="Views of the run">
        {tabs.map(([key = "", name]) => (
          <button key={key} role="tab" aria-selected={tab === key} onClick={() => setQuery({ tab: key }, true)}>
            {name}
          </button>
        ))}
      </div>
      {tab === "conversation" && <Conversation call={call} {...conversation} />}
      {tab === "compare" && <CompareCalls call={call} />}
      {tab === "run" && <Run run={call.tracking || (call.id ?? "")} of={call.id ?? ""} />}
      {(tab === "" || tab === "graph") && (
        <RunView call={call} workflow={workflow} run={run} graph={tab === "graph" ? definition : undefined}>
          <Details call={call} socket={socket} />
        </RunView>
      )}
    </section>
  );
}

/** Mismatch compares the arguments in a durable call's journal with those of a replay that differs from it. */
function Mismatch({ reason }: { reason: string }) {
  const [, now, before] = /than recorded: now (.*), before (.*)$/s.exec(reason) ?? [];
  return now && before && <SideBySide before={indentJSON(before)} after={indentJSON(now)} beforeLabel="Recorded request" afterLabel="New request" />;
}

function Actions({ call, workflow, socket }: { call: CallInfo; workflow: CallInfo | undefined; socket: FlowSocket | undefined }) {
  const [sending, setSending] = useState(false);
  const { act, problem } = useAction();
  const over = ended(call.state);
  const cancel = () => act("call:cancel", (send) => send("Tasks/CancelCall", { id: call.id ?? "", reason: "in the web UI" }));
  const retried = !!call.again && call.state !== "finished";
  const data = asData(call.arguments, socket);
  return (
    <div className="actions">
      {workflow && <WorkflowActions call={workflow} />}
      {call.isWorkflow || (workflow && !over) || (call.asked && over) || retried ? null : over ? <ActionButton permission="RUN_TASK" on={call.socket} className={workflow ? "" : "main"} aria-keyshortcuts="r" onClick={() => setSending(true)}>{retryVerb(call)}…</ActionButton> : <ActionButton permission="CANCEL_TASK" on={call.socket} owner={call.owner} onClick={() => confirmAction("Cancel this call?", "Work that the call has already done is not rolled back.", "Cancel call", cancel)}>Cancel</ActionButton>}
      <Copy text={location.origin + href(`/calls/${call.id}`)} label="Copy link" />
      {/* flowcli would send arguments that have no JSON form as one string. */}
      {!call.isWorkflow && !call.asked && isJSON(data) && <Copy text={runCommand(call.socket ?? "", data)} label="Copy as command" />}
      {sending && <RetryDialog call={call} socket={socket} close={() => setSending(false)} />}
      {problem}
    </div>
  );
}

function Row({ name, children }: { name: string; children: ReactNode }) {
  return (
    <>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </>
  );
}

function Details({ call, socket }: { call: CallInfo; socket: FlowSocket | undefined }) {
  const ordinary = call.tags?.filter((tag) => !call.runTags?.includes(tag) && !call.setTags?.includes(tag));
  return (
    <dl className="details card">
      {!call.isWorkflow && (
        <Row name="Arguments">
          <div className="clip"><Text className="mono">{firstLine(asData(call.arguments, socket))}</Text></div>
        </Row>
      )}
      {call.asked && <Row name="Asked call"><CallLink id={call.asked} /></Row>}
      {!call.isWorkflow && !call.asked && (
        <Row name="Socket">
          <SocketLink name={call.socket} />
        </Row>
      )}
      {isActorCall(call) && (
        <Row name="Actor">
          <Link to={href("/actors", { class: call.socket?.replace(/\.[^.]*$/, ""), id: call.mailboxKey })}><Text>{call.mailboxKey}</Text></Link>
        </Row>
      )}
      <Row name="Triggered by">
        <Origin call={call} />
      </Row>
      <Row name="Received">
        <Time at={call.received} /> {call.owner && <span className="muted">by {call.owner}</span>}
      </Row>
      {call.finished && (
        <Row name="Completed">
          <Time at={call.finished} /> <span className="muted">{between(call.received, call.finished)} total</span>
        </Row>
      )}
      {call.deadlineAt && !ended(call.state) && <Row name="Deadline">{formatDeadline(toMillis(call.deadlineAt))}</Row>}
      {call.batch && <Row name="Batch"><CallLink id={call.batch} /> <span className="muted">has the log</span></Row>}
      {!!call.snoozes && <Row name="Snoozed">{count(call.snoozes, "time")}</Row>}
      {call.sharedLimit && <Row name="Shared limit"><LimitLink processor={socket?.processor} name={call.sharedLimit} />{call.limitKey && <Text className="muted">{` key ${call.limitKey}`}</Text>}</Row>}
      {call.cost !== undefined && <Row name="Cost">{Number(call.cost).toLocaleString()}</Row>}
      {!!ordinary?.length && <Row name="Tags"><Tags tags={ordinary} /></Row>}
      {call.runTags && <Row name="Run tags"><Tags tags={call.runTags} /></Row>}
      {call.setTags && <Row name="Set tags"><Tags tags={call.setTags} /></Row>}
      {call.node && !isDurable(call) && <Row name="Node">{call.node}</Row>}
      {call.traceId && (
        <Row name="Trace">
          <span className="id">{call.traceId}</span>
        </Row>
      )}
      {call.commit && (
        <Row name="Commit">
          <Link className="id" to={href("/code", { name: socket?.processor, fn: socket?.function, commit: call.commit })}>
            {shortCommit(call.commit)}
          </Link>
        </Row>
      )}
    </dl>
  );
}

function Origin({ call }: { call: CallInfo }) {
  const parents = call.parents?.length ? call.parents : call.parent ? [call.parent] : [];
  if (call.tick) {
    return (
      <>
        the schedule, at <Time at={call.tick} />
      </>
    );
  }
  if (call.kind === "FUNCTION_BATCH") return <>its members {parents.map((member, i) => <span key={member}>{i > 0 && ", "}<CallLink id={member} /></span>)}</>;
  if (parents.length === 0) return <>a client</>;
  return (
    <>
      {call.plug && <>plug {call.plug}, after </>}
      {parents.map((parent, i) => (
        <span key={parent}>
          {i > 0 && " and "}
          <CallLink id={parent} />
        </span>
      ))}
    </>
  );
}

/** Run lists the calls of the same run. */
function Run({ run, of }: { run: string; of: string }) {
  const live = useLive("Tasks/ListCalls", { tracking: run, ascend: true, rows: 100, results: true, noTotal: true }, 2000);
  return (
    <LiveData live={live}>
      {(data) => <RunTable calls={data.calls ?? []} of={of} more={data.nextPageToken ? href("/runs", { run }) : undefined} />}
    </LiveData>
  );
}

function RunTable({ calls, of, more }: { calls: CallInfo[]; of: string; more: string | undefined }) {
  const depth = new Map<string, number>();
  for (const call of calls) depth.set(call.id ?? "", call.parent && depth.has(call.parent) ? (depth.get(call.parent) ?? 0) + 1 : 0);
  return (
    <div className="scroll">
      <table>
        <thead>
          <tr>
            <th>State</th>
            <th>Call</th>
            <th>Socket</th>
            <th className="number">Duration</th>
            <th className="wide">Result</th>
          </tr>
        </thead>
        <tbody>
          {calls.map((call) => (
            <tr key={call.id} className={call.id === of ? "at" : ""}>
              <td style={{ paddingInlineStart: `calc(var(--cell) + ${1.5 * Math.min(12, depth.get(call.id ?? "") ?? 0)}rem)` }}>
                <State of={stateOf(call)} />
              </td>
              <td>
                <CallLink id={call.id} />
              </td>
              <td className="name">
                <CallTarget of={call} />
              </td>
              <td className="number">{runTimeOf(call)}</td>
              <td className="wide">
                {call.error ? <Text className="bad">{`${call.error.type}: ${firstLine(call.error.message)}`}</Text> : <Text className="mono">{firstLine(call.result)}</Text>}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {calls.length === 1 && <p className="muted note">No other calls were found in this run.</p>}
      {more && <p className="more"><Link to={more}>Show all calls of this run</Link></p>}
    </div>
  );
}
