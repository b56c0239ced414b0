import { useContext, useRef, useState } from "react";
import type { Object as ObjectJSON } from "../api/messages";
import { ErrorMessage, Skeleton } from "../common/components";
import { isJSON, membersOf } from "../common/json";
import { Text } from "../common/text";
import { TextArea } from "../common/text-area";
import { useOnce } from "../live/query";
import { errorOf, fieldsOf, inputOf, typeInWords, withData, type Field } from "../run/fields";
import type { ControlProps } from "./controls";
import { keysOf, objectOf, textOf, type Step } from "./document";
import { canCompute, passesInput, sourceOf, withSource, type Source } from "./edits";
import { ExpressionField, SurroundingsContext } from "./expression-field";
import { Labelled, setKey, Setting, Toggle, useTyped, type Edit } from "./fields";
import { formOf, type Layout } from "./forms";
import { asExpression, listText, objectText, repeatedName, type Member } from "./literals";
import { Rows, rowsOf, type RowsKind } from "./rows";

const untyped = (name: string): Field => ({ name, type: "", preset: "", passing: "name", control: "json", text: "" });

/** Arguments has a field for each parameter of a step's function. The functions of connections have their own forms. */
export function Arguments({ edit, connections }: { edit: Edit; connections: ObjectJSON[] }) {
  const { step } = edit;
  const { data, error } = useOnce("Objects/Get", { kind: "KIND_SOCKET", name: textOf(step.keys.run) });
  const [added, setAdded] = useState<string[]>([]);
  /** The arguments that an option has removed. Choosing the earlier option again restores them. */
  const removed = useRef(new Map<string, Source>());
  if (!data && !error) return <Skeleton rows={3} />;
  const related = data?.related ?? [];
  const declared = fieldsOf(related);
  const first = declared.find(({ passing }) => passing !== "name")?.name;
  // The incoming value and `args` fill the first parameters by position. If `args` is present, those parameters have no field.
  const positional = step.keys.args?.startsWith("[") ? membersOf(step.keys.args).length + Number(passesInput(step)) : 0;
  const given = [...Object.keys(keysOf(step.keys.named)), ...Object.keys(keysOf(step.keys.with))];
  const others = new Set([...given, ...added].filter((name) => !declared.some((field) => field.name === name)));
  const socket = data?.object?.socket;
  const layoutsOf = (step: Step) => new Map(Object.entries(connections.some(({ id }) => id === socket?.processor) ? formOf(socket?.function ?? "", step) : {}));
  const form = layoutsOf(step);
  const govern = (changed: Step, name: string): Step => {
    const [was, is] = [form.get(name)?.unused, layoutsOf(changed).get(name)?.unused];
    const restored = was && !is && !given.includes(name) && removed.current.get(name);
    if (restored) return withSource(changed, name, first, restored);
    if (was || !is) return changed;
    removed.current.set(name, sourceOf(changed, name, first));
    return withSource(changed, name, first, { mode: "value", json: undefined });
  };
  const rank = ({ name }: Field) => (form.has(name) ? [...form.keys()].indexOf(name) : form.size);
  const fields = [...declared.slice(positional), ...[...others].map(untyped)].filter(({ name }) => !form.get(name)?.unused || given.includes(name)).sort((a, b) => rank(a) - rank(b));
  const open = !related.some(({ task }) => task) || related.some(({ argument }) => argument?.kind === "VAR_KEYWORD");
  return (
    <>
      {error && error.code !== "not_found" && <ErrorMessage error={error} />}
      <Text className="muted wrap">{related.find(({ task }) => task)?.task?.doc?.trim().split("\n\n")[0]?.replace(/\s+/g, " ")}</Text>
      {(first === undefined || positional > 0) && !step.keys.with && (
        <label className="switch"><input type="checkbox" checked={passesInput(step)} onChange={({ target }) => edit.change(withSource(step, "", "", target.checked ? { mode: "incoming" } : { mode: "value", json: undefined }))} /> Pass the incoming value</label>
      )}
      {step.keys.args && <Setting edit={edit} name="args" label="Positional arguments" type="json" />}
      {fields.map((field) => {
        const layout = form.get(field.name);
        const change: Edit["change"] = (changed, typed) => edit.change((layout?.governs ?? []).reduce(govern, changed), typed);
        const props = { edit: { step, change }, field, first };
        return layout?.rows ? <RowsArgument key={field.name} {...props} label={layout.label} kind={layout.rows} /> : <Argument key={field.name} {...props} layout={layout} />;
      })}
      {passesInput(step) && (
        <label className="switch"><input type="checkbox" checked={step.keys.spread === "true"} onChange={({ target }) => setKey(edit, "spread", target.checked ? "true" : undefined)} /> Spread an incoming list or object over the parameters</label>
      )}
      {!canCompute(step) && <small className="muted">A step cannot have expressions while it spreads the incoming value, or passes it before positional arguments.</small>}
      {open && (
        <form className="add-argument" onSubmit={(event) => (event.preventDefault(), setAdded([...added, `${new FormData(event.currentTarget).get("name")}`.trim()]), event.currentTarget.reset())}>
          <input name="name" aria-label="Name of another argument" placeholder="Name" required pattern=".*\S.*" autoComplete="off" />
          <button>Add argument</button>
        </form>
      )}
    </>
  );
}

