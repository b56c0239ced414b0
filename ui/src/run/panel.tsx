import { IconClose } from "../common/icons";
import { useEffect, useRef, useState, type ReactNode } from "react";
import { CallResult, ended, runTimeOf, stateOf } from "../common/call";
import { LiveData, Skeleton, State } from "../common/components";
import { DataView } from "../common/data-view";
import { Traceback } from "../common/traceback";
import { useLive } from "../live/live";
import { href, Link } from "../router";
import { Log } from "../waterfall/log";
import { fieldsOf } from "./fields";
import { RunForm } from "./form";

/** RunPanel runs a function next to its page. On a narrow screen, it covers the page. */
export function RunPanel({ socket, close }: { socket: string; close: () => void }) {
  return (
    <aside className="run-panel overlay" aria-label="Run form" onKeyDown={(event) => event.key === "Escape" && !event.defaultPrevented && close()}>
      <header>
        <h2>Run</h2>
        <button className="icon" aria-label="Close" onClick={close}><IconClose /></button>
      </header>
      <Runner key={socket} socket={socket} focus />
    </aside>
  );
}

/** CodeRunPanel runs a function next to the code editor, or below it on a narrow screen. `children` appear above the form. */
export function CodeRunPanel({ socket, children }: { socket: string | undefined; children?: ReactNode }) {
  return (
    <aside className="run-panel" aria-label="Run form">
      <header><h2>Run</h2></header>
      {children}
      <p className="muted">{socket ? "Calls use the deployed code." : "Save and deploy the module to run its functions here."}</p>
      {socket && <Runner key={socket} socket={socket} focus={false} />}
    </aside>
  );
}

/** Runner is the run form, with the result and the logs of the last call below it. */
function Runner({ socket, focus }: { socket: string; focus: boolean }) {
  const [id, setId] = useState("");
  const { data, error } = useLive("Objects/Get", { kind: "KIND_SOCKET", name: socket }, 3000);
  const over = ended(useLive("Tasks/GetCall", id ? { id } : undefined, 1000).data?.state);
  const outcome = useRef<HTMLDivElement>(null);
  useEffect(() => void (id && outcome.current?.scrollIntoView({ block: "nearest" })), [id, over]);
  if (!data && !error) return <Skeleton rows={3} />;
  return (
    <>
      {/* The form keeps its input until a deployment changes the function's parameters. */}
      <RunForm key={JSON.stringify(fieldsOf(data?.related ?? []))} verb="Run" socket={socket} focus={focus} sent={setId} />
      <div ref={outcome}>
        <div role="status">{id && <Outcome id={id} />}</div>
        {id && <div className="run-log"><h3>Logs</h3><Log key={id} id={id} over={over} /></div>}
      </div>
    </>
  );
}

function Outcome({ id }: { id: string }) {
  const live = useLive("Tasks/GetCall", { id }, 1000);
  return (
    <LiveData live={live} rows={1}>
      {(call) => (
        <div className="outcome">
          <header>
            <State of={stateOf(call)} />
            <span className="muted">Your last run{ended(call.state) && ` · ${runTimeOf(call)}`}</span>
            <Link to={href(`/calls/${id}`)}>Open</Link>
          </header>
          {call.state === "finished" ? <DataView label="Result" json={call.result ?? "null"} /> : <p className="wrap"><CallResult of={call} /></p>}
          {call.error?.traceback && <Traceback>{call.error.traceback}</Traceback>}
        </div>
      )}
    </LiveData>
  );
}
