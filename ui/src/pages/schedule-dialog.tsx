import { useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { ScheduleInfo } from "../api/messages";
import { refresh } from "../live/live";
import { useOnce } from "../live/query";
import { Dialog, ErrorMessage } from "../common/components";
import { TextArea } from "../common/text-area";
import { Ticks } from "./schedule-ticks";

const maxSuggestions = 30;

/** ScheduleDialog adds or edits a socket's schedule. */
export function ScheduleDialog({ of, close }: { of?: ScheduleInfo; close: () => void }) {
  const [name, setName] = useState(of?.socket ?? "");
  const typed = name.trim().split(",")[0]; // a comma would start another filter
  const sockets = useOnce("Objects/List", of ? undefined : { kind: "KIND_SOCKET", rows: maxSuggestions, filter: typed && `name=${typed}` }, { debounce: typed ? 150 : 0 });
  const [cron, setCron] = useState(of?.cron ?? "");
  const [timezone, setTimezone] = useState(() => (of ? (of.timezone ?? "") : Intl.DateTimeFormat().resolvedOptions().timeZone));
  const [scheduleData, setData] = useState(of?.data ?? "");
  const [error, setError] = useState<ApiError>();
  const schedule = () => {
    setError(undefined);
    const socket = { cron: cron.trim(), timezone: timezone.trim(), scheduleData: scheduleData.trim() && scheduleData, scheduleType: "CRON", scheduled: true, schedulePaused: of?.state === "paused" };
    const fields = ["cron", "timezone", "schedule_data", "schedule_type", "scheduled", "schedule_paused"].map((field) => `socket.${field}`);
    callApi("Objects/Update", { kind: "KIND_SOCKET", name: name.trim(), object: { kind: "KIND_SOCKET", socket }, fields }).then(() => (refresh(), close()), (e: unknown) => setError(toApiError(e)));
  };
  return (
    <Dialog title={of ? `Edit the schedule of ${of.socket}` : "Schedule a socket"} close={close}>
      <form onSubmit={(event) => (event.preventDefault(), schedule())}>
        {!of && (
          <label>
            Socket
            <input list="sockets" value={name} onChange={(event) => setName(event.target.value)} required autoFocus />
          </label>
        )}
        <datalist id="sockets">
          {(sockets.data?.objects ?? []).map((socket) => (
            <option key={socket.id}>{socket.name}</option>
          ))}
        </datalist>
        <label>
          Cron expression (minute, hour, day, month and weekday, with * for any)
          <input className="mono" value={cron} placeholder="30 6 * * 1-5 (weekdays at 6:30)" onChange={(event) => setCron(event.target.value)} required />
        </label>
        <label>
          Time zone
          <input value={timezone} onChange={(event) => setTimezone(event.target.value)} />
        </label>
        <Ticks cron={cron.trim()} timezone={timezone.trim()} />
        <label>
          Arguments, as JSON
          <TextArea className="mono" spellCheck={false} value={scheduleData} placeholder="Default: the tick's time, if the function takes an argument" change={setData} />
        </label>
        {error && <ErrorMessage error={error} />}
        <footer>
          <button type="button" onClick={close}>
            Cancel
          </button>
          <button className="main">{of ? "Save" : "Schedule"}</button>
        </footer>
      </form>
    </Dialog>
  );
}
