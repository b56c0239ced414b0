import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { Network, until } from "./network.js";
import { setUp } from "./setup.js";

const { network: filled, visitor } = setUp();

/** draw opens the editor on an empty network whose repository has the module shop. */
async function draw(network: Network): Promise<Page> {
  await network.start();
  network.commit();
  const page = await visitor.visit(`${network.url}/ui/flows?mode=edit`);
  await page.setViewportSize({ width: 1500, height: 950 });
  await page.getByText("No changes yet").waitFor();
  return page;
}

/** billed waits for the bill that joins an order's price and stock. */
const billed = (page: Page) => page.getByRole("row", { name: /shop.bill .*\{"right":true,"total":9.5\}/ }).waitFor();

test("a diamond is built with the mouse, run, shown as YAML and reverted", async () => {
  const network = new Network();
  try {
    const page = await draw(network);
    await page.getByLabel("Repository").fill(network.repo);
    await page.getByLabel("Module").fill("shop");
    await page.getByRole("button", { name: "List functions" }).click();
    const places = { order: [150, 300], price: [480, 150], stock: [480, 450], bill: [800, 300] } as const;
    for (const [name, [x, y]] of Object.entries(places)) {
      await page.locator(".piece", { hasText: name }).dragTo(page.locator(".canvas"), { targetPosition: { x, y } });
      await page.locator(".box", { hasText: `shop.${name}` }).waitFor();
      await page.getByRole("button", { name: "Close" }).click();
    }
    const end = (socket: string, handle: string) => page.locator(`.react-flow__node[data-id="shop.${socket}"] .react-flow__handle[data-handleid="${handle}"]`);
    const plugs = page.locator(".react-flow__edge");
    const plug = async (from: string, to: string, argument: string) => {
      const before = await plugs.count();
      await end(to, argument).hover({ trial: true }); // wait until the graph stops moving
      await end(from, "RESULT").hover();
      const b = await end(to, argument).boundingBox();
      assert.ok(b);
      await page.mouse.down();
      await page.mouse.move(b.x + b.width / 2, b.y + b.height / 2, { steps: 8 });
      await page.mouse.up();
      await plugs.nth(before).waitFor({ state: "attached" });
    };
    await plug("order", "price", "number");
    await plug("order", "stock", "number");
    await plug("price", "bill", "price");
    await plug("stock", "bill", "stock");
    await page.getByText("9 changes").waitFor();
    await page.reload(); // the draft survives a reload
    await page.getByText("9 changes").waitFor();
    await page.getByRole("button", { name: "Review and apply…" }).click();
    await page.getByRole("button", { name: "Apply 10 changes" }).click(); // includes the implicit queue
    await page.getByText("Applied.").waitFor();
    await until("the boxes stay where they were dropped", async () => (await network.call("Objects/Topology", { view: "all" })).sockets?.every((socket) => socket.place) ?? false);
    await page.getByRole("button", { name: "Graph" }).click();
    await page.locator(".box", { hasText: "shop.order" }).click();
    await page.getByRole("button", { name: "Run…", exact: true }).click();
    await page.getByRole("button", { name: "JSON" }).click();
    await page.getByLabel(/^Arguments/).fill("[9007199254740993]");
    await page.getByRole("button", { name: "Run", exact: true }).click();
    await page.getByRole("tab", { name: "Provenance" }).click();
    await billed(page);
    await page.goto(`${network.url}/ui/flows?mode=edit`);

    await page.getByRole("button", { name: "YAML…" }).click();
    const yaml = page.locator("dialog textarea");
    await until("the text is there", async () => (await yaml.inputValue()).includes("{from: shop.price, to: shop.bill, argument: price}"));
    await yaml.fill((await yaml.inputValue()).replace("module: shop", "module: shop\n    concurrency: 2"));
    await page.getByRole("button", { name: "Review changes" }).click();
    await page.getByText("concurrency 1 → 2").waitFor();
    await page.getByRole("button", { name: "Back", exact: true }).click();

    await page.getByRole("button", { name: "Revert…" }).click();
    await page.getByRole("button", { name: "Apply 10 changes" }).click();
    await until("the network is empty again", async () => !(await network.call("Objects/List", { kind: "KIND_SOCKET" })).objects);
    await visitor.done(page);
  } finally {
    await network.remove();
  }
});

