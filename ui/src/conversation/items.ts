import { useEffect, useMemo, useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { CallInfo } from "../api/messages";
import { Transcript } from "./transcript";

/** A call is not a conversation if none of its first items belongs to one. */
const maxOtherItems = 256;
const pollTimeout = "10000"; // milliseconds
const retryPause = 2000; // milliseconds

/**
 * useTranscript reads a call's items as they arrive. A long poll occupies one of the browser's few connections, so
 * it is used only while `watching` in a visible tab. Otherwise new items are read when the call reports them.
 */
export function useTranscript(call: CallInfo, watching: boolean): { transcript: Transcript; error?: ApiError } {
  const transcript = useMemo(() => new Transcript(), [call.id]);
  const [status, setStatus] = useState<{ error?: ApiError }>({});
  const stored = Number(call.items ?? 0);
  const follows = watching && !document.hidden && !call.finished && transcript.messages.length > 0;
  const wanted = follows ? Infinity : stored;
  useEffect(() => {
    const stop = new AbortController();
    const read = async () => {
      while (transcript.offset < wanted && (transcript.messages.length > 0 || transcript.offset < maxOtherItems) && !(follows && document.hidden)) {
        try {
          const { items = [], ended } = await callApi("Generators/Items", { id: call.id, offset: String(transcript.offset), timeout: pollTimeout }, stop.signal);
          if (stop.signal.aborted) return;
          for (const item of items) transcript.add(item);
          setStatus({});
          if (ended) return;
        } catch (e) {
          if (stop.signal.aborted) return;
          const error = toApiError(e);
          setStatus({ error });
          if (!error.temporary) return;
          await new Promise((resolve) => setTimeout(resolve, retryPause));
        }
      }
    };
    void read();
    return () => stop.abort();
  }, [transcript, wanted]);
  return { transcript, ...status };
}
