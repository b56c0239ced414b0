import { Handle, Position, type Node, type NodeProps } from "@xyflow/react";
import { Fragment, memo, useContext } from "react";
import type { FlowSocket } from "../api/messages";
import { causeTone, causeLabel } from "../common/cause";
import { Text, visible } from "../common/text";
import { hue } from "../common/hue";
import { ZoomedOut } from "./viewport";
import { inputsOf } from "./handles";
import { boxWidth, heightOf } from "./layout";
import { plugTypes } from "./plug-types";
import { waitingAt } from "./plug-load";
import { perSecond } from "../common/rate";
import { formatLatency } from "../metrics/charts";
import { Sparkline } from "../metrics/plot";
import { calls, errors, intervalsOf, percentile } from "../metrics/series";
import { useVitalsOf } from "./vitals";

/** In the editor, a box shows its pending change and has connectable handles. */
export type BoxNode = Node<{ socket: FlowSocket; chosen: boolean; draftStatus?: string; editing?: boolean }, "socket">;

/** Long names wrap after these characters. */
const breakPoints = /(?<=[._-])/;

export const draftStatusLabel = (draftStatus: string): string => (draftStatus === "gone" ? "removed" : draftStatus);

/** Box renders a socket, with its arguments on the left and its outputs on the right. */
export const Box = memo(function Box({ data: { socket, chosen, draftStatus = "", editing = false } }: NodeProps<BoxNode>) {
  const afar = useContext(ZoomedOut);
  const inputs = inputsOf(socket);
  const at = (argument: string): number => Number(socket.inputs?.find((i) => i.argument === argument)?.waiting ?? 0);
  const { health, report, series } = useVitalsOf(socket.name ?? "");
  const failing = health?.state === "failing" || health?.state === "stalled";
  const summary = series?.summary ?? {};
  const tone = failing ? "bad" : causeTone(socket.oldest?.cause) === "plain" && health?.state === "backlog" ? "warn" : causeTone(socket.oldest?.cause);
  const attributes = { className: `box ${chosen ? "chosen" : ""} ${draftStatus} ${tone}`, style: { width: boxWidth, height: heightOf(socket) } };
  const idle = !socket.oldest && !socket.rate && !socket.figures?.running;
  if (afar)
    return (
      <div {...attributes} data-afar>
        <bdi title={socket.name}>
          {(socket.name ?? "").split(breakPoints).map((part, i) => (
            <Fragment key={i}>
              {i > 0 && <wbr />}
              {visible(part)}
            </Fragment>
          ))}
        </bdi>
        {tone !== "plain" && <b>{failing || causeTone(socket.oldest?.cause) === "plain" ? health?.state : causeLabel(socket.oldest?.cause)}</b>}
      </div>
    );
  return (
    <div {...attributes}>
      <header>
        <Text>{socket.name}</Text>
        {report && calls(summary) > 0 && <Sparkline intervals={intervalsOf(report, series)} measure={calls} tone={failing ? "failed" : "main"} />}
        <small>
          <i style={{ background: `hsl(${hue(socket.processor ?? "")} 55% 50%)` }} />
          <Text>{socket.processor}</Text>
          {socket.schedule && <span title={`Schedule: ${socket.schedule}`}> ◷</span>}
        </small>
        {calls(summary) > 0 && (
          <small className="vitals" title="In the last 15 minutes">
            {errors(summary) > 0 && <span className={failing ? "bad" : undefined}>{errors(summary).toLocaleString()} failed · </span>}p95 {formatLatency(percentile("duration", "p95")(summary))}
          </small>
        )}
      </header>
      <div className="ends">
        <ul>
          {inputs.map((argument) => (
            <li key={argument}>
              <Handle type="target" position={Position.Left} id={argument} isConnectable={editing} />
              <Text>{argument || "trigger"}</Text>
              {socket.inputs && <b className={at(argument) ? "" : "warn"}>{at(argument) || "missing"}</b>}
            </li>
          ))}
        </ul>
        <ul className="out">
          {plugTypes.map(({ type, label }) => (
            <li key={type}>
              {label}
              <Handle type="source" position={Position.Right} id={type} isConnectable={editing} />
            </li>
          ))}
        </ul>
      </div>
      <footer className={idle ? "muted" : undefined}>
        {draftStatus ? (
          <b className={draftStatus}>{draftStatusLabel(draftStatus)}</b>
        ) : socket.figures ? (
          <>
            <span>{(waitingAt(socket) + Number(socket.figures.atGate ?? 0)).toLocaleString()} waiting</span>
            {!socket.oldest && !failing && <span>{Number(socket.figures.running ?? 0)} running</span>}
            <span title="Completed calls per second (10-second average)">{perSecond(socket.rate)}</span>
          </>
        ) : (
          <span className="warn">partition unavailable</span>
        )}
        {!draftStatus && socket.oldest && <b title={socket.oldest.text}>{causeLabel(socket.oldest.cause)}</b>}
        {!socket.oldest && failing && <b title={health.reason}>{health.state}</b>}
      </footer>
    </div>
  );
});
