import { fieldsIn } from "../common/data.js";
import { allSteps, newStep, textOf, write, type Keys, type Step } from "./document.js";
import { waits } from "./variables.js";

/** The tag that keeps a run out of failures, metrics and alerts. */
export const draftTag = "flow.draft=true";

/** hasSideEffects reports whether a step calls a function or a connection, or contains a step that does. */
export const hasSideEffects = (step: Step): boolean => allSteps(step).some(({ kind }) => kind === "run" || kind === "segment");

const group = (steps: Step[], keys: Keys = {}): Step => newStep("pipeline", keys, [{ role: "steps", steps, explicit: true }]);

/** once runs steps with a value as `item` and as their incoming value. It returns their result in a list. */
const once = (json: string, steps: Step[]): Step => newStep("map", { over: `[${json}]` }, [{ role: "body", steps }]);

/** constant returns a value. An expression could not contain a large one. */
const constant = (json: string, keys?: Keys): Step => group([once(json, []), newStep("value", { value: '"prev[0]"' })], keys);

/** withoutWaiting replaces each wait and approval by a step that returns the same result immediately. */
function withoutWaiting(step: Step, answer: string): Step {
  if (!waits(step)) return { ...step, lanes: step.lanes.map((lane) => ({ ...lane, steps: lane.steps.map((one) => withoutWaiting(one, answer)) })) };
  const both = newStep("parallel", {}, [{ role: "member", steps: [] }, { role: "member", steps: [constant(answer)] }]);
  const gives = textOf(step.keys.gives);
  return group(gives === "both" ? [both] : gives === "answer" ? [constant(answer)] : [], step.keys.name ? { name: step.keys.name } : {});
}

/** TestWorkflow is a workflow that runs one step. If `wrapped` is set, its result is a list of the step's result. */
export interface TestWorkflow {
  workflow: string;
  data: string | undefined;
  wrapped: boolean;
}

/** testWorkflow returns a workflow that runs only a step. `values` has the variables that the step reads, as JSON. */
export function testWorkflow(step: Step, title: string, values: Map<string, string>): TestWorkflow {
  const [prev, item] = [values.get("prev"), values.get("item")];
  const results = [...values].filter(([name]) => name.startsWith("steps.")).map(([name, json]) => constant(json, { name: JSON.stringify(name.slice("steps.".length)) }));
  const tested = withoutWaiting(step, values.get("answer") ?? "null");
  const outer = item ?? prev;
  const last = outer === undefined ? tested : once(outer, prev === undefined || prev === outer ? [tested] : [constant(prev), tested]);
  const name = JSON.stringify(`test of ${[...title].slice(0, 40).join("")}`);
  return { workflow: write(group([...results, last], { name })).json, data: values.get("input"), wrapped: outer !== undefined };
}

/** stepResult returns the step's result, given that of its test workflow. */
export const stepResult = (json: string, wrapped: boolean): string => (wrapped ? (fieldsIn(json)[0]?.json ?? "null") : json);