interface ArgumentProps {
  edit: Edit;
  field: Field;
  /** The function's first parameter. */
  first: string | undefined;
  layout: Layout | undefined;
}

/** converted returns a source in another mode. A value survives the switch to an expression, and a literal survives the switch back. */
function converted(source: Source, mode: Source["mode"]): Source {
  if (mode === "value") return { mode, json: source.mode === "expression" && isJSON(source.text) ? source.text.trim() : undefined };
  return mode === "incoming" ? { mode } : { mode, text: source.mode === "incoming" ? "prev" : source.mode === "value" ? asExpression(source.json ?? "") : "" };
}

function Argument({ edit: { step, change }, field, first, layout }: ArgumentProps) {
  const { name, type, preset, description } = field;
  const { label = name, control, placeholder } = layout ?? {};
  const source = sourceOf(step, name, first);
  /** What the other modes had. Switching back restores it, until the argument is edited. */
  const left = useRef<Partial<Record<Source["mode"], Source>>>({});
  const choose = (mode: Source["mode"]) => {
    left.current[source.mode] = source;
    change(withSource(step, name, first, left.current[mode] ?? converted(source, mode)));
  };
  const edit = (to: Source) => ((left.current = {}), change(withSource(step, name, first, to), `argument ${name}`));
  const canReceive = name === first && Object.keys(keysOf(step.keys.with)).every((other) => other === name);
  const options = { ...(canReceive && { incoming: "Incoming" }), value: "Value", ...(canCompute(step) && { expression: "Expression" }) };
  const fixed = layout?.fixed && source.mode === "value" && !left.current.expression;
  const toggle = !fixed && Object.keys(options).length > 1 && <Toggle<Source["mode"]> label={`Source of ${label}`} options={options} value={source.mode} choose={choose} />;
  const hint = layout ? layout.hint : [type && typeInWords(type), preset === undefined && "required", description].filter(Boolean).join(" · ");
  const value = (id: string, json: string | undefined) => {
    const props = { id, label, placeholder, json, change: (json: string | undefined) => edit({ mode: "value", json }) };
    return control && (json === undefined || control.shows(json)) ? control.render(props) : <ValueField {...props} field={field} />;
  };
  return (
    <Labelled label={label} end={toggle} hint={source.mode === "value" && hint && <Text>{hint}</Text>}>
      {(id) =>
        source.mode === "incoming" ? <input id={id} readOnly value="The incoming value" className="muted" />
        : source.mode === "expression" ? <ExpressionField id={id} field={`with.${name}`} text={source.text} placeholder="input.name" change={(text) => edit({ mode: "expression", text })} />
        : value(id, source.json)
      }
    </Labelled>
  );
}

