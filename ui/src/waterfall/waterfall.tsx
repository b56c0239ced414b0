import { useEffect, useRef, useState, type ReactNode } from "react";
import { State } from "../common/components";
import { IconDown } from "../common/icons";
import { Text } from "../common/text";
import { formatDuration } from "../common/time";
import { durationOf, extentOf, flatten, isFailed, segmentNames, type Row, type Segment } from "./rows";
import { formatElapsed, positionOf, scaleOf, ticksOf } from "./scale";

/** The number of children that a row shows at first, and that each "Show more" adds. */
const [firstItems, firstRows, moreRows] = [5, 100, 50];
const maxZoom = 4096;
/** The minimum distance between ticks, in pixels. */
const tickSpacing = 64;

interface Props {
  top: Row;
  selected: Row;
  /** A row that is visible initially, even in a collapsed row or beyond the first rows. */
  revealed: Row | undefined;
  select: (row: Row) => void;
  /** review returns the button of a row that awaits approval. */
  review: (row: Row) => ReactNode;
}

/** Waterfall shows when each row of a run waited and ran, on one time axis. */
export function Waterfall({ top, selected, revealed, select, review }: Props) {
  const [toggled, setToggled] = useState<ReadonlySet<string>>(new Set());
  const [limits, setLimits] = useState<Record<string, number>>({});
  const segments = flatten(top).flatMap((row) => row.segments);
  const { from = 0, to = 0 } = extentOf(segments) ?? {};
  const busy = flatten(top).flatMap((row) => row.segments.filter(({ kind, attempt }) => attempt || (row.children.length === 0 && (kind === "finished" || kind === "failed"))));
  const scale = scaleOf({ from, to: Math.max(to, from + 1) }, busy);
  const { table, axis, width, start, size, zoom, pan } = useZoom();
  const percent = (position: number): number => (100 * (position - start)) / size;
  const span = (first: number, last: number) => {
    const [left, right] = [Math.max(-1, percent(first)), Math.min(101, percent(last))];
    return { insetInlineStart: `${left}%`, width: `${Math.max(0, right - left)}%`, display: right < left ? "none" : undefined };
  };
  const ticks = ticksOf(scale, start, start + size, (size * tickSpacing) / width);
  const folds = scale.filter(({ folded }) => folded);
  const track = (bars: Segment[], turns: number[] = []) => (
    <td className="track">
      {ticks.map(({ position }) => <i key={position} className="gridline" style={{ insetInlineStart: `${percent(position)}%` }} />)}
      {folds.map((fold) => <i key={fold.from} className="fold" style={span(fold.start, fold.end)} />)}
      {bars.map((bar, i) => (
        <i key={i} className={`bar ${bar.kind}`} style={span(positionOf(scale, bar.from), positionOf(scale, bar.to))} title={[bar.attempt ?? segmentNames[bar.kind], formatDuration(bar.to - bar.from), bar.note].filter(Boolean).join(" · ")} />
      ))}
      {turns.map((at, i) => <i key={i} className="turn" title={`Turn ${i + 1}`} style={{ insetInlineStart: `${percent(positionOf(scale, at))}%` }} />)}
    </td>
  );

  const lines: ReactNode[] = [];
  const indent = (depth: number) => ({ paddingInlineStart: `${0.3 + 1.1 * Math.min(depth, 8)}rem` });
  const add = (row: Row, depth: number) => {
    const leading = revealed && row.children.find((child) => flatten(child).includes(revealed));
    const open = (!!row.collapsed && !leading) === toggled.has(row.key);
    const toggle = () => setToggled(new Set(toggled.has(row.key) ? [...toggled].filter((key) => key !== row.key) : [...toggled, row.key]));
    const duration = durationOf(row);
    lines.push(
      <tr key={row.key} className={row.key === selected.key ? "at" : undefined} onClick={({ target }) => target instanceof Element && !target.closest("button") && select(row)}>
        <td style={indent(depth)}>
          <div className="label">
            <button className="name" aria-current={row.key === selected.key} onClick={() => select(row)}>
              {row.kind && <span className="muted">{row.kind} </span>}<Text>{row.name}</Text>
            </button>{" "}
            {row.state && <span className={row.state === "finished" ? "mark terse" : "mark"}><State of={row.state} /></span>}{" "}
            {row.actor !== undefined && <small className="muted actor">actor <Text className="mono">{row.actor}</Text></small>}{" "}
            {(row.note || row.line) && <small className={isFailed(row.state) && !row.ranked ? "bad" : "muted"}>{row.line && <Text className="mono">{row.line}</Text>} <Text>{row.note}</Text></small>}
            {row.awaited && review(row)}
            {depth > 0 && row.children.length > 0 && <button className="twisty" aria-expanded={open} aria-label="Show nested rows" onClick={toggle}><IconDown /></button>}
          </div>
        </td>
        <td className="number">{duration !== undefined && formatDuration(duration)}</td>
        {track(row.segments, row.turns)}
      </tr>,
    );
    if (!open) return;
    const limit = limits[row.key] ?? (row.ranked ? firstItems : firstRows);
    for (const child of row.children.filter((child, i) => i < limit || child === leading)) add(child, depth + 1);
    const rest = row.children.slice(limit).filter((child) => child !== leading);
    const extent = extentOf(rest.flatMap((child) => child.segments));
    if (rest.length === 0) return;
    lines.push(
      <tr key={`${row.key} rest`} className="rest">
        <td style={indent(depth + 1)} colSpan={2}>
          <div className="label"><button className="quiet" onClick={() => setLimits({ ...limits, [row.key]: limit + moreRows })}>Show more ({rest.length.toLocaleString()} hidden)</button></div>
        </td>
        {track(extent ? [{ kind: "queued", note: "the hidden rows", ...extent }] : [])}
      </tr>,
    );
  };
  add(top, 0);
  // The buttons zoom toward the point where the selected row leaves the queue.
  const focus = Math.min(1, Math.max(0, percent(positionOf(scale, selected.segments.find(({ kind }) => kind !== "queued")?.from ?? from)) / 100));
  return (
    <div className="waterfall">
      <div className="rows">
        <table ref={table}>
          <thead>
            <tr>
              <th>Step</th>
              <th className="number">Duration</th>
              <th className="track" ref={axis}>
                <span className="hidden">Timeline</span>
                {ticks.map(({ position, elapsed }) => <span key={position} aria-hidden="true" style={{ insetInlineStart: `${percent(position)}%` }}>{formatElapsed(elapsed)}</span>)}
                {folds.map((fold) => <span key={fold.from} className="fold" style={span(fold.start, fold.end)} title={`A wait of ${formatDuration(fold.to - fold.from)} is folded`}>{width > 250 && formatDuration(fold.to - fold.from)}</span>)}
              </th>
            </tr>
          </thead>
          <tbody>{lines}</tbody>
        </table>
      </div>
      <footer>
        <ul className="legend">
          {Object.entries(segmentNames).map(([kind, name]) => segments.some((one) => one.kind === kind) && <li key={kind}><i className={`bar ${kind}`} />{name}</li>)}
        </ul>
        {size < 1 && <input type="range" aria-label="Scroll the timeline" min={0} max={1 - size} step={size / 20} value={start} onChange={(event) => pan(Number(event.target.value))} />}
        <button className="icon" aria-label="Zoom out" title="Zoom out (Ctrl+wheel)" disabled={size === 1} onClick={() => zoom(2, focus)}>−</button>
        <button className="icon" aria-label="Zoom in" title="Zoom in (Ctrl+wheel)" onClick={() => zoom(0.5, focus)}>+</button>
      </footer>
    </div>
  );
}

