// Correct uses. This file must compile.
import * as v from "valibot";
import { z } from "zod";
import { actor, call, connect, durable, scopedToken, settle, sleep, step, task, watch, webhook, workflow, type Duration, type File, type PolicyOptions } from "elasticcode";
import { open } from "elasticcode/browser";
import { connect as connectEdge } from "elasticcode/edge";
import { Cart, Declined, approved, charge, checkout, refund, sweep } from "./shop.mjs";

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
const is = <B,>() => <A,>(value: A, ...proof: Same<A, B> extends true ? [] : [never]) => value;

// In a function or a web server. The result has its JSON type, and a default makes a field optional.
is<{ receipt: string; at: string }>()(await charge.run({ customer: "ada", cents: 5 }));
is<string>()(await sweep.run());
is<number>()(await Cart.get("ada").add.run({ sku: "tea", cents: 5 }));
const order = await checkout.options({ key: "order-7", tags: { customer: "ada" } }).enqueue({ customer: "ada" });
await order.answer(approved, { by: "bob" });
await checkout.answer(approved, { by: "bob" }, { tags: { customer: "ada" } });
await scopedToken(order);
await scopedToken(Cart.get("ada"), { methods: ["add"], subject: "ada", watch: true });
await watch(Cart.get("ada"));
workflow.parallel([refund, sweep]);

// With only the types: a server, an edge function and a page.
const flow = connect();
is<string>()(await flow.get<typeof refund>("pay.refund").run("r-1"));
is<string>()(await flow.get(refund).run("r-1"));
is<number>()(await flow.get<typeof Cart>("shop.Cart").get("ada").total.run());
is<string>()(await connectEdge("https://flow.example.com").get<typeof refund>("pay.refund").run("r-1"));
is<number>()(await open<typeof Cart>("/flow", () => "token").methods.add({ sku: "tea", cents: 5 }));
is<string>()(await open<typeof refund>("/flow", () => "token").result());

// Other schemas, conversions, files, generators and nested keys.
const remind = task({ name: "mail.remind", input: v.object({ due: v.pipe(v.string(), v.transform((text) => new Date(text))) }), run: ({ due }) => due.getTime() });
is<number>()(await remind.run({ due: "2027-01-01" }));
task({ name: "mail.later", input: z.object({ due: z.coerce.date() }), run: ({ due }) => due.getTime() });
task({ name: "files.size", timeLimit: "1h30m", debounce: "5 minutes", run: (input: { file: File; bytes: Uint8Array }) => input.file.size });
const lines = task({ name: "files.lines", async *run(n: number) { yield `line ${n}`; } });
for await (const line of (await lines.enqueue(3)).items()) is<string>()(line);
task({ name: "orders.ship", per: "customer.id", retries: Number(process.env.RETRIES), async run(order: { customer: { id: number } }) {} });
const optional = task({ name: "orders.list", run: (page: number = 1) => page });
await optional.run();

// A function that enqueues itself, and a moved function with several parameters.
const poll = durable({ name: "jobs.poll", async run(n: number) { await sleep("1m"); await poll.enqueue(n + 1); return n; } });
const price = task({ name: "orders.price", parameters: ["net", "options"], run: (net: number, { vat = 0.2 }: { vat?: number } = {}) => net * (1 + vat) });
await price.run(10);
await price.run(10, { vat: 0.1 });
task({ name: "orders.note", parameters: ["order", "text"], per: "order.id", async run(order: { id: number }, text: string) {} });

// The older forms still compile.
await call("pay.charge", 1);
await actor<{ add(item: string): number }>("shop.Cart", "ada").add("tea");
await scopedToken(actor("shop.Cart", "ada"), { methods: ["add"], subject: "ada" });
await order.answer("approved", { by: "bob" });
await sleep(process.env.PAUSE ?? "1s");
for (const duration of ["1h30m10s", "1 hour 30 minutes", "2 DAYS", "90", 1.5] as const) await sleep(duration);
for (const n of [1, 2]) await sleep(`${n}s`);
const names: string[] = ["add"];
await scopedToken(actor<{ add(item: string): number }>("shop.Cart", "ada"), { methods: names, subject: "ada" });
export const anyResult: Date = await open("/flow", () => "token").result();

// Webhooks, optional inputs, error types and settle.
webhook({ name: "hooks.push", verify: "github", secret: "signing", wait: true, methods: ["POST"], run: (request) => new Response(request.text()) });
await task({ name: "orders.page", input: z.number().default(1), run: (page) => is<number>()(page) }).run();
task({ name: "mail.at", per: "tenant", run: (job: { tenant?: string; due: Date | string }) => job.due });
await step("charge", () => 1, { noRetry: [Declined.name, "TypeError"] });
const [first, second] = await settle([refund.run("r-1"), Cart.get("ada").total.run()]);
is<PromiseSettledResult<string>>()(first);
is<PromiseSettledResult<number>>()(second);
is<PromiseSettledResult<string>[]>()(await settle(new Set([refund.run("r-1")])));
const edge = connectEdge("https://flow.example.com");
is<number>()(await edge.get<typeof Cart>("shop.Cart").get("ada").total.run());
await (await edge.get<typeof checkout>("shop.checkout").enqueue({ customer: "ada" })).answer(approved, { by: "bob" });
for await (const each of open<typeof lines>("/flow", () => "token").events()) if (each.type === "item") is<string>()(each.value);

// Generic code that was written for release 0.4.0.
export const pause = <D extends Duration>(duration: D) => sleep(duration);
export const finalErrors = (options: PolicyOptions): readonly string[] => options.noRetry ?? [];
export const total = <C,>(): Promise<number> => open<C>("https://flow.example.com", () => "token").result();
