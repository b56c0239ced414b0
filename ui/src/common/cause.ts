/** Labels for the wait causes that Explain returns. */
const labels: Record<string, string> = {
  gate: "missing input", retry: "retrying", rate_limited: "rate limited", processor_deleted: "no processor", build_failed: "build failed",
  building: "building", paused: "paused", socket_paused: "paused", stopped: "stopped", blocked: "backpressure", no_worker: "no worker", no_cpu: "no CPU", no_resource: "no free resource", no_slot: "no free slot", host_gone: "no node",
  ordered: "in order", turn: "queued", running: "running", leased: "starting", starting: "starting", no_leader: "no quorum", quota: "quota reached", expected: "not deployed", moving: "actor is moving", batch: "filling a batch",
};
/** Causes that need intervention, and causes that only slow calls down. */
const stuck = new Set(["processor_deleted", "build_failed", "blocked", "no_cpu", "no_slot", "host_gone", "no_leader", "disk_full", "stalled", "deadlock"]);
const slow = new Set(["gate", "paused", "socket_paused", "expected", "stopped", "rate_limited", "no_worker", "no_resource", "quota", "retry", "snoozed", "shared_limit", "moving"]);

export const waitingForWorkflow = "waiting for its workflow";

export const causeLabel = (cause: string | undefined): string => (cause ? (labels[cause] ?? cause.replaceAll("_", " ")) : "starting");
export const causeTone = (cause: string | undefined): string => (stuck.has(cause ?? "") ? "bad" : slow.has(cause ?? "") ? "warn" : "plain");

/** causeText returns Explain's text without a prefix that repeats the cause's label, and without the ID of a call's own workflow. */
export const causeText = (cause: string | undefined, text = ""): string => {
  if (text.startsWith("the function returned workflow ")) return waitingForWorkflow;
  const prefix = `${causeLabel(cause)}: `;
  return text.startsWith(prefix) ? text.slice(prefix.length) : text;
};
