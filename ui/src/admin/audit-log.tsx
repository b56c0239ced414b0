import { useEffect, useState } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import type { Audited, Kind, ListAuditRequest } from "../api/messages";
import { shortCommit } from "../code/commit";
import { useLive } from "../live/live";
import { NameFilter, SinceFilter } from "../common/filters";
import { Empty, ErrorMessage, LiveData } from "../common/components";
import { Text } from "../common/text";
import { Time } from "../common/time";
import { setQuery, href, Link, useRoute } from "../router";

const page = 100;
const kinds: Kind[] = [
  "KIND_QUEUE", "KIND_PROCESSOR", "KIND_SOCKET", "KIND_PLUG", "KIND_TASK", "KIND_SOURCE", "KIND_SINK", "KIND_SECRET", "KIND_NODE", "KIND_USER", "KIND_ROLE", "KIND_TOKEN", "KIND_NETWORK",
];
const kindName = (kind: Kind | undefined): string => (kind ?? "").replace("KIND_", "").toLowerCase();

/** AuditLog shows the audit log. */
export function AuditLog() {
  const { query } = useRoute();
  const [kind, name, user, since] = ["kind", "name", "who", "since"].map((word) => query.get(word) ?? "") as [string, string, string, string];
  const request: ListAuditRequest = { rows: page, ...(name && { name }), ...(user && { user }), ...(since && { since }) };
  const asked = kinds.find((k) => kindName(k) === kind);
  if (asked) request.kind = asked;
  return (
    <section>
      <header className="title">
        <h1>Audit log</h1>
        <span className="muted">Changes to processors, sockets, queues and other objects</span>
      </header>
      <div className="filters">
        <label className="choice">
          <span>Kind</span>
          <select value={kind} onChange={(event) => setQuery({ kind: event.target.value })}>
            <option value="">all</option>
            {kinds.map((k) => (
              <option key={k}>{kindName(k)}</option>
            ))}
          </select>
        </label>
        <NameFilter label="Name" value={name} choose={(chosen) => setQuery({ name: chosen })} />
        <NameFilter label="User" value={user} choose={(who) => setQuery({ who })} />
        <SinceFilter value={since} />
      </div>
      <Listed request={request} filtered={!!(kind || name || user || since)} />
    </section>
  );
}

function Listed({ request, filtered }: { request: ListAuditRequest; filtered: boolean }) {
  const live = useLive("Access/ListAudit", request, 5000);
  const [older, setOlder] = useState<{ changes: Audited[]; next: string }>();
  const [error, setError] = useState<ApiError>();
  const shown = JSON.stringify(request);
  useEffect(() => setOlder(undefined), [shown]);
  return (
    <LiveData live={live} rows={10}>
      {(data) => {
        if (!data.changes?.length) {
          return filtered ? (
            <Empty title="No matching changes">
              <button onClick={() => setQuery({ kind: "", name: "", who: "", since: "" })}>Show all</button>
            </Empty>
          ) : (
            <Empty title="No changes in the last 90 days">The audit log records who added, changed or deleted each object.</Empty>
          );
        }
        const key = (r: Audited) => `${r.index} ${r.place ?? 0}`;
        const first = new Set(data.changes.map(key));
        const next = older ? older.next : (data.nextPageToken ?? "");
        const more = () => {
          setError(undefined);
          callApi("Access/ListAudit", { ...request, pageToken: next }).then(
            (response) => setOlder({ changes: [...(older?.changes ?? []), ...(response.changes ?? [])], next: response.nextPageToken ?? "" }),
            (e: unknown) => setError(toApiError(e)),
          );
        };
        return (
          <>
            <Table changes={[...data.changes, ...(older?.changes ?? []).filter((r) => !first.has(key(r)))]} keyOf={key} />
            {error && <ErrorMessage error={error} />}
            {next && (
              <p className="more">
                <button onClick={more}>Show older</button>
              </p>
            )}
          </>
        );
      }}
    </LiveData>
  );
}

const verbs: Record<string, string> = { add: "added", update: "changed", delete: "deleted", erase: "erased data in" };

function Table({ changes, keyOf }: { changes: Audited[]; keyOf: (r: Audited) => string }) {
  return (
    <div className="scroll">
      <table className="cards">
        <thead>
          <tr>
            <th>Time</th>
            <th>User</th>
            <th>Action</th>
            <th>Name</th>
            <th className="wide">Fields</th>
            <th>Source</th>
          </tr>
        </thead>
        <tbody>
          {changes.map((r) => (
            <tr key={keyOf(r)}>
              <td>
                <Time at={r.time} />
              </td>
              <td className="name">{r.user ? <Text>{r.user}</Text> : <span className="muted">system</span>}</td>
              <td>
                {verbs[r.verb ?? ""] ?? r.verb} {kindName(r.kind)}
              </td>
              <td className="name">
                <Name of={r} />
              </td>
              <td className="wide">
                <Text className="muted">{(r.fields ?? []).join(", ")}</Text>
                {r.detail && <Text>{` (${r.detail})`}</Text>}
                {r.commit && <span className="id"> {shortCommit(r.commit)}</span>}
              </td>
              <td className="muted" title={r.token && `Token ${r.token}`}>
                {r.address}
                {r.node && ` at ${r.node}`}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** Name links to the changed object, if it has a view and was not deleted. */
function Name({ of: r }: { of: Audited }) {
  const views: Record<string, string> = {
    processor: href("/code", { name: r.name }), socket: href("/functions", { name: r.name }), queue: href("/queues", { name: r.name }), source: href("/sources", { name: r.name }), sink: href("/sinks", { name: r.name }), node: href("/nodes"),
    secret: href("/secrets"), user: href("/users"),
  };
  const to = r.verb === "delete" ? undefined : views[kindName(r.kind)];
  const name = <Text>{r.name}</Text>;
  return to ? <Link to={to}>{name}</Link> : name;
}
