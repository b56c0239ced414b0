import { useMemo, useRef } from "react";
import { ApiError, callApi } from "../api/client";
import type { EvaluateRequest } from "../api/messages";
import { useOnce } from "../live/query";
import type { ChosenRun } from "./chosen-run";
import { nameOf, type Step } from "./document";
import type { Draft } from "./draft";
import type { Pins } from "./pins";
import { pathText, previousStep, valueFrom, variablesOf, writtenValue, type Origin, type Variable } from "./variables";

/** Datum is a variable with its value for tests and previews. */
export interface Datum extends Variable {
  /** Undefined if the variable has no value. */
  source: "pin" | "run" | "workflow" | undefined;
  /** The value as JSON. It is undefined if the value is in the run, and too large to load unasked. */
  json: string | undefined;
  /** The origin whose pin has the value. */
  pinnedAt?: Origin;
  load: () => Promise<string | undefined>;
}

/** useRunValues returns the values that a step's variables had in the chosen run. A value that is too large to list is "". */
function useRunValues(draft: Draft, step: Step, { workflow, loading, run, pathOf, rowOf }: ChosenRun) {
  const at = workflow && { id: workflow.id, path: pathOf(step) ?? draft.paths.get(step.id) };
  const version = [workflow?.state, ...run.top.children.map(({ state }) => state)].join();
  const listed = useOnce("Workflows/Evaluate", at && { ...at, listVariables: true }, { version });
  const values = listed.data?.variables ?? {};
  // A step that is new or has moved follows another step than the one at its path in the run.
  const previous = previousStep(draft.root, step);
  const samePrev = previous ? pathOf(previous)?.replace(/\d+$/, (n) => `${Number(n) + 1}`) === at?.path : pathOf(step) !== undefined && !/[1-9]\d*$/.test(at?.path ?? "");
  const row = previous && !nameOf(previous) && !(samePrev && "prev" in values) ? rowOf(previous) : undefined;
  const call = useOnce("Tasks/GetCall", row?.id && row.state === "finished" && row.call?.path === pathOf(previous ?? step) ? { id: row.id } : undefined);
  const nameIn = (origin: Origin): string | undefined => {
    if (origin.role === "output") return nameOf(origin.step) ? `steps.${nameOf(origin.step)}` : undefined;
    if (origin.role === "input") return workflow?.arguments?.positional?.[1] === undefined ? undefined : "input";
    return origin.role === "body" && pathOf(origin.step) !== undefined && !origin.depth ? "item" : undefined;
  };
  /** find returns the name of a variable in the run that has the wanted value, and that value. */
  const find = ({ name, origins }: Variable): { name?: string; json: string } | undefined => {
    const found = valueFrom(origins, (origin) => values[nameIn(origin) ?? ""]);
    if (found) return { name: nameIn(found.origin) ?? "", json: found.json };
    if (name !== "prev" || origins[0].role === "input") return undefined;
    return samePrev && values.prev !== undefined ? { name, json: values.prev } : call.data?.result ? { json: call.data.result } : undefined;
  };
  return { at: listed.data && at, find, result: values[`steps.${nameOf(step)}`], loading: loading || (!!at && !listed.data && !listed.error) };
}

async function evaluate(request: EvaluateRequest): Promise<string> {
  const { value, error } = await callApi("Workflows/Evaluate", request);
  if (!value) throw new ApiError("invalid_argument", `Cannot load ${request.expression} from the run: ${error}`);
  return value;
}

/**
 * useStepData returns the variables of a step. Each value is the pinned one, or else that of the chosen run, or else
 * the one written in the workflow. `result` is the step's own result in the run.
 */
export function useStepData(draft: Draft, step: Step, chosen: ChosenRun, pins: Pins) {
  const { at, find, result, loading } = useRunValues(draft, step, chosen);
  const data = variablesOf(draft.root, step).map((variable): Datum => {
    const datum = (source: Datum["source"], json?: string): Datum => ({ ...variable, source, json, load: () => Promise.resolve(json) });
    const pinned = valueFrom(variable.origins, pins.get);
    if (pinned) return { ...datum("pin", pinned.json), pinnedAt: pinned.origin };
    const ran = find(variable);
    if (ran) return ran.json ? datum("run", ran.json) : { ...datum("run"), load: () => evaluate({ ...at, expression: pathText(step, ran.name ?? "", []) }) };
    const written = valueFrom(variable.origins, writtenValue);
    return written ? datum("workflow", written.json) : datum(undefined);
  });
  const visible = data.filter(({ name }) => name !== "answer");
  const variables = Object.fromEntries(visible.flatMap(({ name, json }) => (json === undefined ? [] : [[name, json]])));
  const scope = useParsed(visible);
  return { data, loading, result, scope: { ...scope, run: { id: chosen.workflow?.id } }, preview: at || Object.keys(variables).length > 0 ? { ...at, variables } : undefined };
}

/** useParsed returns variables as completion needs them. Values can be large, so they are parsed only when one changes. */
function useParsed(data: Datum[]): Record<string, unknown> {
  const texts = data.flatMap(({ name, json }) => [name, json]);
  const last = useRef(texts);
  if (texts.length !== last.current.length || texts.some((text, i) => text !== last.current[i])) last.current = texts;
  return useMemo(() => {
    const entries = data.map(({ name, json }): [string, unknown] => [name, json && JSON.parse(json)]);
    const steps = entries.filter(([name]) => name.startsWith("steps.")).map(([name, value]) => [name.slice("steps.".length), value]);
    return { ...Object.fromEntries(entries.filter(([name]) => !name.startsWith("steps."))), steps: Object.fromEntries(steps) as unknown };
  }, [last.current]);
}
