import type { VersionStatus } from "../api/messages";
import { Command } from "../common/components";
import { Text } from "../common/text";
import { isVersion, shortCommit } from "./commit";

const tones: Record<string, string> = { canary: "warn", held: "warn", rejected: "bad", old: "muted" };
const maxNodes = 6;

/** ExternalVersions lists the versions that a processor's external nodes have brought. */
export function ExternalVersions({ versions }: { versions: VersionStatus[] }) {
  return (
    <>
      <h3>Versions on external nodes</h3>
      {versions.length === 0 ? (
        <p className="muted">
          No version has arrived yet. In the app's environment, run: <Command>flow-node worker</Command>
        </p>
      ) : (
        <table aria-label="Versions on external nodes">
          <thead>
            <tr>
              <th>Version</th>
              <th>Nodes</th>
              <th className="number">Pinned calls</th>
              <th className="number">Stalled</th>
              <th>State</th>
            </tr>
          </thead>
          <tbody>
            {versions.map(({ version, state = "", reason, warning, nodes = [], pinned, stalled }) => (
              <tr key={version}>
                <td><Text className="id">{isVersion(version) ? version : shortCommit(version)}</Text></td>
                <td className="lines">
                  <Text>{nodes.slice(0, maxNodes).join(", ") || "none"}</Text>
                  {nodes.length > maxNodes && ` and ${nodes.length - maxNodes} more`}
                </td>
                <td className="number">{pinned ?? 0}</td>
                <td className={stalled ? "number bad" : "number"}>{stalled ?? 0}</td>
                <td className="lines">
                  <b className={tones[state]}>{state}</b>
                  {reason && <Text className="muted">{`: ${reason}`}</Text>}
                  {warning && <div className="warn"><Text>{warning}</Text></div>}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </>
  );
}
