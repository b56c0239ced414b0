import type { CallInfo } from "../api/messages";
import { shortCommit } from "../code/commit";
import { useLive } from "../live/live";
import { SideBySide } from "../common/side-by-side";
import { formatArguments, runTimeOf, shortId } from "../common/call";
import { Empty, LiveData } from "../common/components";
import { indentJSON } from "../common/text";
import { setQuery, useRoute } from "../router";

/** The number of characters compared in each value. */
const maxLength = 20_000;

const describe = (call: CallInfo): string =>
  [
    call.state, `commit ${shortCommit(call.commit)}`, `node ${call.node ?? "–"}`, `duration ${runTimeOf(call) || "–"}`, `arguments ${formatArguments(call.arguments)}`,
    call.error ? `${call.error.type}: ${call.error.message}` : indentJSON(call.result ?? ""),
  ].map((text = "") => (text.length > maxLength ? `${text.slice(0, maxLength)}… (the rest is not compared)` : text)).join("\n");

/** CompareCalls compares a call with another of the same socket, by default the latest successful one. */
export function CompareCalls({ call }: { call: CallInfo }) {
  const latest = useLive("Tasks/ListCalls", { socket: call.socket, rows: 30 }, 600_000);
  const others = latest.data?.calls?.filter(({ id }) => id !== call.id) ?? [];
  const id = useRoute().query.get("with") ?? (others.find(({ state }) => state === "finished") ?? others[0])?.id;
  const other = useLive("Tasks/GetCall", id ? { id, arguments: true } : undefined, 10_000);
  if (!id) return <LiveData live={latest}>{() => <Empty title="No other calls to compare with">Run this socket again to compare two of its calls.</Empty>}</LiveData>;
  return (
    <>
      <label className="choice">
        <span>With</span>
        <select value={id} onChange={(event) => setQuery({ with: event.target.value }, true)}>
          {!others.some((one) => one.id === id) && <option value={id}>{shortId(id)}</option>}
          {others.map((one) => (
            <option key={one.id} value={one.id}>{`${shortId(one.id ?? "")}, ${one.state}`}</option>
          ))}
        </select>
      </label>
      <LiveData live={other}>{(data) => <SideBySide before={describe(data)} after={describe(call)} beforeLabel={shortId(id)} afterLabel="this call" />}</LiveData>
    </>
  );
}
