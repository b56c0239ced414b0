import { Command, Empty, ErrorMessage, LiveData } from "../common/components";
import { count } from "../common/count";
import { usePager } from "../common/pager";
import { useLive } from "../live/live";
import { FunctionTable } from "../metrics/function-table";
import { healthOf } from "../metrics/health";
import { pollInterval, RangePicker, requestOf, useRange } from "../metrics/range";
import { href, Link, setQuery, useRoute } from "../router";
import { FunctionPage } from "./page";

const pageSize = 50;

/** Functions lists the functions, or shows the one that the URL names. */
export function Functions() {
  const { query } = useRoute();
  const [name, text] = [query.get("name"), query.get("text") ?? ""];
  if (name) return <FunctionPage key={name} name={name} />;
  return (
    <section>
      <header className="title">
        <h1>Functions</h1>
        <input type="search" aria-label="Filter functions by name" placeholder="Filter by name…" value={text} onChange={(event) => setQuery({ text: event.target.value }, true)} />
        <div className="actions">
          <RangePicker />
        </div>
      </header>
      <List key={text} text={text.split(",")[0]?.trim() ?? ""} />
    </section>
  );
}

function List({ text }: { text: string }) {
  const range = useRange();
  const [pageToken, pager] = usePager();
  const live = useLive("Objects/List", { kind: "KIND_SOCKET", rows: pageSize, pageToken, filter: text && `name=${text}` }, 5000);
  const sockets = live.data?.objects?.map(({ name = "" }) => name);
  const metrics = useLive("Metrics/Query", sockets && { ...requestOf(range), sockets }, 3 * pollInterval(range));
  const health = healthOf(useLive("Metrics/GetHealth", sockets && { sockets }, 5000).data);
  return (
    <LiveData live={live} rows={8}>
      {({ objects, total, nextPageToken }) =>
        objects ? (
          <>
            {metrics.error && !metrics.error.temporary && <ErrorMessage error={metrics.error} />}
            <FunctionTable report={metrics.data} rows={objects.map(({ name = "", socket }, i) => ({ name, kind: socket?.kind, series: metrics.data?.series?.[i], health: health?.[i] }))} />
            <p className="muted">{count(total, "function")}</p>
            {pager(nextPageToken)}
          </>
        ) : text ? (
          <Empty title="No matching functions"><button onClick={() => setQuery({ text: "" })}>Show all</button></Empty>
        ) : (
          <Empty title="No functions yet">
            <Link to={href("/deploy")}>Deploy a repository</Link>, or run: <Command>flowcli spawn -g REPOSITORY -m MODULE</Command>
          </Empty>
        )
      }
    </LiveData>
  );
}
