import { Handle, Position, type Node, type NodeProps } from "@xyflow/react";
import type { Object as ObjectJSON } from "../api/messages";
import { Text } from "../common/text";
import { href, Link } from "../router";
import type { Feed } from "./feeds";
import { inputsOf } from "./handles";
import { queueSize } from "./layout";
import type { Positions } from "./placement";
import type { PlugEdge } from "./plug";

export type SourceNode = Node<{ source: ObjectJSON }, "feed">;

/** SourceBox renders a source, with its lag while it runs. */
export function SourceBox({ data: { source: { name, status, message, source } } }: NodeProps<SourceNode>) {
  return (
    <Link to={href("/sources", { name })} className="queue-box" style={queueSize} title={message || source?.from}>
      <Text className="clip">{name}</Text>
      <small className="clip">source, {status === "running" ? `lag ${Number(source?.report?.lag ?? 0).toLocaleString()}` : <b className={status === "failing" ? "bad" : "warn"}>{status}</b>}</small>
      <Handle type="source" position={Position.Right} isConnectable={false} />
    </Link>
  );
}

/** sourceBoxes returns a node for each source, and an edge to each socket that it calls. */
export function sourceBoxes(feeds: Feed[], places: Positions): { nodes: SourceNode[]; edges: PlugEdge[] } {
  const nodes: SourceNode[] = [];
  const edges: PlugEdge[] = [];
  for (const { id, source, targets } of feeds) {
    const position = places[id];
    if (!position) continue;
    nodes.push({
      id, type: "feed", position, data: { source }, ...queueSize, measured: queueSize, draggable: false, selectable: false, focusable: false,
      handles: [{ type: "source", position: Position.Right, x: queueSize.width, y: queueSize.height / 2, width: 1, height: 1 }],
    });
    for (const socket of targets) {
      edges.push({
        id: `${id} ${socket.name}`, type: "plug", source: id, target: socket.name ?? "", targetHandle: inputsOf(socket)[0] ?? "", ariaLabel: `source ${source.name} calls ${socket.name}`,
        data: { load: { waiting: 0, tone: "bound", text: "" }, error: false, name: "" },
      });
    }
  }
  return { nodes, edges };
}