/** useZoom holds the visible part of the axis, which starts at position `start` and has the length `size`. */
function useZoom() {
  const [table, axis] = [useRef<HTMLTableElement>(null), useRef<HTMLTableCellElement>(null)];
  const [{ start, size }, setView] = useState({ start: 0, size: 1 });
  const [width, setWidth] = useState(400);
  /** zoom multiplies the visible length. The point at `focus`, a fraction of the width, stays in place. */
  const zoom = (factor: number, focus: number) =>
    setView((view) => {
      const size = Math.min(1, Math.max(1 / maxZoom, view.size * factor));
      return { size, start: Math.min(1 - size, Math.max(0, view.start + focus * (view.size - size))) };
    });
  useEffect(() => {
    const [rows, cell] = [table.current, axis.current];
    if (!rows || !cell) return;
    const wheel = (event: WheelEvent) => {
      if (!event.ctrlKey) return;
      event.preventDefault(); // React's listeners are passive, so they cannot stop the browser's own zoom
      const { left, width } = cell.getBoundingClientRect();
      zoom(Math.exp(Math.max(-50, Math.min(50, event.deltaY)) / 150), Math.max(0, (event.clientX - left) / width));
    };
    const observer = new ResizeObserver(() => setWidth(Math.max(1, cell.clientWidth)));
    observer.observe(cell);
    rows.addEventListener("wheel", wheel, { passive: false });
    return () => (observer.disconnect(), rows.removeEventListener("wheel", wheel));
  }, []);
  return { table, axis, width, start, size, zoom, pan: (start: number) => setView({ start, size }) };
}
