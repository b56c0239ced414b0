import { useOnce } from "../live/once";
import { useNow } from "../look/time";
import { repositoryCommit } from "./commit";

/** Outcome is how many of the latest calls ended on a commit, and how many of these failed. */
export interface Outcome {
  ended: number;
  failed: number;
}

/** So many calls are read, shared among at most so many sockets: no question grows with history. */
export const mostCalls = 2000;
const mostSockets = 40;
const anewEach = 10_000;

const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** statement counts the latest calls of each socket by commit. */
function statement(sockets: string[]): string {
  const each = Math.floor(mostCalls / sockets.length);
  const latest = sockets.map((name) => `select * from (select "commit", state from call where socket = ${quoted(name)} order by received desc limit ${each})`);
  return `select "commit", count(*), sum(state = 'failed') from (${latest.join(" union all ")}) where state in ('finished', 'failed') group by 1`;
}

/** useOutcomes tells a commit that fails from one that does not. Nothing is known for too many sockets, or where the node refuses. */
export function useOutcomes(sockets: string[]): Map<string, Outcome> {
  const now = useNow(anewEach);
  const request = sockets.length > 0 && sockets.length <= mostSockets ? { statement: statement(sockets) } : undefined;
  const outcomes = new Map<string, Outcome>();
  for (const row of useOnce("Tables/Select", request, { anew: `${now}` }).data?.rows ?? []) {
    const [commit, ended, failed] = JSON.parse(row) as [string | null, number, number];
    const hash = repositoryCommit(commit ?? "");
    const before = outcomes.get(hash) ?? { ended: 0, failed: 0 };
    outcomes.set(hash, { ended: before.ended + ended, failed: before.failed + failed });
  }
  return outcomes;
}
