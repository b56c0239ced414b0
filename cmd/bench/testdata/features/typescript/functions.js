// The functions of the benchmark "features". They have no types, so that they need no compiler.
import { StoredMap, actor, durable, event, task } from "elasticcode";

export const price = task({ name: "typescript.price", run: (order) => order.id });

export const price_all = task({ name: "typescript.price_all", batch: 32, run: (orders) => orders.map((order) => order.id) });

export const report = task({
  name: "typescript.report",
  run(order) {
    for (let i = 0; i < 20; i++) console.warn("checked", order.note);
    return order.id;
  },
});

export const tick = task({ name: "typescript.tick", run: (time) => time });

export const echo = task({ name: "typescript.echo", run: (orders) => orders });

export const exportAll = task({
  name: "typescript.export",
  *run(orders) {
    yield* orders;
  },
});

export const inspect = task({
  name: "typescript.inspect",
  async run(file) {
    for await (const _ of file.stream());
    return file;
  },
});

export const stamp = task({ name: "typescript.stamp", run: (data) => Buffer.concat([data, Buffer.from("!")]) });

export const fan_out = durable({ name: "typescript.fan_out", run: async (orders) => Promise.all(orders.map((order) => price.run(order))) });

export const review = durable({ name: "typescript.review", run: async (order) => event("approved") });

export const Account = actor({
  name: "typescript.Account",
  index: ["customer"],
  methods: { put: {}, get: { kind: "readonly" } },
  class: class {
    id = "";
    customer = "";
    total = 0;
    note = "";

    put(order) {
      return Object.assign(this, order).id;
    }

    get() {
      return this.id;
    }
  },
});

export const Ledger = actor({
  name: "typescript.Ledger",
  methods: { add: {}, scan: { kind: "readonly" } },
  class: class {
    entries = new StoredMap();

    async add(orders) {
      let added = 0;
      for (const order of orders) {
        if (await this.entries.has(order.id)) continue;
        this.entries.set(order.id, order);
        added++;
      }
      return added;
    }

    async scan() {
      return (await this.entries.range()).map(([, order]) => order);
    }
  },
});
