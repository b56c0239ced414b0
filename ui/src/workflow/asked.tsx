import type { Awaited, CallInfo } from "../api/messages";
import { Text } from "../look/text";
import { State } from "../look/parts";
import type { Part } from "./tree";

const most = 20;

/** askedIn gives the events that are waited for in the members of a map, or in the workflow that a step has answered with. */
export function askedIn(call: CallInfo, part: Part): Awaited[] {
  if (part.kind !== "map" && part.kind !== "segment" && part.kind !== "run") return [];
  const lies = (awaited: Awaited, path: string) => !path || `${awaited.path ?? ""}.`.startsWith(`${path}.`);
  return (call.awaits ?? []).filter((awaited) => lies(awaited, part.path) && !part.parts.some((other) => lies(awaited, other.path)));
}

/** Asked has a row for each of the first events, with the button that answers it. */
export function Asked({ of, depth, answer }: { of: Awaited[]; depth: number; answer: (awaited: Awaited) => void }) {
  const indent = { paddingInlineStart: `calc(var(--cell) + ${1.4 * depth}rem)` };
  return (
    <>
      {of.slice(0, most).map((awaited) => (
        <tr key={awaited.path ?? ""} className="member">
          <td className="part" style={indent}>
            <span className="kind">{awaited.path}</span>
          </td>
          <td>
            <State of="waiting" />
          </td>
          <td colSpan={2} />
          <td className="wide">
            <Text className="warn">{`waits for somebody to answer “${awaited.event}”`}</Text>
          </td>
          <td>
            <button className="main" onClick={() => answer(awaited)}>
              Answer…
            </button>
          </td>
        </tr>
      ))}
      {of.length > most && (
        <tr className="member">
          <td className="muted" style={indent} colSpan={6}>
            and {(of.length - most).toLocaleString()} more wait
          </td>
        </tr>
      )}
    </>
  );
}
