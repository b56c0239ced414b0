"""Serves OpenAI's Chat Completions and Responses APIs on loopback, with scripted replies."""

from __future__ import annotations

import contextlib
import json
import re
import threading
from collections.abc import Iterator, Sequence
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from scripts import Reply

Json = dict[str, Any]


class ModelServer(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.play(())

    def play(self, replies: Sequence[Reply]) -> None:
        """Starts a script. Its last reply answers all further requests."""
        self.replies = list(replies)
        self.log: list[Json] = []  # requests and effects, in order
        self.streamed: list[bool] = []  # for each request


@contextlib.contextmanager
def serving() -> Iterator[ModelServer]:
    with ModelServer() as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()


class _Handler(BaseHTTPRequestHandler):
    server: ModelServer

    def log_message(self, *_: Any) -> None:
        pass

    def do_POST(self) -> None:
        request, server = json.loads(self.rfile.read(int(self.headers["Content-Length"]))), self.server
        stream, options = bool(request.pop("stream", False)), request.pop("stream_options", {})
        server.log.append({**request, **({"tenant": self.headers["X-Tenant"]} if "X-Tenant" in self.headers else {})})
        if self.path == "/effect":
            return self.send(Reply(), ["{}"])
        server.streamed.append(stream)
        reply = server.replies.pop(0) if len(server.replies) > 1 else server.replies[0]
        if reply.status != 200:
            return self.send(reply, [json.dumps({"error": {"message": reply.text, "type": "scripted", "code": f"code_{reply.status}", "param": None}})])
        whole, events = _completion(reply, options) if self.path.endswith("/completions") else _response(reply)
        if stream:
            return self.send(reply, [*(f"data: {json.dumps(event)}\n\n" for event in events), "data: [DONE]\n\n"], "text/event-stream")
        self.send(reply, re.findall(".{1,20}", json.dumps(whole)))

    def send(self, reply: Reply, chunks: list[str], kind: str = "application/json") -> None:
        self.send_response_only(reply.status)
        length = {} if reply.cut == "quietly" else {"Content-Length": str(sum(map(len, chunks)))}
        for name, value in {"Content-Type": kind, "X-Request-Id": "request-1", **length, **reply.headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write("".join(chunks[: len(chunks) // 2] if reply.cut else chunks).encode())


def _words(text: str) -> list[str]:
    return re.findall(r"\S+\s*", text)


def _completion(reply: Reply, options: Json) -> tuple[Json, list[Json]]:
    """Returns a reply of the Chat Completions API, and its chunks."""
    base = {"id": "completion-1", "created": 1, "model": "scripted"}
    details = {"prompt_tokens_details": {"cached_tokens": 4}, "completion_tokens_details": {"reasoning_tokens": 2}}
    usage = {} if reply.bare else {"usage": {"prompt_tokens": 10, "completion_tokens": 5, "total_tokens": 15, **details}}
    calls = [{"id": id, "type": "function", "function": {"name": name, "arguments": arguments}} for id, name, arguments in reply.calls]
    field = "refusal" if reply.refuses else "content"
    message = {"role": "assistant", field: reply.text or None, **({"tool_calls": calls} if calls else {})}
    deltas: list[Json] = [{"role": "assistant"}]
    if reply.thinking:
        message["reasoning_content"] = reply.thinking
        deltas.append({"reasoning_content": reply.thinking})
    deltas += [{field: word} for word in _words(reply.text)] + [{"tool_calls": [{"index": n, **call}]} for n, call in enumerate(calls)]
    end = {"index": 0, "finish_reason": "tool_calls" if calls else reply.finish}
    chunks = [*({"choices": [{"index": 0, "delta": delta}]} for delta in deltas), {"choices": [{**end, "delta": {}}]}]
    if usage and options.get("include_usage"):
        chunks.append({"choices": [], **usage})
    return {**base, "object": "chat.completion", "choices": [{**end, "message": message}], **usage}, [{**base, "object": "chat.completion.chunk", **chunk} for chunk in chunks]


def _response(reply: Reply) -> tuple[Json, list[Json]]:
    """Returns a reply of the Responses API, and its events."""
    base = {"id": "resp_1", "object": "response", "created_at": 1, "model": "scripted", "parallel_tool_calls": True, "tool_choice": "auto", "tools": []}
    output: list[Json] = []
    events: list[Json] = [{"type": "response.created", "response": {**base, "status": "in_progress", "output": []}}]

    def add(item: Json, empty: Json, *updates: Json) -> None:
        for event in ({"type": "output_item.added", "item": {**item, **empty}}, *updates, {"type": "output_item.done", "item": item}):
            events.append({**event, "type": "response." + event["type"], "output_index": len(output), "item_id": item["id"], "content_index": 0, "summary_index": 0})
        output.append(item)

    if reply.thinking:
        part = {"type": "summary_text", "text": reply.thinking}
        add({"type": "reasoning", "id": "rs_1", "summary": [part], "encrypted_content": "opaque"}, {"summary": []}, {"type": "reasoning_summary_part.added", "part": part})
    if reply.text:
        content: Json = {"type": "refusal", "refusal": reply.text} if reply.refuses else {"type": "output_text", "text": reply.text, "annotations": []}
        deltas = [{"type": f"{content['type']}.delta", "delta": word} for word in _words(reply.text)]
        message = {"type": "message", "id": "msg_1", "role": "assistant", "status": "completed", "content": [content]}
        add(message, {"content": []}, *deltas, {**content, "type": f"{content['type']}.done"})
    for id, name, arguments in reply.calls:
        call = {"type": "function_call", "id": f"fc_{id}", "call_id": id, "name": name, "arguments": arguments}
        add(call, {"arguments": ""}, {"type": "function_call_arguments.delta", "delta": arguments})
    details = {"input_tokens_details": {"cached_tokens": 4, "cache_write_tokens": 0}, "output_tokens_details": {"reasoning_tokens": 2}}
    whole = {**base, "status": "completed", "output": output, **({} if reply.bare else {"usage": {"input_tokens": 10, "output_tokens": 5, "total_tokens": 15, **details}})}
    if reply.finish == "length":
        whole.update(status="incomplete", incomplete_details={"reason": "max_output_tokens"})
    events.append({"type": f"response.{whole['status']}", "response": whole})
    return whole, [{**event, "sequence_number": n} for n, event in enumerate(events)]
