import { useEffect, useState } from "react";
import type { SelectResponse } from "../api/messages";
import { ErrorMessage, Skeleton } from "../common/components";
import { count } from "../common/count";
import { csvLine } from "../common/csv";
import { download } from "../common/download";
import { membersOf } from "../common/json";
import { useLimit } from "../common/limit";
import { Text } from "../common/text";
import { useOnce } from "../live/query";
import { setQuery, useRoute } from "../router";

const maxRows = 10_000;

const examples: Record<string, string> = {
  "Failures in the last hour": "select socket, error, count(*) calls, max(message) example from call\nwhere state = 'failed' and received > datetime('now', '-1 hour')\ngroup by 1, 2 order by calls desc",
  "Slowest functions": "select socket, sum(succeeded + failed) calls, round(quantile(duration, 0.5), 3) median_seconds, max(duration ->> 'max') max_seconds from metric\nwhere at > datetime('now', '-1 hour')\ngroup by 1 order by max_seconds desc limit 10",
  "Oldest queued calls": "select id, socket, received, waiting from call\nwhere state = 'queued' order by received limit 10",
};

/** Query runs read-only SQL. The statement is stored in the URL, so that a query can be shared. */
export function Query() {
  const statement = useRoute().query.get("sql") ?? "";
  const [typed, setTyped] = useState(statement);
  const [runs, setRuns] = useState(0);
  useEffect(() => setTyped(statement), [statement]);
  const run = (sql: string) => (setTyped(sql), setRuns(runs + 1), setQuery({ sql }, sql === statement));
  return (
    <section>
      <header className="title">
        <h1>Query</h1>
        <span className="muted">Read-only SQL over calls, metrics and objects, in the SQLite dialect</span>
      </header>
      <div className="query">
        <div>
          <textarea
            aria-label="SQL statement" rows={7} spellCheck={false} autoCapitalize="off" placeholder="select state, count(*) from call group by state" value={typed}
            onChange={(event) => setTyped(event.target.value)} onKeyDown={(event) => event.key === "Enter" && (event.ctrlKey || event.metaKey) && (event.preventDefault(), run(typed))}
          />
          <div className="actions">
            <button className="main" disabled={!typed.trim()} title="Ctrl+Enter" onClick={() => run(typed)}>Run query</button>
            {Object.entries(examples).map(([name, sql]) => <button key={name} className="quiet" onClick={() => run(sql)}>{name}</button>)}
          </div>
          {statement.trim() && <Result key={runs} statement={statement} />}
        </div>
        <Schema />
      </div>
    </section>
  );
}

function Result({ statement }: { statement: string }) {
  const { data, error } = useOnce("Tables/Select", { statement, rows: maxRows });
  return error ? <ErrorMessage error={error} /> : data ? <Rows {...data} /> : <Skeleton rows={4} />;
}

/** textOf returns a JSON value as a cell shows it. Numbers keep every digit, and null is empty. */
const textOf = (json: string): string => (json === "null" ? "" : json.startsWith('"') ? (JSON.parse(json) as string) : json);

function Rows({ columns = [], rows = [], more: truncated }: SelectResponse) {
  const [shown, more] = useLimit(rows, 100);
  const cells = shown.map((row) => membersOf(row).map(({ json }) => json));
  const classes = columns.map((_, i) => (cells.length > 0 && cells.every((row) => /^(-?\d|null)/.test(row[i] ?? "")) ? "number" : "name"));
  const save = () => download("query.csv", [csvLine(columns), ...rows.map((row) => csvLine(membersOf(row).map(({ json }) => textOf(json))))]);
  return (
    <>
      <div className="above">
        <span className={truncated ? "warn" : "muted"} role="status">
          {truncated ? `Only the first ${count(rows.length, "row")} are shown and exported. Use flowcli sql --csv for more.` : count(rows.length, "row")}
        </span>
        <button onClick={save}>Export CSV</button>
      </div>
      <div className="scroll" tabIndex={0}>
        <table>
          <thead>
            <tr>{columns.map((name, i) => <th key={i} className={classes[i]}><Text>{name}</Text></th>)}</tr>
          </thead>
          <tbody>
            {cells.map((row, i) => (
              <tr key={i}>
                {row.map((json, k) => <td key={k} className={classes[k]}>{json === "null" ? <i className="muted">null</i> : <Text>{textOf(json).slice(0, 1000)}</Text>}</td>)}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {more && <div className="more">{more}</div>}
    </>
  );
}

/** Schema lists the tables and their columns. */
function Schema() {
  const tables = useOnce("Tables/Describe", {}).data?.tables ?? [];
  return (
    <aside className="card schema" aria-label="Tables">
      <h2>Tables</h2>
      {tables.map(({ name, about, columns = [] }) => (
        <details key={name}>
          <summary title={about} className="mono">{name}</summary>
          <ul>
            {columns.map((column) => <li key={column.name} title={column.about}><code>{column.name}</code> <span className="muted">{column.type}</span></li>)}
          </ul>
        </details>
      ))}
    </aside>
  );
}
