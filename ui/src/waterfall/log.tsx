import { useEffect, useLayoutEffect, useMemo, useRef, useState, useSyncExternalStore, type ReactNode } from "react";
import { callApi, toApiError, type ApiError } from "../api/client";
import { follow } from "../api/log-stream";
import type { LogsResponse } from "../api/messages";
import { ended, failuresOf, isDurable } from "../common/call";
import { Empty, ErrorMessage, Skeleton } from "../common/components";
import { download } from "../common/download";
import { useCall } from "../live/call";
import { appendLines, levels, linesOf, matches, mergeLogs, type LogLine } from "./log-lines";
import { LogRow } from "./log-row";
import { isFailed, toMillis, type Row } from "./rows";

/** Only the end of a long log is retained. `flowcli logs` prints all of it. */
const maxLength = 2_000_000;
const shownLines = 500;
/** The number of calls whose logs are merged. */
const maxMerged = 50;
const pollInterval = 2000;

function onVisibility(listener: () => void): () => void {
  document.addEventListener("visibilitychange", listener);
  return () => document.removeEventListener("visibilitychange", listener);
}

const useVisible = (): boolean => useSyncExternalStore(onVisibility, () => !document.hidden);

/** tailOf returns the last lines that fit in maxLength. */
function tailOf(lines: LogLine[]): LogLine[] {
  let length = 0;
  const first = lines.findLastIndex(({ text }) => (length += text.length) > maxLength);
  return lines.slice(first + 1 < lines.length ? first + 1 : first).map((line) => (line.text.length > maxLength ? { ...line, text: line.text.slice(-maxLength) } : line));
}

/** Log streams the output of a call's attempts. */
export function Log({ id, over }: { id: string; over: boolean }) {
  const [log, setLog] = useState<{ lines: LogLine[]; cut: boolean }>();
  const [error, setError] = useState<ApiError>();
  // A stream uses one of the six connections that all tabs share, so only a visible tab opens one.
  const shown = useVisible();
  useEffect(() => {
    if (!shown) return;
    setError(undefined);
    const stop = new AbortController();
    const read = async () => {
      let [lines, length]: [LogLine[], number] = [[], 0];
      for await (const { text = "", marks = [], attempt = 0, dropped } of follow(id, stop.signal)) {
        if (!text && !dropped) continue;
        if (dropped) lines = [...lines, { text: `[${dropped} bytes skipped]\n`, attempt }];
        lines = appendLines(lines, linesOf(text, marks, attempt));
        if ((length += text.length) > maxLength) lines = tailOf(lines);
        setLog({ lines, cut: length > maxLength });
      }
      setLog({ lines, cut: length > maxLength });
    };
    read().catch((e: unknown) => !stop.signal.aborted && setError(toApiError(e)));
    return () => stop.abort();
  }, [id, shown]);
  const differ = log?.lines[0]?.attempt !== log?.lines.at(-1)?.attempt;
  const call = useCall(differ ? id : undefined).data;
  if (error) return <ErrorMessage error={error} />;
  const several = differ && !!call && (!isDurable(call) || failuresOf(call) > 0); // the turns of a durable call also have numbers
  return (
    <Lines name={id} lines={(several ? log?.lines.map((line) => ({ ...line, step: `attempt ${line.attempt}` })) : log?.lines) ?? []} over={over && !!log}>
      {log?.cut && <>Only the end of this log is shown. <code>flowcli logs</code> prints all of it.</>}
    </Lines>
  );
}

/** sourcesOf returns the function calls at and below a row, each with a name for its log lines. */
function sourcesOf(row: Row, name = row.name): { row: Row; name: string }[] {
  const inner = row.children.flatMap((child) => sourcesOf(child, row.ranked ? `${row.name.split(": ")[0]}[${child.name.replace("item ", "")}]` : child.name.split(": ")[0]));
  return row.call?.attempts && !row.call.isWorkflow ? [{ row, name }, ...inner] : inner;
}

