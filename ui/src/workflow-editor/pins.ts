import { useEffect, useState } from "react";
import { pinsKey } from "../api/session";
import { allSteps, nameOf, type Step } from "./document";
import { find } from "./edits";
import type { Origin } from "./variables";

/** Pin is a value that tests and previews use instead of that of the chosen run. */
interface Pin {
  role: Origin["role"];
  /** The step's ID, which changes with a reload or an edit of the YAML. The step is then found by its label. */
  id?: number;
  label: string;
  json: string;
}

/** Test is the latest test of a step. */
export interface Test {
  call: string;
  /** The step as it was tested. */
  step: Step;
  wrapped: boolean;
}

/** Larger values last only until a reload, because all stored data shares 5 MiB. */
const maxStoredLength = 1 << 20;

/** stored returns the pins of each workflow. A key is a colon and the name, so that it is never a property of Object. */
function stored(): Record<string, Pin[]> {
  try {
    return JSON.parse(sessionStorage.getItem(pinsKey) ?? "{}") as Record<string, Pin[]>;
  } catch {
    return {}; // storage is disabled
  }
}

function store(workflow: string, pins: Pin[]): void {
  const own = pins.filter(({ label, json }) => label && json.length <= maxStoredLength).map(({ role, label, json }) => ({ role, label, json }));
  const others = stored();
  for (const all of [{ ...others, [`:${workflow}`]: own }, { [`:${workflow}`]: own }, {}]) {
    try {
      return sessionStorage.setItem(pinsKey, JSON.stringify(all));
    } catch {
      // The quota is exceeded. Storing less is better than leaving outdated pins.
    }
  }
}

/** usePins returns the pinned values and the tests of a workflow. The input and the pins of named steps survive a reload of the tab. */
export function usePins(workflow: string, root: Step) {
  const [pins, setPins] = useState(() => stored()[`:${workflow}`] ?? []);
  const [tests, setTests] = useState(new Map<number, Test>());
  const labelOf = (step: Step): string => (step.id === root.id ? "workflow" : nameOf(step) && `steps.${nameOf(step)}`);
  // A pin follows its step through a rename. If the step is gone, the pin moves to the step with the same label.
  const attached = pins.map((pin) => {
    const step = find(root, pin.id) ?? allSteps(root).find((one) => pin.label !== "" && labelOf(one) === pin.label);
    return step && (step.id !== pin.id || labelOf(step) !== pin.label) ? { ...pin, id: step.id, label: labelOf(step) } : pin;
  });
  if (attached.some((pin, i) => pin !== pins[i])) setPins(attached);
  useEffect(() => store(workflow, pins), [pins]);
  const matches = (pin: Pin, { role, step }: Origin): boolean => pin.role === role && pin.id === step.id;
  return {
    get: (origin: Origin): string | undefined => pins.findLast((pin) => matches(pin, origin))?.json,
    /** set pins a value, or unpins it if it is undefined. */
    set: (origin: Origin, json: string | undefined): void =>
      setPins((pins) => [...pins.filter((pin) => !matches(pin, origin)), ...(json === undefined ? [] : [{ role: origin.role, id: origin.step.id, label: labelOf(origin.step), json }])]),
    /** saveAs moves the pins of a new workflow to the name under which it was saved. */
    saveAs: (name: string): void => (store(workflow, []), store(name, pins)),
    testOf: (step: Step): Test | undefined => tests.get(step.id),
    addTest: (test: Test): void => setTests((tests) => new Map(tests).set(test.step.id, test)),
  };
}

export type Pins = ReturnType<typeof usePins>;
