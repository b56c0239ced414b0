import { Fragment, useState } from "react";
import { count } from "../common/count";
import { fieldsIn, isObject, plainText } from "../common/data";
import { Text, visible } from "../common/text";
import { spansOf } from "./ansi";
import { levels, type LogLine } from "./log-lines";

const shownLength = 20_000;
/** Fields of objects that are nested more deeply than this are shown as JSON. */
const maxDepth = 3;

const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit", fractionalSecondDigits: 3, hour12: false });

function Colored({ text }: { text: string }) {
  return (
    <pre dir="auto">
      {spansOf(text.slice(0, shownLength).replace(/\n$/, "")).map(({ text, color, bold }, i) =>
        color || bold ? <span key={i} className={`ansi-${color}${bold ? " ansi-bold" : ""}`}>{visible(text)}</span> : <Fragment key={i}>{visible(text)}</Fragment>,
      )}
      {text.length > shownLength && "… (download the log to see the whole line)"}
    </pre>
  );
}

/** flatFields names nested fields by their path, so that a stack trace in `err.stack` keeps its lines. */
const flatFields = (object: string, path: string[] = []): [name: string, json: string][] =>
  fieldsIn(object).flatMap(({ key, json }): [string, string][] => {
    const inner = isObject(json) && path.length < maxDepth ? flatFields(json, [...path, `${key}`]) : [];
    return inner.length > 0 ? inner : [[[...path, key].join("."), json]];
  });

/** LogRow shows a line of a log. A structured record is shown as its level and message, with fields that expand. */
export function LogRow({ line: { text, time, level = "", message, fields = "", step } }: { line: LogLine }) {
  const [open, setOpen] = useState(false);
  const all = flatFields(fields);
  return (
    <div className={levels.indexOf(level) >= 3 ? "error" : level === "WARNING" ? "warning" : undefined}>
      <span className="muted">{time ? clock.format(time) : ""}</span>
      <Text className="muted">{step}</Text>
      <div className="record">
        {message !== undefined && level && <b>{level}</b>}
        <Colored text={message === undefined ? text : message || fields} />
        {all.length > 0 && <button className="quiet" aria-expanded={open} onClick={() => setOpen(!open)}>{count(all.length, "field")}</button>}
        {open && all.length > 0 && (
          <dl>
            {all.map(([name, json], i) => (
              <Fragment key={i}>
                <dt><Text>{name}</Text></dt>
                <dd><Colored text={plainText(json)} /></dd>
              </Fragment>
            ))}
          </dl>
        )}
      </div>
    </div>
  );
}
