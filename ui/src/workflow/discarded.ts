import { callApi } from "../api/client";
import type { CallInfo } from "../api/messages";
import { ended } from "../common/call";

/** How often the dialog checks whether a function has accepted its answer, in milliseconds. */
const checkInterval = 250;

/** discardReason returns why a durable function discarded an answer to an event, unless the call has received a later one. */
export function discardReason({ events = [] }: CallInfo, event = ""): string | undefined {
  const last = events.findLast(({ name, note = "" }) => (name === "discarded" && note.startsWith(`${event}: `)) || (name === "answered" && `${note} `.startsWith(`${event} `)));
  return last?.name === "discarded" ? last.note?.slice(event.length + 2) : undefined;
}

/** awaitDiscard waits until a function has read an answer, and returns the reason if it discarded it. */
export async function awaitDiscard(answered: CallInfo, event: string | undefined, isOpen: () => boolean): Promise<string | undefined> {
  let call: CallInfo | undefined = answered;
  while (call && isOpen()) {
    const reason = discardReason(call, event);
    if (reason !== undefined || ended(call.state) || call.held === "suspended") return reason;
    await new Promise((resume) => setTimeout(resume, checkInterval));
    call = await callApi("Tasks/GetCall", { id: answered.id }).catch(() => undefined); // the answer itself has been stored
  }
  return undefined;
}
