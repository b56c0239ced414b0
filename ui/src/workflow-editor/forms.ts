import { addresses, jsonValue, longText, oneOf, pageExpression, statement, statuses, textOrHTML, type Control } from "./controls";
import { textOf, type Step } from "./document";
import { sourceOf } from "./edits";
import type { RowsKind } from "./rows";

/** Layout says how the form shows one argument. */
export interface Layout {
  label: string;
  hint?: string;
  placeholder?: string;
  /** The control for a fixed value. By default, the parameter's type selects it. */
  control?: Control;
  /** The argument is a list or an object, with a row for each member. */
  rows?: RowsKind;
  /** The argument is an option, for which the form offers no expression. */
  fixed?: boolean;
  /** The other arguments make this one pointless, so it is shown only if the step sets it. */
  unused?: boolean;
  /** The arguments that the function rejects while they are unused. Choosing an option removes them. */
  governs?: string[];
}

/** Form has the layouts of a function's arguments, in the order in which they are shown. */
export type Form = Record<string, Layout>;

/** optionOf returns the fixed text of an argument, "" if it is not set, or undefined if it is computed. */
function optionOf(step: Step, name: string): string | undefined {
  const source = sourceOf(step, name, undefined);
  return source.mode !== "value" ? undefined : source.json === "null" ? "" : textOf(source.json);
}

const methods = Object.fromEntries(["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"].map((method) => [method, method]));
const headers: Layout = { label: "Headers", rows: { noun: "header", named: true } };

const bodies: Record<string, Partial<Layout>> = {
  json: { control: jsonValue, placeholder: '{"status": "paid"}' },
  form: { rows: { noun: "field", named: true } },
  multipart: { rows: { noun: "field", named: true, files: true } },
  text: { control: longText },
  base64: { control: longText, hint: "Base64 text. The request contains the decoded bytes." },
};

function request(step: Step): Form {
  const [method, format, paginate] = ["method", "body_format", "paginate"].map((name) => optionOf(step, name));
  const noBody = method !== undefined && ["", "GET", "HEAD"].includes(method.toUpperCase()) && !format && optionOf(step, "body") === "";
  const onePage = paginate === "" || paginate === "none";
  const noCursor = onePage || paginate === "link";
  return {
    method: { label: "Method", control: oneOf(methods) },
    path: { label: "Path", placeholder: "/orders", hint: "Relative to the connection's URL." },
    query: { label: "Query parameters", rows: { noun: "parameter", named: true } },
    headers,
    body_format: { label: "Body format", fixed: true, unused: noBody, control: oneOf({ auto: "Automatic", json: "JSON", form: "Form", multipart: "Multipart form, with files", text: "Text", base64: "Binary" }) },
    body: { label: "Body", unused: noBody, ...(bodies[format ?? ""] ?? { hint: "A string is sent as text, and any other value as JSON." }) },
    paginate: { label: "Pagination", fixed: true, governs: ["items", "cursor", "cursor_param", "cursor_in", "max_pages"], control: oneOf({ none: "None", link: "Follow the Link header", cursor: "Follow a cursor" }) },
    items: { label: "Items of a page", fixed: true, unused: onePage, control: pageExpression, placeholder: "page.body", hint: "The result's body lists the items of all pages." },
    cursor: { label: "Next cursor", fixed: true, unused: noCursor, control: pageExpression, placeholder: "page.body.?next", hint: "The last page is the one for which this is null, empty or false." },
    cursor_param: { label: "Cursor parameter", fixed: true, unused: noCursor, placeholder: "For example after", hint: "Leave this empty if the cursor is the URL of the next page." },
    cursor_in: { label: "Send the cursor in", fixed: true, unused: noCursor, control: oneOf({ query: "The query", body: "The JSON body" }) },
    max_pages: { label: "Maximum pages", fixed: true, unused: onePage, hint: "The step fails if there are more pages." },
    accept_status: { label: "Accepted error statuses", fixed: true, control: statuses, placeholder: "For example 404, 409", hint: "The step returns these responses instead of failing." },
    response_format: { label: "Response format", fixed: true, control: oneOf({ auto: "Automatic", json: "JSON", text: "Text", base64: "File, as base64" }) },
  };
}

const sql = (): Form => ({
  sql: { label: "sql", control: statement }, // the same name as in the run form and in YAML
  params: { label: "Parameters", rows: { noun: "parameter", numbered: true } },
});

const recipients = (label: string): Layout => ({ label, control: addresses, placeholder: "One address on each line" });

const mail = (): Form => ({
  to: recipients("To"),
  subject: { label: "Subject" },
  body: { label: "Message", control: longText },
  attachments: { label: "Attachments", rows: { noun: "attachment", files: true } },
  html: { label: "Message format", hint: "In HTML, insert each value with html.escape(…).", fixed: true, control: textOrHTML },
  cc: recipients("Cc"),
  bcc: recipients("Bcc"),
  reply_to: { label: "Reply to", placeholder: "" },
});

const path: Layout = { label: "Path" };
const format: Layout = { label: "Format", fixed: true, control: oneOf({ text: "Text", json: "JSON", base64: "Base64" }) };

/** The forms of the connections' functions, by function name. No two types of connection use one name differently. */
const forms: Record<string, (step: Step) => Form> = {
  request, query: sql, execute: sql, send: mail,
  list: () => ({ path: { label: "Folder", placeholder: "" }, pattern: { label: "Pattern", hint: "A pattern such as **/*.csv also searches subfolders." } }),
  read: () => ({ path, format }),
  write: () => ({ path, content: { label: "Content" }, format }),
  publish: () => ({ value: { label: "Message" }, topic: { label: "Topic or queue", placeholder: "The connection's default" }, key: { label: "Key", placeholder: "" }, headers }),
};

/** formOf returns the form for a step that calls a function of a connection. */
export const formOf = (name: string, step: Step): Form => forms[name]?.(step) ?? {};
