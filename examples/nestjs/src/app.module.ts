import { Module } from "@nestjs/common";
import { LoggerModule } from "nestjs-pino";
import { OrdersService } from "./orders.service";
import { PricesService } from "./prices.service";

@Module({
  imports: [LoggerModule.forRoot()],
  providers: [OrdersService, PricesService],
})
export class AppModule {}
