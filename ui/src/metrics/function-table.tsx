import { IconActor, IconList, IconFunction, IconDurable } from "../common/icons";
import type { FunctionKind, MetricSeries, MetricsReport, SocketHealth } from "../api/messages";
import { Table } from "../common/table";
import { Text } from "../common/text";
import { href, Link, useRoute } from "../router";
import { formatLatency } from "./charts";
import { Sparkline } from "./plot";
import { useRange } from "./range";
import { calls, errorRate, errors, formatPercent, intervalsOf, percentile } from "./series";

const healthTones: Record<string, string> = { failing: "bad", stalled: "bad", backlog: "warn", paused: "warn", healthy: "good" };

/** HealthBadge shows a function's health as a word. */
export function HealthBadge({ of }: { of: SocketHealth | undefined }) {
  return of?.state && <span className={`state health-badge ${healthTones[of.state] ?? ""}`} title={of.reason}>{of.state}</span>;
}

const actor = { name: "Actor", icon: IconActor };
export const functionKinds: Partial<Record<FunctionKind, typeof actor>> = {
  FUNCTION_GENERATOR: { name: "Generator", icon: IconList }, FUNCTION_DURABLE: { name: "Durable", icon: IconDurable },
  FUNCTION_METHOD: actor, FUNCTION_READONLY_METHOD: actor, FUNCTION_DURABLE_METHOD: actor,
};

/** FunctionRow is a function in a table. Its metrics and health are undefined until they have loaded. */
export interface FunctionRow {
  name: string;
  kind?: FunctionKind;
  series: MetricSeries | undefined;
  health: SocketHealth | undefined;
}

/** FunctionTable lists functions with their metrics for the selected range. */
export function FunctionTable({ rows, report }: { rows: FunctionRow[]; report: MetricsReport | undefined }) {
  const { label } = useRange();
  const range = useRoute().query.get("range") ?? "";
  const summary = ({ series }: FunctionRow) => series?.summary ?? {};
  const nameOf = ({ name, kind, health }: FunctionRow) => {
    const { icon: Icon = IconFunction, name: word } = (kind && functionKinds[kind]) ?? {};
    return (
      <Link className="function-name" to={href("/functions", { name, range })}>
        <Icon /> <Text>{name}</Text> {word && <span className="muted">{word}</span>}
        {health?.state !== "healthy" && health?.state !== "idle" && <HealthBadge of={health} />}
      </Link>
    );
  };
  return (
    <Table
      rows={rows} keyOf={({ name }) => name}
      columns={[
        { name: "Name", className: "wide", cell: nameOf },
        { name: `Last ${label}`, className: "trend", cell: ({ series }) => report && series?.points && <Sparkline intervals={intervalsOf(report, series)} measure={calls} /> },
        { name: "Calls", className: "number", labelled: true, cell: (row) => (row.series ? calls(summary(row)).toLocaleString() : "…") },
        { name: "Errors", className: "number", labelled: true, cell: (row) => <span className={row.health?.state === "failing" ? "bad" : errors(summary(row)) ? "" : "muted"}>{formatPercent(errorRate(summary(row)))}</span> },
        { name: "p95", className: "number", labelled: true, cell: (row) => formatLatency(percentile("duration", "p95")(summary(row))) },
        { name: "Queued", className: "number", labelled: true, cell: ({ series, health }) => <span className={health?.state === "backlog" ? "warn" : "muted"}>{series?.queued ? Number(series.queued).toLocaleString() : "–"}</span> },
      ]}
    />
  );
}
