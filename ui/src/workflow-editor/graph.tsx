import { createContext, Fragment, useContext, useState, type KeyboardEvent } from "react";
import type { Object as ObjectJSON } from "../api/messages";
import { State } from "../common/components";
import { IconAdd, IconTrigger, IconWarning } from "../common/icons";
import { Text } from "../common/text";
import { formatDuration } from "../common/time";
import { durationOf, type Row } from "../waterfall/rows";
import { describe } from "./catalog";
import { textOf, type Lane, type Step } from "./document";
import type { Place } from "./edits";
import { Badge } from "./palette";

/** Actions are the changes that the graph can request. */
export interface Actions {
  /** choose asks which step to add at a place. */
  choose: (place: Place) => void;
  /** drag is called when the user starts to drag a step, and with undefined when the drag ends. */
  drag: (step: Step | undefined) => void;
  drop: (place: Place) => void;
  shift: (id: number, by: -1 | 1) => void;
  duplicate: (id: number) => void;
  remove: (id: number) => void;
}

interface Props {
  root: Step;
  /** What starts the workflow. */
  trigger: string;
  connections: ObjectJSON[];
  selected: number;
  select: (id: number) => void;
  /** The ID of the step that the node rejects. */
  invalid: number | undefined;
  /** rowOf returns a step's row in the chosen run. */
  rowOf: (step: Step) => Row | undefined;
  /** Undefined if the graph is read-only. */
  actions: Actions | undefined;
}

const Context = createContext<Props | undefined>(undefined);
const useGraph = (): Props => useContext(Context) as Props;

/** Graph draws a workflow from top to bottom as nested boxes, so it needs no stored positions. */
export function Graph(props: Props) {
  const { root, trigger, selected, select } = props;
  return (
    <Context value={props}>
      <div className="graph">
        <button className="start" data-step={root.id} aria-current={selected === root.id} onClick={() => select(root.id)}><IconTrigger /> Start <Text className="muted">{trigger}</Text></button>
        <Sequence parent={root} index={0} label="the workflow" />
        <span className="end">End</span>
        <Handlers of={root} />
      </div>
    </Context>
  );
}

/** Sequence draws a lane's steps, with a button before, between and after them. */
function Sequence({ parent, index: lane, label }: { parent: Step; index: number; label: string }) {
  const { connections } = useGraph();
  const steps = parent.lanes[lane]?.steps ?? [];
  const gap = (index: number, name: string) => <Gap place={{ parent: parent.id, lane, index }} name={name} empty={steps.length === 0} />;
  return (
    <div className="lane">
      {steps.map((step, i) => (
        <Fragment key={step.id}>
          {gap(i, `Add a step before ${describe(step, connections).title}`)}
          <Box step={step} />
        </Fragment>
      ))}
      {gap(steps.length, `Add step at the end of ${label}`)}
    </div>
  );
}

function Gap({ place, name, empty }: { place: Place; name: string; empty: boolean }) {
  const { actions } = useGraph();
  const [over, setOver] = useState(false);
  return (
    <div
      className={`gap${empty ? " vacant" : ""}${over ? " over" : ""}`} onDragOver={(event) => actions && (event.preventDefault(), setOver(true))} onDragLeave={() => setOver(false)}
      onDrop={(event) => (event.preventDefault(), setOver(false), actions?.drop(place))}
    >
      {actions && <button aria-label={name} title={name} onClick={() => actions.choose(place)}><IconAdd />{empty && " Add step"}</button>}
    </div>
  );
}

