import { useState, type ReactNode } from "react";
import type { Object as ObjectJSON } from "../api/messages";
import { LiveData } from "../common/components";
import { IconWiden } from "../common/icons";
import { DataView } from "../common/data-view";
import { Menu } from "../common/menu";
import { Text } from "../common/text";
import { Traceback } from "../common/traceback";
import { useLive } from "../live/live";
import { useQueryFlag } from "../router";
import type { Row } from "../waterfall/rows";
import { Arguments } from "./arguments";
import { describe, newBranch } from "./catalog";
import { allSteps, nameOf, textOf, type Lane, type Step } from "./document";
import { rename, update } from "./edits";
import { selector } from "./expression";
import { ExpressionField, SurroundingsContext, type Surroundings } from "./expression-field";
import { Choice, Labelled, setKey, Setting, Toggle, type Edit } from "./fields";
import type { Actions } from "./graph";
import { Badge } from "./palette";

interface Props {
  root: Step;
  step: Step;
  change: (root: Step, field?: string) => void;
  connections: ObjectJSON[];
  surroundings: Surroundings;
  /** The step's row in the chosen run. */
  row: Row | undefined;
  /** The step's result in the chosen run as JSON, if the step has a name. */
  result: string | undefined;
  /** Undefined if the workflow is read-only. */
  actions: Actions | undefined;
  /** leave returns the focus to the graph. */
  leave: () => void;
  /** The panel that tests the step. */
  test: ReactNode;
}

/** Inspector edits the selected step. */
export function Inspector({ root, step, change, connections, surroundings, row, result, actions, leave, test }: Props) {
  const [tab, setTab] = useState("");
  const [wide, setWide] = useQueryFlag("wide");
  const edit: Edit = { step, change: (changed, field) => change(update(root, step.id, () => changed), field && `${step.id} ${field}`) };
  const look = describe(step, connections);
  const isRoot = step === root;
  const tabs = { "": step.kind === "run" ? "Arguments" : "Settings", ...(step.kind === "run" && { retries: "Retries" }), errors: "On error", output: "Output" };
  return (
    <aside className={wide ? "inspector widened" : "inspector"} aria-label="Step settings" onKeyDown={(event) => event.key === "Escape" && !event.defaultPrevented && leave()}>
      <header>
        {!isRoot && <Badge of={look} />}
        <h2><Text>{isRoot ? "Workflow" : look.title}</Text></h2>
        {!isRoot && <Text className="muted">{step.kind === "run" ? (look.title === textOf(step.keys.run) ? "" : textOf(step.keys.run)) : look.title === look.label ? "" : look.label}</Text>}
        <button className="icon widen" aria-label="Widen the panel" title="Widen the panel" aria-pressed={wide} onClick={() => setWide(!wide)}><IconWiden /></button>
        {actions && !isRoot && (
          <Menu className="icon" label={<><span aria-hidden="true">⋯</span><span className="hidden">Step actions</span></>}>
            <button onClick={() => actions.shift(step.id, -1)}>Move up</button>
            <button onClick={() => actions.shift(step.id, 1)}>Move down</button>
            <button onClick={() => actions.duplicate(step.id)}>Duplicate step</button>
            <button onClick={() => actions.remove(step.id)}>Delete step</button>
          </Menu>
        )}
      </header>
      {!isRoot && (
        <div className="tabs" role="tablist" aria-label="Settings of the step">
          {Object.entries(tabs).map(([key, name]) => <button key={key} role="tab" aria-selected={tab === key} onClick={() => setTab(key)}>{name}</button>)}
        </div>
      )}
      <SurroundingsContext value={surroundings}>
        <fieldset disabled={!actions}>
          {isRoot ? <WorkflowSettings edit={edit} /> : tab === "retries" ? <Retries edit={edit} /> : tab === "errors" ? <Errors edit={edit} /> : tab === "output" ? <Output step={step} row={row} result={result} /> : (
            <>
              <Settings edit={edit} connections={connections} />
              <Name root={root} step={step} change={change} />
            </>
          )}
        </fieldset>
      </SurroundingsContext>
      {test}
    </aside>
  );
}

