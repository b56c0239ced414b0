import { Position, type NodeHandle } from "@xyflow/react";
import type { FlowSocket } from "../api/messages";
import { boxWidth, headHeight, heightOf, rowHeight } from "./layout";
import { plugTypes } from "./plug-types";

const endSize = 6;

/** sizeOf is a box's size for React Flow, with where its ends are: it measures none, and draws only what is in sight. */
export const sizeOf = (socket: FlowSocket) => {
  const size = { width: boxWidth, height: heightOf(socket) };
  return { ...size, measured: size, handles: endsOf(socket) };
};

/** inputsOf are the ends on a box's left; a function without arguments has one that makes it run. */
export const inputsOf = (socket: FlowSocket): string[] => (socket.arguments?.length ? socket.arguments : [""]);

function endsOf(socket: FlowSocket): NodeHandle[] {
  const at = (i: number) => ({ y: headHeight + rowHeight * (i + 0.5) - endSize / 2, width: endSize, height: endSize });
  return [
    ...inputsOf(socket).map((id, i): NodeHandle => ({ id, type: "target", position: Position.Left, x: -endSize / 2, ...at(i) })),
    ...plugTypes.map(({ type: id }, i): NodeHandle => ({ id, type: "source", position: Position.Right, x: boxWidth - endSize / 2, ...at(i) })),
  ];
}
