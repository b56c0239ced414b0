import { NestFactory } from "@nestjs/core";
import { Event, durable, event, onStart, task } from "elasticcode";
import { AppModule } from "../app.module";
import { type Order, OrdersService } from "../orders.service";

let orders: OrdersService;

onStart(async () => {
  const app = await NestFactory.createApplicationContext(AppModule, { logger: ["error"] });
  orders = app.get(OrdersService);
});

export const quote = task({
  name: "orders.quote",
  run: (order: Order) => orders.quote(order),
});

export const approved = new Event<{ by: string }>("approved");

export const checkout = durable({
  name: "orders.checkout",
  async run(order: Order) {
    const cents = await quote.run(order);
    const { by } = await event(approved, { timeout: "3d" });
    return `${cents} cents, approved by ${by}`;
  },
});
