import type { MetricSeries, StepMetrics } from "../api/messages";
import { Panel } from "../common/panel";
import { Table } from "../common/table";
import { Text } from "../common/text";
import { formatLatency } from "../metrics/charts";
import { calls, errorRate, errors, formatPercent, percentile } from "../metrics/series";

/** timeOf returns the total duration of the steps with one name, in milliseconds. */
const timeOf = ({ summary }: StepMetrics): number => (Number(summary?.duration?.mean ?? 0) * Number(summary?.duration?.count ?? 0)) / 1000;

/** Steps lists a durable function's steps and child calls by name, with the longest total duration first. */
export function Steps({ of }: { of: MetricSeries | undefined }) {
  const isChild = (row: StepMetrics): boolean => !!of?.children?.includes(row);
  const steps = [...(of?.steps ?? []), ...(of?.children ?? [])].sort((a, b) => timeOf(b) - timeOf(a));
  if (steps.length === 0) return null;
  const nameOf = (row: StepMetrics) =>
    row.name ? <><Text>{row.name}</Text>{isChild(row) && <span className="muted"> child call</span>}</> : <span className="muted">Other {isChild(row) ? "child calls" : "steps"}, beyond the limit of names</span>;
  const total = steps.reduce((sum, step) => sum + timeOf(step), 0);
  const latency = (name: "p50" | "p95") => ({ name, className: "number", labelled: true, cell: ({ summary = {} }: StepMetrics) => formatLatency(percentile("duration", name)(summary)) });
  return (
    <Panel title="Steps" note={<span className="muted">by total time</span>}>
      <Table
        rows={steps} keyOf={(row) => `${isChild(row)} ${row.name ?? ""}`}
        columns={[
          { name: "Step", className: "wide", cell: nameOf },
          { name: "Share of time", className: "trend", cell: (step) => <progress aria-label="Share of time" value={timeOf(step)} max={total || 1} /> },
          { name: "Total time", className: "number", labelled: true, cell: (step) => formatLatency(timeOf(step)) },
          latency("p50"), latency("p95"),
          { name: "Calls", className: "number", labelled: true, cell: ({ summary = {} }) => calls(summary).toLocaleString() },
          { name: "Errors", className: "number", labelled: true, cell: ({ summary = {} }) => <span className={errors(summary) ? "bad" : "muted"}>{formatPercent(errorRate(summary))}</span> },
          { name: "Retries", className: "number", labelled: true, cell: ({ summary }) => Number(summary?.retried ?? 0).toLocaleString() },
        ]}
      />
    </Panel>
  );
}
