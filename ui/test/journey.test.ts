import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { Network } from "./network.js";
import { visitor } from "./setup.js";

/** User operates the page with one input device. */
interface User {
  press: (target: Locator) => Promise<void>;
  /** type replaces the text of a field. */
  type: (field: Locator, text: string) => Promise<void>;
  choose: (list: Locator, option: string) => Promise<void>;
}

const replaceText = async (page: Page, text: string) => (await page.keyboard.press("Control+a"), await page.keyboard.insertText(text));

const mouse = (page: Page): User => ({
  press: (target) => target.click(),
  type: async (field, text) => (await field.click(), await replaceText(page, text)),
  choose: async (list, option) => void (await list.selectOption(option)),
});

/** keyboard reaches each target with Tab or Shift+Tab, and never sets the focus directly. */
function keyboard(page: Page): User {
  const tabTo = async (target: Locator) => {
    // Finding the target costs more than a key press, so it is found again only if it was replaced or disabled.
    const find = async () => (await target.and(page.locator(":not(:disabled)")).elementHandle()) ?? assert.fail();
    let handle = await find();
    for (let presses = 0; presses < 200; presses++) {
      const key = await handle.evaluate((element) => {
        if (!element.isConnected || element.matches(":disabled")) return "stale";
        if (element.matches(":focus")) return "";
        const root = element.getRootNode();
        const place = root instanceof ShadowRoot ? root.host : element; // nodes in different trees have an arbitrary order
        return document.activeElement && place.compareDocumentPosition(document.activeElement) & Node.DOCUMENT_POSITION_FOLLOWING ? "Shift+Tab" : "Tab";
      });
      if (!key) return;
      if (key === "stale") handle = await find();
      else await page.keyboard.press(key);
    }
    assert.fail(`Tab does not reach ${target}`);
  };
  return {
    press: async (target) => (await tabTo(target), await page.keyboard.press("Enter")),
    type: async (field, text) => (await tabTo(field), await replaceText(page, text)),
    choose: async (list, option) => (await tabTo(list), await page.keyboard.type(option.slice(0, 1))), // one letter, because typing ahead has a time limit
  };
}

const code = `import time

def charge(amount: int):
    time.sleep(amount / 1000)
    return {"receipt": f"rc_{amount}"}
`;

for (const device of [mouse, keyboard]) {
  test(`a workflow is built, run and approved on an empty node, by ${device.name}`, async (t) => {
    const requests: unknown[] = [];
    const ledger = createServer((request, response) => void text(request).then((body) => (requests.push([request.method, request.url, request.headers.authorization, JSON.parse(body)]), response.end())));
    const network = new Network("4");
    t.after(() => (ledger.close(), visitor.closePages().finally(() => network.remove())));
    await Promise.all([once(ledger.listen(0, "127.0.0.1"), "listening"), network.start()]);
    const page = await visitor.visit(`${network.url}/ui/`);
    const { press, type, choose } = device(page);
    const dialog = page.getByRole("dialog");
    const button = (name: string | RegExp, within: Page | Locator = page) => within.getByRole("button", { name, exact: true });
    const field = (name: string) => page.getByLabel(name, { exact: true });
    const create = async (name: string) => (await press(button("New")), await press(page.locator(".topbar").getByRole("link", { name, exact: true })));

    await press(page.getByRole("link", { name: "Write a function" }));
    await type(page.getByLabel("Module name"), "payments");
    await type(page.getByLabel("Source code"), code);
    await press(button("Save and deploy"));
    await page.getByRole("heading", { name: "Edit payments" }).waitFor();
    await field("Source code").and(page.locator(":focus")).waitFor(); // the editor takes the focus when it has loaded

    await create("Connection");
    await type(field("Name"), "ledger");
    await type(field("Base URL"), `http://127.0.0.1:${(ledger.address() as AddressInfo).port}/v1`);
    await type(page.getByLabel("Bearer token"), "a token for the test");
    await press(button("Add connection", dialog));
    await dialog.waitFor({ state: "detached" });

    await create("Workflow");
    const add = async (place: string, step: string | RegExp, title: string) => {
      await press(button(`Add step at the end of ${place}`));
      await press(button(step, dialog));
      await page.getByRole("complementary").getByRole("heading", { name: title, exact: true }).waitFor();
    };
    const compute = async (name: string, expression: string) => {
      await press(button("Expression", page.getByRole("group", { name: `Source of ${name}` })));
      await type(field(name), expression);
    };
    await add("the workflow", "For each", "results");
    await press(button("Expression"));
    await type(field("Items"), "input.amounts");
    await add("results", "payments.charge", "charge");
    await add("the workflow", "Switch", "Switch");
    await type(field("Condition 1"), "size(steps.results) > 2");
    await add("branch 1 of Switch", "Approval", "Approval");
    await type(field("Title"), "Release payout");
    await add("the workflow", /^HTTP request/, "request");
    await choose(field("Method"), "POST");
    await compute("Path", '"/payouts/" + input.day');
    await compute("Body", "steps.results.map(c, c.receipt)");
    await press(button("Review and save…"));
    await type(field("Name"), "payout");
    await press(button("Save"));

    await press(button("Run…"));
    await type(dialog.getByLabel("Input"), '{"day": "monday", "amounts": [1, 2, 700, 3]}');
    await press(button("Run", dialog));
    await press(page.getByRole("link", { name: "Open run" }));
    await page.waitForURL(/\/calls\//);
    await press(button("Review…", page.getByRole("status", { name: "Current status" })));
    await dialog.getByRole("heading", { name: "Release payout" }).waitFor();
    assert.deepEqual(requests, []);
    await press(button("Approve"));
    await page.getByRole("row", { name: /^workflow payout finished/ }).waitFor();
    assert.deepEqual(requests, [["POST", "/v1/payouts/monday", "Bearer a token for the test", ["rc_1", "rc_2", "rc_700", "rc_3"]]]);

    await press(button(/^item \d$/).first());
    await page.getByRole("region", { name: "Selected step" }).getByText((await network.slowest("payments.charge")).result?.match(/rc_\d+/)?.[0] ?? assert.fail()).waitFor();
    await visitor.done(page, /status of 40[04]/); // unfinished drafts are invalid, and saving first looks the name up
  });
}
