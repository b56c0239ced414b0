import { Injectable } from "@nestjs/common";
import { PinoLogger } from "nestjs-pino";
import { PricesService } from "./prices.service";

export interface Order {
  quantity: number;
}

@Injectable()
export class OrdersService {
  constructor(
    private readonly prices: PricesService,
    private readonly logger: PinoLogger,
  ) {}

  quote({ quantity }: Order): number {
    const cents = this.prices.total(quantity);
    this.logger.info({ quantity, cents }, "quoted an order");
    return cents;
  }
}
