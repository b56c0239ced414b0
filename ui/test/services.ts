// These loopback servers imitate the services that a workflow uses.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHTTPServer } from "node:http";
import { createServer, type AddressInfo, type Server } from "node:net";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return (server.address() as AddressInfo).port;
}

export const client = { id: "flow", secret: "a-secret-for-the-test" };

/** startAPI serves rows at /v1/orders, two on each page, to a client that has an OAuth 2 token from /token. */
export async function startAPI(rows: object[]) {
  const tokens: string[] = [];
  /** The URL and the X-Team header of each authorized request. */
  const requests: string[] = [];
  const server = createHTTPServer(async (request, response) => {
    const send = (status: number, body: object) => response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
    const { pathname, searchParams } = new URL(request.url ?? "", "http://127.0.0.1");
    const { authorization } = request.headers;
    if (pathname === "/token") {
      const grant = new URLSearchParams(await text(request)).get("grant_type");
      if (grant !== "client_credentials" || authorization !== `Basic ${btoa(`${client.id}:${client.secret}`)}`) return send(401, { error: "invalid_client" });
      tokens.push(`token-number-${tokens.length + 1}`);
      return send(200, { access_token: tokens.at(-1), token_type: "Bearer", expires_in: 86_400 });
    }
    if (!tokens.some((token) => authorization === `Bearer ${token}`)) return send(401, { error: "invalid_token" });
    if (pathname !== "/v1/orders") return send(404, {});
    requests.push(`${request.url} ${request.headers["x-team"]}`);
    const from = Number(searchParams.get("after"));
    return send(200, { orders: rows.slice(from, from + 2), ...(from + 2 < rows.length && { next: `${from + 2}` }) });
  });
  return { url: `http://127.0.0.1:${await listen(server)}`, requests };
}

export interface Mail {
  recipients: string[];
  /** The headers and the body, as they were sent. */
  data: string;
}

/** startMailServer accepts every email over SMTP, without TLS or a login. */
export async function startMailServer() {
  const inbox: Mail[] = [];
  const server = createServer((socket) => {
    const reply = (line: string) => socket.write(`${line}\r\n`);
    let mail: Mail = { recipients: [], data: "" };
    let inData = false;
    reply("220 localhost");
    createInterface({ input: socket, crlfDelay: Infinity }).on("error", () => socket.destroy()).on("line", (line) => {
      if (inData && line !== ".") return void (mail.data += `${line.replace(/^\./, "")}\r\n`);
      if (inData) (inbox.push(mail), (mail = { recipients: [], data: "" }));
      inData = line === "DATA";
      mail.recipients.push(...(/^RCPT TO:<(.*?)>/.exec(line)?.slice(1) ?? []));
      reply(inData ? "354 continue" : line === "QUIT" ? "221 bye" : "250 ok");
    });
  });
  return { port: await listen(server), inbox };
}

/** partsOf returns the file name, if any, and the decoded content of each part of a multipart email. */
export function partsOf({ data }: Mail): [filename: string | undefined, content: string][] {
  const boundary = /boundary="?([^"\r]+)/.exec(data)?.[1] ?? assert.fail(`the email has only one part:\n${data}`);
  return data.split(`\r\n--${boundary}`).slice(1, -1).map((part) => {
    const [, headers = "", body = ""] = /^([^]*?)\r\n\r\n([^]*)$/.exec(part) ?? [];
    const content = /encoding: base64/i.test(headers) ? Buffer.from(body, "base64").toString() : decodeURIComponent(body.replaceAll("=\r\n", "").replaceAll("%", "%25").replaceAll("=", "%"));
    return [/filename="?([^"\r;]+)/.exec(headers)?.[1], content];
  });
}
