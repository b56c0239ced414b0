import type { FormEvent } from "react";
import type { ActorFilter, IndexInfo } from "../api/messages";
import { setQuery } from "../router";

const operators = ["=", "<", "<=", ">", ">="];

/** parseCondition splits a condition such as due<2027-02, as flowcli ls actors --where takes it. */
function parseCondition(condition: string): { attribute: string; operator: string; value: string } {
  const [, attribute = "", operator = "=", value = ""] = /^([^=<>]*)([<>]=?|=)(.*)$/s.exec(condition) ?? [];
  return { attribute, operator, value: value.trim() };
}

/** asJSON returns a value that is valid JSON as it is, so that large integers stay exact, and quotes any other. */
function asJSON(value: string): string {
  try {
    JSON.parse(value);
    return value;
  } catch {
    return JSON.stringify(value);
  }
}

/** filterOf returns the filter for a condition. */
export function filterOf(condition: string): ActorFilter {
  const { attribute, operator, value } = parseCondition(condition);
  if (operator === "=") return { attribute, equals: asJSON(value) };
  const range = operator.startsWith("<") ? { stop: asJSON(value), includeStop: operator === "<=" } : { start: asJSON(value), excludeStart: operator === ">" };
  const isTime = /^\d{4}-\d\d-\d\d[T ][\d:.]+(Z|[+-][\d:]+)$/.test(value);
  return { attribute, ...range, ...(isTime && { byValue: true }) };
}

/** ActorFilterForm edits the condition in the URL. */
export function ActorFilterForm({ indexes, condition }: { indexes: IndexInfo[]; condition: string }) {
  const { attribute, operator, value } = parseCondition(condition);
  const find = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    setQuery({ where: ["attribute", "operator", "value"].map((name) => `${form.get(name)}`).join("") });
  };
  return (
    <form className="actions" onSubmit={find}>
      <select name="attribute" aria-label="Indexed attribute" defaultValue={attribute}>
        {indexes.map((index) => <option key={index.attribute} value={index.attribute}>{index.attribute}{index.building && " (building)"}</option>)}
      </select>
      <select name="operator" aria-label="Comparison" defaultValue={operator}>
        {operators.map((each) => <option key={each}>{each}</option>)}
      </select>
      <input name="value" aria-label="Value" placeholder="Value" defaultValue={value} autoCapitalize="off" />
      <button>Find</button>
      {condition && <button type="button" onClick={() => setQuery({ where: undefined })}>Clear</button>}
    </form>
  );
}
