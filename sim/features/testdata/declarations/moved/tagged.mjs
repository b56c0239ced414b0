import { actor, call, event, step } from "elasticcode";

/** @task retries=2 */
export function price(net, { vat = 0.2 } = {}) {
  return net * (1 + vat);
}

/** @task per=order.id name=shipping.send */
export function ship(order) {
  return `P-${order.id}`;
}

/** @actor */
export class Counter {
  n = 0;
  add(by) { return (this.n += by); }
}

/** @durable */
export async function fulfil(id) {
  const done = [await call("orders.price", 10, { vat: 0.5 }), await actor("orders.Counter", "c").add(1), await step("note", () => "noted")];
  return ["tagged", ...done, await event("go"), await call("shipping.send", { id })];
}
