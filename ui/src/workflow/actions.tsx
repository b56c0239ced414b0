import { useState } from "react";
import { ask, told, type Refusal } from "../api/ask";
import type { CallInfo } from "../api/messages";
import { refresh } from "../live/live";
import { ended, isMember } from "../look/call";
import { Problem } from "../look/parts";
import { RerunDialog } from "./dialogs";
import { sure } from "../look/sure";

/** isPaused reads a workflow's history. */
const isPaused = (call: CallInfo): boolean => call.events?.findLast((event) => event.name === "paused" || event.name === "resumed")?.name === "paused";

/** Steer cancels, holds and resumes a workflow, and runs one again that has ended. */
export function Steer({ call }: { call: CallInfo }) {
  const [error, setError] = useState<Refusal>();
  const [again, setAgain] = useState<string>();
  const id = call.id ?? "";
  const act = (work: Promise<unknown>) => {
    setError(undefined);
    work.then(refresh, (e: unknown) => setError(told(e)));
  };
  if (isMember(call)) return null; // it is steered by the workflow that it lies in
  return (
    <>
      {ended(call.state) ? (
        <>
          {call.state !== "finished" && (
            <button className="main" onClick={() => setAgain("")}>
              Run again from where it failed…
            </button>
          )}
          <button onClick={() => setAgain("root")}>Run all of it again…</button>
        </>
      ) : (
        <>
          {isPaused(call) ? (
            <button className="main" onClick={() => act(ask("Workflows/Resume", { id }))}>
              Resume
            </button>
          ) : (
            <button onClick={() => act(ask("Workflows/Pause", { id }))} title="What is under way runs on; nothing more begins">
              Pause
            </button>
          )}
          <button onClick={() => sure("Cancel this workflow?", "All that is under way of it is cancelled, too.", "Cancel it", () => act(ask("Tasks/CancelCall", { id, reason: "in the web UI" })))}>Cancel</button>
        </>
      )}
      {again !== undefined && <RerunDialog id={id} from={again} close={() => setAgain(undefined)} />}
      {error && <Problem error={error} />}
    </>
  );
}
