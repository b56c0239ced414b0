import type { FlowPlug, FlowSocket } from "../api/messages";

/** Press says how a plug does: what waits behind it, how full its target is, and whether that holds others back. */
export interface Press {
  waiting: number;
  tone: "calm" | "warn" | "full";
  text: string;
}

const busyFrom = 0.6;

export const waitingAt = (socket: FlowSocket | undefined): number => Number(socket?.figures?.queued ?? 0);

/** fullness is the share of its mailbox that a socket uses, by calls or by bytes; 0 if that has no bound. */
export function fullness(socket: FlowSocket | undefined): number {
  const share = (has: string | undefined, most: string | undefined): number => (most ? Number(has ?? 0) / Number(most) : 0);
  return Math.max(share(socket?.figures?.queued, socket?.maxLength), share(socket?.figures?.queuedBytes, socket?.maxLengthBytes));
}

/** pressOn reads the press on a plug from its ends. */
export function pressOn(plug: FlowPlug, source: FlowSocket | undefined, target: FlowSocket | undefined): Press {
  const input = target?.inputs?.find((i) => i.argument === (plug.argument || target.arguments?.[0]) || i.plug === plug.name);
  const waiting = input ? Number(input.waiting ?? 0) : waitingAt(target);
  const room = Number(target?.maxLength ?? 0);
  const held = source?.oldest?.cause === "blocked" && source.oldest.target === target?.name;
  if (!target?.figures) return { waiting: 0, tone: "warn", text: "?" };
  if (held) return { waiting, tone: "full", text: `${waiting.toLocaleString()} · full` };
  const count = room && !input ? `${waiting.toLocaleString()} / ${room.toLocaleString()}` : waiting.toLocaleString();
  if (fullness(target) >= 1) return { waiting, tone: "full", text: `${count} · full` };
  return { waiting, tone: fullness(target) >= busyFrom ? "warn" : "calm", text: count };
}

/** jamBehind follows who holds whom back, to the socket that waits for no other. Plugs may form a cycle. */
export function jamBehind(name: string, sockets: FlowSocket[]): string {
  for (const seen = new Set<string>(); !seen.has(name); ) {
    seen.add(name);
    const why = sockets.find((socket) => socket.name === name)?.oldest;
    if (why?.cause === "blocked" && why.target) name = why.target;
  }
  return name;
}
