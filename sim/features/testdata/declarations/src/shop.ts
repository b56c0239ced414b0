import { setTimeout as pause } from "node:timers/promises";
import { Event, actor, durable, errorType, event, settle, step, task, thisCall, webhook } from "elasticcode";
import * as v from "valibot";
import { z } from "zod";

export const Declined = errorType("Declined");
export const approved = new Event("approved", z.object({ by: z.string() }));
const Item = z.object({ sku: z.string(), cents: z.number().int() });

export const charge = task({
  name: "pay.charge",
  input: z.object({ customer: z.string(), cents: z.number(), currency: z.string().default("EUR") }),
  retries: 1 + 2, retryDelay: "1h", noRetry: [Declined], per: "customer", pure: true,
  run({ customer, cents, currency }) {
    if (cents > 10_000) throw new Declined("over the limit");
    return `${customer} ${cents} ${currency}`;
  },
});

export const remind = task({
  name: "mail.remind",
  input: v.objectAsync({ to: v.object({ address: v.pipe(v.string(), v.email()) }), due: v.pipeAsync(v.string(), v.transformAsync(async (text) => new Date(text))) }),
  retries: 3, retryDelay: "1h",
  run: ({ due }) => due.getUTCFullYear(),
});

export const sweep = task({ name: "sweep", cron: "*/5 * * * *", run: () => "swept" });

export const pages = task({ name: "shop.pages", input: z.number(), *run(count) { for (let n = 0; n < count; n++) yield n; } });

export const pushed = webhook({ name: "shop.pushed", wait: true, run: (request) => new Response(request.text(), { status: 201 }) });

export const Cart = actor({
  name: "shop.Cart",
  methods: { add: { input: Item }, total: { kind: "readonly" }, pay: { kind: "durable" } },
  class: class {
    cents = 0;
    add(item: z.infer<typeof Item>) { return (this.cents += item.cents); }
    total() { return this.sum(); }
    async pay() { return charge.options({ retries: 0, noRetry: [Declined.name] }).run({ customer: `${thisCall().actorId}`, cents: this.cents }); }
    private sum() { return this.cents; }
  },
});

export const checkout = durable({
  name: "shop.checkout",
  per: "customer",
  async run({ customer }: { customer: string }) {
    const cents = await Cart.get(customer).total.run();
    const { by } = await event(approved, { timeout: "3d" });
    return charge.run({ customer, cents }).then((receipt) => `${receipt} by ${by}`, (error) => (error instanceof Declined ? "declined" : Promise.reject(error)));
  },
});

/** The step listens to the function's signal, and its listener uses a timer. */
export const download = durable({
  name: "shop.download",
  async run() {
    const { signal, emit } = thisCall();
    await settle([step("wait", () => {
      signal.addEventListener("abort", () => setTimeout(() => {}));
      emit("started");
      return pause(3_600_000, undefined, { signal });
    })]);
  },
});
