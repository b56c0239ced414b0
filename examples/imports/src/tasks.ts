import { setTimeout as pause } from "node:timers/promises";
import { StoredMap, actor, durable, errorType, settle, task, thisCall } from "elasticcode";
import { z } from "zod";

const BATCH = 10;

export const Upload = z.object({ list: z.uuid(), products: z.array(z.string().min(1).max(100)).min(1).max(5000) });

export const UnknownProduct = errorType("UnknownProduct");

/** Stands for a slow request to a supplier. */
export const lookUp = task({
  name: "imports.lookUp",
  retries: 3,
  noRetry: [UnknownProduct],
  async run(product: string) {
    await pause(500, undefined, { signal: thisCall().signal });
    if (product.includes("?")) throw new UnknownProduct(`the supplier does not sell ${product}`);
    return 100 * product.length;
  },
});

export const PriceList = actor({
  name: "imports.PriceList",
  expire: "1d",
  methods: { add: {}, size: { kind: "readonly" }, discard: {} },
  class: class {
    prices = new StoredMap<string, number>();
    count = 0;

    async add(product: string, cents: number) {
      if (!(await this.prices.has(product))) this.count++;
      this.prices.set(product, cents);
    }

    size() {
      return this.count;
    }

    discard() {
      thisCall().deleteState();
    }
  },
});

export const importPrices = durable({
  name: "imports.importPrices",
  input: Upload,
  async run({ list, products }) {
    const prices = PriceList.get(list);
    let skipped = 0;
    try {
      for (let done = 0; done < products.length; ) {
        const batch = products.slice(done, done + BATCH);
        // A failed row does not stop the import, but a cancellation does.
        const outcomes = await settle(batch.map(async (product) => prices.add.run(product, await lookUp.run(product))));
        skipped += outcomes.filter(({ status }) => status === "rejected").length;
        done += batch.length;
        thisCall().emit({ done, total: products.length });
      }
    } catch (error) {
      await prices.discard.run();
      throw error;
    }
    return { skipped };
  },
});
