import { Handle, Position, type Node, type NodeProps } from "@xyflow/react";
import type { FlowSocket } from "../api/messages";
import { Text } from "../common/text";
import { href, Link } from "../router";
import type { Positions } from "./placement";
import { inputsOf } from "./handles";
import { bindingsOf, queueSize } from "./layout";
import type { PlugEdge } from "./plug";

export type QueueNode = Node<{ name: string; kind: string }, "queue">;

/** QueueBox renders a topic or a queue that routes messages to several sockets. */
export function QueueBox({ data: { name, kind } }: NodeProps<QueueNode>) {
  return (
    <Link to={href("/queues", { name })} className="queue-box" style={queueSize}>
      <Text className="clip">{name}</Text>
      <small>{kind}</small>
      <Handle type="source" position={Position.Right} isConnectable={false} />
    </Link>
  );
}

/** fanouts returns a node for each such topic or queue, and an edge for each binding. */
export function fanouts(sockets: FlowSocket[], places: Positions): { nodes: QueueNode[]; edges: PlugEdge[] } {
  const nodes = new Map<string, QueueNode>();
  const edges: PlugEdge[] = [];
  for (const socket of sockets) {
    const { name = "" } = socket;
    for (const { id, queue, kind, pattern } of bindingsOf(socket)) {
      const position = places[id];
      if (!position) continue;
      nodes.set(id, {
        id, type: "queue", position, data: { name: queue, kind }, ...queueSize, measured: queueSize, draggable: false, selectable: false, focusable: false,
        handles: [{ type: "source", position: Position.Right, x: queueSize.width, y: queueSize.height / 2, width: 1, height: 1 }],
      });
      edges.push({
        id: `${id} ${name}`, type: "plug", source: id, target: name, targetHandle: inputsOf(socket)[0] ?? "", ariaLabel: `queue ${queue} routes to ${name}`,
        data: { load: { waiting: 0, tone: "bound", text: "" }, error: false, name: pattern },
      });
    }
  }
  return { nodes: [...nodes.values()], edges };
}
