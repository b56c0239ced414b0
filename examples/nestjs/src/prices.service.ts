import { Injectable } from "@nestjs/common";

const CENTS_PER_ITEM = 250;

@Injectable()
export class PricesService {
  total(quantity: number): number {
    return quantity * CENTS_PER_ITEM;
  }
}
