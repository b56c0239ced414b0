import { useEffect, useState } from "react";
import type { FlowSocket, TopologyResponse } from "../api/messages";
import { trusted } from "../live/trusted-types";
import type { Feed } from "./feeds";
import type { Positions, Shape } from "./placement";
import workerURL from "./layout.worker?worker&url";
import { handleIndex, plugTypes } from "./plug-types";

export const boxWidth = 232;
export const headHeight = 54;
export const rowHeight = 24;
const footHeight = 30;

/** heightOf computes a box's height, so that boxes need not be measured. */
export const heightOf = (socket: FlowSocket): number => headHeight + rowHeight * Math.max(plugTypes.length, socket.arguments?.length ?? 0) + footHeight;

/** The latest layout, cached so that returning to the view is instant. */
let latest: { key: string; places: Positions } | undefined;

let ready: Worker | undefined;
const start = (): Worker => new Worker(trusted(workerURL), { type: "module" });

/** prepare starts the layout worker early, because it can be slow to start on a busy machine. */
export function prepare(): void {
  ready ??= start();
}

export const queueSize = { width: 150, height: 52 };

/** Binding connects a queue or topic to a socket. Its box ID cannot collide with a socket, whose name has no spaces. */
export interface Binding {
  id: string;
  queue: string;
  /** What the box calls itself. */
  kind: string;
  pattern: string;
}

/** bindingsOf returns a socket's subscriptions, and its own queue if that routes to several sockets. */
export function bindingsOf({ queue = "", queueType, binding = "", subscriptions = [] }: FlowSocket): Binding[] {
  const all = subscriptions.map(({ topic = "", binding: pattern = "" }) => ({ id: `queue ${topic}`, queue: topic, kind: "topic", pattern }));
  if (queueType === "topic" || queueType === "fanout") all.push({ id: `queue ${queue}`, queue, kind: `${queueType} queue`, pattern: queueType === "topic" ? binding : "" });
  return all;
}

/** A graph with more boxes than this is too large to read when zoomed to fit. */
export const manyBoxes = 40;

/** Whether each socket had waiting calls when first seen. Using live values would keep changing the layout. */
const waited = new Map<string | undefined, boolean>();

export function shapeOf({ sockets = [], plugs = [] }: TopologyResponse, feeds: Feed[] = []): Shape {
  const bound = sockets.flatMap((socket): Shape["edges"] => bindingsOf(socket).map(({ id }) => [id, socket.name ?? ""]));
  for (const { id, targets } of feeds) for (const { name = "" } of targets) bound.push([id, name]);
  for (const { id, oldest } of sockets) if (!waited.has(id)) waited.set(id, !!oldest);
  const urgent = ({ id }: FlowSocket) => sockets.length > manyBoxes && waited.get(id);
  const takes = new Map(sockets.map((socket) => [socket.name, socket.arguments]));
  const queues = [...new Set(bound.map(([id]) => id))].map((id) => ({ id, ...queueSize }));
  return {
    boxes: [...sockets.map((socket) => ({ id: socket.name ?? "", width: boxWidth, height: heightOf(socket), urgent: urgent(socket) })), ...queues],
    edges: [...plugs.map(({ source = "", target = "", type, argument = "" }): Shape["edges"][0] => [source, target, handleIndex(type), takes.get(target)?.indexOf(argument) ?? 0]), ...bound],
  };
}

/** useLayout returns box positions. It runs the layout again when boxes or plugs change, but not when metrics do. */
export function useLayout(shape: Shape): Positions | undefined {
  const key = JSON.stringify(shape);
  const [places, setPlaces] = useState(latest?.key === key ? latest.places : undefined);
  useEffect(() => {
    if (latest?.key === key) {
      setPlaces(latest.places);
      return;
    }
    const worker = ready ?? start();
    ready = undefined;
    worker.onmessage = (event: MessageEvent<Positions>) => {
      latest = { key, places: event.data };
      setPlaces(event.data);
      worker.onmessage = null;
    };
    worker.postMessage(JSON.parse(key));
    return () => {
      if (worker.onmessage || ready) worker.terminate();
      else ready = worker; // idle, so reuse it
    };
  }, [key]);
  return places;
}
