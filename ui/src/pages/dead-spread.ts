import type { DeadGroup, ListDeadResponse } from "../api/messages.js";

/** spread counts a group's letters in equal steps from its first to its last. A step that the page does not cover in full is undefined. */
export function spread(group: DeadGroup, { letters = [], nextPageToken }: ListDeadResponse, steps: number): (number | undefined)[] {
  const last = Number(group.last);
  const stepOf = (died: string | undefined): number => steps - 1 - Math.floor((steps * (last - Number(died))) / (last - Number(group.first) + 1));
  // ListDead also gives the subclasses of an exception, which are groups of their own.
  const own = letters.filter(({ call }) => (call?.error?.type || call?.state) === group.type && call?.socket === group.socket).map(({ died }) => stepOf(died));
  const cut = nextPageToken && own.length < Number(group.count) ? Math.min(...letters.map(({ died }) => stepOf(died))) : -1;
  return Array.from({ length: steps }, (_, i) => (i <= cut ? undefined : own.filter((step) => step === i).length));
}
