import type { ReactNode } from "react";
import type { CallInfo, Progress } from "../api/messages";
import { Blobs } from "../blobs/blobs";
import { asData, CallLink, ended, isDurable } from "../common/call";
import { LiveData, State } from "../common/components";
import { DataView } from "../common/data-view";
import { Table } from "../common/table";
import { fromBase64, Text, Value } from "../common/text";
import { formatDuration } from "../common/time";
import { Traceback } from "../common/traceback";
import { useCall } from "../live/call";
import { Frames, useSocket } from "../pages/call-links";
import { Log, MergedLog } from "./log";
import { flatten, segmentNames, segmentsOf, type Row } from "./rows";

export const paneTabs = { input: "Input", output: "Output", log: "Logs", attempts: "History" };

interface Props {
  row: Row;
  /** The call whose page is open. */
  page: string | undefined;
  tab: string;
  setTab: (tab: string) => void;
  /** The buttons next to the row's name. */
  children: ReactNode;
}

/** Pane shows the input, output, logs and attempts of the selected row. */
export function Pane({ row, page, tab, setTab, children }: Props) {
  const live = useCall(row.id, { progress: true });
  const merged = !row.id || !!row.call?.isWorkflow || flatten(row).some(({ call }) => call?.attempts && call.id !== row.id);
  const shown = tab || (row.id ? "output" : "log");
  return (
    <section className="pane" aria-label="Selected step">
      <header>
        <h2><Text>{row.name || row.kind}</Text></h2>
        {row.id !== page && row.id && <CallLink id={row.id} />}
        <div className="actions">{children}</div>
      </header>
      <div className="tabs" role="tablist" aria-label="Details of the selected step">
        {Object.entries(paneTabs).map(([key, name]) => <button key={key} role="tab" aria-selected={shown === key} onClick={() => setTab(key)}>{name}</button>)}
      </div>
      <div className="content" tabIndex={0}>
        {shown === "log" ? (
          merged ? <MergedLog key={row.key} of={row} /> : <Log key={row.id} id={row.id ?? ""} over={ended(live.data?.state)} />
        ) : row.id ? (
          <LiveData live={live} rows={3}>{(call) => (shown === "input" ? <Input call={call} /> : shown === "output" ? <Output call={call} /> : <Attempts call={call} />)}</LiveData>
        ) : (
          <p className="muted">{row.children.length > 0 ? "This part has no call of its own. Select one of the rows below it." : `This part has no call. Its state is “${row.state || "unknown"}”.`}</p>
        )}
      </div>
    </section>
  );
}

function Input({ call }: { call: CallInfo }) {
  const socket = useSocket(call);
  if (!call.isWorkflow) {
    const { positional = [], named = [] } = call.arguments ?? {};
    const names = socket?.takesAny ? [] : (socket?.arguments ?? []);
    const all = [...positional.map((value, i) => ({ name: names[i] ?? `argument ${i + 1}`, value })), ...named];
    return (
      <>
        <Blobs json={`{${all.map(({ name, value }) => `${JSON.stringify(name)}:${fromBase64(value)}`).join()}}`} />
        <Value json={asData(call.arguments, socket)} />
      </>
    );
  }
  const [tree, input] = (call.arguments?.positional ?? []).map(fromBase64);
  return (
    <>
      <Blobs json={input} root="input" />
      <Value json={input} />
      {tree && tree !== "null" && <><h3>Definition</h3><Blobs json={tree} /><Value json={tree} /></>}
    </>
  );
}

function Output({ call }: { call: CallInfo }) {
  const socket = useSocket(call);
  const last = call.error?.type === "deadline" ? call.error.cause : ended(call.state) ? undefined : call.lastError;
  const artifacts = call.artifacts && <><h3>Artifacts</h3><Blobs json={call.artifacts} /></>;
  return (
    <>
      {call.state === "finished" && <>{artifacts}{artifacts && <h3>Result</h3>}<Blobs json={call.result} /><DataView label="Result" json={call.result ?? "null"} /></>}
      {call.error && <Traceback>{call.error.traceback || `${call.error.type}: ${call.error.message}`}</Traceback>}
      {call.error && socket && <Frames call={call} socket={socket} />}
      {!ended(call.state) && <p className="muted">No result yet.</p>}
      {last && <><h3>Last error</h3><Traceback>{last.traceback || `${last.type}: ${last.message}`}</Traceback></>}
      {call.state !== "finished" && artifacts}
      {call.output && <><h3>Output argument</h3><Blobs json={call.output} /><Value json={call.output} /></>}
      {call.progress && !call.isWorkflow && !call.workflow && <ProgressReport of={call.progress} last={ended(call.state)} />}
    </>
  );
}

function ProgressReport({ of: { done = "0", total, message, data }, last }: { of: Progress; last: boolean }) {
  return (
    <div className="progress">
      <h3>{last ? "Last progress report" : "Progress"}</h3>
      <p className="wrap">{Number(done).toLocaleString()} {total ? `of ${Number(total).toLocaleString()}` : "done"}{message && <> · <Text>{message}</Text></>}</p>
      {total && <progress aria-label="Progress" value={done} max={total} />}
      {data && <Value json={data} />}
    </div>
  );
}

function Attempts({ call }: { call: CallInfo }) {
  if (call.isWorkflow || isDurable(call)) return <p className="muted">The timeline shows the history of a {call.isWorkflow ? "workflow" : "durable call"}. Select one of its calls.</p>;
  return (
    <Table
      rows={segmentsOf(call, Date.now())} keyOf={({ kind, from, attempt }) => `${kind} ${from} ${attempt}`}
      columns={[
        { name: "Phase", cell: ({ attempt, kind }) => (attempt ? <><State of={kind} /> <Text>{attempt}</Text></> : <span className="muted">{segmentNames[kind]}</span>) },
        { name: "Duration", className: "number", cell: ({ from, to }) => formatDuration(to - from) },
        { name: "Note", className: "wide", cell: ({ note, kind }) => kind !== "finished" && <Text>{note}</Text> },
      ]}
    />
  );
}