/** MergedLog shows the output of all calls at and below a row, ordered by time. */
export function MergedLog({ of }: { of: Row }) {
  const [logs, setLogs] = useState<ReadonlyMap<string, LogsResponse>>();
  const [error, setError] = useState<ApiError>();
  const all = sourcesOf(of);
  // Items are ranked already, so the limit drops the fastest items of a map.
  const priority = ({ row }: { row: Row }): number => (isFailed(row.state) ? 0 : row.key.startsWith("part-") ? 1 : 2);
  const sources = all.toSorted((a, b) => priority(a) - priority(b)).slice(0, maxMerged);
  const names = new Map(sources.map(({ row, name }) => [row.id ?? "", name]));
  const ids = useRef<string[]>([]);
  ids.current = [...names.keys()];
  const shown = useVisible();
  useEffect(() => {
    if (!shown) return;
    const stop = new AbortController();
    const known = new Map<string, LogsResponse>();
    const poll = async () => {
      while (!stop.signal.aborted) {
        const queue = ids.current.filter((id) => !ended(known.get(id)?.call?.state));
        const changed = queue.length > 0 || known.size === 0;
        let failure: ApiError | undefined;
        const read = async () => {
          for (let id; (id = queue.shift()); ) await callApi("Tasks/Logs", { id, parse: true }, stop.signal).then(known.set.bind(known, id), (e: unknown) => void (failure = toApiError(e)));
        };
        await Promise.all([read(), read()]); // the page's other requests need the remaining connections
        if (changed && !stop.signal.aborted) (setLogs(new Map(known)), setError(failure));
        await new Promise((resume) => setTimeout(resume, pollInterval));
      }
    };
    void poll();
    return () => stop.abort();
  }, [shown, sources.length > 0]);
  const lines = useMemo(
    () =>
      mergeLogs([...names].flatMap(([id, step]) => {
        const { call, logs: attempts = [] } = logs?.get(id) ?? {};
        return attempts.map(({ text = "", marks = [], attempt = 0 }) => ({
          started: toMillis(call?.events?.find((event) => event.name === "prerun" && event.attempt === attempt)?.time ?? call?.started),
          lines: linesOf(text, marks, attempt).map((line) => ({ ...line, step })),
        }));
      })),
    [logs, [...names.keys()].sort().join()],
  );
  if (!logs) return <Skeleton rows={3} />;
  return (
    <>
      {error && <ErrorMessage error={error} />}
      <Lines name={of.id ?? of.key} lines={lines} over={ended(of.state)}>
        {all.length > maxMerged && `These are the logs of ${maxMerged} calls, including the failed and the slowest ones. Select a row to see the log of another call.`}
      </Lines>
    </>
  );
}

/** Lines shows a log with a search and a level filter. It follows new lines while it is scrolled to the end. */
function Lines({ name, lines, over, children }: { name: string; lines: LogLine[]; over: boolean; children: ReactNode }) {
  const [text, setText] = useState("");
  const [level, setLevel] = useState("");
  const [limit, setLimit] = useState(shownLines);
  const box = useRef<HTMLDivElement>(null);
  const following = useRef(true);
  useLayoutEffect(() => void (following.current && box.current?.scrollTo(0, box.current.scrollHeight)), [lines.length, lines.at(-1)?.text]);
  if (lines.length === 0) return <Empty title={over ? "No output" : "No output yet"}>Anything that a function prints or logs appears here in real time.</Empty>;
  const found = text || level ? lines.filter((line) => matches(line, level, text)) : lines;
  const save = () => download(`${name}.log`, found.map((line) => `${line.step ? `${line.step}\t` : ""}${line.text}${line.text.endsWith("\n") ? "" : "\n"}`));
  const first = Math.max(0, found.length - limit);
  return (
    <div className="log">
      <div className="filters">
        <input type="search" aria-label="Search the log" placeholder="Search the log…" value={text} onChange={(event) => setText(event.target.value)} />
        <select aria-label="Lowest level" value={level} onChange={(event) => setLevel(event.target.value)}>
          <option value="">All levels</option>
          {levels.slice(1, -1).map((one) => <option key={one} value={one}>{one} and above</option>)}
        </select>
        <button onClick={save}>Download</button>
      </div>
      {children && <p className="muted">{children}</p>}
      <div ref={box} className="long" role="group" aria-label="Log lines" tabIndex={0} onScroll={({ currentTarget: box }) => (following.current = box.scrollHeight - box.scrollTop - box.clientHeight < 8)}>
        {first > 0 && <button className="quiet" onClick={() => setLimit(limit + 4 * shownLines)}>Show earlier lines ({first.toLocaleString()} hidden)</button>}
        {found.length === 0 && <span className="muted">No matching lines</span>}
        {found.slice(first).map((line, i) => <LogRow key={`${first + i} ${line.time}`} line={line} />)}
      </div>
    </div>
  );
}
