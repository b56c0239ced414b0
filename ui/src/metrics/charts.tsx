import { useMemo, useState } from "react";
import type { MetricsReport } from "../api/messages";
import { shortCommit } from "../code/commit";
import { count } from "../common/count";
import { formatDuration, millis } from "../common/time";
import { useLive } from "../live/live";
import { useOnce } from "../live/query";
import { href, navigate } from "../router";
import { Plot, type Line, type Mark, type Timeline } from "./plot";
import { lastHour, requestOf } from "./range";
import { calls, cancelled, errors, intervalsOf, percentile, succeeded } from "./series";

const compact = new Intl.NumberFormat(undefined, { notation: "compact", maximumSignificantDigits: 3 });

/** formatCount shows every digit of a count below 100,000, and abbreviates a larger one. */
export const formatCount = (n: number): string => (n < 100_000 ? n.toLocaleString() : compact.format(n));

/** formatLatency formats milliseconds. Unlike formatDuration, it distinguishes times below one millisecond. */
export const formatLatency = (ms: number | undefined): string => (ms === undefined ? "–" : ms < 1 ? `${Number(ms.toFixed(2))} ms` : formatDuration(ms));

export const outcomes: Line[] = [
  { name: "Finished", tone: "succeeded", measure: succeeded },
  { name: "Cancelled", tone: "cancelled", measure: cancelled },
  { name: "Failed", tone: "failed", measure: errors },
];

/** useTimeline returns the shared state of the charts of a report's first series. Selecting intervals lists their runs. */
export function useTimeline(report: MetricsReport, marks: Mark[] = []): Timeline {
  const [cursor, setCursor] = useState<number>();
  const intervals = useMemo(() => intervalsOf(report, report.series?.[0]), [report]);
  const select = (from: number, to: number) => navigate(href("/runs", { socket: report.series?.[0]?.socket, since: `${from}000`, until: `${to}000` }));
  return { intervals, marks, cursor, setCursor, select };
}

/**
 * useDeployments returns the commits that one processor or all processors deployed, newest first. It reads them again
 * when `version` changes. A user who cannot read the audit log gets none.
 */
export function useDeployments(processor: string | undefined, version: string, wanted = true): Mark[] {
  const changes = useOnce("Access/ListAudit", wanted ? { kind: "KIND_PROCESSOR", name: processor, rows: 200 } : undefined, { version }).data?.changes ?? [];
  return changes
    .filter(({ commit, name }) => commit && !name?.startsWith("builtin:")) // the node deploys its own processor for expressions
    .filter((change, i, all) => change.commit !== all.slice(i + 1).find(({ name }) => name === change.name)?.commit)
    .map(({ time, name, commit }) => ({ at: millis(time), label: `${processor ? "Deployed" : name} ${shortCommit(commit)}` }));
}

/** CallsPlot shows completed calls by outcome. */
export const CallsPlot = ({ timeline }: { timeline: Timeline }) => <Plot name="calls" timeline={timeline} lines={outcomes} bars format={(n) => compact.format(n)} smallest={2} />;

/** RecentCalls is a small chart of a socket's last hour. */
export function RecentCalls({ socket }: { socket: string }) {
  const { data } = useLive("Metrics/Query", { ...requestOf(lastHour), sockets: [socket] }, 10_000);
  const timeline = useTimeline(data ?? {});
  const summary = data?.series?.[0]?.summary ?? {};
  return (
    data && (
      <figure className="recent">
        <figcaption>
          Last hour: {count(calls(summary), "call")}, <span className={errors(summary) ? "bad" : ""}>{errors(summary).toLocaleString()} failed</span>
          {summary.duration && `, p95 ${formatLatency(percentile("duration", "p95")(summary))}`}
        </figcaption>
        <CallsPlot timeline={timeline} />
      </figure>
    )
  );
}
