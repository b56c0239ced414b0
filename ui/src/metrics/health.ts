import type { HealthReport, SocketHealth } from "../api/messages";

/** healthOf returns the health of a report's functions. One with stalled calls is "stalled", which the API reports only as a warning. */
export const healthOf = (report: HealthReport | undefined): SocketHealth[] | undefined =>
  report?.sockets?.map((health) => {
    const stall = report.warnings?.find(({ socket, kind }) => socket === health.socket && kind === "stalled");
    return stall && health.state !== "failing" && health.state !== "paused" ? { ...health, state: "stalled", reason: stall.reason } : health;
  });
