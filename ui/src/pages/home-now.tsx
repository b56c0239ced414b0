import { useLive } from "../live/live";
import { count } from "../look/count";
import { millis } from "../look/time";
import { href, Link } from "../place";
import { shortCommit } from "../code/commit";

const most = 4;
const day = 86_400_000;

/** Now names what is going on beside the calls: code that rolls out or does not start, and schedules that leave ticks out. */
export function Now() {
  const processors = useLive("Objects/List", { kind: "KIND_PROCESSOR", rows: 200 }, 5000).data?.objects ?? [];
  const schedules = useLive("Objects/ListSchedules", {}, 15_000).data?.schedules ?? [];
  const news = [
    ...processors.filter((p) => p.processor?.serving || p.status === "failed").map(({ name, status, processor }) => ({
      to: href("/code", { name }), text: status === "failed" ? `${name} does not start` : `${name} has yet to roll out ${shortCommit(processor?.resolvedCommit)}`,
    })),
    ...schedules.filter((s) => s.skipped && Date.now() - millis(s.last) < day).map((s) => ({ to: href("/schedules"), text: `${s.socket} has left out ${count(s.skipped, "tick")}` })),
  ];
  if (news.length === 0) return null;
  return (
    <p className="headline busy now">
      <b>Now</b>
      {news.slice(0, most).map(({ to, text }) => (
        <Link key={text} to={to}>
          {text}
        </Link>
      ))}
      {news.length > most && `and ${news.length - most} more`}
    </p>
  );
}