/** RowsArgument edits a list or an object, as rows or as one expression. Rows without an expression are stored as a fixed value. */
function RowsArgument({ edit: { step, change }, field: { name }, first, label, kind }: Omit<ArgumentProps, "layout"> & { label: string; kind: RowsKind }) {
  const source = sourceOf(step, name, first);
  const text = source.mode === "expression" ? source.text : source.mode === "value" ? (source.json ?? "") : "";
  const [rows, setRows] = useTyped(text, () => rowsOf(kind, text));
  const [whole, setWhole] = useState(false);
  const { fault } = useContext(SurroundingsContext);
  /** The source that the rows could not show. Switching back restores it, until the rows are edited. */
  const left = useRef<Source>(undefined);
  const set = (to: Source, typing = true) => change(withSource(step, name, first, to), typing ? `argument ${name}` : undefined);
  const editRows = (next: Member[]) => {
    left.current = undefined;
    const stored = repeatedName(next) ? text : (kind.named ? objectText : listText)(next).replace(/^(\[\]|\{\})$/, "");
    setRows(next, stored);
    if (stored !== text) set(stored && !isJSON(stored) ? { mode: "expression", text: stored } : { mode: "value", json: stored || undefined }, next.length === rows?.length);
  };
  const choose = (view: "rows" | "expression") => {
    setWhole(view === "expression");
    if (view === "expression" && left.current) set(left.current, false);
    left.current = view === "rows" && !rows ? source : undefined;
    if (left.current) set({ mode: "value", json: undefined }, false);
  };
  const asRows = !whole && rows;
  const toggle = canCompute(step) && <Toggle label={`Source of ${label}`} options={{ rows: "Rows", expression: "Expression" }} value={asRows ? "rows" : "expression"} choose={choose} />;
  const error = asRows && fault?.field === `with.${name}` && <Text className="bad">{fault.reason}</Text>;
  const editWhole = (text: string) => (setWhole(true), set(text ? { mode: "expression", text } : { mode: "value", json: undefined }));
  return (
    <Labelled label={label} end={toggle} hint={error}>
      {(id) =>
        asRows ? <Rows label={label} kind={kind} field={canCompute(step) ? `with.${name}.row` : undefined} rows={asRows} change={editRows} />
        : <ExpressionField id={id} field={`with.${name}`} text={source.mode === "value" ? asExpression(text) : text} placeholder="input.name" change={editWhole} />
      }
    </Labelled>
  );
}

/** ValueField edits a literal argument, with the same rules as the run form. */
function ValueField({ id, field: declared, placeholder, json, change }: ControlProps & { field: Field }) {
  const blank: Field = { ...declared, passing: "name" };
  const [field, setField] = useTyped(json, (): Field => (json === undefined ? blank : (withData([blank], objectOf({ [blank.name]: json }))?.[0] ?? { ...blank, control: "json", text: json })));
  const error = field.text.trim() ? errorOf(field, [field]) : undefined;
  const setText = (text: string) => {
    const typed = { ...field, text };
    const next = typed.text.trim() && errorOf(typed, [typed]) ? json : membersOf(inputOf([typed]).data ?? "{}")[0]?.json;
    setField(typed, next);
    if (next !== json) change(next);
  };
  const common = { id, value: field.text, "aria-invalid": !!error, placeholder: placeholder ?? (declared.preset && `default: ${declared.preset}`), spellCheck: false, autoComplete: "off", autoCapitalize: "off" };
  return (
    <>
      {field.control === "boolean" || (field.choices && field.control !== "json") ? (
        <select id={id} value={field.text} onChange={({ target }) => setText(target.value)}>
          <option value="">{common.placeholder}</option>
          {(field.choices ?? ["true", "false"]).map((choice) => <option key={choice} value={choice}>{choice}</option>)}
        </select>
      ) : field.control === "integer" || field.control === "number" ? (
        <input {...common} onChange={({ target }) => setText(target.value)} />
      ) : (
        <TextArea {...common} className={field.control === "json" ? "mono" : ""} change={setText} />
      )}
      {error && <small className="bad">{error}</small>}
    </>
  );
}
