import type { GroupInfo, NetworkInfo, Object as ObjectJSON } from "../api/messages";
import { State } from "../common/components";
import { count } from "../common/count";
import { hue } from "../common/hue";
import { useLimit } from "../common/limit";
import { isUnresponsive } from "../common/partition";
import { groupName, healthOf, isLost, roleOf, serversOf, type Role } from "../common/replicas";
import { size } from "../common/size";
import { Text } from "../common/text";
import { useLive } from "../live/live";
import { href, Link, useRoute } from "../router";

/** Each role has a symbol as well as a color, for color-blind users. */
const symbols: Record<Role, string> = { leader: "★", follower: "●", "non-voter": "○", lagging: "…", diverged: "≠", missing: "✗" };
const shownShards = 6;

/** Server is a column of the map. A removed server that still has replicas has no node. */
interface Server {
  name: string;
  zone: string;
  node: ObjectJSON | undefined;
}

function columnsOf(network: NetworkInfo): Server[] {
  const nodes = new Map(serversOf(network).map((node) => [node.name ?? "", node]));
  const names = new Set([...nodes.keys(), ...(network.groups ?? []).flatMap(({ voters = [], nonvoters = [] }) => [...voters, ...nonvoters])]);
  const servers = [...names].map((name) => ({ name, zone: nodes.get(name)?.node?.zone ?? "", node: nodes.get(name) }));
  return servers.sort((a, b) => a.zone.localeCompare(b.zone) || a.name.localeCompare(b.name, undefined, { numeric: true }));
}

/** ClusterMap draws a column for each server and a row for each Raft group, with its replicas, load and shards. */
export function ClusterMap({ network, processors }: { network: NetworkInfo; processors: ObjectJSON[] }) {
  const chosen = useRoute().query.get("partition");
  const servers = columnsOf(network);
  const zones = [...new Set(servers.map(({ zone }) => zone))];
  const border = (i: number): string => (servers[i]?.zone === servers[i - 1]?.zone ? "" : "zone-start");
  return (
    <section>
      <h2>Replicas</h2>
      <p className="muted">A write is acknowledged only after a quorum of the group's replicas has stored it.</p>
      <div className="scroll" tabIndex={0}>
        <table className="cluster-map" aria-label="Servers, partitions and shards">
          <thead>
            {zones.some(Boolean) && (
              <tr>
                <td />
                {zones.map((zone) => (
                  <th key={zone} className="server zone-start" colSpan={servers.filter((server) => server.zone === zone).length}><Text>{zone ? `Zone ${zone}` : "No zone"}</Text></th>
                ))}
                <td className="zone-start" colSpan={2} />
              </tr>
            )}
            <tr>
              <th>Group</th>
              {servers.map((server, i) => <th key={server.name} className={`server ${border(i)}`}><ServerLoad {...server} lost={isLost(network, server.name)} /></th>)}
              <th className="zone-start">Load</th>
              <th>Shards</th>
            </tr>
          </thead>
          <tbody>
            {(network.groups ?? []).map((group) => {
              const { state, reason } = healthOf(network, group);
              return (
                <tr key={group.group ?? 0} className={`${group.group}` === chosen ? "at" : undefined}>
                  <td className="raft-group">
                    <b>{groupName(group)}</b> <State of={state} />
                    <small><Text>{reason ?? `tolerates ${count(group.lossesTolerated, "failure")}`}</Text></small>
                  </td>
                  {servers.map(({ name }, i) => <td key={name} className={`server ${border(i)}`}><Replica server={name} role={roleOf(network, group, name)} /></td>)}
                  <td className="zone-start">{isUnresponsive(network, group) ? <span className="warn">unknown</span> : !!group.group && <Load group={group} />}</td>
                  <td className="shards">{group.group ? <Shards group={group} processors={processors} /> : <span className="muted">The cluster's configuration</span>}</td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function ServerLoad({ name, node, lost }: Server & { lost: boolean }) {
  const { cpuload = 0, cpus = 0 } = node?.node ?? {};
  return (
    <>
      <b><Text>{name}</Text></b>
      {lost ? <small className="bad">down</small> : <small className={cpuload > (cpus || 1) ? "warn" : undefined}>load {cpuload.toFixed(1)}</small>}
    </>
  );
}

function Replica({ server, role }: { server: string; role: Role | undefined }) {
  return role && <span className={`replica ${role}`} title={`${server}: ${role}`}><i aria-hidden="true">{symbols[role]}</i>{role}</span>;
}

function Load({ group: { load, queued, running } }: { group: GroupInfo }) {
  const busy = load?.applyBusy ?? 0;
  return (
    <div className="gauges">
      {load && (
        <label title="The share of the time that the partition spends applying its log">
          <b>{Math.round(100 * busy)} %</b> busy, {size(load.stateBytes)}
          <progress className={busy >= 0.5 ? "warn" : ""} max={1} value={busy} />
        </label>
      )}
      <small>{Number(queued ?? 0).toLocaleString()} queued, {Number(running ?? 0).toLocaleString()} running</small>
    </div>
  );
}

const partitionsOf = ({ processor }: ObjectJSON): number[] => processor?.shardPartitions ?? [processor?.partition ?? 0];

/** Shards lists the processors that store calls in a partition. Those with several shards come first. */
function Shards({ group, processors }: { group: GroupInfo; processors: ObjectJSON[] }) {
  const { group: partition = 0, problem } = group;
  const here = processors.filter((one) => partitionsOf(one).includes(partition)).sort((a, b) => partitionsOf(b).length - partitionsOf(a).length);
  const [shown, more] = useLimit(here, shownShards);
  return <div className="actions">{shown.map((one) => <Shard key={one.id} of={one} partition={partition} available={!problem} />)}{more}</div>;
}

function Shard({ of, partition, available }: { of: ObjectJSON; partition: number; available: boolean }) {
  const { name = "" } = of;
  const all = partitionsOf(of);
  const { data, error } = useLive("Objects/ListShards", all.length > 1 && available ? { processor: name } : undefined, 3000);
  const shard = error ? undefined : data?.shards?.find((one) => one.partition === partition);
  const classes = shard && !shard.problem ? (data?.classes ?? []) : [];
  const actors = classes.reduce((sum, one) => sum + Number(one.actors?.[all.indexOf(partition)] ?? 0), 0);
  return (
    <Link className="chip" to={href("/code", { name })}>
      <i style={{ background: `hsl(${hue(name)} 55% 50%)` }} />
      <Text>{name}</Text>
      {all.length > 1 && ` ${all.indexOf(partition) + 1}/${all.length}`}
      {shard && <span className="muted"> · {shard.problem ? "unreachable" : shard.state === "open" ? count(shard.openCalls, "open call") : shard.state}</span>}
      {classes.length > 0 && <span className="muted"> · {count(actors, "actor")}</span>}
      {classes.some(({ movingFrom }) => movingFrom?.includes(partition)) && <span className="warn"> · sending actors</span>}
      {shard && !shard.problem && data?.keyedSockets?.some(({ movingFrom }) => movingFrom?.includes(partition)) && <span className="warn"> · sending keys</span>}
    </Link>
  );
}
