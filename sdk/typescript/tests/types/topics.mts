// Topics and their subscribers.
import { Topic, actor, task } from "elasticcode";

type Order = { buyer: string };
type Gift = { receiver: string };

const orders = new Topic<Order>("shop.orders");
const gifts = new Topic<Gift>("shop.gifts");

await orders.publish({ buyer: "ada" }, { routingKey: "eu.placed" });
// @ts-expect-error the message must fit the topic
orders.publish({ receiver: "ada" });

export const audit = task({ name: "shop.audit", subscribe: [orders, { topic: gifts, binding: "eu.#" }], run(_message: Order | Gift) {} });
// @ts-expect-error only a method has an actor
task({ name: "shop.wrong", subscribe: { topic: gifts, actor: "receiver" }, run(_message: Gift) {} });

export class Customer {
  got(_message: Order | Gift) {}
}

export const customers = actor({
  name: "shop.Customer", class: Customer,
  methods: { got: { subscribe: [{ topic: orders, actor: "buyer" }, { topic: gifts, actor: "receiver" }] } },
});
