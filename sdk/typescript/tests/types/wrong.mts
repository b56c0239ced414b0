// Wrong uses of declarations. The compiler fails if it accepts one.
import { z } from "zod";
import { actor, connect, durable, event, scopedToken, task, webhook } from "elasticcode";
import { open } from "elasticcode/browser";
import { connect as connectEdge } from "elasticcode/edge";
import { Cart, approved, charge, checkout } from "./shop.mjs";
const order = await checkout.enqueue({ customer: "ada" });
class Counter { n = 0; add(by: number) { this.n += by; } read() { return this.n; } }

// @ts-expect-error a misspelt setting
task({ name: "a.b", retires: 3, run: () => 1 });
// @ts-expect-error a bad duration
task({ name: "a.b", timeLimit: "5 minuts", run: () => 1 });
// @ts-expect-error a short cron expression
task({ name: "a.b", cron: "*/5 * *", run: () => 1 });
// @ts-expect-error no name
task({ run: () => 1 });
// @ts-expect-error a key that is no field
task({ name: "a.b", per: "tenent", run: (job: { tenant: string; id: number }) => 1 });
// @ts-expect-error a setting of another kind
durable({ name: "a.b", retries: 3, run: async () => 1 });
// @ts-expect-error a Date without a schema
task({ name: "a.b", run: (job: { due: Date }) => 1 });
// @ts-expect-error a field that the schema lacks
task({ name: "a.b", input: z.object({ id: z.number() }), run: (job) => job.sku });
// @ts-expect-error a wrong argument
await charge.run({ customer: "ada", cents: "5" });
// @ts-expect-error a direct call of a task
await charge({ customer: "ada", cents: 5 });
// @ts-expect-error a result that JSON changed
(await charge.run({ customer: "ada", cents: 5 })).at.getTime();
// @ts-expect-error a wrong name, with only types
connect().get<typeof charge>("pay.chrage");
// @ts-expect-error a missing field, on the edge
await connectEdge("").get<typeof charge>("pay.charge").enqueue({ customer: "ada" });
// @ts-expect-error a wrong method
await Cart.get("ada").totl.run();
// @ts-expect-error a method that is not listed
actor({ name: "a.Counter", class: Counter, methods: { add: {} } });
// @ts-expect-error a wrong answer
await order.answer(approved, { by: 7 });
// @ts-expect-error a field that the event lacks
(await event(approved)).user;
// @ts-expect-error a token for a wrong method
await scopedToken(Cart.get("ada"), { methods: ["remove"], subject: "ada" });
// @ts-expect-error a wrong argument, in a page
await open<typeof Cart>("", () => "").methods.add("tea");
// @ts-expect-error the schema and the parameter differ
task({ name: "a.b", input: z.object({ id: z.number() }), run: (job: { id: string }) => 1 });
// @ts-expect-error several parameters need names
task({ name: "a.b", run: (a: number, b: number) => a + b });
// @ts-expect-error a wrong key, with a schema
task({ name: "a.b", per: "di", input: z.object({ id: z.number() }), run: (job) => 1 });
// @ts-expect-error a misspelt setting of a method
actor({ name: "a.B", class: class { add() {} }, methods: { add: { kind: "readonly", retires: 1 } } });
// @ts-expect-error a private method has no socket
Cart.get("ada").sum;
// @ts-expect-error a token needs one actor or call
await scopedToken(charge);
// @ts-expect-error a durable function must be async
durable({ name: "a.b", run: () => 1 });
// @ts-expect-error a wrong choice
task({ name: "a.b", busy: "drop", run: () => 1 });
// @ts-expect-error a rate without a unit
task({ name: "a.b", rateLimit: "10", run: () => 1 });
// @ts-expect-error an unknown signature scheme
webhook({ name: "a.b", verify: "gitlab", run: () => 1 });
// @ts-expect-error an actor's name needs a dot
actor({ name: "Counter", class: Counter, methods: { add: {}, read: {} } });
// @ts-expect-error a method cannot receive a Date without a schema
actor({ name: "a.B", class: class { book(day: Date) {} }, methods: { book: {} } });
// @ts-expect-error a method's schema and its parameter differ
actor({ name: "a.Counter", class: Counter, methods: { add: { input: z.string() }, read: {} } });
