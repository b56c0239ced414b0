import { useState, type ReactNode } from "react";
import type { DeadGroup, MetricsReport, Object as ObjectJSON, SocketHealth } from "../api/messages";
import { ActionButton } from "../common/action";
import { CallLink, CallResult, ended, firstLine, formatArguments, runTimeOf, stateOf } from "../common/call";
import { LiveData, State } from "../common/components";
import { Panel } from "../common/panel";
import { Table } from "../common/table";
import { Text } from "../common/text";
import { Since } from "../common/time";
import { useLive } from "../live/live";
import { useOnce } from "../live/query";
import { CallsPlot, formatCount, formatLatency, outcomes, useDeployments, useTimeline } from "../metrics/charts";
import { Legend, Plot, type Line, type Mark } from "../metrics/plot";
import { pollInterval, requestOf, useRange } from "../metrics/range";
import { calls, errorRate, formatPercent, percentile } from "../metrics/series";
import { Redrive } from "../pages/dead-redrive";
import { Sparkline } from "../pages/dead-sparkline";
import { href, Link } from "../router";
import { Steps } from "./steps";

/** FunctionOverview shows a function's charts, its errors and its latest runs. */
export function FunctionOverview({ name, health, processor }: { name: string; health: SocketHealth | undefined; processor: ObjectJSON | undefined }) {
  const range = useRange();
  const live = useLive("Metrics/Query", { ...requestOf(range), sockets: [name], steps: true }, pollInterval(range));
  const marks = useDeployments(processor?.name, processor?.processor?.resolvedCommit ?? "", !!processor);
  return (
    <div className="dashboard">
      <LiveData live={live} rows={10}>{(report) => <Charts report={report} marks={marks} health={health} />}</LiveData>
      <Steps of={live.data?.series?.[0]} />
      <Errors socket={name} />
      <RecentRuns socket={name} />
    </div>
  );
}

const percentiles = (of: "duration" | "queueTime"): Line[] => [
  { name: "p99", tone: "pale", measure: percentile(of, "p99") },
  { name: "p95", tone: "main", measure: percentile(of, "p95") },
  { name: "p50", tone: "deep", measure: percentile(of, "p50") },
];

function Charts({ report, marks, health }: { report: MetricsReport; marks: Mark[]; health: SocketHealth | undefined }) {
  const timeline = useTimeline(report, marks);
  const { summary = {}, queued = 0, running = 0 } = report.series?.[0] ?? {};
  const latency = (title: string, of: "duration" | "queueTime") => (
    <Chart title={title} value={formatLatency(percentile(of, "p95")(summary))} note="p95" lines={percentiles(of).toReversed()}>
      <Plot name={title} timeline={timeline} lines={percentiles(of)} format={formatLatency} smallest={0.1} />
    </Chart>
  );
  return (
    <div className="charts">
      <Chart title="Calls" value={formatCount(calls(summary))} note={`${Number(queued).toLocaleString()} queued · ${Number(running).toLocaleString()} running`} lines={outcomes}>
        <CallsPlot timeline={timeline} />
      </Chart>
      <Chart title="Error rate" value={formatPercent(errorRate(summary))} note={health?.state === "failing" && <span className="bad">{health.reason}</span>} lines={[]}>
        <Plot name="error rate" timeline={timeline} lines={[{ name: "Error rate", tone: "failed", measure: errorRate }]} format={formatPercent} smallest={0.01} />
      </Chart>
      {latency("Duration", "duration")}
      {latency("Queue time", "queueTime")}
    </div>
  );
}

function Chart({ title, value, note, lines, children }: { title: string; value: string; note: ReactNode; lines: Line[]; children: ReactNode }) {
  return (
    <section className="panel chart" aria-label={title}>
      <header>
        <h2>{title}</h2>
        {lines.length > 0 && <div className="end"><Legend lines={lines} /></div>}
      </header>
      <p><b>{value}</b> <span className="muted">{note}</span></p>
      {children}
    </section>
  );
}

/** Errors lists the largest groups of the function's dead letters. */
function Errors({ socket }: { socket: string }) {
  const groups = useLive("Tasks/SummarizeDead", { socket }, 5000).data?.groups;
  const [retrying, setRetrying] = useState<DeadGroup>();
  return (
    <>
      {groups && (
        <Panel title="Errors" end={<Link to={href("/failures", { socket })}>Open in Failures</Link>}>
          <Table
            rows={groups.slice(0, 5)} keyOf={({ type }) => type}
            columns={[
              { name: "Error", className: "wide", cell: ({ type, message, call }) => <><Link className="bad" to={href(`/calls/${call}`)}><Text>{type}</Text></Link> <Text className="muted">{firstLine(message)}</Text></> },
              { name: "Over time", className: "trend", cell: (group) => <Sparkline group={group} /> },
              { name: "Count", className: "number", labelled: true, cell: ({ count }) => Number(count).toLocaleString() },
              { name: "Latest", className: "number", cell: ({ last }) => <Since at={last} ago /> },
              { name: "Actions", className: "buttons", cell: (group) => <ActionButton permission="RUN_TASK" on={socket} onClick={() => setRetrying(group)}>Retry…</ActionButton> },
            ]}
          />
        </Panel>
      )}
      {retrying && <Redrive filter={{ socket, type: retrying.type }} drop={false} close={() => setRetrying(undefined)} />}
    </>
  );
}

function RecentRuns({ socket }: { socket: string }) {
  const live = useLive("Tasks/ListCalls", { socket, rows: 5, results: true, noTotal: true }, 3000);
  return (
    <Panel title="Recent runs" end={<Link to={href("/runs", { socket })}>View all</Link>}>
      <LiveData live={live} rows={3}>
        {(data) =>
          data.calls ? (
            <Table
              rows={data.calls} keyOf={({ id }) => id}
              columns={[
                { name: "State", cell: (call) => <State of={stateOf(call)} /> },
                { name: "Call", cell: ({ id }) => <CallLink id={id} /> },
                { name: "Input", className: "wide half", cell: ({ id = "" }) => <Input id={id} /> },
                { name: "Result", className: "wide half", cell: (call) => <CallResult of={call} /> },
                { name: "Duration", className: "number", cell: (call) => ended(call.state) && runTimeOf(call) },
                { name: "Received", className: "number", cell: ({ received }) => <Since at={received} ago /> },
              ]}
            />
          ) : (
            <p className="muted">No calls yet.</p>
          )
        }
      </LiveData>
    </Panel>
  );
}

/** Input shows a call's arguments, which lists do not include. */
function Input({ id }: { id: string }) {
  const { data } = useOnce("Tasks/GetCall", { id, arguments: true });
  return <Text className="mono muted">{data && firstLine(formatArguments(data.arguments))}</Text>;
}
