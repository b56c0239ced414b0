// Renamed and converted members of actors.
import { actor, connect, scopedToken } from "elasticcode";
import { open } from "../../elasticcode/browser.mjs";
import { connect as connectEdge } from "../../elasticcode/edge.mjs";

class Wallet {
  owner = "";
  mills = 0;
  tidy(): number {
    return this.mills;
  }
}

const members = { name: "bank.Account", class: Wallet, methods: { tidy: {} } } as const;
export const Account = actor({
  ...members, names: { owner: "user", tidy: "sweep" }, maxWaiting: 10,
  convert: { cents: ["dollars", (dollars: number) => dollars * 100], mills: ["cents", (cents) => cents * 10] },
});

(await Account.get(1).tidy.run()) satisfies number;
(await connect().get(Account).get(1).tidy.run()) satisfies number;
await scopedToken(Account.get(1), { methods: ["tidy"] });

// A client that has only the type cannot translate names.
(await connect().get<typeof Account>("bank.Account").get(1).sweep.run()) satisfies number;
(await connectEdge("").get<typeof Account>("bank.Account").get(1).sweep.run()) satisfies number;
(await open<typeof Account>("", () => "").methods.sweep()) satisfies number;

// @ts-expect-error the names are swapped
actor({ ...members, names: { user: "owner" } });
// @ts-expect-error the result does not fit its property
actor({ ...members, convert: { mills: ["cents", String] } });
