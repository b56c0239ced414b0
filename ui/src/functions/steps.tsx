import type { StepMetrics } from "../api/messages";
import { Panel } from "../common/panel";
import { Table } from "../common/table";
import { Text } from "../common/text";
import { formatLatency } from "../metrics/charts";
import { calls, errorRate, errors, formatPercent, percentile } from "../metrics/series";

/** timeOf returns the total duration of the steps with one name, in milliseconds. */
const timeOf = ({ summary }: StepMetrics): number => (Number(summary?.duration?.mean ?? 0) * Number(summary?.duration?.count ?? 0)) / 1000;

/** Steps lists a durable function's steps by name. The node sorts them by their total duration. */
export function Steps({ steps }: { steps: StepMetrics[] | undefined }) {
  if (!steps) return null;
  const total = steps.reduce((sum, step) => sum + timeOf(step), 0);
  const latency = (name: "p50" | "p95") => ({ name, className: "number", labelled: true, cell: ({ summary = {} }: StepMetrics) => formatLatency(percentile("duration", name)(summary)) });
  return (
    <Panel title="Steps" note={<span className="muted">by total time</span>}>
      <Table
        rows={steps} keyOf={({ name = "" }) => name}
        columns={[
          { name: "Step", className: "wide", cell: ({ name }) => (name ? <Text>{name}</Text> : <span className="muted">Other steps, beyond the limit of names</span>) },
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