test("a diamond is built with the keyboard and run", async () => {
  const network = new Network();
  try {
    const page = await draw(network);
    const press = (...keys: string[]) => keys.reduce((before, key) => before.then(() => page.keyboard.press(key)), Promise.resolve());
    /** tab presses Tab until the focused element has the given name, like a screen reader user. */
    const tab = (name: RegExp, back = false) =>
      until(`Tab leads to ${name}`, async () => {
        await press(back ? "Shift+Tab" : "Tab");
        const at = await page.evaluate(() => {
          const e = document.activeElement as HTMLElement | null;
          if (e === document.body) return ""; // between the last and the first element
          return `${e?.getAttribute("aria-label") ?? ""} ${(e as HTMLInputElement | null)?.labels?.[0]?.textContent ?? ""} ${e?.textContent ?? ""}`;
        });
        return name.test(at);
      }, 60_000, 0);
    await page.getByLabel("Repository").waitFor();
    await tab(/^ ?Repository/);
    await page.keyboard.type(network.repo);
    await tab(/Module/);
    await page.keyboard.type("shop");
    await press("Enter");
    await page.locator(".piece").first().waitFor();
    for (const name of ["order", "price", "stock", "bill"]) {
      await tab(new RegExp(`⠿ ${name}$`), true);
      await press("Enter");
      await page.getByRole("heading", { name: `shop.${name}` }).and(page.locator(":focus")).waitFor();
    }
    const lead = async (from: string, ...ends: string[]) => {
      await tab(new RegExp(`^socket shop.${from}, new`), true);
      await press("Enter");
      await page.getByRole("heading", { name: `shop.${from}` }).waitFor();
      for (const end of ends) {
        await tab(new RegExp(`^Connect output of shop.${from} to`));
        const chosen = page.getByLabel(`Connect output of shop.${from} to`).locator("option:checked");
        await press("Home");
        await until(`${end} is selected`, async () => (await chosen.textContent()) === end || (await press("ArrowDown"), false));
        await tab(/Add plug/);
        await press("Enter");
      }
    };
    await lead("order", "shop.price: number");
    await lead("order", "shop.stock: number");
    await lead("price", "shop.bill: price");
    await lead("stock", "shop.bill: stock");
    await page.getByText("9 changes").waitFor();
    await tab(/Review and apply/, true);
    await press("Enter");
    await page.getByRole("button", { name: "Apply 10 changes" }).waitFor();
    await tab(/Apply 10 changes/);
    await press("Enter");
    await page.getByText("Applied.").waitFor();
    await tab(/Graph/, true);
    await press("Enter");
    await page.getByLabel(/^socket shop.order, 0 wait/).waitFor();
    for (const name of [/^socket shop.order/, /Run…/]) {
      await tab(name);
      await press("Enter");
    }
    await page.getByRole("dialog").getByLabel("number").and(page.locator(":focus")).waitFor();
    await press("7", "Control+Enter");
    await page.getByRole("tab", { name: "Provenance" }).waitFor();
    await tab(/Provenance/);
    await press("Enter");
    await billed(page);
    await visitor.done(page);
  } finally {
    await network.remove();
  }
});

test("a moved box keeps its position for all users until auto-layout", async () => {
  const [mine, theirs] = await Promise.all([visitor.visit(`${filled.url}/ui/flows`), visitor.visit(`${filled.url}/ui/flows`)]);
  const at = (page: Page, name: string) => page.locator(`.react-flow__node[data-id="${name}"]`).evaluate((box) => box.style.transform);
  const [before, neighbour] = [await at(mine, "shop.order"), await at(mine, "shop.price")];
  await mine.locator(".box", { hasText: "shop.order" }).hover();
  await mine.mouse.down();
  await mine.mouse.move(200, 180, { steps: 4 });
  await mine.mouse.up();
  await until("another browser has it there", async () => (await at(theirs, "shop.order")) !== before);
  assert.deepEqual([await at(theirs, "shop.order"), await at(theirs, "shop.price")], [await at(mine, "shop.order"), neighbour]);
  await theirs.getByRole("button", { name: "Auto-layout" }).click();
  await until("no place is kept", async () => !(await filled.call("Objects/Topology", { view: "all" })).sockets?.some((socket) => socket.place));
  assert.equal(await at(theirs, "shop.order"), before);
  await Promise.all([visitor.done(mine), visitor.done(theirs)]);
});

test("concurrent edits of a socket show the conflict before applying", async () => {
  const change = async (retries: string) => {
    const page = await visitor.visit(`${filled.url}/ui/flows?mode=edit`);
    await page.locator(".box", { hasText: "shop.price" }).click();
    await page.getByLabel("Retries").fill(retries);
    await page.keyboard.press("Enter");
    return page;
  };
  const [first, second] = await Promise.all([change("3"), change("5")]);
  await first.getByRole("button", { name: "Review and apply…" }).click();
  await first.getByRole("button", { name: "Apply 1 change" }).click();
  await first.getByText("Applied.").waitFor();
  await second.getByRole("button", { name: "Review and apply…" }).click();
  await second.locator(".conflict", { hasText: "retries 3 → 5" }).waitFor();
  await second.getByRole("button", { name: "Overwrite" }).click();
  await second.getByText("Applied.").waitFor();
  assert.equal((await filled.call("Objects/Get", { kind: "KIND_SOCKET", name: "shop.price" })).object?.socket?.retries, 5);
  await Promise.all([visitor.done(first), visitor.done(second)]);
});

test("a new socket avoids names outside the view, and removing a socket removes its plugs", async () => {
  await filled.call("Compose/Apply", { text: JSON.stringify({ sockets: [{ name: "depot.parcel-2", processor: "depot", function: "parcel" }] }) });
  const page = await visitor.visit(`${filled.url}/ui/flows?mode=edit&flow=office.stamp`);
  await page.locator(".box", { hasText: "office.stamp" }).click();
  await page.getByRole("button", { name: "Remove" }).click();
  await page.getByText("3 changes").waitFor();
  await page.getByRole("button", { name: "parcel", exact: true }).click();
  await page.locator(".box.new", { hasText: "depot.parcel-3" }).waitFor();
  await visitor.done(page);
});

test("a flowcli export survives an import into a new node unchanged", async (t) => {
  const network = new Network();
  t.after(() => network.remove());
  const exported = filled.cli("compose", "export");
  const page = await draw(network);
  await page.getByRole("button", { name: "YAML…" }).click();
  await page.getByLabel("Open a file…").setInputFiles({ name: "flow.yaml", mimeType: "text/yaml", buffer: Buffer.from(exported) });
  await page.getByRole("button", { name: "Review changes" }).click();
  await page.getByRole("button", { name: /^Apply \d+ changes/ }).click();
  await page.getByText("Applied.").waitFor();
  assert.equal(network.cli("compose", "export"), exported);
  await visitor.done(page);
});
