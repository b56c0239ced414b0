import { useEffect, useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { GetActorRequest, Notification } from "../api/messages";
import { ErrorMessage } from "../common/components";
import { Panel } from "../common/panel";
import { Table } from "../common/table";
import { Text } from "../common/text";

const shown = 10;
const pollTimeout = "5000"; // milliseconds
/** The pauses between requests, in milliseconds. */
const [shortPause, longPause] = [100, 1000];

/** useNotifications returns the latest notifications, newest first. A long poll occupies one of the browser's few connections, so a hidden tab sends none. */
function useNotifications(actor: GetActorRequest) {
  const [result, setResult] = useState<{ latest: Notification[]; error?: ApiError }>({ latest: [] });
  useEffect(() => {
    const stop = new AbortController();
    let [offset, latest] = ["0", [] as Notification[]];
    const read = async (): Promise<number> => {
      try {
        const page = await callApi("Actors/Watch", { ...actor, offset, timeout: pollTimeout }, stop.signal);
        [offset, latest] = [page.nextOffset ?? offset, [...(page.notifications ?? []).slice(-shown).reverse(), ...latest].slice(0, shown)];
        setResult({ latest });
        return shortPause;
      } catch (e) {
        const error = toApiError(e);
        if (error.info?.kind === "GONE") [offset, latest] = ["0", []];
        if (!stop.signal.aborted) setResult({ latest, error });
        if (error.info?.kind === "CONFLICT") stop.abort(); // the network has not been upgraded yet
        return longPause;
      }
    };
    const poll = async () => {
      while (!stop.signal.aborted) {
        const pause = document.hidden ? longPause : await read();
        await new Promise((resume) => setTimeout(resume, pause));
      }
    };
    setResult({ latest });
    void poll();
    return () => stop.abort();
  }, [actor.class, actor.actorId]);
  return result;
}

/** ActorNotifications shows an actor's notifications as they arrive. It is hidden while there are none. */
export function ActorNotifications({ actor }: { actor: GetActorRequest }) {
  const { latest, error } = useNotifications(actor);
  if (latest.length === 0) return null;
  return (
    <Panel title="Notifications" note={<span className="muted">Live, newest first</span>}>
      {error && <ErrorMessage error={error} />}
      <Table
        rows={latest} keyOf={({ offset }) => offset}
        columns={[
          { name: "Offset", className: "name", cell: ({ offset }) => <Text className="mono muted">{offset}</Text> },
          { name: "Value", className: "wide", cell: ({ value }) => <Text className="mono">{value}</Text> },
        ]}
      />
    </Panel>
  );
}
