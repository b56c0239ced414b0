import { useId, useState, type ReactNode } from "react";
import { isJSON, tokensOf } from "../common/json";
import { Text } from "../common/text";
import { TextArea } from "../common/text-area";
import { textOf, withKeys, type Step } from "./document";

/** Edit is a step, and the function that replaces it. Consecutive changes with the same field name are undone together. */
export interface Edit {
  step: Step;
  change: (step: Step, field?: string) => void;
}

export const setKey = ({ step, change }: Edit, key: string, json: string | undefined): void => change({ ...step, keys: withKeys(step.keys, { [key]: json }) }, key);

/** Labelled is a control with a label above it. `end` is at the other end of the label's line. */
export function Labelled({ label, end, hint, children }: { label: string; end?: ReactNode; hint?: ReactNode; children: (id: string) => ReactNode }) {
  const id = useId();
  return (
    <div className="setting">
      <div><label htmlFor={id}><Text>{label}</Text></label>{end}</div>
      {children(id)}
      {hint && <small className="muted">{hint}</small>}
    </div>
  );
}

export function Toggle<T extends string>({ label, options, value, choose }: { label: string; options: Partial<Record<T, string>>; value: T; choose: (value: T) => void }) {
  return (
    <div className="segments" role="group" aria-label={label}>
      {(Object.keys(options) as T[]).map((one) => <button key={one} type="button" aria-pressed={one === value} onClick={() => one !== value && choose(one)}>{options[one]}</button>)}
    </div>
  );
}

/** useTyped keeps what the user has typed for a JSON value, even if it is unfinished, until something else changes the value. */
export function useTyped<T>(json: string | undefined, format: () => T): [typed: T, set: (typed: T, json: string | undefined) => void] {
  const [last, setLast] = useState<{ typed: T; json: string | undefined }>();
  const same = (a = "", b = "") => tokensOf(a).join("") === tokensOf(b).join(""); // the document respaces nested values
  return [last && (last.json === json || (/^[[{]/.test(json ?? "") && same(last.json, json))) ? last.typed : format(), (typed, json) => setLast({ typed, json })];
}

const encoders = {
  text: (text: string) => JSON.stringify(text),
  name: (text: string) => JSON.stringify(text),
  /** A number, or a duration such as 90s. The node rejects text that the key does not accept. */
  number: (text: string) => (/^-?(0|[1-9]\d*)(\.\d+)?$/.test(text.trim()) ? text.trim() : JSON.stringify(text.trim())),
  names: (text: string) => JSON.stringify(text.split(",").map((name) => name.trim()).filter(Boolean)),
  json: (text: string) => (isJSON(text) ? text.trim() : undefined),
};

interface SettingProps {
  edit: Edit;
  /** The key in the document. */
  name: string;
  label: string;
  type: keyof typeof encoders;
  placeholder?: string;
  hint?: string;
  end?: ReactNode;
  /** The value of an empty field. By default, an empty field removes the key. */
  empty?: string;
}

/** Setting edits one key of a step. */
export function Setting({ edit, name, label, type, placeholder, hint, end, empty }: SettingProps) {
  const json = edit.step.keys[name];
  const [text, setText] = useTyped(json, () => (type === "json" ? (json ?? "") : type === "names" && json?.startsWith("[") ? (JSON.parse(json) as unknown[]).join(", ") : textOf(json)));
  const invalid = text.trim() !== "" && encoders[type](text) === undefined;
  const change = (value: string) => {
    const next = value.trim() ? (encoders[type](value) ?? json) : empty;
    setText(value, next);
    if (next !== json) setKey(edit, name, next);
  };
  const common = { value: text, placeholder, spellCheck: false, autoComplete: "off", "aria-invalid": invalid };
  return (
    <Labelled label={label} end={end} hint={invalid ? <span className="bad">Enter valid JSON. The draft keeps the last valid value.</span> : hint}>
      {(id) => (type === "json" || type === "text" ? <TextArea id={id} {...common} className={type === "json" ? "mono" : ""} change={change} /> : <input id={id} {...common} onChange={({ target }) => change(target.value)} />)}
    </Labelled>
  );
}

/** Select edits a string that has a few values. The first is the default, which is not written. Any other current value is also listed. */
export function Select({ id, options, json, change }: { id: string; options: Record<string, string>; json: string | undefined; change: (json: string | undefined) => void }) {
  const [preset = ""] = Object.keys(options);
  const current = textOf(json) || preset;
  return (
    <select id={id} value={current} onChange={({ target: { value } }) => change(value === preset ? undefined : JSON.stringify(value))}>
      {Object.entries(options).map(([value, text]) => <option key={value} value={value}>{text}</option>)}
      {!Object.hasOwn(options, current) && <option value={current}>{current}</option>}
    </select>
  );
}

/** Choice edits a key that has a few values. */
export const Choice = ({ edit, name, label, options }: { edit: Edit; name: string; label: string; options: Record<string, string> }) => (
  <Labelled label={label}>{(id) => <Select id={id} options={options} json={edit.step.keys[name]} change={(json) => setKey(edit, name, json)} />}</Labelled>
);
