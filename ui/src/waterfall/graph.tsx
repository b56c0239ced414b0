import { useEffect, useMemo, useRef } from "react";
import type { CallInfo } from "../api/messages";
import { ended } from "../common/call";
import { fromBase64 } from "../common/text";
import { isConnection } from "../connections/types";
import { allSteps, read, write, type Step } from "../workflow-editor/document";
import { Graph } from "../workflow-editor/graph";
import { useProcessors } from "../workflow/saved";
import { flatten, isFailed, type Row } from "./rows";

/** Definition is the workflow of a run as the editor holds it, with the path of each step by ID. */
export interface Definition {
  root: Step;
  paths: Map<number, string>;
}

/** useDefinition parses a workflow's definition. An item of a map has none of its own. */
export function useDefinition(workflow: CallInfo | undefined): Definition | undefined {
  const document = workflow?.arguments?.positional?.[0];
  return useMemo(() => {
    if (!document || fromBase64(document) === "null") return undefined;
    try {
      const root = read(fromBase64(document));
      return { root, paths: write(root).paths };
    } catch {
      return undefined; // the timeline can still show a definition that the editor cannot read
    }
  }, [document]);
}

const urgency = ({ state }: Row): number => (isFailed(state) ? 5 : state === "waiting" ? 4 : state === "running" ? 3 : !ended(state) ? 2 : state === "cancelled" ? 1 : 0);

/** rowsAt returns the rows of the step at a path, most urgent first. A step inside a map has "*" in its path, and a row for each item. */
function rowsAt(path: string | undefined, rows: Row[]): Row[] {
  if (!path?.includes("*")) return rows.filter(({ key }) => key === `part-${path}`);
  const pattern = new RegExp(`^${path.replaceAll(".", "\\.").replaceAll("*", "\\d+")}(\\.|$)`);
  return rows.filter(({ call, awaited }) => pattern.test(awaited?.path ?? call?.path ?? "")).sort((a, b) => urgency(b) - urgency(a));
}

/** unreached returns the row of the map around a path, if the map's items have not run. */
const unreached = (path: string | undefined, rows: Row[]): Row | undefined =>
  rowsAt(path?.replace(/\.?\*.*/, ""), rows).find(({ state }) => ["not begun", "not taken", "skipped", "taken over"].includes(state));

/** RunGraph shows a run in the editor's graph, with the state of each step. */
export function RunGraph({ definition: { root, paths }, top, selected, select }: { definition: Definition; top: Row; selected: Row; select: (row: Row) => void }) {
  const connections = useProcessors(60_000).data?.objects?.filter(isConnection) ?? [];
  const rowsByStep = useMemo(() => {
    const rows = flatten(top).slice(1);
    const steps = allSteps(root).slice(1).map(({ id }) => ({ id, own: rowsAt(paths.get(id), rows) }));
    return new Map(steps.map(({ id, own }) => [id, { own, shown: own[0] ?? unreached(paths.get(id), rows) }]));
  }, [root, top]);
  // A step follows the steps that contain it, so the last match is the innermost.
  const [current = root.id] = [...rowsByStep].findLast(([, { own }]) => own.includes(selected)) ?? [];
  const sheet = useRef<HTMLDivElement>(null);
  // Start and End are in the middle, so a graph that is too wide is centered.
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => entry?.target.scrollTo((entry.target.scrollWidth - entry.target.clientWidth) / 2, 0));
    if (sheet.current) observer.observe(sheet.current);
    return () => observer.disconnect();
  }, []);
  return (
    <div className="board run-graph">
      <div ref={sheet} className="sheet-of-steps" role="group" aria-label="Graph">
        <Graph
          root={root} trigger="" connections={connections} invalid={undefined} actions={undefined}
          selected={current} select={(id) => select(rowsByStep.get(id)?.shown ?? top)} rowOf={({ id }) => rowsByStep.get(id)?.shown}
        />
      </div>
    </div>
  );
}
