import { useContext, useState, type ReactNode } from "react";
import { isJSON, membersOf } from "../common/json";
import { loadable } from "../common/loadable";
import { usePhone } from "../common/phone";
import { LongText } from "../common/text";
import { TextArea } from "../common/text-area";
import { textOf } from "./document";
import { ExpressionField, SurroundingsContext } from "./expression-field";
import { Select, useTyped } from "./fields";

export interface ControlProps {
  id: string;
  label: string;
  placeholder: string | undefined;
  /** Undefined if the argument is not set. */
  json: string | undefined;
  change: (json: string | undefined) => void;
}

/** Control edits the fixed value of an argument. A value that it cannot show exactly is edited as JSON instead. */
export interface Control {
  shows: (json: string) => boolean;
  render: (props: ControlProps) => ReactNode;
}

const isString = (json: string): boolean => json.startsWith('"');
const orUnset = (text: string): string | undefined => (text ? JSON.stringify(text) : undefined);

/** oneOf returns a list of options. The first is the default. */
export const oneOf = (options: Record<string, string>): Control => ({ shows: isString, render: ({ id, json, change }) => <Select id={id} options={options} json={json} change={change} /> });

export const textOrHTML: Control = {
  shows: (json) => json === "true" || json === "false",
  render: ({ id, json, change }) => <Select id={id} options={{ false: "Text", true: "HTML" }} json={json} change={(chosen) => change(chosen && "true")} />,
};

/** Notation is a way to write a value as text. */
interface Notation {
  format: (json: string) => string;
  /** parse returns undefined for invalid text. `previous` is the value before the edit. */
  parse: (text: string, previous: string | undefined) => string | undefined;
  error?: string;
  className?: string;
}

function NotationField({ id, placeholder, json, change, notation: { format, parse, error, className } }: ControlProps & { notation: Notation }) {
  const [text, setText] = useTyped(json, () => (json === undefined ? "" : format(json)));
  const invalid = text.trim() !== "" && parse(text, json) === undefined;
  const edit = (typed: string) => {
    const next = typed.trim() ? (parse(typed, json) ?? json) : undefined;
    setText(typed, next);
    if (next !== json) change(next);
  };
  return (
    <>
      <TextArea id={id} value={text} placeholder={placeholder} className={className} aria-invalid={invalid} spellCheck={false} autoComplete="off" autoCapitalize="off" change={edit} />
      {invalid && <small className="bad">{error} The draft keeps the last valid value.</small>}
    </>
  );
}

const written = (shows: Control["shows"], notation: Notation): Control => ({ shows, render: (props) => <NotationField {...props} notation={notation} /> });
const oneOrMany = (json: string): string[] => (json.startsWith("[") ? membersOf(json).map((member) => member.json) : [json]);

export const jsonValue = written(() => true, { format: (json) => json, parse: (text) => (isJSON(text) ? text.trim() : undefined), error: "Enter valid JSON.", className: "mono tall" });

export const addresses = written((json) => oneOrMany(json).every((one) => isString(one) && !/[\r\n]/.test(textOf(one))), {
  format: (json) => oneOrMany(json).map(textOf).join("\n"),
  parse: (text, previous) => {
    const lines = text.split("\n").filter((line) => line.trim());
    return JSON.stringify(lines.length === 1 && !previous?.startsWith("[") ? lines[0] : lines);
  },
});

const isStatus = (text: string): boolean => /^[1-5]\d\d$/.test(text);

export const statuses = written((json) => oneOrMany(json).every(isStatus), {
  format: (json) => oneOrMany(json).join(", "),
  parse: (text) => {
    const codes = text.split(/[\s,]+/).filter(Boolean);
    return codes.every(isStatus) ? `[${codes.join(", ")}]` : undefined;
  },
  error: "Enter status codes, such as 404, 409.",
});

export const longText: Control = {
  shows: isString,
  render: ({ id, placeholder, json, change }) => <TextArea id={id} className="tall" value={textOf(json)} placeholder={placeholder} change={(text) => change(orUnset(text))} />,
};

/** PageExpression edits an expression that the HTTP step evaluates for each page. It cannot read the workflow's variables. */
function PageExpression({ id, placeholder = "", json, change }: ControlProps) {
  const scope = { page: { status: undefined, headers: undefined, body: undefined, number: undefined } };
  return (
    <SurroundingsContext value={{ ...useContext(SurroundingsContext), scope, preview: undefined }}>
      <ExpressionField id={id} field="page" text={textOf(json)} placeholder={placeholder} change={(text) => change(orUnset(text))} />
    </SurroundingsContext>
  );
}

export const pageExpression: Control = { shows: isString, render: (props) => <PageExpression {...props} /> };

const useCodeEditor = loadable(() => import("../code/code-editor"));

function Statement({ label, json, change }: ControlProps) {
  const editor = useCodeEditor(true);
  const readOnly = usePhone();
  // The editor reads its text only once. It is created again after a change from outside, such as an undo.
  const [own, setOwn] = useState({ json, version: 0 });
  if (own.json !== json) setOwn({ json, version: own.version + 1 });
  const edit = (text: string) => (setOwn({ ...own, json: orUnset(text) }), change(orUnset(text)));
  if (!editor) return <div className="writing loading"><LongText>{textOf(json)}</LongText></div>;
  return <editor.default key={`${own.version} ${readOnly}`} text={textOf(json)} file="statement.sql" label={label} focus={false} readOnly={readOnly} changed={edit} error={undefined} />;
}

export const statement: Control = { shows: isString, render: (props) => <Statement {...props} /> };
