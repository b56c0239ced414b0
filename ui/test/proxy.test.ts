import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { binaries, freePort, Network, until } from "./network.js";
import { Visitor } from "./visitor.js";

const missing = ["nginx", "openssl"].find((name) => spawnSync("which", [name]).status !== 0);
if (missing) console.log(`proxy.test: SKIPPED, ${missing} is not installed`);

describe("behind nginx", { skip: missing && `${missing} is not installed` }, () => {
  const network = new Network();
  const file = (name: string) => join(network.folder, name);
  const urls: Record<string, string> = {};
  const visitor = new Visitor(["--ignore-certificate-errors", "--host-resolver-rules=MAP flow.test 127.0.0.1"]);
  let nginx: ChildProcess;
  let token = "";

  /** fromGuide returns the guide's server block, with this test's port, certificate and node. */
  function fromGuide(port: number): string {
    const [, server = ""] = /```nginx\n(.*?)```/s.exec(readFileSync("../docs/operations/proxy.md", "utf8")) ?? [];
    return server.replace("listen 443", `listen 127.0.0.1:${port}`).replaceAll("/etc/nginx/", `${network.folder}/`).replace("http://127.0.0.1:7460", network.url);
  }

  before(async () => {
    await network.start();
    await network.fill();
    await network.stop();
    await network.start("--host", "flow.test");
    token = execFileSync(join(binaries, "node"), ["token", "--data", file("data"), "--api", network.url], { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trim();
    execFileSync("openssl", ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", file("flow.key"), "-out", file("flow.crt"),
      "-days", "2", "-subj", "/CN=proxy", "-addext", "subjectAltName=IP:127.0.0.1"], { stdio: "ignore" });
    const [port, guidePort] = [await freePort(), await freePort()];
    const plain = (listen: string, path: string) => `server { listen 127.0.0.1:${listen}; location ${path} { proxy_pass ${network.url}/; } }`;
    Object.assign(urls, {
      "without TLS, below a prefix": `http://127.0.0.1:${port}/a/b`,
      "with TLS": `https://127.0.0.1:${port + 1}`,
      "with HTTP/2, below a prefix": `https://127.0.0.1:${port + 2}/flow`,
      "as in the guide": `https://127.0.0.1:${guidePort}/flow`,
    });
    writeFileSync(file("nginx.conf"), `daemon off; master_process off; pid ${file("nginx.pid")}; error_log stderr; events {}
      http {
        access_log off; ssl_certificate ${file("flow.crt")}; ssl_certificate_key ${file("flow.key")};
        ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${file(kind)};`).join(" ")}
        ${plain(`${port}`, "/a/b/")} ${plain(`${port + 1} ssl`, "/")} ${plain(`${port + 2} ssl http2`, "/flow/")}
        ${fromGuide(guidePort)}
      }`);
    nginx = spawn("nginx", ["-e", "stderr", "-c", file("nginx.conf")], { stdio: ["ignore", "ignore", "inherit"] });
    await until("nginx forwards requests", async () => (await fetch(`http://127.0.0.1:${port}/a/b/healthz`)).ok);
  });

  // Without a master, nginx can miss a SIGTERM.
  after(() => Promise.all([visitor.close(), nginx?.kill("SIGKILL") && once(nginx, "exit")]).then(() => network.remove()));

  test("nginx does not buffer a stream", async () => {
    const request = Buffer.from('{"name": "shop.say"}');
    const response = await fetch(`${urls["without TLS, below a prefix"]}/flow.v1.Tasks/Listen`, {
      method: "POST", headers: { "Content-Type": "application/connect+json", Authorization: `Bearer ${token}` },
      body: Buffer.concat([Buffer.from([0, 0, 0, 0, request.length]), request]), signal: AbortSignal.timeout(50_000),
    });
    let text = "";
    for await (const chunk of response.body ?? []) if ((text += Buffer.from(chunk)).includes("listening")) break;
    assert.match(text, /listening/);
  });

  for (const name of ["without TLS, below a prefix", "with TLS", "with HTTP/2, below a prefix", "as in the guide"]) {
    const flowcli = (input: string, ...args: string[]) =>
      execFileSync(join(binaries, "flowcli"), ["--api", urls[name] ?? "", ...args], {
        input, encoding: "utf8", maxBuffer: 4 << 20, stdio: "pipe", timeout: 120_000, env: { ...process.env, FLOW_TOKEN: token, SSL_CERT_FILE: file("flow.crt") },
      });

    test(`flowcli works ${name}`, () => {
      assert.equal(flowcli("", "run", "office.report", "day=7"), "7\n");
      assert.equal(flowcli("1\n2\n3\n", "run", "office.report", "--json-lines"), "1\n2\n3\n");
      const large = `"${"x".repeat(name === "as in the guide" ? 2 << 20 : 100 << 10)}"\n`;
      assert.ok(flowcli(large, "run", "office.report", "--json-lines") === large);
    });

    test(`the web UI works ${name}`, async () => {
      const url = (urls[name] ?? "").replace("127.0.0.1", "flow.test"); // a name, so that a page without TLS is not a secure context
      const page = await visitor.visit(`${url}/`);
      assert.equal(page.url(), `${url}/ui/`);
      await page.getByText("With a token").click();
      await page.getByLabel("Token").fill(token);
      await page.getByRole("button", { name: "Use token" }).click();
      await page.locator(".who summary").waitFor();
      await page.goto(`${url}/ui/flows?at=shop.say`);
      await page.locator(".react-flow__node").first().waitFor(); // the layout runs in its own worker
      await page.getByRole("button", { name: "Run…", exact: true }).click();
      await page.getByRole("button", { name: "JSON" }).click();
      await page.getByLabel("Arguments, as JSON").fill('["through the proxy"]');
      const [sent] = await Promise.all([page.waitForResponse("**/flow.v1.Tasks/Submit"), page.getByRole("button", { name: "Run", exact: true }).click()]);
      await page.goto(`${url}/ui/calls/${((await sent.json()) as { id: string }).id}?tab=log`);
      await page.locator("main pre").getByText("through the proxy").waitFor();
      await page.getByRole("button", { name: "All pages" }).click();
      await page.getByRole("navigation", { name: "Views" }).getByRole("link", { name: "Queues" }).click();
      assert.equal(page.url(), `${url}/ui/queues`);
      // The headless shell requests no icon, so check its address.
      assert.equal(await page.locator("link[rel=icon]").evaluate((link: HTMLLinkElement) => new URL(".", link.href).href), `${url}/ui/assets/`);
      await visitor.done(page, /401/);
    });
  }
});
