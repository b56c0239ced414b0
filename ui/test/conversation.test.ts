import assert from "node:assert/strict";
import { test } from "node:test";
import { Transcript } from "../src/conversation/transcript.js";
import { until } from "./network.js";
import { setUp } from "./setup.js";

const html = "<img src=x onerror=alert(1)><b>bold</b>";

/** The agent emits what the adapters emit. Each event "next" lets it continue. */
const agent = `from elasticcode import RemoteError, Socket, durable, event, this_call

def refund(order):
    return this_call().id

def _emit(kind, **members):
    this_call().emit({"type": kind, **members})

def _say(role, *parts, step=None, tokens=None):
    _emit("ai.message", role=role, step=step, parts=parts, model=tokens and "scripted-1", usage=tokens and {"input_tokens": tokens[0], "output_tokens": tokens[1]})

@durable
async def chat():
    _say("user", {"type": "text", "text": "Please refund orders 7 and 8."})
    _emit("ai.delta", step="one", attempt=1, text="I will ref")
    await event("next", reply=str)
    _emit("ai.delta", step="one", attempt=2, text="Both orders ")
    _emit("ai.delta", step="one", attempt=2, text="qualify.")
    await event("next", reply=str)
    calls = [{"type": "tool_call", "id": str(order), "name": "refund", "arguments": '{"order": %d}' % order} for order in (7, 8)]
    _say("assistant", {"type": "thinking", "text": "Both are recent."}, {"type": "text", "text": "Both orders qualify."}, *calls, step="one", tokens=(1200, 30))
    for order in (7, 8):
        result = {"type": "tool_result", "id": str(order), "name": "refund"}
        try:
            await event(f"approve:{order}", question={"tool": "refund", "arguments": {"order": order}})
        except RemoteError:
            _say("tool", {**result, "text": "The call was rejected.", "error": True})
        else:
            _say("tool", {**result, "text": "Refunded 9.50 EUR."}, step=await Socket("support.refund").submit(order))
    _say("assistant", {"type": "text", "text": "Order 7 is refunded. ${html}"}, tokens=(300, 12))
    await event("message", reply=str)

@durable
async def report():
    this_call().emit({"characters": 5})
    return await event("publish", question={"title": "Quarterly report"})
`;

const { network, visitor } = setUp(async (network) => {
  await network.start();
  network.commit({ support: agent });
  network.cli("spawn", "-g", network.repo, "-m", "support", "--call-cpus", "0.01");
});

const waitsFor = (id: string, event: string) => until(`the call waits for ${event}`, async () => !!(await network.call("Tasks/GetCall", { id })).awaits?.some((one) => one.event === event));

test("the Conversation tab streams, approves and rejects tools, and shows HTML as text", async () => {
  const { id = "" } = await network.call("Tasks/Submit", { socket: "support.chat", data: "[]" });
  const page = await visitor.visit(`${network.url}/ui/calls/${id}`);
  await page.getByRole("tab", { name: "Conversation" }).click();
  await page.getByText("I will ref").waitFor();
  await network.call("Workflows/Answer", { id, event: "next" });
  await page.getByText("Both orders qualify.").waitFor();
  assert.equal(await page.getByText("I will ref").count(), 0);

  await network.call("Workflows/Answer", { id, event: "next" });
  const tools = page.getByRole("group", { name: "Tool call refund" });
  await page.getByRole("status", { name: "Current status" }).getByText("Waiting for approval: Run the tool refund").waitFor();
  await tools.nth(0).getByRole("button", { name: "Review…" }).click();
  await page.getByRole("group", { name: "Value under review" }).getByText("refund", { exact: true }).waitFor();
  assert.equal(await page.getByLabel("Value to approve with").count(), 0);
  await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).click();
  await tools.nth(0).getByRole("button", { name: "Approve" }).click();
  await tools.nth(0).getByText("Refunded 9.50 EUR.").waitFor();
  await tools.nth(0).getByText(/^[<\d. ]+.?s$/).waitFor();
  await tools.nth(1).getByRole("button", { name: "Reject" }).click();
  await tools.nth(1).getByText("The call was rejected.").waitFor();

  await page.getByText(html).waitFor();
  assert.equal(await page.locator(".conversation img").count(), 0);
  assert.equal(await page.getByText("Both orders qualify.").count(), 1);
  await page.getByRole("list", { name: "Tokens by model" }).getByText("1,500 input and 42 output tokens").waitFor();
  await tools.nth(0).getByRole("link", { name: "Step" }).click();
  await page.getByRole("heading", { name: "support.refund", level: 1 }).waitFor();
  await visitor.done(page);
});

test("Approvals shows a durable function's question, and omits events with a reply", async () => {
  const submit = async (socket: string) => (await network.call("Tasks/Submit", { socket, data: "[]" })).id ?? "";
  const [chat, report] = [await submit("support.chat"), await submit("support.report")];
  await Promise.all([waitsFor(chat, "next"), waitsFor(report, "publish")]);
  const page = await visitor.visit(`${network.url}/ui/approvals`);
  await page.getByRole("row", { name: /publish .*Quarterly report/ }).getByRole("button", { name: "Review…" }).click();
  await page.getByText("1 durable call", { exact: true }).waitFor();
  await page.getByRole("group", { name: "Value under review" }).getByText("Quarterly report").waitFor();
  await page.getByRole("button", { name: "Approve" }).click();
  await page.getByText("Nothing awaits approval").waitFor();

  await page.goto(`${network.url}/ui/calls/${report}`);
  await page.getByRole("tab", { name: "Timeline" }).waitFor();
  assert.equal(await page.getByRole("tab", { name: "Conversation" }).count(), 0);
  await visitor.done(page);
});

test("a transcript tolerates malformed items, and tool calls that reuse an ID", () => {
  const transcript = new Transcript();
  const call = { type: "ai.message", role: "assistant", parts: [{ type: "tool_call", id: "1" }] };
  const result = (text: string) => ({ type: "ai.message", role: "tool", parts: [{ type: "tool_result", id: "1", text }] });
  for (const item of ["ai.", null, { type: "ai.message", parts: 5, usage: "x" }, call, result("a"), call, result("b"), result("stray")]) transcript.add(JSON.stringify(item));
  assert.deepEqual(transcript.messages.map(({ results, parts }) => results?.get("1")?.part.text ?? parts[0]?.text), [undefined, "a", "b", "stray"]);
});
