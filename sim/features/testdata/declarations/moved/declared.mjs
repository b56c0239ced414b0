import { actor, durable, event, step, task } from "elasticcode";

export const price = task({ name: "orders.price", retries: 2, parameters: ["net", "options"], run: (net, { vat = 0.2 } = {}) => net * (1 + vat) });

export const ship = task({ name: "shipping.send", function: "orders.ship", per: "order.id", parameters: ["order"], run: (order) => `P-${order.id}` });

export const Counter = actor({
  name: "orders.Counter",
  methods: { add: { parameters: ["by"] } },
  class: class {
    n = 0;
    add(by) { return (this.n += by); }
  },
});

export const fulfil = durable({
  name: "orders.fulfil",
  parameters: ["id"],
  async run(id) {
    const done = [await price.run(10, { vat: 0.5 }), await Counter.get("c").add.run(1), await step("note", () => "noted")];
    return ["declared", ...done, await event("go"), await ship.run({ id })];
  },
});
