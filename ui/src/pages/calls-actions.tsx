import { useState } from "react";
import { callApi } from "../api/client";
import type { CallInfo, FindCallsRequest, ListCallsRequest } from "../api/messages";
import { ActionButton } from "../common/action";
import { ended, isDurable } from "../common/call";
import { count } from "../common/count";
import { download } from "../common/download";
import { Bulk, type Done } from "./bulk";
import { findCalls } from "./calls-search";
import { redrive } from "./dead-redrive";

/** Targets is the target of a bulk action: the selected calls, or else all that match the filter. */
interface Targets {
  list: ListCallsRequest;
  find: FindCallsRequest | undefined;
  selected: CallInfo[];
}

const dead = ["failed", "expired"];
/** Exports are built in memory. */
const maxExported = 10_000;

/** pages yields the targeted calls, newest first. */
async function* pages({ list, find, selected }: Targets, narrow: FindCallsRequest, results: boolean, signal: AbortSignal): AsyncGenerator<CallInfo[]> {
  if (selected.length > 0) return yield selected.toSorted((a, b) => Number(b.received) - Number(a.received));
  let pageToken = "";
  do {
    const page = find
      ? await findCalls({ ...narrow, ...find, rows: 100, pageToken }, signal)
      : await callApi("Tasks/ListCalls", { ...narrow, ...list, results, ascend: false, rows: results ? 100 : 1000, pageToken }, signal);
    yield page.calls ?? [];
    pageToken = page.nextPageToken ?? "";
  } while (pageToken);
}

async function cancel(ids: string[]): Promise<Done[]> {
  const { calls } = await callApi("Tasks/CancelCalls", { ids, reason: "in the web UI" });
  return (calls ?? []).map(({ state, error }) => (error || state === "cancelled" ? { error } : { error: { reason: `the call had already ${state}` } }));
}

async function retryNow(ids: string[]): Promise<Done[]> {
  const { calls } = await callApi("Tasks/RetryCalls", { ids });
  return (calls ?? []).map(({ retried, error }) => (error || retried ? { error } : { error: { reason: "the call was not waiting for a retry" } }));
}

/** RetryNow is the dialog that ends the retry delays of the targeted calls, and of the steps of durable calls. */
export function RetryNow({ targets, close }: { targets: Targets; close: () => void }) {
  const mayWait = (call: CallInfo) => call.attempts && (call.state === "queued" || (isDurable(call) && !ended(call.state)));
  const collect = async (report: (found: number) => void, signal: AbortSignal) => {
    const found: string[] = [];
    for await (const calls of pages(targets, { unfinished: true }, false, signal)) report(found.push(...calls.filter(mayWait).map(({ id = "" }) => id)));
    return found.reverse();
  };
  return (
    <Bulk
      title="Retry waiting calls now" collect={collect} work={retryNow} verb="Retry" past="retried" close={close}
      question={(total) => (total === 0 ? "None of these calls is waiting for a retry." : `Up to ${count(total, "call")} will be retried without further delay. This adds no attempt, and rate limits still apply.`)}
    />
  );
}

/** lineOf formats a call as a line of JSON. The result is inserted verbatim to preserve every digit. */
function lineOf({ id, socket, state, received, started, finished, error, resultSize, result }: CallInfo): string {
  const line = JSON.stringify({ id, socket, state, received, started, finished, error, resultSize });
  return `${line.slice(0, -1)}${result ? `,"result":${result.replace(/[\r\n]/g, " ")}` : ""}}\n`;
}

/** CallActions cancels, retries or exports the targeted calls. `none` is true if the list is empty. */
export function CallActions({ targets, filtered, none }: { targets: Targets; filtered: boolean; none: boolean }) {
  const [doing, setDoing] = useState<"cancel" | "send" | "now" | "export">();
  const close = () => setDoing(undefined);
  const { list, selected } = targets;
  const states = selected.length > 0 ? selected.map(({ state = "" }) => state) : list.unfinished ? ["queued"] : (list.states ?? ["queued", "failed"]);
  const ids = (narrow: FindCallsRequest, accepts: (state: string) => boolean) => async (report: (found: number) => void, signal: AbortSignal) => {
    const found: string[] = [];
    for await (const calls of pages(targets, narrow, false, signal)) report(found.push(...calls.filter(({ state = "" }) => accepts(state)).map(({ id = "" }) => id)));
    return found;
  };
  const failed = ids({ states: dead }, (state) => dead.includes(state));
  const lines = async (report: (found: number) => void, signal: AbortSignal) => {
    const found: string[] = [];
    for await (const calls of pages(targets, {}, true, signal)) {
      report(found.push(...calls.map(lineOf)));
      if (found.length >= maxExported) break;
    }
    return found;
  };
  return (
    <div className="actions">
      <span className="muted">{selected.length > 0 ? `${selected.length} selected` : filtered ? "All matches" : "All calls"}:</span>
      <ActionButton permission="RUN_TASK" on={list.socket} aria-keyshortcuts="r" disabled={none || !states.some((state) => dead.includes(state))} title="Applies to failed and expired calls" onClick={() => setDoing("send")}>
        Retry…
      </ActionButton>
      <ActionButton permission="RUN_TASK" on={list.socket} disabled={none || states.every(ended)} title="Applies to calls that are waiting for a retry" onClick={() => setDoing("now")}>
        Retry now…
      </ActionButton>
      <button disabled={none || states.every(ended)} title="Applies to unfinished calls" onClick={() => setDoing("cancel")}>
        Cancel…
      </button>
      <button disabled={none} onClick={() => setDoing("export")}>
        Export…
      </button>
      {doing === "cancel" && (
        <Bulk
          title="Cancel calls" collect={ids({ unfinished: true }, (state) => !ended(state))} work={cancel} verb="Cancel" past="cancelled" danger close={close}
          question={(total) => (total === 0 ? "None of these calls is unfinished." : `${count(total, "unfinished call")} will be cancelled. Work that is already done is not rolled back.`)}
        />
      )}
      {doing === "send" && (
        <Bulk
          title="Retry failed calls" collect={async (report, signal) => (await failed(report, signal)).reverse()} preview={(some) => redrive(some, true)} work={(some) => redrive(some, false)}
          verb="Retry" past="retried" question={(total, accepted) => `${count(total, "call")} failed. ${accepted} will be retried once, oldest first.`} close={close}
        />
      )}
      {doing === "now" && <RetryNow targets={targets} close={close} />}
      {doing === "export" && (
        <Bulk
          title="Export calls" collect={lines} batchSize={Infinity} work={async (all) => (download("calls.jsonl", all), all.map(() => ({})))} verb="Export" past="exported" close={close}
          question={(total) => (total >= maxExported ? `The export is limited to the latest ${total} calls. Use flowcli ls calls for more.` : "Each call is exported as a line of JSON, with its result or error.")}
        />
      )}
    </div>
  );
}
