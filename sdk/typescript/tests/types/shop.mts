// The declarations that right.mts and wrong.mts use.
import { z } from "zod";
import { Event, actor, durable, errorType, event, task, thisCall } from "elasticcode";

export const Declined = errorType("Declined");
export const approved = new Event("approved", z.object({ by: z.string() }));
const Item = z.object({ sku: z.string(), cents: z.number().int() });
type Item = z.infer<typeof Item>;

export const charge = task({
  name: "pay.charge",
  input: z.object({ customer: z.string(), cents: z.number().int(), currency: z.string().default("EUR") }),
  retries: 3, retryDelay: "1s", noRetry: [Declined], per: "customer", keyConcurrency: 1,
  async run({ customer, cents, currency }) {
    if (cents > 10_000) throw new Declined("over the limit");
    return { receipt: `${customer} ${cents} ${currency}`, at: new Date(0) };
  },
});

export const refund = task({ name: "pay.refund", run: (receipt: string) => `refunded ${receipt}` });

export const sweep = task({ name: "nightly-sweep", cron: "*/5 * * * *", run: () => "swept" });

export const Cart = actor({
  name: "shop.Cart",
  expire: "30d",
  methods: { add: { input: Item }, total: { kind: "readonly" }, clear: {} },
  class: class {
    items: Item[] = [];
    add(item: Item) {
      thisCall().remind(this.clear, { after: "7d" });
      return this.items.push(item);
    }
    total() { return this.sum(); }
    clear() { this.items = []; }
    private sum() { return this.items.reduce((sum, item) => sum + item.cents, 0); }
  },
});

export const checkout = durable({
  name: "shop.checkout",
  async run({ customer }: { customer: string }) {
    const cents = await Cart.get(customer).total.run();
    const { by } = await event(approved, { timeout: "3d" });
    return { by, ...(await charge.run({ customer, cents })) };
  },
});
