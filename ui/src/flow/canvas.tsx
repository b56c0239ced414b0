import "@xyflow/react/dist/style.css";
import { Background, Controls, MiniMap, Panel, ReactFlow, ReactFlowProvider, useReactFlow, useViewportStore } from "@xyflow/react";
import { useEffect, useMemo, useRef, useState, type ReactNode } from "react";
import type { FlowPlug, FlowSocket, TopologyResponse } from "../api/messages";
import { setQuery } from "../router";
import { ZoomedOut, initialViewport, fitOptions, useZoomedOut } from "./viewport";
import { Box, type BoxNode } from "./box";
import { sizeOf } from "./handles";
import type { Positions } from "./placement";
import { Plug, type PlugEdge } from "./plug";
import { loadOn } from "./plug-load";
import { useDisabledReason } from "../common/action";
import { fanouts, QueueBox, type QueueNode } from "./fanout";
import type { Feed } from "./feeds";
import { SourceBox, sourceBoxes, type SourceNode } from "./source-box";
import { useDrag } from "./dragging";
import type { Layout } from "./positions";
import { causeTone } from "../common/cause";
import { manyBoxes } from "./layout";
import { isErrorPlug } from "./plug-types";
import { useVitals, VitalsContext } from "./vitals";

const nodeTypes = { socket: Box, queue: QueueBox, feed: SourceBox };
const edgeTypes = { plug: Plug };

const toneOf = (node: BoxNode | QueueNode | SourceNode): string => (node.type === "socket" ? causeTone(node.data.socket.oldest?.cause) : "");

interface Props {
  flow: TopologyResponse;
  feeds: Feed[];
  places: Positions;
  at: string;
  placing: Layout;
}

/** Canvas renders the graph. It is loaded lazily, because it is as large as the rest of the UI. */
export default function Canvas(drawn: Props) {
  return (
    <ReactFlowProvider>
      <WithVitals><Graph {...drawn} /></WithVitals>
    </ReactFlowProvider>
  );
}

/** WithVitals is a separate component, so that new metrics render only the boxes again. */
const WithVitals = ({ children }: { children: ReactNode }) => <VitalsContext value={useVitals(!useZoomedOut())}>{children}</VitalsContext>;

function Graph({ flow, feeds, places, at, placing: { manual, move, resetLayout } }: Props) {
  const byName = useMemo(() => new Map((flow.sockets ?? []).map((socket) => [socket.name ?? "", socket])), [flow]);
  const { fitView } = useReactFlow();
  const afar = useZoomedOut();
  const frame = useRef<HTMLDivElement>(null);
  const mayMove = !useDisabledReason({ permission: "UPDATE_SOCKET" });
  const [moving, change] = useDrag<BoxNode | QueueNode | SourceNode>(move, (id) => setQuery({ at: id }, true));
  // In a large graph, zoom to the selected box. Boxes are unreadable when zoomed out, and are not rendered off
  // screen.
  const large = byName.size > manyBoxes;
  const isFar = places[at] !== undefined && large;
  const fit = { ...fitOptions, ...(isFar && { nodes: [{ id: at }] }) };
  const [opening] = useState(() => ({ fit: !large || isFar, corner: initialViewport(places) }));
  const fitted = useRef(places);
  useEffect(() => {
    if (!manual && !large && fitted.current !== places) void fitView(fit);
    fitted.current = places;
  }, [places]);
  // The side panel may cover the selected box when it opens.
  const width = useViewportStore((view) => view.width);
  useEffect(() => {
    const [box, bounds] = [frame.current?.querySelector(".box.chosen")?.getBoundingClientRect(), frame.current?.getBoundingClientRect()];
    if (places[at] && bounds && (!box || box.right > bounds.right || box.left < bounds.left || box.top < bounds.top || box.bottom > bounds.bottom)) void fitView(fit);
  }, [at, width]);
  // Reuse unchanged nodes, so that hundreds of boxes are not rendered again on every poll.
  const drawn = useRef(new Map<string, BoxNode>());
  const nodes = useMemo(() => {
    const boxes = [...byName].flatMap(([name, socket]): BoxNode[] => {
      const position = moving[name] ?? places[name];
      if (!position) return [];
      const before = drawn.current.get(name);
      const chosen = name === at;
      if (before?.data.socket === socket && before.data.chosen === chosen && before.position === position) return [before];
      return [{ id: name, type: "socket", position, selected: chosen, data: { socket, chosen }, ...sizeOf(socket), ariaLabel: ariaLabelOf(socket) }];
    });
    drawn.current = new Map(boxes.map((box) => [box.id, box]));
    return boxes;
  }, [byName, places, moving, at]);
  const edges = useMemo(() => (flow.plugs ?? []).map((plug) => edgeOf(plug, byName.get(plug.source ?? ""), byName.get(plug.target ?? ""))), [flow.plugs, byName]);
  const all = useMemo(() => {
    const queues = fanouts([...byName.values()], places);
    const sources = sourceBoxes(feeds, places);
    return { nodes: [...nodes, ...queues.nodes, ...sources.nodes], edges: [...edges, ...queues.edges, ...sources.edges] };
  }, [nodes, edges, feeds]);
  return (
    <ZoomedOut value={afar}>
      <div className="canvas" ref={frame}>
        <ReactFlow
          {...all} nodeTypes={nodeTypes} edgeTypes={edgeTypes} nodesDraggable={mayMove} nodesConnectable={false} onlyRenderVisibleElements={large}
          minZoom={0.1} maxZoom={1.5} proOptions={{ hideAttribution: true }}
          fitView={opening.fit} defaultViewport={opening.corner} fitViewOptions={fit} onNodesChange={change} selectNodesOnDrag={false} elevateEdgesOnSelect={false} deleteKeyCode={null} edgesFocusable={false} onPaneClick={() => at && setQuery({ at: "" }, true)}
        >
          <Background gap={24} />
          <Controls showInteractive={false} position="top-right" fitViewOptions={fitOptions} />
          {manual && mayMove && (
            <Panel position="bottom-left">
              <button onClick={resetLayout} title="Reset the positions of the boxes for all users">
                Auto-layout
              </button>
            </Panel>
          )}
          {large && !afar && <MiniMap nodeClassName={toneOf} pannable zoomable />}
        </ReactFlow>
      </div>
    </ZoomedOut>
  );
}

function edgeOf(plug: FlowPlug, source: FlowSocket | undefined, target: FlowSocket | undefined): PlugEdge {
  const load = loadOn(plug, source, target);
  const known = target?.arguments?.includes(plug.argument ?? "");
  return {
    id: plug.name ?? "", type: "plug", source: plug.source ?? "", target: plug.target ?? "", sourceHandle: plug.type ?? "RESULT",
    targetHandle: (known ? plug.argument : target?.arguments?.[0]) ?? "", data: { load, error: isErrorPlug(plug.type), rate: isErrorPlug(plug.type) ? 0 : source?.rate },
    ariaLabel: `plug ${plug.name} from ${plug.source} to ${plug.target}, ${load.text}`,
  };
}

const ariaLabelOf = (socket: FlowSocket): string => `socket ${socket.name}, ${socket.figures ? (socket.figures.queued ?? 0) : "an unknown number"} waiting${socket.oldest ? `: ${socket.oldest.text}` : ""}`;
