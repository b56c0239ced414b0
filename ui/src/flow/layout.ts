import { useEffect, useState } from "react";
import type { FlowSocket, TopologyResponse } from "../api/messages";
import { trusted } from "../live/trusted";
import type { Places, Shape } from "./arrange";
import workerURL from "./layout.worker?worker&url";
import { endOf, plugTypes } from "./plug-types";

export const boxWidth = 232;
export const headHeight = 54;
export const rowHeight = 24;
const footHeight = 30;

/** heightOf is known before a box is drawn, so that none has to be measured. */
export const heightOf = (socket: FlowSocket): number => headHeight + rowHeight * Math.max(plugTypes.length, socket.arguments?.length ?? 0) + footHeight;

/** The latest picture: who comes back to it sees it at once. */
let latest: { key: string; places: Places } | undefined;

let ready: Worker | undefined;
const start = (): Worker => new Worker(trusted(workerURL), { type: "module" });

/** prepare has a worker ready before there is something to place: on a busy machine it takes a while to start. */
export function prepare(): void {
  ready ??= start();
}

export const queueSize = { width: 150, height: 52 };

/** queueOf is the id of the box of a queue that fans out to a socket. No socket's name has a space. */
export const queueOf = ({ queue, queueType }: FlowSocket): string | undefined => (queueType === "topic" || queueType === "fanout" ? `queue ${queue}` : undefined);

/** From so many boxes on a picture is too large to be read at one look. */
export const manyBoxes = 40;

/** Whether something waited at a socket when it was first seen: a picture that followed the figures would never stand still. */
const waited = new Map<string | undefined, boolean>();

export function shapeOf({ sockets = [], plugs = [] }: TopologyResponse): Shape {
  const bound = sockets.flatMap((socket): Shape["edges"] => (queueOf(socket) ? [[queueOf(socket) ?? "", socket.name ?? ""]] : []));
  for (const { id, oldest } of sockets) if (!waited.has(id)) waited.set(id, !!oldest);
  const urgent = ({ id }: FlowSocket) => sockets.length > manyBoxes && waited.get(id);
  const takes = new Map(sockets.map((socket) => [socket.name, socket.arguments]));
  const queues = [...new Set(bound.map(([id]) => id))].map((id) => ({ id, ...queueSize }));
  return {
    boxes: [...sockets.map((socket) => ({ id: socket.name ?? "", width: boxWidth, height: heightOf(socket), urgent: urgent(socket) })), ...queues],
    edges: [...plugs.map(({ source = "", target = "", type, argument = "" }): Shape["edges"][0] => [source, target, endOf(type), takes.get(target)?.indexOf(argument) ?? 0]), ...bound],
  };
}

/** useLayout gives the places of boxes. It is made anew when boxes or plugs change, not when figures do. */
export function useLayout(shape: Shape): Places | undefined {
  const key = JSON.stringify(shape);
  const [places, setPlaces] = useState(latest?.key === key ? latest.places : undefined);
  useEffect(() => {
    if (latest?.key === key) {
      setPlaces(latest.places);
      return;
    }
    const worker = ready ?? start();
    ready = undefined;
    worker.onmessage = (event: MessageEvent<Places>) => {
      latest = { key, places: event.data };
      setPlaces(event.data);
      worker.onmessage = null;
    };
    worker.postMessage(JSON.parse(key));
    return () => {
      if (worker.onmessage || ready) worker.terminate();
      else ready = worker; // it has nothing to do
    };
  }, [key]);
  return places;
}
