import { StoredMap, actor, call, connect, durable, event, sleep, step, task, thisCall, workflow } from "elasticcode";

const flow = connect();
const missing = flow.socket("app.missing");
const cycle = {};
cycle.self = cycle;

export const sink = task({ name: "app.sink", parameters: ["value"], run: (value) => value });
export const waits = durable({ name: "app.waits", run: () => event("go") });

const SENDS = {
  "call: valid": () => sink.enqueue(1),
  "call: not JSON": () => sink.enqueue(cycle),
  "call: undefined tag": () => sink.options({ tags: { coupon: undefined } }).enqueue(1),
  "call: delay in the past": () => sink.options({ delay: -1 }).enqueue(1),
  "call: unknown option": () => sink.options({ speed: 1 }).enqueue(1),
  "call: empty key": () => sink.options({ key: "" }).enqueue(1),
  "call: tag too long": () => sink.options({ tags: { a: "x".repeat(5000) } }).enqueue(1),
  "call: unknown socket": () => missing.enqueue(1),
  "call: unknown socket with a policy": () => missing.options({ retries: 1 }).enqueue(1),
  "call: wrong arguments": () => sink.enqueue(1, 2),
  "run: not JSON": () => sink.run(cycle),
  "run: unknown socket": () => call("app.missing"),
  "method: invalid ID": () => Account.get(undefined).balance.enqueue(),
  "method: unknown": () => flow.socket("app.Account").get("other").missing.enqueue(),
  "map: not JSON": () => flow.enqueue(sink.map(), [cycle]),
  "map: unknown socket": () => flow.enqueue(missing.map([1, 2])),
  "workflow: unknown option": () => flow.enqueue(sink.step(), 1, { speed: 1 }),
  "workflow: unknown socket": () => flow.enqueue(workflow.pipeline([sink.step(), missing.step()]), 1),
  "answer: not JSON": (ids) => flow.call(ids.waiting).answer("other", cycle),
  "answer: unknown call": (ids) => flow.call(ids.unknown).answer("go", 1),
  "answer: finished call": (ids) => flow.call(ids.finished).answer("go", 1),
  "answer: undefined match": () => waits.answer("go", 1, { match: undefined }),
  "answer: unknown socket": () => missing.answer("go", 1, { match: 7 }),
  "answer: no selection": () => waits.answer("go", 1),
  "answer: tags of an unknown socket": () => missing.answer("go", 1, { tags: {} }),
  "ask: with a match": (ids) => flow.call(ids.waiting).ask("other", 1, { match: 7 }),
  "ask: unknown call": (ids) => flow.call(ids.unknown).ask("go", 1),
  "refusal: no match": () => waits.refuse("go", "no"),
  "refusal: empty event": (ids) => flow.call(ids.waiting).refuse("", "no"),
  "refusal: unknown call": (ids) => flow.call(ids.unknown).refuse("go", "no"),
  "step: no name": () => step("", () => 1),
  "notification: not JSON": () => thisCall().notify(cycle),
  "reminder: unknown method": () => thisCall().remind("missing", { after: 1 }),
};

const STYLES = {
  awaited: (send) => (async () => void (await send()))(),
  "not awaited": (send) => void send(),
  "in a function that is not awaited": (send) => void (async () => void (await send()))(),
  "after another send, in a function that is not awaited": (send) => void sink.enqueue(0).then(async () => void (await send())),
  caught: (send) => (async () => void (await send()))().catch(() => "caught"),
};

const attempt = ({ send, style, ids }) => STYLES[style](() => SENDS[send](ids));

export const cases = task({ name: "app.cases", run: () => ({ sends: Object.keys(SENDS), styles: Object.keys(STYLES) }) });
export const fromTask = task({ name: "app.from_task", parameters: ["given"], run: attempt });
export const fromTurn = durable({ name: "app.from_turn", parameters: ["given"], run: async (given) => attempt(given) });
export const fromStep = durable({ name: "app.from_step", parameters: ["given"], run: (given) => step("send", () => attempt(given)) });

export const Account = actor({
  name: "app.Account",
  methods: { pay: { parameters: ["given"] }, peek: { kind: "readonly", parameters: ["given"] }, settle: { kind: "durable", parameters: ["given"] }, balance: { kind: "readonly" }, note: {}, omit: {} },
  class: class {
    cents = 100;
    notes = new StoredMap();
    pay(given) {
      this.cents -= 10;
      return attempt(given);
    }
    peek(given) {
      return attempt(given);
    }
    async settle(given) {
      this.cents -= 10;
      return attempt(given);
    }
    balance() {
      return this.cents;
    }
    omit() {
      total.enqueue(100, undefined, 2);
    }
    note() {
      [{}].forEach(async (key) => this.notes.set(key, 1));
    }
  },
});

const refuse = () => sink.options({ delay: -1 }).enqueue(1);

export const thenWaits = durable({ name: "app.then_waits", run: async () => (refuse(), event("go")) });
export const thenSteps = durable({ name: "app.then_steps", run: async () => (refuse(), step("debit", () => 1)) });
export const catchesThenWaits = durable({ name: "app.catches_then_waits", run: async () => (refuse().catch(() => {}), await sleep(0.001), "finished") });
export const listens = task({ name: "app.listens", run: () => void (process.once("unhandledRejection", () => {}), missing.enqueue(1)) });

export const total = task({ name: "app.total", parameters: ["net", "vat", "count"], run: (net, vat = 0.2, count = 1) => net * (1 + vat) * count });
export const omitsTheLast = durable({ name: "app.omits_the_last", run: () => total.run(100, undefined) });
export const omitsTheMiddle = durable({ name: "app.omits_the_middle", run: () => total.run(100, undefined, 2) });
export const omitsWithAPolicy = durable({ name: "app.omits_with_a_policy", run: () => total.options({ retries: 1 }).run(100, undefined, 2) });
export const omitsInAStep = task({ name: "app.omits_in_a_step", run: () => flow.run(total.step(100, undefined, 2)) });
