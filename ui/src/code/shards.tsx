import { LiveData, State } from "../common/components";
import { SocketLink } from "../common/call";
import { useLimit } from "../common/limit";
import { PartitionLink } from "../common/links";
import { size } from "../common/size";
import { Table } from "../common/table";
import { Text } from "../common/text";
import { useLive } from "../live/live";
import { classesOf, ClassMoves, KeyMoves } from "./class-moves";

const unknown = <span className="warn">unknown</span>;

/** Shards lists a processor's shards, its actors in each, the moves of its keys, and the sockets that use only the first. */
export function Shards({ processor }: { processor: string }) {
  const live = useLive("Objects/ListShards", { processor }, 3000);
  const [atHome, more] = useLimit(live.data?.sockets?.filter(({ whyHome }) => whyHome) ?? [], 10);
  return (
    <>
      <h3>Shards</h3>
      <LiveData live={live} rows={2}>
        {({ shards = [], classes, keyedSockets, sockets }) => (
          <>
            <Table
              rows={shards} keyOf={({ partition }) => `${partition}`}
              columns={[
                { name: "Shard", cell: (shard) => <><PartitionLink partition={shard.partition} />{shard === shards[0] && <span className="muted"> home</span>}</> },
                { name: "State", cell: ({ state, problem }) => <State of={problem ? "unavailable" : state} /> },
                { name: "Leader", labelled: true, cell: ({ leader }) => <Text>{leader ?? "–"}</Text> },
                { name: "Open calls", className: "number", labelled: true, cell: ({ problem, openCalls }) => (problem ? unknown : Number(openCalls ?? 0).toLocaleString()) },
                { name: "Completed in 5 min", className: "number", labelled: true, cell: ({ problem, completed }) => (problem ? unknown : Number(completed ?? 0).toLocaleString()) },
                { name: "Size of calls", className: "number", labelled: true, cell: ({ problem, bytes }) => (problem ? unknown : size(bytes)) },
                { name: "Partition busy", className: "number", labelled: true, cell: ({ load }) => (load ? `${Math.round(100 * (load.applyBusy ?? 0))} %` : unknown) },
              ]}
            />
            {shards.map(({ partition, problem }) => problem && <p key={partition} className="bad">Partition {partition}: <Text>{problem}</Text></p>)}
            {classes && <ClassMoves shards={shards} classes={classesOf(processor, { classes, sockets })} />}
            {keyedSockets && <KeyMoves sockets={keyedSockets} />}
            {atHome.map(({ socket, whyHome }) => <p key={socket}><SocketLink name={socket} /> <Text className="muted">{`stays at home: ${whyHome}`}</Text></p>)}
            {more}
          </>
        )}
      </LiveData>
    </>
  );
}
