import { useId, useRef, useState } from "react";
import { IconAdd, IconClose, IconFunction } from "../common/icons";
import { TextArea } from "../common/text-area";
import { ExpressionField } from "./expression-field";
import { Select, useTyped } from "./fields";
import { elementsOf, objectText, propertiesOf, repeatedName, stringOf, type Member } from "./literals";

/** RowsKind describes the rows of a list or an object. */
export interface RowsKind {
  /** What one row is called. */
  noun: string;
  /** The rows are the properties of an object. */
  named?: boolean;
  /** The rows are shown as $1, $2 and so on. */
  numbered?: boolean;
  /** A row can be a file. In a list, every new row is one. */
  files?: boolean;
}

/** rowsOf returns the rows of an argument, or undefined if they cannot show it. */
export function rowsOf({ named, files }: RowsKind, text: string): Member[] | undefined {
  if (text === "" || text === "null") return [];
  return named ? propertiesOf(text) : files && fileOf(text) ? [{ name: "", text }] : elementsOf(text);
}

/** fileOf returns the properties of a file, or undefined if the text is anything else, or has a property without a field. */
function fileOf(text: string): Member[] | undefined {
  const properties = propertiesOf(text);
  const known = ({ name, text }: Member) => (name === "format" ? text.startsWith('"') && stringOf(text) !== undefined : ["filename", "content", "content_type"].includes(name));
  return properties?.some(({ name }) => name === "filename") && properties.every(known) ? properties : undefined;
}

const emptyFile = '{"filename": "", "content": ""}';

interface CellProps {
  label: string;
  /** The field's name for ExpressionField, or undefined if the step cannot have expressions. */
  field: string | undefined;
  /** JSON or an expression. */
  text: string;
  change: (text: string) => void;
}

interface Props extends Pick<CellProps, "field"> {
  label: string;
  kind: RowsKind;
  rows: Member[];
  change: (rows: Member[]) => void;
}

/** Rows edits a list or an object. The value of each row is text or an expression. */
export function Rows({ label, kind: { noun, named, numbered, files }, field, rows, change }: Props) {
  const [added, setAdded] = useState<number>();
  const addButton = useRef<HTMLButtonElement>(null);
  const add = (text: string) => (setAdded(rows.length), change([...rows, { name: "", text }]));
  const remove = (i: number) => (setAdded(undefined), change(rows.toSpliced(i, 1)), addButton.current?.focus());
  const focusAdded = (row: HTMLElement | null) => {
    row?.querySelector<HTMLElement>("input, textarea")?.focus();
    if (row) setAdded(undefined);
  };
  const repeated = repeatedName(rows);
  return (
    <div className="argument-rows" role="group" aria-label={label}>
      {rows.map(({ name, text }, i) => {
        const title = `${noun} ${i + 1}`;
        const cell = { label: title, field, text, change: (text: string) => change(rows.with(i, { name, text })) };
        return (
          <div key={i} ref={i === added ? focusAdded : undefined} className={named ? "named" : undefined}>
            {named && <input aria-label={`Name of ${title}`} placeholder="Name" value={name} aria-invalid={name === repeated} spellCheck={false} autoComplete="off" autoCapitalize="off" onChange={({ target }) => change(rows.with(i, { name: target.value, text }))} />}
            {numbered && <span className="mono muted">${i + 1}</span>}
            {files ? <FileOrValue {...cell} /> : <Cell {...cell} label={`Value of ${title}`} />}
            <button className="icon" aria-label={`Remove ${title}`} title="Remove" onClick={() => remove(i)}><IconClose /></button>
          </div>
        );
      })}
      {repeated && <small className="bad">Two rows have the same name, so the draft keeps the last valid rows. To repeat a name, give it a list as an expression.</small>}
      {named && rows.some(({ name, text }) => !name && text !== '""' && text !== emptyFile) && <small className="warn">A row without a name is not saved.</small>}
      <p>
        <button ref={addButton} className="quiet" onClick={() => add(files && !named ? emptyFile : '""')}><IconAdd /> Add {noun}</button>
        {files && named && <button className="quiet" onClick={() => add(emptyFile)}><IconAdd /> Add file</button>}
      </p>
    </div>
  );
}

/** Cell edits one value. A string is shown as text, and anything else as an expression. */
function Cell({ label, field, text, change, placeholder = "Value" }: CellProps & { placeholder?: string }) {
  const id = useId();
  const [computed, setComputed] = useTyped(text, () => stringOf(text) === undefined);
  const set = (next: string, computed: boolean) => (setComputed(computed, next), change(next));
  // A second click restores the value, if it was not edited in between.
  const last = useRef<{ from: string; to: string }>(undefined);
  const toggle = () => {
    const to = last.current?.to === text ? last.current.from : computed ? JSON.stringify(stringOf(text) ?? text) : stringOf(text) ? text : "";
    last.current = { from: text, to };
    set(to, !computed);
  };
  return (
    <div className="cell">
      <label className="hidden" htmlFor={id}>{label}</label>
      {computed && field ? <ExpressionField id={id} field={field} text={text} placeholder="input.name" change={(next) => set(next, true)} />
      : computed ? <input id={id} className="mono" readOnly value={text} />
      : <TextArea id={id} value={stringOf(text) ?? ""} placeholder={placeholder} spellCheck={false} autoComplete="off" autoCapitalize="off" change={(next) => set(JSON.stringify(next), false)} />}
      {field && <button className="icon" aria-label={`${label} is an expression`} title="Expression" aria-pressed={computed} onClick={toggle}><IconFunction /></button>}
    </div>
  );
}

function FileOrValue({ label, field, text, change }: CellProps) {
  const [file, setFile] = useTyped(text, () => fileOf(text));
  const id = useId();
  if (!file) return <Cell label={`Value of ${label}`} field={field} text={text} change={(next) => (setFile(undefined, next), change(next))} />;
  const get = (name: string) => file.find((property) => property.name === name)?.text;
  const set = (name: string, text: string | undefined) => {
    const at = file.findIndex((property) => property.name === name);
    const next = file.toSpliced(at < 0 ? file.length : at, 1, ...(text === undefined ? [] : [{ name, text }]));
    setFile(next, objectText(next));
    change(objectText(next));
  };
  const cell = (name: string, title: string, placeholder: string) => (
    <><span>{title}</span><Cell label={`${title} of ${label}`} field={field} placeholder={placeholder} text={get(name) ?? '""'} change={(next) => set(name, name === "content_type" && next === '""' ? undefined : next)} /></>
  );
  return (
    <div className="file">
      {cell("filename", "File name", "report.csv")}
      {cell("content", "Content", "")}
      <label htmlFor={id}>Format<span className="hidden"> of {label}</span></label>
      <Select id={id} options={{ text: "Text", base64: "Base64", json: "JSON" }} json={get("format")} change={(json) => set("format", json)} />
      {cell("content_type", "Type", "From the file name")}
    </div>
  );
}