function Box({ step }: { step: Step }) {
  const { connections, select } = useGraph();
  const { title } = describe(step, connections);
  const lanes = (...roles: Lane["role"][]) => step.lanes.flatMap((lane, index) => (roles.includes(lane.role) ? [{ lane, index }] : []));
  const branches = lanes("branch", "else", "member");
  const split = branches.length > 0 && (
    <div className="branches">
      {branches.map(({ lane, index }) => (
        <div key={index} className={lane.steps.length === 0 ? "unused" : undefined}>
          {lane.role === "branch" && <span className="condition" onClick={() => select(step.id)}><Text className="mono">{lane.condition || "no condition"}</Text></span>}
          {lane.role === "else" && <span className="condition otherwise">Otherwise</span>}
          <Sequence parent={step} index={index} label={lane.role === "else" ? `the last branch of ${title}` : `branch ${index + 1} of ${title}`} />
        </div>
      ))}
    </div>
  );
  const framed = ["map", "parallel", "funnel", "pipeline"].includes(step.kind);
  return (
    <div className={framed ? "part frame" : "part"}>
      <Card step={step} framed={framed} />
      {split && <><div className="stem" />{split}</>}
      {lanes("steps", "body", "target").map(({ index }) => <Sequence key={index} parent={step} index={index} label={title} />)}
      <Handlers of={step} />
    </div>
  );
}

/** Handlers draws the lanes that run only after a failure. */
function Handlers({ of }: { of: Step }) {
  const { connections, root } = useGraph();
  const title = of === root ? "the workflow" : describe(of, connections).title;
  return of.lanes.map(({ role }, index) =>
    (role === "or_else" || role === "on_error") && (
      <div key={role} className="handler">
        <span><IconWarning /> <Text>{role === "or_else" ? `Fallback if “${title}” fails` : `After ${title} has failed`}</Text></span>
        <Sequence parent={of} index={index} label={`the error handler of ${title}`} />
      </div>
    ),
  );
}

function Card({ step, framed }: { step: Step; framed: boolean }) {
  const { connections, selected, select, invalid, rowOf, actions } = useGraph();
  const look = describe(step, connections);
  const row = rowOf(step);
  const duration = row && durationOf(row);
  const limit = step.keys.concurrency && `${step.keys.concurrency} at a time`;
  const detail = step.kind === "map" ? `For each ${!step.keys.over ? "incoming item" : step.keys.over.startsWith("[") ? "listed item" : `of ${textOf(step.keys.over)}`}` : look.detail;
  const press = (event: KeyboardEvent) => {
    const by = !event.altKey ? 0 : event.key === "ArrowUp" ? -1 : event.key === "ArrowDown" ? 1 : 0;
    // Enter on the selected step moves the focus to its settings, and Escape moves it back.
    if (event.key === "Enter" && selected === step.id) (event.preventDefault(), document.querySelector<HTMLElement>(".inspector fieldset :is(input:not([readonly]), textarea, select, button)")?.focus());
    if (by) (event.preventDefault(), actions?.shift(step.id, by));
    if (actions && event.key === "d" && (event.ctrlKey || event.metaKey)) (event.preventDefault(), actions.duplicate(step.id));
    if (event.key === "Delete" || event.key === "Backspace") actions?.remove(step.id);
  };
  return (
    <button
      className={`${framed ? "frame-title" : "step-card"}${invalid === step.id ? " invalid" : ""}`} data-step={step.id} aria-current={selected === step.id} aria-keyshortcuts={actions && "Alt+ArrowUp Alt+ArrowDown Control+D Delete"}
      onClick={() => select(step.id)} onKeyDown={press} draggable={!!actions}
      onDragStart={(event) => (event.dataTransfer.setData("text/plain", look.title), actions?.drag(step))} onDragEnd={() => actions?.drag(undefined)}
    >
      <Badge of={look} />
      <span className="text"><b><Text>{look.title}</Text></b> <Text className="muted">{[detail, limit].filter(Boolean).join(" · ")}</Text></span>{" "}
      {invalid === step.id ? (
        <span className="state bad">Invalid</span>
      ) : (
        row?.state && <span className={row.state === "finished" ? "result terse" : "result"}>{row.state === "finished" && duration !== undefined && formatDuration(duration)} <State of={row.state} /></span>
      )}
    </button>
  );
}
