import type { FollowRequest, LogPiece } from "./messages";
import { bearer, read, parseError, toApiError } from "./client";
import { prefix } from "./base";
import { token } from "./session";

/** Each frame of a Connect stream starts with one flag byte and a four-byte length. */
const headerSize = 5;
/** This flag marks the final frame, which carries the error, if any. */
const endFlag = 2;

const reconnectAfter = 1000;

/** follow yields a call's log output until the call completes. It resumes a stream that breaks after it has started. */
export async function* follow(id: string, signal: AbortSignal): AsyncGenerator<LogPiece> {
  const request: FollowRequest = { id, parse: true };
  for (;;) {
    try {
      for await (const chunk of stream(request, signal)) {
        if (chunk.place) request.after = chunk.place;
        yield chunk;
        if (chunk.call) return;
      }
    } catch (e) {
      if (signal.aborted || !request.after || !toApiError(e).temporary) throw e;
    }
    await new Promise((resume) => setTimeout(resume, reconnectAfter));
  }
}

async function* stream(request: FollowRequest, signal: AbortSignal): AsyncGenerator<LogPiece> {
  const body = new TextEncoder().encode(JSON.stringify(request));
  const framed = new Uint8Array(headerSize + body.length);
  new DataView(framed.buffer).setUint32(1, body.length);
  framed.set(body, headerSize);
  const response = await fetch(`${prefix}/flow.v1.Tasks/Follow`, {
    method: "POST",
    headers: { "Content-Type": "application/connect+json", "Connect-Protocol-Version": "1", ...bearer(token()) },
    body: framed,
    signal,
  });
  if (!response.body || !response.headers.get("Content-Type")?.startsWith("application/connect+")) throw parseError((await read(response)).text);
  for await (const { flags, text } of frames(response.body)) {
    if (flags & endFlag) {
      const end = JSON.parse(text) as { error?: unknown };
      if (end.error) throw parseError(JSON.stringify(end.error));
      return;
    }
    yield JSON.parse(text) as LogPiece;
  }
}

async function* frames(body: ReadableStream<Uint8Array>): AsyncGenerator<{ flags: number; text: string }> {
  const reader = body.getReader();
  let buffer = new Uint8Array(0);
  for (;;) {
    const size = buffer.length < headerSize ? Infinity : new DataView(buffer.buffer, buffer.byteOffset).getUint32(1);
    if (buffer.length >= headerSize + size) {
      yield { flags: buffer[0] ?? 0, text: new TextDecoder().decode(buffer.subarray(headerSize, headerSize + size)) };
      buffer = buffer.slice(headerSize + size);
      continue;
    }
    const { done, value } = await reader.read();
    if (done) return;
    const more = new Uint8Array(buffer.length + value.length);
    more.set(buffer);
    more.set(value, buffer.length);
    buffer = more;
  }
}
