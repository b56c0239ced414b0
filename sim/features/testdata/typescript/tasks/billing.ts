import { trail } from "./hooks";

/** @task retries=1 retryDelay=10ms */
export function invoice(order: number, { copies = 1 } = {}) {
  if (!trail.includes("outer failed")) throw new Error("the first try fails");
  return [order * copies, ...trail];
}

/** @task name=lines */
export function* list() {
  yield trail.at(-1);
}

export function helper() {}