/** Name renames a step when the field loses the focus, so that unfinished names never reach the expressions. */
function Name({ root, step, change }: Pick<Props, "root" | "step" | "change">) {
  const [pending, setTyped] = useState<string>();
  const typed = pending ?? nameOf(step);
  const name = typed.trim();
  const taken = name !== "" && name !== nameOf(step) && allSteps(root).slice(1).some((other) => nameOf(other) === name);
  const apply = () => {
    if (taken) return;
    if (name !== nameOf(step)) change(rename(root, step.id, name));
    setTyped(undefined);
  };
  const hint = taken ? <span className="bad">Another step has this name.</span> : name ? <>Later steps read the result as <Text className="mono">{`steps${selector(name)}`}</Text>.</> : "Name the step to read its result in later steps.";
  return (
    <Labelled label="Step name" hint={hint}>
      {(id) => <input id={id} value={typed} aria-invalid={taken} spellCheck={false} autoComplete="off" onChange={(event) => setTyped(event.target.value)} onBlur={apply} onKeyDown={(event) => event.key === "Enter" && apply()} />}
    </Labelled>
  );
}

function Expression({ edit, name, label, hint, end }: { edit: Edit; name: string; label: string; hint: string; end?: ReactNode }) {
  return <Labelled label={label} hint={hint} end={end}>{(id) => <ExpressionField id={id} field={name} text={textOf(edit.step.keys[name])} change={(text) => setKey(edit, name, JSON.stringify(text))} />}</Labelled>;
}

function Settings({ edit, connections }: { edit: Edit; connections: ObjectJSON[] }) {
  const concurrency = <Setting edit={edit} name="concurrency" label="Maximum at a time" type="number" placeholder="256" />;
  switch (edit.step.kind) {
    case "run":
      return <Arguments edit={edit} connections={connections} />;
    case "map":
      return <><Items edit={edit} />{concurrency}</>;
    case "switch":
      return <Branches edit={edit} role="branch" />;
    case "parallel":
    case "funnel":
      return <><Branches edit={edit} role="member" />{concurrency}</>;
    case "sleep":
      return <Setting edit={edit} name="sleep" label="Duration" type="number" empty='""' hint="For example 500ms, 90s, 1h30m or 3d." />;
    case "event":
      return (
        <>
          <Setting edit={edit} name="title" label="Title" type="text" placeholder="Release payout" hint="Reviewers see the title and the incoming value." />
          <Setting edit={edit} name="event" label="Event name" type="name" empty='""' hint="Permissions and flowcli refer to the approval by this name." />
          <Choice edit={edit} name="gives" label="Result" options={{ input: "The incoming value", answer: "The reviewer's answer", both: "A list of both" }} />
          <Setting edit={edit} name="form" label="Form for the answer" type="json" hint="Optional. A JSON Schema of an object." />
        </>
      );
    case "value":
      return <Expression edit={edit} name="value" label="Expression" hint="The step's result. It can read input, prev and the named earlier steps." />;
    case "filter":
      return <Expression edit={edit} name="filter" label="Keep an item if" hint="The condition is evaluated for each item of the incoming list." />;
    case "template":
      return <Expression edit={edit} name="template" label="Text" hint="Write expressions in double braces: {{ input.name }}" />;
    case "segment":
      return <p className="muted">Edit a segment on the YAML tab.</p>;
    default:
      return null;
  }
}

/** Items chooses the list that a map runs over. */
function Items({ edit }: { edit: Edit }) {
  const { over } = edit.step.keys;
  const mode = over === undefined ? "incoming" : over.startsWith('"') ? "expression" : "value";
  const initial = { incoming: undefined, value: "[]", expression: JSON.stringify(mode === "value" ? over : "prev") };
  const toggle = <Toggle<typeof mode> label="Source of the items" options={{ incoming: "Incoming", value: "Value", expression: "Expression" }} value={mode} choose={(to) => setKey(edit, "over", initial[to])} />;
  const hint = "The steps inside run once for each item, and can read it as item.";
  if (mode === "expression") return <Expression edit={edit} name="over" label="Items" hint={hint} end={toggle} />;
  if (mode === "value") return <Setting edit={edit} name="over" label="Items" type="json" empty="[]" hint={hint} end={toggle} />;
  return <Labelled label="Items" hint={hint} end={toggle}>{(id) => <input id={id} readOnly value="The incoming list" className="muted" />}</Labelled>;
}

