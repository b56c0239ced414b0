import { useLive } from "../live/live";

const rows = 3;

/** useAwaiting returns the latest workflows and durable calls that await approval, and their total. The sidebar and the Overview share the requests. */
export function useAwaiting(wanted = true) {
  const trees = useLive("Tasks/ListCalls", wanted ? { awaiting: true, rows } : undefined, 3000);
  const durable = useLive("Tasks/ListCalls", wanted ? { awaiting: true, approvals: true, durable: true, rows } : undefined, 3000);
  const data = trees.data && durable.data && {
    calls: [...(trees.data.calls ?? []), ...(durable.data.calls ?? [])].sort((a, b) => Number(b.received) - Number(a.received)).slice(0, rows),
    total: Number(trees.data.total ?? 0) + Number(durable.data.total ?? 0),
  };
  return { data, error: trees.error ?? durable.error };
}
