// The actors of bank.py.
import { StoredMap, actor, findActors, task, thisCall } from "elasticcode";

function toCents(dollars) {
  if (dollars < 0) throw new RangeError("overdrawn");
  return dollars * 100;
}

class Dollars {
  constructor() {
    this.user = "";
    this.dollars = 0;
  }
  add(n) { return (this.dollars += n); }
}

class Cents {
  cents = 0;
  add(n) { return (this.cents += n); }
  put(name) { this[name] = 1; }
}

const methods = { add: {} };

export const Old = actor({ name: "bank.Old", class: Dollars, methods });

export const New = actor({
  name: "bank.New", names: { owner: "user", notes: "memos", tidy: "sweep" }, convert: { cents: ["dollars", toCents] }, index: ["owner"], runAhead: true,
  methods: { add: {}, show: { kind: "readonly" }, pay: { kind: "durable" }, plan: {}, tidy: {} },
  class: class extends Cents {
    owner = "";
    notes = new StoredMap();
    show() { return [this.owner, this.cents]; }
    async pay(n) { return this.add(n); }
    plan() {
      this.owner = "planner";
      thisCall().remind(this.tidy, { after: "1d" });
      New.get(thisCall().actorId).tidy.enqueue();
    }
    async tidy() {
      this.notes.set("tidied", ((await this.notes.get("tidied")) ?? 0) + 1);
      return this.notes.get("tidied");
    }
  },
});

export const Chained = actor({
  name: "bank.Chained", class: class extends Dollars {}, methods, runAhead: true,
  names: { dollars: "mills" }, convert: { cents: ["dollars", toCents], dollars: ["cents", (cents) => cents * 10] },
});

export const Back = actor({ name: "bank.Back", class: class extends Dollars {}, methods, convert: { dollars: ["cents", (cents) => cents / 100] } });

export const Later = actor({ name: "bank.Later", class: Cents, methods: { add: {}, put: {} } });

export const search = task({ name: "bank.search", run: async (owner) => (await findActors(New, "owner", owner)).map(([, state]) => state) });
