import { useMemo } from "react";
import { fromBase64 } from "../common/text";
import { useCall } from "../live/call";
import { flatten, type Row } from "../waterfall/rows";
import { useReturned, useRun } from "../waterfall/run";
import { allSteps, nameOf, read, write, type Step } from "./document";
import type { Draft } from "./draft";

/** useChosenRun loads the run whose data the editor shows, and matches its parts to the steps of the draft. */
export function useChosenRun(id: string | undefined, draft: Draft) {
  const { data: call, error } = useCall(id);
  const { data: returned, error: returnedError } = useReturned(call);
  const workflow = call?.isWorkflow ? call : returned;
  const run = useRun(call ?? {}, workflow);
  const document = workflow?.arguments?.positional?.[0];
  const ran = useMemo(() => {
    const root = document && fromBase64(document) !== "null" ? read(fromBase64(document)) : undefined;
    return root && { steps: allSteps(root).slice(1), paths: write(root).paths };
  }, [document]);
  const rows = new Map(flatten(run.top).map((row) => [row.key, row]));
  /** The run may be of another version. A step matches by its name, or by its path if it has no name. */
  const pathOf = (step: Step): string | undefined => {
    const same = ran?.steps.filter((one) => one.kind === step.kind && one.keys.run === step.keys.run && nameOf(one) === nameOf(step)) ?? [];
    const match = same.find((one) => ran?.paths.get(one.id) === draft.paths.get(step.id)) ?? (nameOf(step) ? same[0] : undefined);
    return match && ran?.paths.get(match.id);
  };
  const loading = id !== undefined && (call ? !!call.workflow && !workflow && !returnedError : !error);
  return { call, workflow, loading, run, pathOf, rowOf: (step: Step): Row | undefined => rows.get(`part-${pathOf(step)}`) };
}

export type ChosenRun = ReturnType<typeof useChosenRun>;
