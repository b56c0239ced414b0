import { IconDown, IconRun } from "../common/icons";
import { useEffect, useId, useRef, useState, type FormEvent } from "react";
import { ApiError, callApi } from "../api/client";
import { listLatest } from "../api/lists";
import type { Object as ObjectJSON } from "../api/messages";
import { ActionButton, useAction } from "../common/action";
import type { ActionName } from "../common/action-names";
import { asData } from "../common/call";
import { copyText, Dialog, Skeleton } from "../common/components";
import { Menu } from "../common/menu";
import type { Send } from "../common/perform";
import { Text } from "../common/text";
import { TextArea } from "../common/text-area";
import { useOnce } from "../live/query";
import { href, navigate } from "../router";
import { errorOf, fieldsOf, firstArgument, inputOf, typeInWords, warningsOf, withData, withFirstArgument, type Field, type Input } from "./fields";
import { snippets } from "./snippets";

interface Props {
  /** The label of the button that submits the call. */
  verb: string;
  socket: string;
  /** The initial arguments, as JSON. */
  data?: string;
  /** The tags of the call that this one repeats. Without them, an erasure would miss the copy. */
  tags?: string[];
  runTags?: string[];
  /** Another action than a submission, which has no options. `submit` gets the input only if the user has changed it, and returns the new call's ID. */
  instead?: { action: ActionName; submit: (send: Send, edited: Input | undefined) => Promise<string> };
  /** sent is called with the ID of the new call. */
  sent: (id: string) => void;
  /** Whether the form takes the focus when it appears. */
  focus?: boolean;
}

/** RunDialog submits a call, and opens its page. */
export function RunDialog({ close, ...props }: Omit<Props, "sent"> & { close: () => void }) {
  return (
    <Dialog title={`${props.verb} ${props.socket}`} close={close}>
      <RunForm {...props} sent={(id) => (close(), navigate(href(`/calls/${id}`)))} />
    </Dialog>
  );
}

/** RunForm submits a call. It has a field for each parameter of the function, and can switch to JSON. */
export function RunForm(props: Props) {
  const { data, error } = useOnce("Objects/Get", { kind: "KIND_SOCKET", name: props.socket });
  // A user who may run the function but not read its signature gets the JSON editor.
  return data || error ? <Editor {...props} related={data?.related ?? []} isMethod={!!data?.object?.socket?.kind?.endsWith("METHOD")} /> : <Skeleton rows={3} />;
}

/** Draft is the state of the editor. */
interface Draft {
  /** The form's fields, or undefined while the user edits JSON. */
  fields: Field[] | undefined;
  /** The arguments as JSON, or undefined once a field has changed. Unchanged arguments are sent exactly as they were. */
  json: string | undefined;
}

