import { createContext, useContext, useEffect, useMemo, useState } from "react";
import type { MetricSeries, MetricsReport, SocketHealth } from "../api/messages";
import { useLive } from "../live/live";
import { healthOf } from "../metrics/health";

/** One request for metrics or health can name this many sockets. */
const maxSockets = 200;
/** How long the set of visible boxes must be stable before it is requested, in milliseconds. */
const settleTime = 300;

interface Vitals {
  /** watch adds a socket to the requests, and returns a function that removes it. */
  watch: (name: string) => () => void;
  health: SocketHealth[];
  report: MetricsReport | undefined;
}

export const VitalsContext = createContext<Vitals | undefined>(undefined);

/** useVitals polls the health of the boxes that are rendered. If `detailed` is true, it also polls their last 15 minutes of metrics. */
export function useVitals(detailed: boolean): Vitals {
  const [sockets, setSockets] = useState<string[]>([]);
  const [watch] = useState(() => {
    const names = new Set<string>();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const settle = () => (clearTimeout(timer), void (timer = setTimeout(() => setSockets([...names].sort().slice(0, maxSockets)), settleTime)));
    return (name: string) => (names.add(name), settle(), () => (names.delete(name), settle()));
  });
  const health = useLive("Metrics/GetHealth", sockets.length > 0 ? { sockets } : undefined, 5000).data;
  const report = useLive("Metrics/Query", detailed && sockets.length > 0 ? { since: `-${15 * 60_000_000}`, step: 60, sockets } : undefined, 15_000).data;
  return useMemo(() => ({ watch, health: healthOf(health) ?? [], report }), [health, report]);
}

/** useVitalsOf returns the health and metrics of one box. They are undefined in the editor. */
export function useVitalsOf(name: string): { health: SocketHealth | undefined; report: MetricsReport | undefined; series: MetricSeries | undefined } {
  const { watch, health, report } = useContext(VitalsContext) ?? {};
  useEffect(() => watch?.(name), [watch, name]);
  return { health: health?.find(({ socket }) => socket === name), report, series: report?.series?.find(({ socket }) => socket === name) };
}
