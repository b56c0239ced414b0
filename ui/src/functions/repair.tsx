import { useEffect, useRef, useState } from "react";
import { dryRun, toApiError, type ApiError } from "../api/client";
import { listLatest } from "../api/lists";
import type { CallRepair, RepairedCall } from "../api/messages";
import { ActionButton } from "../common/action";
import { CallLink } from "../common/call";
import { Dialog, ErrorMessage } from "../common/components";
import { count } from "../common/count";
import { perform, type Send } from "../common/perform";
import { Text } from "../common/text";
import { refresh } from "../live/live";

const batch = 100; // calls in one request
const listedEvents = 16;
const examples = 3; // calls that are linked for each outcome

/** What each outcome means, in the order of the list. The first two are worded for a preview. */
const outcomes: [CallRepair, string][] = [
  ["CALL_REPAIR_REWOUND", "to rewind"],
  ["CALL_REPAIR_RERUN", "to rerun"],
  ["CALL_REPAIR_FAILED", "with an error"],
  ["CALL_REPAIR_COMPENSATED", "skipped after a compensation"],
  ["CALL_REPAIR_CURRENT", "skipped, because that code is still current"],
  ["CALL_REPAIR_HAS_RERUN", "already rerun"],
  ["CALL_REPAIR_PINNED", "on that code, but before the step"],
  ["CALL_REPAIR_ENDED", "finished or cancelled"],
  ["CALL_REPAIR_CHILD", "failed as a child call"],
  ["CALL_REPAIR_UNKNOWN", "with unknown code"],
  ["CALL_REPAIR_DENIED", "skipped for lack of permission"],
];
const past: Partial<Record<CallRepair, string>> = { CALL_REPAIR_REWOUND: "rewound", CALL_REPAIR_RERUN: "rerun" };

/** RepairButton opens the form of `flowcli workflow upgrade --ran` for a durable function. */
export function RepairButton({ socket }: { socket: string }) {
  const [open, setOpen] = useState(false);
  return (
    <>
      <ActionButton permission="RUN_TASK" on={socket} title="Repeat the work that a bad release did" onClick={() => setOpen(true)}>Repair…</ActionButton>
      {open && <RepairDialog socket={socket} close={() => (setOpen(false), refresh())} />}
    </>
  );
}

