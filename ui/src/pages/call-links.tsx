import type { CallInfo, FlowSocket } from "../api/messages";
import { useLive } from "../live/live";
import { Text } from "../look/text";
import { href, Link } from "../place";

/** useSocket gives the socket of a call, while it is there: calls outlive it. */
export const useSocket = (call: CallInfo): FlowSocket | undefined =>
  useLive("Objects/Topology", call.isWorkflow ? undefined : { text: call.socket, rows: 50 }, 60_000).data?.sockets?.find(({ name }) => name === call.socket);

/** Cure says what would help a call that waits, and leads to where that is done. */
export function Cure({ cause = "", socket: { name, processor } }: { cause: string | undefined; socket: FlowSocket }) {
  const [code, nodes] = [href("/code", { name: processor }), href("/nodes")];
  const cures: Record<string, [string, string]> = {
    turn: [code, `Give ${processor} more slots`], no_slot: [code, `Give ${processor} more slots`], paused: [code, `Let ${processor} go on`], stopped: [code, `Let ${processor} go on`],
    build_failed: [code, "See why it is not built"], no_worker: [code, `See how ${processor} does`], no_cpu: [nodes, "See who has the CPUs"], host_gone: [nodes, "See the nodes"],
    gate: [href("/flow", { at: name }), "See what fills its gate"],
  };
  const [to, words] = cures[cause] ?? [];
  return to && <Link className="cure" to={to}>{words}</Link>;
}

/** A frame as Python's traceback module prints it. */
const frame = /^ +File "(.+)", line (\d+), in (\p{L}[\p{L}\d_]*)$/gmu;

/** Frames leads from a traceback to the code as it was then: to those functions that are in the socket's own module. */
export function Frames({ call, socket }: { call: CallInfo; socket: FlowSocket }) {
  const all = [...(call.error?.traceback ?? "").matchAll(frame)];
  const module = all.find(([, , , fn]) => fn === socket.function)?.[1];
  return (
    <p className="actions">
      {all.filter(([, file]) => file === module).slice(-8).map(([, , line, fn], i) => (
        <Link key={i} className="chip" to={href("/code", { name: socket.processor, fn, commit: call.commit })}>
          Open <Text className="mono">{`${fn}()`}</Text>, line {line}
        </Link>
      ))}
    </p>
  );
}
