// Functions with the setting batch.
import { task } from "elasticcode";
import { z } from "zod";

export const index = task({
  name: "shop.index", batch: 100, maxWait: "2s", per: "tenant",
  run: (orders: { tenant: string; id: number }[]) => orders.map(({ id }) => (id < 0 ? new RangeError("negative") : id)),
});
(await index.run({ tenant: "acme", id: 1 })) satisfies number;
// @ts-expect-error a caller passes one value
index.run([{ tenant: "acme", id: 1 }]);

export const measure = task({ name: "shop.measure", batch: 10, input: z.string(), run: async (texts) => texts.map((text) => text.length) });
(await measure.run("a")) satisfies number;
// @ts-expect-error the schema applies to each value
measure.run(1);

export const store = task({ name: "shop.store", batch: 10, run(_rows: string[]) {} });
(await store.run("a")) satisfies null;
