import type { ReactNode } from "react";
import type { MetricsReport } from "../api/messages";
import { useLive } from "../live/live";
import { useOnce } from "../live/query";
import { formatCount, formatLatency } from "../metrics/charts";
import { Sparkline } from "../metrics/plot";
import { pollInterval, requestOf, useRange } from "../metrics/range";
import { calls, errorRate, errors, formatPercent, intervalsOf, percentile, type Measure } from "../metrics/series";
import { href, Link } from "../router";

/** useTotal returns the metrics of all functions together, for the selected range. */
export function useTotal() {
  const range = useRange();
  return useLive("Metrics/Query", requestOf(range), pollInterval(range));
}

/** useTrend compares a report's calls with the equally long period before it. It returns "" if that period is not fully recorded. */
function useTrend(report: MetricsReport | undefined, now: number): string {
  const { label } = useRange();
  const [since, until] = [Number(report?.since), Number(report?.until)];
  const start = since - (until - since);
  const { data } = useOnce("Metrics/Query", Number(report?.recordedSince) <= start ? { since: `${start}`, until: `${since}`, step: report?.step } : undefined);
  const before = calls(data?.series?.[0]?.summary ?? {});
  return before ? `${now < before ? "−" : "+"}${formatPercent(Math.abs(now - before) / before)} on the previous ${label}` : "";
}

/** Tiles shows the network's four main numbers for the selected range. */
export function Tiles() {
  const report = useTotal().data;
  const { label } = useRange();
  const series = report?.series?.[0];
  const summary = series?.summary ?? {};
  const intervals = report ? intervalsOf(report, series) : [];
  const trend = useTrend(report, calls(summary));
  const latency = (of: "duration" | "queueTime", which: "p50" | "p95" | "p99") => formatLatency(percentile(of, which)(summary));
  const tile = (name: string, to: string, value: string, note: ReactNode, measure: Measure, tone?: string) => (
    <Link to={to}>
      <span>{name}</span> <b>{report ? value : "…"}</b> <small>{report && note}</small>
      <Sparkline intervals={intervals} measure={measure} tone={tone} />
    </Link>
  );
  const since = report?.since;
  return (
    <div className="tiles">
      {tile("Calls", href("/runs", { since, show: "all" }), formatCount(calls(summary)), trend || `in the last ${label}`, calls)}
      {tile("Error rate", href("/runs", { since, state: "failed,expired", show: "all" }), formatPercent(errorRate(summary)), <span className={errors(summary) ? "bad" : ""}>{errors(summary).toLocaleString()} failed</span>, errorRate, errors(summary) ? "failed" : "main")}
      {tile("Duration p95", href("/functions"), latency("duration", "p95"), `p50 ${latency("duration", "p50")} · p99 ${latency("duration", "p99")}`, percentile("duration", "p95"))}
      {tile("Queue time p95", href("/runs", { state: "unfinished", order: "oldest" }), latency("queueTime", "p95"), `${Number(series?.queued ?? 0).toLocaleString()} queued · ${Number(series?.running ?? 0).toLocaleString()} running`, percentile("queueTime", "p95"))}
    </div>
  );
}
