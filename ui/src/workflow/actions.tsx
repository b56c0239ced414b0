import { useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { CallInfo } from "../api/messages";
import { refresh } from "../live/live";
import { ended, isMember, retryVerb } from "../common/call";
import { ErrorMessage } from "../common/components";
import { href, Link } from "../router";
import { RerunDialog } from "./dialogs";
import { useSavedDefinition } from "./saved";
import { confirmAction } from "../common/confirmation";

/** isPaused reports whether a workflow's events show that it is paused. */
const isPaused = (call: CallInfo): boolean => call.events?.findLast((event) => event.name === "paused" || event.name === "resumed")?.name === "paused";

/** WorkflowActions has the buttons that cancel, pause, resume and retry a workflow. */
export function WorkflowActions({ call }: { call: CallInfo }) {
  const [error, setError] = useState<ApiError>();
  const [rerunFrom, setRerunFrom] = useState<string>();
  const id = call.id ?? "";
  const act = (work: Promise<unknown>) => {
    setError(undefined);
    work.then(refresh, (e: unknown) => setError(toApiError(e)));
  };
  const { saved } = useSavedDefinition(call.state === "failed" ? call : undefined);
  if (isMember(call)) return null; // a member is controlled through its parent workflow
  return (
    <>
      {ended(call.state) ? (
        <>
          {call.state !== "finished" && (
            <button className="main" onClick={() => setRerunFrom("")}>
              Retry from failure…
            </button>
          )}
          <button onClick={() => setRerunFrom("root")}>{retryVerb(call)} from start…</button>
          {saved && <Link className="button" to={href("/workflows/edit", { name: call.name, run: id, part: call.error?.path })}>Edit the failed step</Link>}
        </>
      ) : (
        <>
          {isPaused(call) ? (
            <button className="main" onClick={() => act(callApi("Workflows/Resume", { id }))}>
              Resume
            </button>
          ) : (
            <button onClick={() => act(callApi("Workflows/Pause", { id }))} title="Running steps continue, but no new steps start">
              Pause
            </button>
          )}
          <button onClick={() => confirmAction("Cancel this workflow?", "The workflow's unfinished steps will also be cancelled.", "Cancel workflow", () => act(callApi("Tasks/CancelCall", { id, reason: "in the web UI" })))}>Cancel</button>
        </>
      )}
      {rerunFrom !== undefined && <RerunDialog call={call} from={rerunFrom} close={() => setRerunFrom(undefined)} />}
      {error && <ErrorMessage error={error} />}
    </>
  );
}
