import type { CallInfo, FlowSocket } from "../api/messages";
import { useLive } from "../live/live";
import { Text } from "../common/text";
import { href, Link } from "../router";

/** useSocket returns a call's socket, or undefined if it was deleted. */
export const useSocket = (call: CallInfo): FlowSocket | undefined =>
  useLive("Objects/Topology", call.isWorkflow ? undefined : { text: call.socket, rows: 50 }, 60_000).data?.sockets?.find(({ name }) => name === call.socket);

/** Remedy suggests a fix for a waiting call, and links to the view for it. */
export function Remedy({ cause = "", socket: { name, processor } }: { cause: string | undefined; socket: FlowSocket }) {
  const [code, nodes] = [href("/code", { name: processor }), href("/nodes")];
  const remedies: Record<string, [string, string]> = {
    turn: [code, `Add slots to ${processor}`], no_slot: [code, `Add slots to ${processor}`], paused: [code, `Resume ${processor}`], stopped: [code, `Start ${processor}`],
    build_failed: [code, "View the build error"], no_worker: [code, `View the status of ${processor}`], no_cpu: [nodes, "View CPU usage"], host_gone: [nodes, "View nodes"],
    gate: [href("/flows", { at: name }), "View the gate's inputs"], socket_paused: [href("/functions", { name }), `Resume ${name}`],
  };
  const [to, label] = remedies[cause] ?? [];
  return to && <Link className="cure" to={to}>{label}</Link>;
}

/** A frame as Python's traceback module prints it. */
const frame = /^ +File "(.+)", line (\d+), in (\p{L}[\p{L}\d_]*)$/gmu;

/** Frames links traceback frames in the socket's own module to the code at the call's commit. */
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
