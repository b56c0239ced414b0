// Runs the jobs of the benchmark "features". cmd/bench/features/program.go describes the protocol.
import { readFileSync, statSync } from "node:fs";
import { createInterface } from "node:readline";
import { Topic, connect, file, findActors } from "elasticcode";
import * as functions from "./functions.js";

const { Account, Ledger, price, tick } = functions;
const flow = connect();
let orders, calls;

const each = (run) => Promise.all(orders.map(run));
const correct = (ids) => ids.filter((id, i) => id === orders[i].id).length;

async function enqueue(name, options) {
  const socket = functions[name].options({ tags: { customer: orders[0].customer }, ...options });
  calls = await each((order) => socket.enqueue(order));
  return calls.length;
}

const jobs = {
  load: (path) => (orders = JSON.parse(readFileSync(path, "utf8"))).length,
  run: async (name) => correct(await each((order) => functions[name].run(order))),
  enqueue,
  delay: (name) => enqueue(name, { delay: "1h" }),
  cancel: async () => (await each((_, i) => calls[i].cancel())).filter((state) => state === "cancelled").length,
  answer: async (name) => (await enqueue(name)) && (await each((_, i) => calls[i].answer("approved", "yes"))).length,
  logs: async () => (await each((_, i) => calls[i].logs())).filter((log, i) => log.includes(orders[i].note)).length,
  put: async () => correct(await each((order) => Account.get(order.id).put.run(order))),
  read: async () => correct(await each((order) => Account.get(order.id).get.read())),
  async live() {
    const account = Account.get(orders[0].customer);
    const views = orders.map(() => account.get.live()[Symbol.asyncIterator]());
    const next = () => Promise.all(views.map((view) => view.next()));
    let seen = await next();
    for (const order of orders.slice(0, 10)) [seen] = await Promise.all([next(), account.put.run(order)]);
    await Promise.all(views.map((view) => view.return()));
    return seen.filter(({ value }) => value === orders[9].id).length;
  },
  async add() {
    let added = 0;
    for (let i = 0; i < orders.length; i += 100) added += await Ledger.get(orders[0].customer).add.run(orders.slice(i, i + 100));
    return added;
  },
  scan: async () => (await Ledger.get(orders[0].customer).scan.read()).length,
  find: async () => (await findActors(Account, "customer", orders[0].customer)).length,
  list: async (name) => (await functions[name].run(orders)).length,
  map: async () => correct(await flow.run(price.map(orders))),
  items: async () => correct(await Array.fromAsync((await functions.exportAll.enqueue(orders)).items(), (order) => order.id)),
  bytes: async (path) => (await functions.stamp.run(readFileSync(path))).length >> 20,
  async file(path) {
    await (await functions.inspect.run(file(path))).save(`${path}.copy`);
    return statSync(`${path}.copy`).size >> 20;
  },
  publish: async (topic) => (await each((order) => new Topic(topic).publish(order))).length,
  async announce() {
    for (const order of orders.slice(0, 10)) await new Topic(`subscribers.${orders.length}`).publish(order);
    return orders.length;
  },
  async schedules() {
    await each((order) => price.schedules.set(order.id, { cron: "0 9 1 1 *", args: [order] }));
    const listed = await Array.fromAsync(price.schedules.list());
    return (await Promise.all(listed.map(({ name }) => price.schedules.delete(name)))).length;
  },
  async backfill() {
    await tick.schedules.set(orders[0].customer, { cron: "0 9 * * *" });
    return tick.schedules.backfill(orders[0].customer, { since: new Date(Date.UTC(2025, 0, 1)), until: new Date(Date.UTC(2025, 0, 1 + orders.length)) });
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [, name, argument] = line.match(/(\w+) ?(.*)/);
  console.log(String(await jobs[name](argument)));
}