function Editor({ verb, socket, data = "", tags, runTags, instead, sent, related, isMethod, focus = true }: Props & { related: ObjectJSON[]; isMethod: boolean }) {
  const task = related.find((o) => o.task)?.task;
  const blank = fieldsOf(related);
  const variadic = related.some(({ argument }) => argument?.kind?.startsWith("VAR_"));
  const hasForm = !!task && (blank.length > 0 || !variadic);
  const draftOf = (json: string): Draft => ({ fields: hasForm ? withData(blank, json) : undefined, json });
  const [{ fields, json }, setDraft] = useState(() => draftOf(data));
  const [checked, setChecked] = useState(false);
  const [notice, setNotice] = useState("");
  const { act, load, busy, problem } = useAction();
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => void (focus && form.current?.querySelector<HTMLElement>("input, textarea, select, .main")?.focus({ preventScroll: true })), []);

  const input: Input = json === undefined ? inputOf(fields ?? []) : json.trim() ? { data: json } : {};
  /** JSON cannot hold positional and named arguments together, so such input has no JSON form. */
  const text = input.positional ? undefined : (input.data ?? "");
  const showForm = () => {
    const draft = draftOf(text ?? "");
    setNotice(draft.fields ? "" : "The form cannot show these arguments. Check that they are valid JSON and match the function's parameters.");
    setDraft(draft);
  };
  const loadLastInput = async () => {
    const id = (await listLatest({ socket, rows: 1, noTotal: true })).calls?.[0]?.id;
    if (!id) throw new ApiError("not_found", `${socket} has no earlier call.`);
    const names = blank.map(({ name }) => name);
    const last = asData((await callApi("Tasks/GetCall", { id, arguments: true })).arguments, { arguments: names });
    // The last call may have gone to another actor, whose ID is a method's first argument.
    const actor = isMethod ? (input.positional?.[0] ?? firstArgument(text ?? "", names[0])) : undefined;
    setDraft(draftOf(actor === undefined ? last : withFirstArgument(last, names[0], actor)));
  };
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    setChecked(true);
    setNotice("");
    const wrong = fields?.findIndex((field) => errorOf(field, fields)) ?? -1;
    if (wrong >= 0) return event.currentTarget.querySelectorAll<HTMLElement>(".field :is(input, textarea, select)")[wrong]?.focus();
    if (instead) return act(instead.action, (send) => instead.submit(send, json === data ? undefined : input).then(sent));
    const options = new FormData(event.currentTarget);
    const [delay, priority, id] = [Math.round(1000 * Number(options.get("delay"))), Number(options.get("priority")), `${options.get("key")}`.trim()];
    act("call:run", (send) => send("Tasks/Submit", { socket, ...input, tags, runTags, ...(delay && { delay: `${delay}` }), ...(priority && { priority }), ...(id && { id }) }).then((call) => sent(call.id ?? "")), { quiet: true });
  };
  return (
    <form ref={form} className="run-form" onSubmit={submit} onKeyDown={(event) => event.key === "Enter" && (event.ctrlKey || event.metaKey) && !busy && (event.preventDefault(), event.currentTarget.requestSubmit())}>
      <div className="intro">
        <Text className="muted">{task?.doc?.trim().split("\n")[0]}</Text>
        <div className="segments" role="group" aria-label="Edit as">
          <button type="button" aria-pressed={!!fields} disabled={!hasForm} onClick={() => fields ?? showForm()}>Form</button>
          <button type="button" aria-pressed={!fields} disabled={text === undefined} onClick={() => setDraft({ fields: undefined, json: text })}>JSON</button>
        </div>
      </div>
      {fields?.map((field) => (
        <FieldInput
          key={field.name} field={field} error={checked || field.text ? errorOf(field, fields) : undefined}
          change={(text) => setDraft({ fields: fields.map((one) => (one === field ? { ...field, text } : one)), json: undefined })}
        />
      ))}
      {fields?.length === 0 && <p className="muted">This function takes no arguments.</p>}
      {fields && variadic && <p className="muted">This function accepts further arguments. Switch to JSON to pass them.</p>}
      {!fields && (
        <div>
          <label>
            Arguments, as JSON (an array for positional arguments, or an object for named ones)
            <textarea rows={6} spellCheck={false} value={json} onChange={(event) => (setNotice(""), setDraft({ fields: undefined, json: event.target.value }))} />
          </label>
          {task && <Text className="preview mono">{`${task.function}(${blank.map(({ name }) => name).join(", ")}${variadic ? `${blank.length ? ", " : ""}…` : ""})`}</Text>}
          {!!json?.trim() && warningsOf(blank, json).map((warning) => <Text key={warning} className="preview warn">{warning}</Text>)}
        </div>
      )}
      <details hidden={!!instead}>
        <summary>Options <span className="muted">delay, priority, idempotency key</span></summary>
        <label>Delay in seconds <input name="delay" type="number" min={0} step="any" /></label>
        <label>Priority <input name="priority" type="number" /></label>
        <label>Idempotency key <input name="key" autoComplete="off" /></label>
      </details>
      {notice && <p className="muted" role="status">{notice}</p>}
      {problem}
      <footer>
        {!instead && <button type="button" disabled={busy} onClick={() => load(loadLastInput())}>Use last input</button>}
        {text !== undefined && (
          <Menu label={<>Copy as <IconDown /></>}>
            {Object.entries(snippets(socket, text)).map(([name, code]) => (
              <button key={name} type="button" onClick={() => void copyText(code).then(() => setNotice(`Copied the ${name} code.`))}>{name}</button>
            ))}
          </Menu>
        )}
        <ActionButton permission="RUN_TASK" on={socket} className="main" disabled={busy}><IconRun /> {verb}</ActionButton>
      </footer>
    </form>
  );
}

/** FieldInput edits the text of one field. */
export function FieldInput({ field: { name, type, preset, control, text, choices, description }, error, change }: { field: Field; error: string | undefined; change: (text: string) => void }) {
  const id = useId();
  const common = { id, value: text, "aria-invalid": !!error, "aria-describedby": `${id}-type ${id}-help ${id}-error` };
  const typing = { ...common, autoComplete: "off", autoCapitalize: "off", spellCheck: false, placeholder: preset && `default: ${preset}` };
  const hint = control === "json" ? (type ? `${typeInWords(type)}, as JSON` : "JSON or text") : control.endsWith("[]") ? `${typeInWords(type)}, one per line` : typeInWords(type);
  return (
    <div className="field">
      <label htmlFor={id}><Text>{name}</Text></label>
      <span id={`${id}-type`} className="muted">{hint}{preset === undefined && " · required"}</span>
      {control === "boolean" || (choices && control !== "json") ? (
        <select {...common} onChange={({ target }) => change(target.value)}>
          <option value="">{preset === undefined ? "" : `default: ${preset}`}</option>
          {(choices ?? ["true", "false"]).map((choice) => <option key={choice} value={choice}>{choice}</option>)}
        </select>
      ) : control === "integer" || control === "number" ? (
        <input {...typing} onChange={({ target }) => change(target.value)} />
      ) : (
        <TextArea {...typing} className={control === "json" ? "mono" : ""} change={change} />
      )}
      {description && <span id={`${id}-help`} className="help muted"><Text>{description}</Text></span>}
      <span id={`${id}-error`} className="bad">{error}</span>
    </div>
  );
}
