import assert from "node:assert/strict";
import { test } from "node:test";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const shop = (price: string) => `from elasticcode import Socket, durable, event

def reserve(n): pass
def release(n): pass
def price(n): return ${price}

@durable
async def order(n):
    await Socket(reserve).submit(n)
    try:
        cents = await Socket(price).submit(n)
    except Exception:
        await Socket(release).submit(n)
        raise
    await event("approved", question=cents)
    await event("paid")
    return cents
`;

const { network, visitor } = setUp(async (network) => {
  await network.start();
  network.commit({ shop: shop("1 // n") });
  network.cli("spawn", "-g", network.repo, "-m", "shop");
});

test("the orders of a bad release are previewed and repaired once", async () => {
  const submit = async (n: number) => (await network.call("Tasks/Submit", { socket: "shop.order", id: `order-${n}`, data: `[${n}]` })).id ?? "";
  const get = (id: string) => network.call("Tasks/GetCall", { id });
  const [failed, open] = [await submit(0), await submit(1)];
  await until("the orders have their prices", async () => (await get(failed)).state === "failed" && !!(await get(open)).awaits?.length);
  await network.call("Workflows/Answer", { id: open, event: "approved" });
  await until("the order has read its approval", async () => (await get(open)).awaits?.[0]?.event === "paid");
  const bad = (await get(open)).commit ?? "";
  network.commit({ shop: shop("100") });
  network.cli("spawn", "-g", network.repo, "-m", "shop");

  const page = await visitor.visit(`${network.url}/ui/functions?name=shop.order`);
  await page.getByRole("button", { name: "Repair…" }).click();
  await page.getByLabel("Step or socket with the bug").fill("shop.price");
  await page.getByLabel("Release label").fill(bad.slice(0, 7));
  const preview = page.getByRole("button", { name: "Preview" });
  await preview.click();
  await page.getByText("1 call skipped after a compensation").waitFor();
  await page.getByRole("button", { name: "Repeat from shop.reserve" }).click();
  await preview.click();
  await page.getByText("5 child calls would run again").waitFor();
  await page.getByText("The answers to approved would be reused, unless their question changes").waitFor();
  assert.equal(await submit(0), failed);
  await page.getByRole("button", { name: "Repair 2 calls" }).click();
  await page.getByText("1 call rewound").waitFor();
  await page.getByText("1 call rerun").waitFor();
  await preview.click();
  await page.getByText("1 call already rerun").waitFor();
  assert.ok(await page.getByRole("button", { name: "Repair", exact: true }).isDisabled());

  for (const n of [0, 1]) {
    const id = await submit(n);
    await until(`order ${n} needs an approval of its new price`, async () => (await get(id)).awaits?.[0]?.event === "approved");
    await network.call("Workflows/Answer", { id, event: "approved" });
    await network.call("Workflows/Answer", { id, event: "paid" });
    await until(`order ${n} has the right price`, async () => (await get(id)).result === "100");
  }
  await visitor.done(page);
});