/** Branches adds and removes the branches of a switch or a parallel, and edits their conditions. */
function Branches({ edit: { step, change }, role }: { edit: Edit; role: "branch" | "member" }) {
  const branches = step.lanes.filter((lane) => lane.role === role); // they are the first lanes
  const setLanes = (lanes: Lane[], field?: string) => change({ ...step, lanes }, field);
  return (
    <>
      {branches.map((lane, i) => {
        const remove = branches.length > 1 && <button className="quiet" aria-label={`Remove branch ${i + 1}`} onClick={() => setLanes(step.lanes.toSpliced(i, 1))}>Remove</button>;
        return role === "member" ? <div key={i} className="setting"><div>Branch {i + 1}{remove}</div></div> : (
          <Labelled key={i} label={`Condition ${i + 1}`} end={remove}>
            {(id) => <ExpressionField id={id} field={`switch.${i}.if`} text={lane.condition ?? ""} placeholder="prev.total > 100" change={(condition) => setLanes(step.lanes.with(i, { ...lane, condition }), `condition ${i}`)} />}
          </Labelled>
        );
      })}
      <button onClick={() => setLanes(step.lanes.toSpliced(branches.length, 0, role === "branch" ? newBranch() : { role, steps: [] }))}>Add branch</button>
      <small className="muted">{role === "branch" ? "Only the first branch whose condition is true runs." : "Each branch receives the incoming value. The result is the list of their results."}</small>
    </>
  );
}

const Retries = ({ edit }: { edit: Edit }) => (
  <>
    <span className="muted">An empty field uses the function's own setting.</span>
    <Setting edit={edit} name="retries" label="Retries" type="number" />
    <Setting edit={edit} name="retry_delay" label="Retry delay" type="number" placeholder="For example 10s" />
    <Setting edit={edit} name="timelimit" label="Time limit of one attempt" type="number" placeholder="For example 5m" />
    <Setting edit={edit} name="no_retry" label="Errors that are not retried" type="names" placeholder="For example ValueError, KeyError" />
  </>
);

/** Handler adds or removes a lane that runs after a failure. */
function Handler({ edit: { step, change }, role, label, hint }: { edit: Edit; role: "or_else" | "on_error"; label: string; hint: string }) {
  const others = step.lanes.filter((lane) => lane.role !== role);
  return (
    <div className="setting">
      <label className="switch"><input type="checkbox" checked={others.length < step.lanes.length} onChange={({ target }) => change({ ...step, lanes: target.checked ? [...others, { role, steps: [] }] : others })} /> {label}</label>
      <small className="muted">{hint}</small>
    </div>
  );
}

const Errors = ({ edit }: { edit: Edit }) => (
  <>
    {["map", "parallel", "funnel", "segment"].includes(edit.step.kind) && (
      <Choice edit={edit} name="errors" label="If an item or branch fails" options={{ stop: "Cancel the others, and fail", finish: "Finish the others, then fail", collect: "Return values and errors" }} />
    )}
    <Setting edit={edit} name="timeout" label="Timeout" type="number" placeholder="For example 1h" hint="The step fails after this time, including time spent waiting." />
    <Handler edit={edit} role="or_else" label="Run a fallback if this step fails" hint="The fallback receives the error, and the workflow continues with its result. Without a fallback, the workflow fails." />
  </>
);

const WorkflowSettings = ({ edit }: { edit: Edit }) => (
  <>
    <span className="muted">Add steps from the list, or with a + button in the graph. Select a step to edit it.</span>
    <Setting edit={edit} name="data" label="Default input" type="json" hint="As JSON. It is used if a run has no input." />
    <Setting edit={edit} name="timeout" label="Timeout" type="number" placeholder="For example 1h" />
    <Handler edit={edit} role="on_error" label="Run steps after a failure" hint="They receive the error, for example to notify someone. The workflow still counts as failed." />
  </>
);

function Output({ step, row, result }: { step: Step; row: Row | undefined; result: string | undefined }) {
  const live = useLive("Tasks/GetCall", row?.id ? { id: row.id } : undefined, 3000);
  if (!row?.id) return result ? <DataView label="Output" json={result} /> : <span className="muted">{nameOf(step) || step.kind === "run" ? "The chosen run has no result for this step." : "Name this step and run the draft to see its result."}</span>;
  return <LiveData live={live} rows={2}>{({ error, result }) => (error ? <Traceback>{error.traceback || `${error.type}: ${error.message}`}</Traceback> : <DataView label="Output" json={result} />)}</LiveData>;
}
