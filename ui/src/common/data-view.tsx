import { createContext, useContext, useMemo, useState, type ReactNode } from "react";
import { count } from "./count";
import { fieldsIn, gridOf, isObject, plainText, type Field, type Grid } from "./data";
import { LongText, Value, visible } from "./text";

/** Path leads from a value to one of its fields. `null` stands for every row of a table, and is followed by a column. */
export type Path = (string | number | null)[];

/** Picker makes fields clickable. `textOf` returns the expression for a field, and `insert` receives it after a click. */
export interface Picker {
  textOf: (path: Path) => string;
  insert: (text: string) => void;
}

const PickerContext = createContext<Picker | undefined>(undefined);

// These limits keep the page small, whatever the size of the value. Lengths are in characters.
const pageSize = 50;
const maxInlineText = 200;
const maxSummary = 40;
const maxOpenLength = 1000;
const maxOpenDepth = 6;
const maxOpenFields = 8;

/** DataView shows JSON text: a list of objects as a table, and other lists and objects as trees. Numbers keep every digit. */
export function DataView({ json: given, label, picker }: { json: string | undefined; label: string; picker?: Picker | undefined }) {
  const [raw, setRaw] = useState(false);
  const json = given?.trim();
  const fields = useMemo(() => fieldsIn(json ?? ""), [json]);
  return (
    <div className="data-view" role="group" aria-label={label}>
      {json === undefined || (fields.length === 0 ? !isDocument(json) : !picker && isShortList(json)) ? <Value json={json} /> : (
        <PickerContext value={picker}>
          <div className="data-bar">
            <span className="muted">{fields.length > 0 ? sizeOf(json, fields) : "Text"}</span>
            <button type="button" className="quiet" aria-label="Show as JSON" aria-pressed={raw} onClick={() => setRaw(!raw)}>JSON</button>
          </div>
          {raw ? <Value json={json} /> : fields.length === 0 ? <LongText>{JSON.parse(json) as string}</LongText> : <div className="data" tabIndex={0}><Fields fields={fields} path={[]} /></div>}
        </PickerContext>
      )}
    </div>
  );
}

/** isDocument reports whether a value is a string of several lines, which is hard to read with its escapes. */
const isDocument = (json: string): boolean => json.startsWith('"') && json.includes("\\n");

const isShortList = (json: string): boolean => json.length <= 60 && !json.includes("{");

const sizeOf = (json: string, fields: Field[]): string => count(fields.length, isObject(json) ? "field" : fields.every((field) => isObject(field.json)) ? "row" : "item");

/** Fields shows one page of a list or an object. */
function Fields({ fields, path }: { fields: Field[]; path: Path }) {
  const [wanted, setPage] = useState(0);
  const last = Math.ceil(fields.length / pageSize) - 1;
  const page = Math.min(wanted, last); // the value may have been replaced by a shorter one
  const shown = useMemo(() => fields.slice(page * pageSize, (page + 1) * pageSize), [fields, page]);
  const grid = useMemo(() => gridOf(shown), [shown]);
  // The rows of a result are often one level down, as in {status, headers, body}.
  const open = path.length === 0 && fields.length <= maxOpenFields;
  const turn = (name: string, sign: string, to: number) => <button type="button" className="quiet" aria-label={name} title={name} disabled={to === page} onClick={() => setPage(to)}>{sign}</button>;
  return (
    <>
      {last > 0 && (
        <div className="data-pages">
          {turn("First rows", "«", 0)}
          {turn("Previous rows", "‹", Math.max(page - 1, 0))}
          <span className="muted">{(page * pageSize + 1).toLocaleString()}–{(page * pageSize + shown.length).toLocaleString()}</span>
          {turn("Next rows", "›", Math.min(page + 1, last))}
          {turn("Last rows", "»", last)}
        </div>
      )}
      {grid ? <Rows grid={grid} path={path} /> : (
        <ul>
          {shown.map(({ key, json }, i) => (
            <li key={`${i} ${key}`}><Node json={json} path={[...path, key]} open={open} name={<Pick path={[...path, key]} text={key === "" ? '""' : `${key}`} className="key" />} /></li>
          ))}
        </ul>
      )}
    </>
  );
}

function Rows({ grid: { columns, rows }, path }: { grid: Grid; path: Path }) {
  return (
    <table>
      <thead>
        <tr>
          <th><span className="hidden">Index</span></th>
          {columns.map((column) => <th key={column}><Pick path={[...path, null, column]} text={column.trim() ? column : `"${column}"`} /></th>)}
        </tr>
      </thead>
      <tbody>
        {rows.map(({ index, cells }, i) => (
          <tr key={index}>
            <td className="muted">{index}</td>
            {columns.map((column) => {
              const json = cells.get(column);
              // Only the first row is in the tab order. A page has up to 2,500 cells.
              return <td key={column}>{json && <Node json={json} path={[...path, index, column]} tabbable={i === 0} />}</td>;
            })}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Node shows a field of a tree with its name, or a cell of a table. A closed node renders nothing of its content. */
function Node({ json, path, name, open: preferOpen = false, tabbable = true }: { json: string; path: Path; name?: ReactNode; open?: boolean; tabbable?: boolean }) {
  const [toggled, setOpen] = useState<boolean>();
  const fields = useMemo(() => fieldsIn(json), [json]);
  const text = useMemo(() => (fields.length > 0 ? "" : plainText(json)), [json]);
  const long = text.length > maxInlineText;
  const open = toggled ?? (!!name && !long && (preferOpen || (json.length <= maxOpenLength && path.length < maxOpenDepth)));
  const toggle = (label: ReactNode) => <button type="button" className="toggle" aria-expanded={open} onClick={() => setOpen(!open)}>{label}</button>;
  if (fields.length > 0) return <><div className="line">{name}{toggle(open || json.length > maxSummary ? sizeOf(json, fields) : <bdi>{visible(json.replace(/\n\s*/g, " "))}</bdi>)}</div>{open && <div className="nested"><Fields fields={fields} path={path} /></div>}</>;
  const className = json.startsWith('"') ? "scalar" : "scalar literal";
  const start = long ? `${text.slice(0, maxInlineText)}…` : text;
  return (
    <>
      <div className="line">
        {name}
        {name ? <bdi className={className}>{visible(start)}</bdi> : <Pick path={path} text={start} className={className} tabbable={tabbable} />}
      </div>
      {long && toggle(count(text.length, "character"))}
      {long && open && <LongText>{text}</LongText>}
    </>
  );
}

/** Pick shows user text. With a picker, it is a button that inserts a path. */
function Pick({ path, text, className, tabbable = true }: { path: Path; text: string; className?: string; tabbable?: boolean }) {
  const picker = useContext(PickerContext);
  const content = visible(text.length > maxInlineText + 1 ? `${text.slice(0, maxInlineText)}…` : text);
  if (!picker) return <bdi className={className}>{content}</bdi>;
  const expression = picker.textOf(path);
  return (
    <button type="button" className={`pick ${className ?? ""}`} title={`Insert ${expression}`} tabIndex={tabbable ? undefined : -1} onClick={() => picker.insert(expression)}>
      <bdi>{content}</bdi>
    </button>
  );
}
