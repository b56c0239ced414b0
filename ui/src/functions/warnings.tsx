import { useState } from "react";
import type { ListCallsRequest, SocketWarning } from "../api/messages";
import { ActionButton } from "../common/action";
import { Text } from "../common/text";
import { RetryDialog } from "../pages/calls-retry";
import { href, Link } from "../router";

/** Warnings shows the problems of a function's unfinished calls. A pause is omitted, because the page's header shows it. */
export function Warnings({ socket, warnings = [] }: { socket: string; warnings: SocketWarning[] | undefined }) {
  const [retrying, setRetrying] = useState<ListCallsRequest>();
  return (
    <>
      {warnings.filter(({ kind }) => kind !== "paused").map(({ kind, reason, call }) => (
        <p key={kind} className="headline warn">
          <Text>{reason}</Text>
          {(kind === "retrying" || kind === "blocked") && <ActionButton className="cure" permission="RUN_TASK" on={socket} onClick={() => setRetrying({ socket, unfinished: true })}>Retry…</ActionButton>}
          {kind === "stalled" && <ActionButton className="cure" permission="RUN_TASK" on={socket} onClick={() => setRetrying({ socket, stalled: true })}>Retry…</ActionButton>}
          {kind === "stalled" && <Link className="cure" to={href("/runs", { socket, state: "stalled" })}>Show stalled calls</Link>}
          {call && <Link className="cure" to={href(`/calls/${call}`)}>Open the call</Link>}
        </p>
      ))}
      {retrying && <RetryDialog targets={{ list: retrying, find: undefined, selected: [] }} close={() => setRetrying(undefined)} />}
    </>
  );
}
