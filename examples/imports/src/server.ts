import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { serve } from "@hono/node-server";
import { NotFound, scopedToken } from "elasticcode";
import { Hono } from "hono";
import { PriceList, Upload, importPrices } from "./tasks.js";

const flowUrl = process.env.PUBLIC_FLOW_URL ?? "http://127.0.0.1:7460"; // as the browser reaches it
const page = readFileSync(new URL("../web/index.html", import.meta.url), "utf8");
const client = readFileSync(new URL(import.meta.resolve("elasticcode/browser")), "utf8");

const app = new Hono();
app.get("/", (c) => c.html(page));
app.get("/browser.mjs", (c) => c.body(client, 200, { "Content-Type": "text/javascript" }));

// The list's random ID is also the call's idempotency key. Only the page that knows it can reach the import.
app.post("/imports", async (c) => {
  const upload = Upload.safeParse({ list: randomUUID(), products: (await c.req.text()).split("\n").filter(Boolean) });
  if (!upload.success) return c.text("Enter 1 to 5,000 products, of up to 100 characters each.", 400);
  await importPrices.options({ key: upload.data.list }).enqueue(upload.data);
  return c.json({ list: upload.data.list, flowUrl });
});
app.post("/imports/:list/token", async (c) => c.text(await scopedToken(await importPrices.find(c.req.param("list")))));
app.post("/imports/:list/cancel", async (c) => c.text(await (await importPrices.find(c.req.param("list"))).cancel()));
app.get("/imports/:list/size", async (c) => c.json(await PriceList.get(c.req.param("list")).size.run()));

app.onError((error, c) => {
  if (error instanceof NotFound) return c.notFound();
  console.error(error);
  return c.text("The server could not reach Flow.", 502);
});

serve({ fetch: app.fetch, hostname: "127.0.0.1", port: Number(process.env.PORT ?? 8000) }, ({ port }) => console.log(`Open http://127.0.0.1:${port}`));
