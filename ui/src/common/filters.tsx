import { useEffect, useState } from "react";
import { useLive } from "../live/live";
import { setQuery } from "../router";
import { exact } from "./time";

/** With more sockets than this, the filter is a text input instead of a list. */
const maxOptions = 300;

/** NameFilter is a name filter that reports its value on Enter or blur. */
export function NameFilter({ label, hint = "all", value, choose }: { label: string; hint?: string; value: string; choose: (name: string) => void }) {
  const [typed, setTyped] = useState(value);
  useEffect(() => setTyped(value), [value]);
  const done = () => typed.trim() !== value && choose(typed.trim());
  return (
    <form onSubmit={(event) => (event.preventDefault(), done())}>
      <label className="choice">
        <span>{label}</span>
        <input type="search" value={typed} placeholder={hint} onChange={(event) => setTyped(event.target.value)} onBlur={done} />
      </label>
    </form>
  );
}

/** SocketFilter selects a socket and stores its name in the URL. */
export function SocketFilter({ value }: { value: string }) {
  const { data } = useLive("Objects/List", { kind: "KIND_SOCKET", rows: maxOptions }, 30_000);
  if (Number(data?.total ?? 0) > maxOptions) return <NameFilter label="Socket" value={value} choose={(socket) => setQuery({ socket })} />;
  return (
    <label className="choice">
      <span>Socket</span>
      <select value={value} onChange={(event) => setQuery({ socket: event.target.value })}>
        <option value="">all</option>
        {value && !data?.objects?.some((socket) => socket.name === value) && <option>{value}</option>}
        {(data?.objects ?? []).map((socket) => (
          <option key={socket.id}>{socket.name}</option>
        ))}
      </select>
    </label>
  );
}

const hour = 3_600_000;

/** SinceFilter selects a start time. The URL stores an absolute timestamp, so that links stay stable. */
export function SinceFilter({ value }: { value: string }) {
  const choices: [string, () => number][] = [
    ["an hour", () => Date.now() - hour], ["today", () => new Date().setHours(0, 0, 0, 0)], ["a day", () => Date.now() - 24 * hour], ["a week", () => Date.now() - 168 * hour],
  ];
  return (
    <label className="choice">
      <span>Since</span>
      <select value={value && "now"} onChange={(event) => setQuery({ since: event.target.value && `${choices[Number(event.target.value)]?.[1]()}000` })}>
        <option value="">any time</option>
        {value && <option value="now">{exact(value).slice(0, 16)}</option>}
        {choices.map(([name], i) => (
          <option key={name} value={i}>
            {name === "today" ? name : `${name} ago`}
          </option>
        ))}
      </select>
    </label>
  );
}
