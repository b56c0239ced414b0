import { useEffect, useRef, useState } from "react";
import { callApi } from "../api/client";
import type { Object as ObjectJSON } from "../api/messages";
import { Dialog } from "../common/components";
import { IconRedo, IconUndo } from "../common/icons";
import { isConnection } from "../connections/types";
import type { Entry } from "./catalog";
import type { ChosenRun } from "./chosen-run";
import { textOf, withKeys, type Step } from "./document";
import type { Draft } from "./draft";
import { duplicate, find, insert, move, placeOf, remove, shift, unusedName, type Place } from "./edits";
import type { Surroundings } from "./expression-field";
import { Graph, type Actions } from "./graph";
import { Inspector } from "./inspector";
import { Palette } from "./palette";
import type { Pins } from "./pins";
import { useStepData } from "./step-data";
import { StepTest } from "./step-test";

/** Fault is the first problem that the node finds in the draft. `step` is the ID of the step that has it. */
export type Fault = NonNullable<Surroundings["fault"]> & { step: number | undefined };

interface Props {
  draft: Draft;
  processors: ObjectJSON[];
  trigger: string;
  chosen: ChosenRun;
  pins: Pins;
  fault: Fault | undefined;
  selected: number | undefined;
  select: (id: number) => void;
  readOnly: boolean;
}

/** takesInput reports whether a function has a positional parameter. It assumes so if the signature cannot be read. */
const takesInput = (name: string): Promise<boolean> =>
  callApi("Objects/Get", { kind: "KIND_SOCKET", name }).then(({ related = [] }) => !related.some(({ task }) => task) || related.some(({ argument }) => argument && !["KEYWORD_ONLY", "VAR_KEYWORD"].includes(argument.kind ?? "")), () => true);

/** Workbench is the Graph tab: the palette, the graph and the settings of the selected step. */
export function Workbench({ draft, processors, trigger, chosen, pins, fault, selected, select, readOnly }: Props) {
  const { root } = draft;
  const step = find(root, selected) ?? root;
  const connections = processors.filter(isConnection);
  const [adding, setAdding] = useState<Place>();
  const [zoom, setZoom] = useState(1);
  const dragged = useRef<Entry | Step>(undefined);
  const canvas = useRef<HTMLDivElement>(null);
  const latest = useRef(draft);
  latest.current = draft;
  // A step's button is created again when the step moves, so it is focused after the render.
  const [focused, focus] = useState<{ id: number }>();
  useEffect(() => canvas.current?.querySelector<HTMLElement>(`[data-step="${focused?.id}"]`)?.focus(), [focused]);
  const show = (id: number) => (select(id), focus({ id }));

  const add = async (entry: Entry, place: Place) => {
    setAdding(undefined);
    const created = entry.create();
    const input = entry.group === "Functions" && !(await takesInput(textOf(created.keys.run))) ? "false" : created.keys.input;
    const { root, change } = latest.current;
    change(insert(root, place, { ...created, keys: withKeys(created.keys, { input, name: entry.word && JSON.stringify(unusedName(root, entry.word)) }) }));
    show(created.id);
  };
  /** A click in the palette adds a step inside the selected step if that has an empty lane, and otherwise after it. */
  const nextPlace = (): Place => {
    const [place, lane] = [placeOf(root, step.id), step.lanes.findIndex(({ role, steps }) => steps.length === 0 && ["body", "branch", "member"].includes(role))];
    if (!place) return { parent: root.id, lane: 0, index: root.lanes[0]?.steps.length ?? 0 };
    return lane >= 0 ? { parent: step.id, lane, index: 0 } : { ...place, index: place.index + 1 };
  };
  const actions: Actions | undefined = readOnly ? undefined : {
    choose: setAdding,
    drag: (step) => (dragged.current = step),
    drop: (place) => {
      const source = dragged.current;
      dragged.current = undefined;
      if (source && "create" in source) void add(source, place);
      else if (source) (draft.change(move(root, source.id, place)), show(source.id));
    },
    shift: (id, by) => (draft.change(shift(root, id, by)), show(id)),
    duplicate: (id) => {
      const [changed, copy] = duplicate(root, id);
      draft.change(changed);
      show(copy);
    },
    remove: (id) => {
      const place = placeOf(root, id);
      draft.change(remove(root, id));
      if (place) show(find(root, place.parent)?.lanes[place.lane]?.steps[place.index - 1]?.id ?? place.parent);
    },
  };
  const { result, scope, preview, ...data } = useStepData(draft, step, chosen, pins);
  return (
    <div className="workbench">
      {!readOnly && <Palette processors={processors} pick={(entry) => void add(entry, nextPlace())} drag={(entry) => (dragged.current = entry)} />}
      <div className="board">
        <div className="tools">
          {!readOnly && <button aria-label="Undo" title="Undo (Ctrl+Z)" disabled={!draft.undo} onClick={draft.undo}><IconUndo /></button>}
          {!readOnly && <button aria-label="Redo" title="Redo (Ctrl+Shift+Z)" disabled={!draft.redo} onClick={draft.redo}><IconRedo /></button>}
          <select aria-label="Zoom" value={zoom} onChange={(event) => setZoom(Number(event.target.value))}>
            {[1, 0.75, 0.5].map((factor) => <option key={factor} value={factor}>{100 * factor}%</option>)}
          </select>
        </div>
        <div ref={canvas} className="sheet-of-steps" role="group" aria-label="Graph">
          <div style={{ zoom }}>
            <Graph root={root} trigger={trigger} connections={connections} selected={step.id} select={select} invalid={fault?.step} rowOf={chosen.rowOf} actions={actions} />
          </div>
        </div>
      </div>
      <Inspector
        key={step.id} root={root} step={step} change={draft.change} connections={connections} row={chosen.rowOf(step)} result={result} actions={actions}
        surroundings={{ scope, preview, fault: fault?.step === step.id ? fault : undefined }} leave={() => show(step.id)}
        test={step !== root && <StepTest step={step} connections={connections} pins={pins} readOnly={readOnly} {...data} />}
      />
      {adding && <Dialog title="Add a step" close={() => setAdding(undefined)}><Palette processors={processors} pick={(entry) => void add(entry, adding)} /></Dialog>}
    </div>
  );
}
