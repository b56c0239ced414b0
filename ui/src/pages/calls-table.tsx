import { createContext, useContext } from "react";
import type { CallInfo } from "../api/messages";
import { CallLink, ended, CallResult, stateOf, CallTarget } from "../common/call";
import { State } from "../common/components";
import { between, Since, Time } from "../common/time";

/** Selection adds a checkbox to each row of the tables inside it. */
export const Selection = createContext<{ selected: CallInfo[]; select: (calls: CallInfo[]) => void } | undefined>(undefined);

export function CallTable({ calls, what = "Socket" }: { calls: CallInfo[]; what?: string }) {
  const { selected = [], select } = useContext(Selection) ?? {};
  return (
    <div className="scroll">
      <table className="calls cards">
        <thead>
          <tr>
            {select && (
              <th className="tick">
                <span className="hidden">Selected</span>
              </th>
            )}
            <th>State</th>
            <th>Call</th>
            <th>{what}</th>
            <th>Received</th>
            <th className="number">Duration</th>
            <th className="wide">Result</th>
          </tr>
        </thead>
        <tbody>
          {calls.map((call) => (
            <tr key={call.id}>
              {select && (
                <td className="tick">
                  <input
                    type="checkbox" aria-label="Select this call" checked={selected.some(({ id }) => id === call.id)}
                    onChange={(event) => select(event.target.checked ? [...selected, call] : selected.filter(({ id }) => id !== call.id))}
                  />
                </td>
              )}
              <td>
                <State of={stateOf(call)} />
              </td>
              <td>
                <CallLink id={call.id} />
              </td>
              <td className="name">
                <CallTarget of={call} />
              </td>
              <td>
                <Time at={call.received} />
              </td>
              <td className="number">{ended(call.state) ? between(call.started ?? call.received, call.finished) : <Since at={call.received} />}</td>
              <td className="wide">
                <CallResult of={call} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
