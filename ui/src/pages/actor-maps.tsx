import { useState } from "react";
import type { GetActorRequest, MapInfo } from "../api/messages";
import { LiveData } from "../common/components";
import { usePager } from "../common/pager";
import { Panel } from "../common/panel";
import { size } from "../common/size";
import { Table } from "../common/table";
import { Text } from "../common/text";
import { useLive } from "../live/live";

const pageSize = 10;

/** ActorMaps shows one of an actor's stored maps at a time. */
export function ActorMaps({ actor, maps }: { actor: GetActorRequest; maps: MapInfo[] }) {
  const [chosen, choose] = useState<string>();
  const [reverse, setReverse] = useState(false);
  const { name = "", entries = "0", size: bytes } = maps.find((map) => map.name === chosen) ?? maps[0] ?? {};
  const controls = (
    <>
      <select aria-label="Map" value={name} onChange={(e) => choose(e.target.value)}>{maps.map((map) => <option key={map.name}>{map.name}</option>)}</select>{" "}
      <select aria-label="Order" value={reverse ? "Descending" : "Ascending"} onChange={(e) => setReverse(e.target.value === "Descending")}><option>Ascending</option><option>Descending</option></select>
    </>
  );
  return (
    <Panel title="Stored maps" note={<span className="muted">{Number(entries).toLocaleString()} {entries === "1" ? "entry" : "entries"}, {size(bytes)}</span>} end={controls}>
      <Entries key={`${name} ${reverse}`} actor={actor} map={name} reverse={reverse} />
    </Panel>
  );
}

function Entries({ actor, map, reverse }: { actor: GetActorRequest; map: string; reverse: boolean }) {
  const [after, pager] = usePager();
  const live = useLive("Actors/ReadMap", { ...actor, range: { map, reverse, after, limit: pageSize } });
  return (
    <LiveData live={live}>
      {({ entries, more }) => (
        <>
          {entries ? (
            <Table
              rows={entries} keyOf={({ key }) => key}
              columns={[
                { name: "Key", className: "name", cell: ({ key }) => <Text className="mono">{key}</Text> },
                { name: "Value", className: "wide", cell: ({ value }) => <Text className="mono">{value}</Text> },
              ]}
            />
          ) : (
            <p className="muted">No entries.</p>
          )}
          {pager(more ? entries?.at(-1)?.key : undefined)}
        </>
      )}
    </LiveData>
  );
}
