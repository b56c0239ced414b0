import { appendFileSync } from "node:fs";
import { Topic, actor, task } from "elasticcode";

const closed = new Topic("auctions.closed");

const note = (subscriber, token) => appendFileSync(`${process.env.LEDGER}/auctions_js.${subscriber}`, `${token}\n`);

class Auction {
  async close(message) {
    await closed.publish(message);
    if (message.fails) throw new Error("the auction is still open");
  }
}

class Bidder {
  tokens = [];

  won({ token }) {
    this.tokens.push(token);
  }
}

export const auctions = actor({ name: "auctions_js.Auction", class: Auction, retries: 0, methods: { close: {} } });
export const bidders = actor({ name: "auctions_js.Bidder", class: Bidder, methods: { won: { subscribe: closed, actor: "bidder" } } });
export const record = task({ name: "auctions_js.record", subscribe: closed, run: ({ token }) => note("record", token) });
export const index = task({ name: "auctions_js.index", subscribe: closed, batch: 20, per: "bidder", run: (all) => all.forEach(({ token }) => note("index", token)) });
