import { StoredMap, actor, task } from "elasticcode";

export const Tally = actor({
  name: "tally.Tally",
  methods: { put: {}, count: { kind: "readonly" } },
  class: class {
    counts = new StoredMap();

    put(n) {
      this.counts.set("n", n);
    }

    count() {
      return this.counts.get("n");
    }
  },
});

export const read = task({ name: "tally.read", run: () => Tally.get("ada").count.read() });
