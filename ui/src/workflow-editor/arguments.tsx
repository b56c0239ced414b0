import { useState } from "react";
import { ErrorMessage, Skeleton } from "../common/components";
import { membersOf } from "../common/json";
import { Text } from "../common/text";
import { TextArea } from "../common/text-area";
import { useOnce } from "../live/query";
import { errorOf, fieldsOf, inputOf, typeInWords, withData, type Field } from "../run/fields";
import { keysOf, objectOf, textOf } from "./document";
import { passesInput, sourceOf, withSource, type Source } from "./edits";
import { ExpressionField } from "./expression-field";
import { Labelled, setKey, Setting, Toggle, useTyped, type Edit } from "./fields";

const untyped = (name: string): Field => ({ name, type: "", preset: "", passing: "name", control: "json", text: "" });

/** Arguments has a field for each parameter of a step's function. */
export function Arguments({ edit }: { edit: Edit }) {
  const { step } = edit;
  const { data, error } = useOnce("Objects/Get", { kind: "KIND_SOCKET", name: textOf(step.keys.run) });
  const [added, setAdded] = useState<string[]>([]);
  if (!data && !error) return <Skeleton rows={3} />;
  const related = data?.related ?? [];
  const declared = fieldsOf(related);
  const first = declared.find(({ passing }) => passing !== "name")?.name;
  // The incoming value and `args` fill the first parameters by position. If `args` is present, those parameters have no field.
  const positional = step.keys.args?.startsWith("[") ? membersOf(step.keys.args).length + Number(passesInput(step)) : 0;
  const others = new Set([...Object.keys(keysOf(step.keys.named)), ...Object.keys(keysOf(step.keys.with)), ...added].filter((name) => !declared.some((field) => field.name === name)));
  const open = !related.some(({ task }) => task) || related.some(({ argument }) => argument?.kind === "VAR_KEYWORD");
  return (
    <>
      {error && error.code !== "not_found" && <ErrorMessage error={error} />}
      <Text className="muted wrap">{related.find(({ task }) => task)?.task?.doc?.trim().split("\n\n")[0]?.replace(/\s+/g, " ")}</Text>
      {(first === undefined || positional > 0) && !step.keys.with && (
        <label className="switch"><input type="checkbox" checked={passesInput(step)} onChange={({ target }) => edit.change(withSource(step, "", "", target.checked ? { mode: "incoming" } : { mode: "value", json: undefined }))} /> Pass the incoming value</label>
      )}
      {step.keys.args && <Setting edit={edit} name="args" label="Positional arguments" type="json" />}
      {[...declared.slice(positional), ...[...others].map(untyped)].map((field) => <Argument key={field.name} edit={edit} field={field} first={first} />)}
      {passesInput(step) && (
        <label className="switch"><input type="checkbox" checked={step.keys.spread === "true"} onChange={({ target }) => setKey(edit, "spread", target.checked ? "true" : undefined)} /> Spread an incoming list or object over the parameters</label>
      )}
      {open && (
        <form className="add-argument" onSubmit={(event) => (event.preventDefault(), setAdded([...added, `${new FormData(event.currentTarget).get("name")}`.trim()]), event.currentTarget.reset())}>
          <input name="name" aria-label="Name of another argument" placeholder="Name" required pattern=".*\S.*" autoComplete="off" />
          <button>Add argument</button>
        </form>
      )}
    </>
  );
}

function Argument({ edit: { step, change }, field, first }: { edit: Edit; field: Field; first: string | undefined }) {
  const { name, type, preset, description } = field;
  const source = sourceOf(step, name, first);
  const set = (to: Source, typing = false) => change(withSource(step, name, first, to), typing ? `argument ${name}` : undefined);
  // JSON is also valid CEL, so a value survives the switch to an expression, and a literal survives the switch back.
  const choose = (mode: Source["mode"]) =>
    set(mode === "incoming" ? { mode } : mode === "value" ? { mode, json: source.mode === "expression" ? literalOf(source.text) : undefined } : { mode, text: source.mode === "incoming" ? "prev" : source.mode === "value" ? (source.json ?? "") : "" });
  const canReceive = name === first && Object.keys(keysOf(step.keys.with)).every((other) => other === name);
  const toggle = <Toggle<Source["mode"]> label={`Source of ${name}`} options={{ ...(canReceive && { incoming: "Incoming" }), value: "Value", expression: "Expression" }} value={source.mode} choose={choose} />;
  const hint = [type && typeInWords(type), preset === undefined && "required", description].filter(Boolean).join(" · ");
  return (
    <Labelled label={name} end={toggle} hint={source.mode === "value" && hint && <Text>{hint}</Text>}>
      {(id) =>
        source.mode === "incoming" ? <input id={id} readOnly value="The incoming value" className="muted" />
        : source.mode === "expression" ? <ExpressionField id={id} field={`with.${name}`} text={source.text} placeholder="input.name" change={(text) => set({ mode: "expression", text }, true)} />
        : <ValueField id={id} field={field} json={source.json} change={(json) => set({ mode: "value", json }, true)} />
      }
    </Labelled>
  );
}

function literalOf(expression: string): string | undefined {
  try {
    JSON.parse(expression);
    return expression.trim();
  } catch {
    return undefined;
  }
}

/** ValueField edits a literal argument, with the same rules as the run form. */
function ValueField({ id, field: declared, json, change }: { id: string; field: Field; json: string | undefined; change: (json: string | undefined) => void }) {
  const blank: Field = { ...declared, passing: "name" };
  const [field, setField] = useTyped(json, (): Field => (json === undefined ? blank : (withData([blank], objectOf({ [blank.name]: json }))?.[0] ?? { ...blank, control: "json", text: json })));
  const error = field.text.trim() ? errorOf(field, [field]) : undefined;
  const setText = (text: string) => {
    const typed = { ...field, text };
    const next = typed.text.trim() && errorOf(typed, [typed]) ? json : membersOf(inputOf([typed]).data ?? "{}")[0]?.json;
    setField(typed, next);
    if (next !== json) change(next);
  };
  const common = { id, value: field.text, "aria-invalid": !!error, placeholder: declared.preset && `default: ${declared.preset}`, spellCheck: false, autoComplete: "off", autoCapitalize: "off" };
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
