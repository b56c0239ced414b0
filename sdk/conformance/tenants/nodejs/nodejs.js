// The functions of test_tenants.py. Each returns the tenant that its hook has selected.
import { AsyncLocalStorage } from "node:async_hooks";
import * as flow from "elasticcode";

const tenant = new AsyncLocalStorage();
flow.aroundCall((call, next) => tenant.run(call.tags.tenant, next));

export const relay = flow.task({ name: "nodejs.relay", run: async (order) => [tenant.getStore(), ...(await saga.run(order))] });

export const saga = flow.durable({
  name: "nodejs.saga",
  run: async (order) => [await flow.step("read", () => tenant.getStore()), await flow.call("nodejs.Stock.read", "tea"), ...(await flow.call("go.relay", order))],
});

export const Stock = flow.actor({
  name: "nodejs.Stock",
  methods: { read: {} },
  class: class {
    read() {
      return tenant.getStore();
    }
  },
});
