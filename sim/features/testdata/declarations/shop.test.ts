import assert from "node:assert/strict";
import { test } from "node:test";
import { start } from "elasticcode/testing";
import { Cart, approved, charge, checkout } from "./src/shop.js";

test("declarations call the test's node, and a fake gets checked input", async (t) => {
  const node = await start({ fakes: { "pay.charge": ({ cents, currency }) => `fake ${cents} ${currency}` } });
  t.after(node.stop);
  await Cart.get("ada").add.run({ sku: "tea", cents: 5 });
  const order = await checkout.enqueue({ customer: "ada" });
  await order.answer(approved, { by: "bob" });
  assert.equal(await order.result(), "fake 5 EUR by bob");
  await assert.rejects(charge.run({ customer: "ada" } as never), { type: "bad_value" });
});

test("a misspelt fake is refused", () => assert.rejects(start({ fakes: { "pay.chrage": () => "" } }), /cannot fake pay\.chrage/));