function RepairDialog({ socket, close }: { socket: string; close: () => void }) {
  const [form, setForm] = useState({ step: "", code: "", from: "" });
  const [shown, setShown] = useState<{ calls: RepairedCall[]; preview: boolean }>();
  const [progress, setProgress] = useState<number>(); // calls examined by the running operation
  const [error, setError] = useState<ApiError>();
  const running = useRef<AbortController>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const change = (fields: Partial<typeof form>) => (setForm({ ...form, ...fields }), setShown(undefined));
  const codes = form.code.split(",").map((code) => code.trim());
  const selected = shown?.preview ? shown.calls.filter((call) => call.plan) : [];

  /** run sends the calls in batches. After an error it shows only what a repair has done, never a partial preview. */
  const run = async (pages: (signal: AbortSignal) => AsyncIterable<string[]> | Iterable<string[]>, preview: boolean) => {
    const { signal } = (running.current = new AbortController());
    const calls = preview ? [] : (shown?.calls.filter((call) => !call.plan) ?? []);
    let begun = false;
    setError(undefined);
    setShown(undefined);
    setProgress(0);
    const work = async (send?: Send) => {
      const [code, ...moreCodes] = codes;
      for await (const ids of pages(signal)) {
        if (signal.aborted) return;
        const request = { ids, step: form.step.trim(), code, ...(moreCodes.length ? { moreCodes } : {}), askAgain: true, from: form.from.trim(), timeout: "60000" };
        const response = await (send ? send("Journals/Repair", request) : dryRun("Journals/Repair", request, signal));
        begun = true;
        calls.push(...(response.calls ?? []).filter((call) => call.outcome && call.outcome !== "CALL_REPAIR_UNAFFECTED"));
        setProgress((before = 0) => before + ids.length);
      }
    };
    try {
      await (preview ? work() : perform("function:repair", work, { quiet: true }));
      setShown({ calls, preview });
    } catch (e) {
      setError(toApiError(e));
      if (!preview) setShown(begun ? { calls, preview } : shown);
    }
    setProgress(undefined);
  };
  const repair = () => {
    const ids = selected.map((call) => call.id ?? "").reverse();
    void run(() => Array.from({ length: Math.ceil(ids.length / batch) }, (_, i) => ids.slice(i * batch, (i + 1) * batch)), false);
  };
  const reused = [...new Set(selected.flatMap((call) => call.plan?.answers ?? []))].slice(0, listedEvents);
  const unmatched = shown?.preview && shown.calls.length && codes.length > 1 ? codes.filter((code) => !shown.calls.some((call) => call.codes?.includes(code))) : [];
  const busy = progress !== undefined;
  const field = (name: "step" | "code" | "from", label: string, placeholder: string) => (
    <label>
      {label}
      <input value={form[name]} placeholder={placeholder} spellCheck={false} disabled={busy} onChange={(event) => change({ [name]: event.target.value })} />
    </label>
  );
  return (
    <Dialog title={`Repair calls of ${socket}`} close={close}>
      <p>Deploy the fix first. Unfinished calls are then rewound, and failed calls are rerun under their keys. Nothing is undone. It is safe to repeat a repair.</p>
      {field("step", "Step or socket with the bug", "shop.price")}
      {field("code", "Release label, version or commit that it ran on", "1.4")}
      {field("from", "Repeat from an earlier step or socket (optional)", "shop.reserve")}
      {busy && <p className="muted" role="status">{count(progress, "call")} examined…</p>}
      {shown && <Outcomes {...shown} startFrom={(from) => change({ from })} />}
      {reused.length > 0 && <p className="muted">The answers to {reused.join(", ")} would be reused, unless their question changes.</p>}
      {unmatched.length > 0 && <p className="warn">No call ran that step on {unmatched.join(" or ")}.</p>}
      {error && <ErrorMessage error={error} />}
      <footer>
        <button onClick={close}>{busy ? "Stop" : "Close"}</button>
        <button disabled={busy || !form.step.trim() || !form.code.trim()} onClick={() => void run((signal) => callsOf(socket, signal), true)}>Preview</button>
        <button className="main" disabled={!selected.length} onClick={repair}>Repair{selected.length > 0 && ` ${count(selected.length, "call")}`}</button>
      </footer>
    </Dialog>
  );
}

/** callsOf yields the IDs of a socket's durable calls, newest first. */
async function* callsOf(socket: string, signal: AbortSignal): AsyncIterable<string[]> {
  let pageToken = "";
  do {
    const page = await listLatest({ socket, durable: true, rows: batch, noTotal: true, pageToken }, signal);
    yield (page.calls ?? []).map((call) => call.id ?? "");
    pageToken = page.nextPageToken ?? "";
  } while (pageToken);
}

function Outcomes({ calls, preview, startFrom }: { calls: RepairedCall[]; preview: boolean; startFrom: (from: string) => void }) {
  if (!calls.length) return <p role="status">No call ran that step on that code.</p>;
  const children = calls.reduce((sum, call) => sum + (call.plan?.children ?? 0), 0);
  return (
    <div role="status">
      <ul>
        {outcomes.map(([outcome, text]) => {
          const some = calls.filter((call) => call.outcome === outcome);
          const { from, reason } = some[0] ?? {};
          return some.length > 0 && (
            <li key={outcome}>
              {count(some.length, "call")} {(!preview && past[outcome]) || text}:{" "}
              {some.slice(0, examples).map((call) => <span key={call.id}><CallLink id={(!preview && call.rerun) || call.id} />{" "}</span>)}
              {some.length > examples && "… "}
              {from && <button onClick={() => startFrom(from)}>Repeat from {from}</button>}
              {reason && <Text className="muted">{reason}</Text>}
            </li>
          );
        })}
      </ul>
      {preview && children > 0 && <p className="warn">{count(children, "child call")} would run again.</p>}
    </div>
  );
}
