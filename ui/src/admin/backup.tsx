import type { BackupStatus } from "../api/messages";
import { Text } from "../common/text";
import { age, Time } from "../common/time";

/** The label and style of each state. */
const states: Record<string, [string, string]> = {
  starting: ["writing a base backup", "warn"], current: ["current", "good"], failing: ["failing", "bad"],
  held: ["not written until the network is resumed", "muted"], superseded: ["stopped, because a standby was promoted", "bad"],
};

/** Backup shows the progress of the continuous backup. */
export function Backup({ backup }: { backup: BackupStatus }) {
  const [label, style] = states[backup.state ?? ""] ?? [backup.state, ""];
  return (
    <section>
      <h2>Backup</h2>
      <div className="scroll" tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th>Destination</th>
              <th>Complete until</th>
              <th className="number">Lag</th>
              <th>Latest base backup</th>
              <th>State</th>
            </tr>
          </thead>
          <tbody>
            <tr>
              <td><Text>{backup.to ?? ""}</Text></td>
              <td><Time at={backup.position} /></td>
              <td className="number">{backup.position ? age(Number(backup.lag ?? 0)) : "–"}</td>
              <td><Time at={backup.baseAt} /></td>
              <td className={`wide ${style}`}>{label}</td>
            </tr>
          </tbody>
        </table>
      </div>
      {backup.problem && <p><Text className="bad">{backup.problem}</Text></p>}
      {backup.lostBlobs && <p className="warn">Lost blobs that the backup lacks: {backup.lostBlobs}</p>}
      {backup.gapFrom && (
        <p className="warn">
          Times between <Time at={backup.gapFrom} /> and <Time at={backup.gapUntil} none="the next base backup" /> cannot be restored.
        </p>
      )}
    </section>
  );
}
