import { ask } from "../api/ask";
import type { ListDeadRequest } from "../api/messages";
import { Bulk, type Done } from "./bulk";
import { collect } from "./dead-collect";

export const redrive = async (ids: string[], dryRun: boolean): Promise<Done[]> =>
  ((await ask("Tasks/RedriveDead", { ids, dryRun })).redriven ?? []).map((one) => (one.duplicate ? { error: { reason: "it was sent again before" } } : one));

async function dropped(ids: string[]): Promise<Done[]> {
  const gone = new Set((await ask("Tasks/DropDead", { ids })).dropped);
  return ids.map((id) => (gone.has(id) ? {} : { error: { reason: "it was sent again or dropped meanwhile" } }));
}

/** Redrive sends again, or drops, all that match a filter. */
export function Redrive({ filter, drop, close }: { filter: ListDeadRequest; drop: boolean; close: () => void }) {
  const all = (tell: (found: number) => void, signal: AbortSignal) => collect(filter, tell, signal);
  return drop ? (
    <Bulk title="Drop what failed" collect={all} work={dropped} verb="Drop" past="dropped" danger question={(total) => `${total} would be forgotten for good.`} close={close} />
  ) : (
    <Bulk
      title="Send again what failed" collect={all} would={(ids) => redrive(ids, true)} work={(ids) => redrive(ids, false)} verb="Send" past="sent again"
      question={(total, would) => `${total} match. ${would} would be sent, the oldest first; each once.`} close={close}
    />
  );
}
