import type { ClassShards, ListShardsResponse } from "../api/messages";
import { SocketLink } from "../common/call";
import { State } from "../common/components";
import { useLimit } from "../common/limit";
import { PartitionLink } from "../common/links";
import { Table } from "../common/table";
import { Text } from "../common/text";
import { age } from "../common/time";
import { useLive } from "../live/live";
import { href, Link } from "../router";

/** A move is stuck after this many milliseconds without a step, as in `flowcli doctor`. */
const stuckAfter = 60_000;
const shownHeldBack = 5;

/** NamedClass is a class with the name that its page has. */
type NamedClass = ClassShards & { name: string };

/** classesOf names a processor's classes. The class of an app is named after its sockets, which can have a prefix. */
export function classesOf(processor: string, { classes = [], sockets = [] }: ListShardsResponse): NamedClass[] {
  const owners = sockets.map(({ socket = "" }) => socket.slice(0, socket.lastIndexOf(".")));
  return classes.map((one) => {
    const own = one.class ?? "";
    const candidates = own.includes(".") ? owners.filter((owner) => owner.endsWith(own)).sort((a, b) => a.length - b.length) : [];
    return { ...one, name: candidates[0] ?? `${processor}.${own}` };
  });
}

/** useClassShards returns the shards of a class, or undefined if it has none or the user cannot view them. */
export function useClassShards(processor: string, name: string, sharded: boolean) {
  const { data } = useLive("Objects/ListShards", sharded ? { processor } : undefined, 3000);
  const found = data && classesOf(processor, data).find((one) => one.name === name || `${processor}.${one.class}` === name);
  return found && { shards: data.shards ?? [], classes: [found] };
}

/** ClassMoves shows how many actors of each class the shards have, and how far the actors have moved. */
export function ClassMoves({ shards, classes }: { shards: NonNullable<ListShardsResponse["shards"]>; classes: NamedClass[] }) {
  return (
    <div className="class-moves">
      <Table
        rows={classes} keyOf={({ name }) => name}
        columns={[
          { name: "Class", className: "name", cell: ({ name }) => <Link to={href("/actors", { class: name })}><Text>{name}</Text></Link> },
          ...shards.map(({ partition, problem }, i) => ({
            name: `Actors in partition ${partition}`, className: "number", labelled: true,
            cell: ({ actors }: NamedClass) => (problem ? <span className="warn">unknown</span> : Number(actors?.[i] ?? 0).toLocaleString()),
          })),
          { name: "Move", labelled: true, cell: (one) => <Progress {...one} /> },
          { name: "Held back by a call", labelled: true, cell: ({ name, heldBack }) => <HeldBack ids={heldBack} pageOf={(id) => href("/actors", { class: name, id })} /> },
        ]}
      />
    </div>
  );
}

/** KeyMoves shows how far the mailbox keys of each socket have moved. */
export function KeyMoves({ sockets }: { sockets: ClassShards[] }) {
  return (
    <div className="class-moves">
      <Table
        rows={sockets} keyOf={({ socket = "" }) => socket}
        columns={[
          { name: "Socket with mailbox keys", className: "name", cell: ({ socket }) => <SocketLink name={socket} /> },
          { name: "Move", labelled: true, cell: (one) => <Progress {...one} /> },
          { name: "Keys that are held back", labelled: true, cell: ({ socket, heldBack }) => <HeldBack ids={heldBack} pageOf={(key) => href("/runs", { socket, key })} /> },
        ]}
      />
    </div>
  );
}

function Partitions({ of }: { of: number[] }) {
  return <>{of.map((partition, i) => <span key={partition}>{i > 0 && ", "}<PartitionLink partition={partition} /></span>)}</>;
}

function Progress({ movingFrom, idle, lowSpace }: ClassShards) {
  if (lowSpace) return <><span className="warn">waiting for disk space</span> in <Partitions of={lowSpace} /></>;
  if (!movingFrom) return <State of="finished" />;
  return (
    <>
      <State of="moving" /> from <Partitions of={movingFrom} />
      {Number(idle) > stuckAfter && <span className="bad"> · no progress for {age(Number(idle))}</span>}
    </>
  );
}

function HeldBack({ ids = [], pageOf }: { ids: string[] | undefined; pageOf: (id: string) => string }) {
  const [shown, more] = useLimit(ids, shownHeldBack);
  if (shown.length === 0) return "–";
  return <>{shown.map((id, i) => <span key={id}>{i > 0 && ", "}<Link to={pageOf(id)}><Text>{id}</Text></Link></span>)} {more}</>;
}
