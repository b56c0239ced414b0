import { useSyncExternalStore } from "react";
import { storageKey } from "./base";

/**
 * Who one is on a closed network stands in a token. It lives in this tab's storage and in the
 * worker of the browser's tabs, which gives it to new ones: no cookie, since cookies of an address
 * go to each of its ports.
 */
const place = storageKey("flow token");
/** A login of a browser is good for so long: half a day of work. */
export const loginLife = `${12 * 3_600_000}`;

/** Session is what this tab knows of who one is. */
interface Session {
  token: string;
  /** The network wants to know who asks, and was not told, or does not take it. */
  needed: boolean;
}

let session: Session = { token: stored(), needed: false };
const changed = new Set<() => void>();

function stored(): string {
  try {
    return sessionStorage.getItem(place) ?? "";
  } catch {
    return ""; // the browser keeps nothing for this page
  }
}

function become(next: Session): void {
  session = next;
  for (const hear of changed) hear();
}

export const token = (): string => session.token;

/** logIn takes a token for this tab, and for those that are opened later; an empty one logs out. */
export function logIn(fresh: string): void {
  try {
    sessionStorage.setItem(place, fresh);
  } catch {
    // it is good until the page is loaded again
  }
  become({ token: fresh, needed: false });
}

/** refused hears that a request was not taken for its token, which may be an old one by now. */
export function refused(asked: string): void {
  if (asked === session.token && !session.needed) become({ token: session.token, needed: true });
}

export function useSession(): Session {
  return useSyncExternalStore((hear) => {
    changed.add(hear);
    return () => changed.delete(hear);
  }, () => session);
}

/** onSession calls when somebody has logged in or out here. */
export const onSession = (hear: () => void): void => void changed.add(hear);
