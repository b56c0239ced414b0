import assert from "node:assert/strict";
import { test } from "node:test";
import type { ListCallsRequest } from "../src/api/messages.js";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const { network, visitor } = setUp();

test("every waiting approval can be reached", async () => {
  const { id = "" } = await network.call("Tasks/Submit", { workflow: '{"map": {"pipeline": [{"event": "ok"}]}, "concurrency": 25}', data: JSON.stringify([...Array(25).keys()]) });
  await Promise.all(Array.from({ length: 104 }, () => network.call("Tasks/Submit", { workflow: '{"event": "ok"}' })));
  await until("105 workflows wait", async () => (await network.call("Tasks/ListCalls", { awaiting: true })).total === "105");
  const page = await visitor.visit(`${network.url}/ui/`);
  await page.getByRole("link", { name: "and 102 more workflows awaiting approval" }).click();
  const inbox = new Set<string>();
  for (const total of [20, 40, 60, 80, 100, 105]) {
    await until(`the inbox has shown ${total} workflows`, async () => {
      for (const short of await page.locator("td a.id").allTextContents()) inbox.add(short);
      return inbox.size === total;
    });
    if (total < 105) await page.getByRole("button", { name: "Next" }).click();
  }
  await page.goto(`${network.url}/ui/workflows?state=awaiting`);
  await page.getByRole("button", { name: "Show older" }).click();
  await until("all are listed", async () => (await page.locator("table.calls tbody tr").count()) === 105);
  await page.goto(`${network.url}/ui/calls/${id}`);
  await page.getByRole("button", { name: "Show more (20 hidden)" }).click();
  await until("all can be answered", async () => (await page.getByRole("row").getByRole("button", { name: "Review…" }).count()) === 25);
  await visitor.done(page);
});

test("a list of objects has all its pages", async () => {
  const page = await visitor.visitWithoutWorker();
  await page.route("**/flow.v1.Objects/List", (route) => route.continue({ postData: { ...route.request().postDataJSON(), rows: 1 } }));
  await page.goto(`${network.url}/ui/queues`);
  for (const name of ["news", "orders", "parcels"]) await page.getByRole("heading", { name }).waitFor();
  await visitor.done(page);
});

test("a large workflow's page does not reload its calls on every poll", async () => {
  const workflow = JSON.stringify({ pipeline: [{ map: "office.report" }, { event: "done" }] });
  const { id = "" } = await network.call("Tasks/Submit", { workflow, data: JSON.stringify([...Array(150).keys()]) });
  await until("the map has finished", async () => !!(await network.call("Tasks/GetCall", { id })).awaits?.length);
  const page = await visitor.visitWithoutWorker();
  const lists: ListCallsRequest[] = [];
  page.on("request", (request) => request.url().endsWith("Tasks/ListCalls") && request.postDataJSON().tracking && lists.push(request.postDataJSON()));
  await page.goto(`${network.url}/ui/calls/${id}`);
  await page.getByRole("row", { name: /For each office.report .*150 finished/ }).waitFor();
  await until("the page has polled three times", async () => lists.filter((list) => list.unfinished).length >= 3 && lists.some(({ rows = 0 }) => rows > 100));
  assert.deepEqual(lists.filter((list) => !list.noTotal), []);
  assert.equal(lists.filter(({ rows = 0 }) => rows > 100).length, 1);
  await visitor.done(page);
});
