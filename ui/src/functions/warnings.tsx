import { useState } from "react";
import type { SocketWarning } from "../api/messages";
import { ActionButton } from "../common/action";
import { Text } from "../common/text";
import { RetryNow } from "../pages/calls-actions";

/** Warnings shows the problems of a function's unfinished calls. A pause is omitted, because the page's header shows it. */
export function Warnings({ socket, warnings = [] }: { socket: string; warnings: SocketWarning[] | undefined }) {
  const [retrying, setRetrying] = useState(false);
  return (
    <>
      {warnings.filter(({ kind }) => kind !== "paused").map(({ kind, reason }) => (
        <p key={kind} className="headline warn">
          <Text>{reason}</Text>
          {(kind === "retrying" || kind === "blocked") && <ActionButton className="cure" permission="RUN_TASK" on={socket} onClick={() => setRetrying(true)}>Retry now…</ActionButton>}
        </p>
      ))}
      {retrying && <RetryNow targets={{ list: { socket }, find: undefined, selected: [] }} close={() => setRetrying(false)} />}
    </>
  );
}
