import type { Object as ObjectJSON } from "../api/messages";
import {
  IconApproval, IconFilter, IconFunction, IconHistory, IconList, IconLoop, IconParallel, IconSwitch, IconTemplate, IconTransform, type Icon,
} from "../common/icons";
import { typeOf } from "../connections/types";
import { nameOf, newStep, textOf, type Kind, type Lane, type Step } from "./document";

/** Look is how the palette and the graph show a kind of step. */
export interface Look {
  label: string;
  icon: Icon;
  tone: "control" | "wait" | "data" | "connection" | "code";
}

const looks: Record<Kind, Look> = {
  switch: { label: "Switch", icon: IconSwitch, tone: "control" },
  map: { label: "For each", icon: IconLoop, tone: "control" },
  parallel: { label: "Parallel", icon: IconParallel, tone: "control" },
  funnel: { label: "Funnel", icon: IconParallel, tone: "control" },
  pipeline: { label: "Group", icon: IconList, tone: "control" },
  event: { label: "Approval", icon: IconApproval, tone: "wait" },
  sleep: { label: "Wait", icon: IconHistory, tone: "wait" },
  value: { label: "Transform", icon: IconTransform, tone: "data" },
  filter: { label: "Filter", icon: IconFilter, tone: "data" },
  template: { label: "Template", icon: IconTemplate, tone: "data" },
  segment: { label: "Segment", icon: IconFunction, tone: "code" },
  run: { label: "Function", icon: IconFunction, tone: "code" },
};

/** labelOf returns the name of a kind of step. */
export const labelOf = (kind: Kind): string => looks[kind].label;

/** Entry is an item of the palette. */
export interface Entry extends Look {
  group: string;
  /** The connection's name. */
  note?: string;
  /** The word on which the new step's name is based. A step without a result of its own gets no name. */
  word?: string;
  create: () => Step;
}

const lane = (role: Lane["role"]): Lane => ({ role, steps: [] });
export const newBranch = (): Lane => ({ ...lane("branch"), condition: "" });

export const builtinEntries: Entry[] = [
  { group: "Control", ...looks.switch, create: () => newStep("switch", {}, [newBranch(), lane("else")]) },
  { group: "Control", ...looks.map, word: "results", create: () => newStep("map", {}, [lane("body")]) },
  { group: "Control", ...looks.parallel, word: "branches", create: () => newStep("parallel", {}, [lane("member"), lane("member")]) },
  { group: "Control", ...looks.event, create: () => newStep("event", { event: '"approved"' }) },
  { group: "Control", ...looks.sleep, create: () => newStep("sleep", { sleep: '"1m"' }) },
  { group: "Data", ...looks.value, word: "value", create: () => newStep("value", { value: '"prev"' }) },
  { group: "Data", ...looks.filter, word: "filtered", create: () => newStep("filter", { filter: '"item != null"' }) },
  { group: "Data", ...looks.template, word: "text", create: () => newStep("template", { template: '"{{ prev }}"' }) },
];

/** connectionEntries returns an entry for each function of a connection. Their steps do not pass the incoming value. */
export const connectionEntries = (connections: ObjectJSON[]): (Entry & { socket: string })[] =>
  connections.flatMap((connection) => {
    const type = typeOf(connection);
    return Object.entries(type?.steps ?? {}).map(([word, label]) => {
      const socket = `${connection.name}.${word}`;
      return { group: "Connections", label, icon: type?.icon ?? IconFunction, tone: "connection" as const, note: connection.name ?? "", word, socket, create: () => newStep("run", { run: JSON.stringify(socket), input: "false" }) };
    });
  });

export const functionEntry = (socket: string): Entry => ({ group: "Functions", ...looks.run, label: socket, word: socket.split(".").at(-1) ?? "", create: () => newStep("run", { run: JSON.stringify(socket) }) });

/** describe returns a step's look, its title and a line about what it does. */
export function describe(step: Step, connections: ObjectJSON[]): Look & { title: string; detail: string } {
  const own = textOf(step.keys[step.kind]);
  const entry = step.kind === "run" ? connectionEntries(connections).find(({ socket }) => socket === own) : undefined;
  const { label, icon, tone } = entry ?? looks[step.kind];
  const title = (step.kind === "event" && textOf(step.keys.title)) || nameOf(step) || (step.kind === "run" && !entry ? own : label);
  const branches = step.lanes.filter(({ role }) => role === "branch").length;
  const what = entry?.note ?? (step.kind === "switch" ? `${branches} ${branches === 1 ? "condition" : "conditions"}` : own);
  return { label, icon, tone, title, detail: step.kind === "run" && !entry ? (title === own ? label : own) : [title !== label && label, what].filter(Boolean).join(" · ") };
}
