// The repository installs no packages, so the node provides both tsx and elasticcode.
import { Size } from "@lib/size";
import { actor, call, connect, event, sleep, thisCall, workflow } from "elasticcode";

const shop = connect().module("shop");

export function price(net: number, { vat = 0.2 }: { vat?: number } = {}) {
  return net * (1 + vat);
}

export const describe = (size: Size = Size.Small) => ({ size, at: new Date(0) });

export function fail(): never {
  throw new RangeError("out of stock");
}

export async function hang() {
  thisCall().progress(1, 3);
  await new Promise(() => {});
}

export async function nested(depth: number): Promise<number> {
  return depth ? 1 + (await call("shop.nested", depth - 1)) : 0;
}

export const both = (net: number) => workflow.parallel([shop.price.stepWithoutInput(net), shop.describe.stepWithoutInput()]);

/** @task retries=1 retryDelay=10ms */
export function* rows(count: number) {
  const first: number = thisCall().lastCheckpoint ?? 0;
  for (let n = first; n < count; n++) {
    if (n === 2 && first === 0) throw new Error("the database went away");
    thisCall().checkpoint(n + 1);
    yield { n };
  }
  return "done";
}

/** @actor */
export class Stock {
  held = 0;

  hold(n: number) {
    return (this.held += n);
  }
}

/** @actor expire=90d */
export class Cart {
  items: Record<string, number> = {};

  async add(sku: string, { n = 1 } = {}) {
    this.items[sku] = (this.items[sku] ?? 0) + n;
    await shop.price.enqueue(n);
    thisCall().remind(this.ring, { after: "1ms" });
  }

  ring() {
    this.items.bell = 1;
  }

  /** @readonly */
  list() {
    return this.items;
  }

  /** @durable */
  async checkout() {
    const held = await actor<Stock>("shop.Stock", "tea").hold(this.items.tea);
    this.items = {};
    return held;
  }
}

/** @durable */
export async function fulfil(net: number) {
  try {
    const total: number = await shop.price.options({ retries: 1, delay: "1ms" }).run(net, { vat: 1 });
    await sleep("1ms");
    return [await event<string>("approved"), await call(shop.price.map([total]))] as const;
  } catch (error) {
    await actor<Stock>("shop.Stock", "undone").hold(1);
    throw error;
  }
}
