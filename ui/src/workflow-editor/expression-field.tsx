import { createContext, useContext, useId, useLayoutEffect, useRef, useState, type KeyboardEvent } from "react";
import type { EvaluateRequest, Location } from "../api/messages";
import { firstLine } from "../common/call";
import { tokensOf } from "../common/json";
import { keepLineEndings, withLineFeeds } from "../common/line-endings";
import { Text } from "../common/text";
import { useOnce } from "../live/query";
import { LineNumbers } from "./line-numbers";
import { complete, openHole, tokenize, tokenizeTemplate, withPath, type Completion } from "./expression";
import { useInsertion } from "./insertion";
import { mentions } from "./variables";

/** Surroundings describes the selected step to its expression fields. */
export interface Surroundings {
  /** The variables that the step can read, with their values from pins or from the chosen run. */
  scope: Record<string, unknown>;
  /** The request that evaluates an expression with those values, or undefined without any. */
  preview: EvaluateRequest | undefined;
  /** The fault that the node found in this step. */
  fault: (Location & { reason: string }) | undefined;
}

export const SurroundingsContext = createContext<Surroundings>({ scope: {}, preview: undefined, fault: undefined });

interface Props {
  id: string;
  /** The field's name in the node's errors, such as "with.path" or "switch.0.if". */
  field: string;
  text: string;
  placeholder?: string;
  change: (text: string) => void;
}

/** ExpressionField edits an expression, with highlighting, completion, and a preview of its value. */
export function ExpressionField({ id, field, text: stored, placeholder, change: store }: Props) {
  const text = withLineFeeds(stored);
  const change = (edited: string) => store(keepLineEndings(stored, edited));
  const { scope: outer, preview, fault } = useContext(SurroundingsContext);
  const key = field.startsWith("with.") ? "value" : field.startsWith("switch.") ? "if" : field;
  const scope = key === "filter" ? { ...outer, item: Array.isArray(outer.prev) ? (outer.prev[0] as unknown) : undefined } : outer;
  const [options, setOptions] = useState<Completion[]>([]);
  const [active, setActive] = useState(0);
  const [area, caret, list] = [useRef<HTMLTextAreaElement>(null), useRef<number>(undefined), useId()];
  useLayoutEffect(() => {
    if (caret.current !== undefined) area.current?.setSelectionRange(caret.current, caret.current);
    caret.current = undefined;
  });
  const tokens = (key === "template" ? tokenizeTemplate : tokenize)(text);
  // Pinned values can be large, so the request has only those that the expression reads.
  const variables = Object.fromEntries(Object.entries(preview?.variables ?? {}).filter(([name]) => mentions(tokens, name) || (key === "filter" && name === "prev")));
  const result = useOnce("Workflows/Evaluate", preview && text.trim() ? { ...preview, variables, expression: stored, key } : undefined, { debounce: 300 }).data;
  // The last valid value stays visible while the user types.
  const [valid, setValid] = useState<{ value: string; run: string | undefined }>();
  if (result?.value && (result.value !== valid?.value || valid.run !== preview?.id)) setValid({ value: result.value, run: preview?.id });
  const value = text.trim() && valid && valid.run === preview?.id ? valid.value : undefined;

  const suggest = (before: string) => {
    const hole = key === "template" ? openHole(before) : before;
    setOptions(complete(hole ?? "", scope).map((option) => ({ ...option, from: option.from + before.length - (hole ?? "").length })));
    setActive(0);
  };
  const accept = ({ from, insert }: Completion) => {
    caret.current = from + insert.length;
    change(text.slice(0, from) + insert + text.slice(area.current?.selectionEnd));
    setOptions([]);
  };
  const visited = useRef(false);
  const focused = useInsertion(field !== "page", (path) => {
    const [from, to] = visited.current && area.current ? [area.current.selectionStart, area.current.selectionEnd] : [text.length, text.length];
    const before = withPath(text.slice(0, from), path, key === "template");
    caret.current = before.length;
    change(before + text.slice(to));
    area.current?.focus();
  });
  const press = (event: KeyboardEvent) => {
    const option = options[active];
    if (!option) return;
    if (event.key === "ArrowLeft" || event.key === "ArrowRight" || event.key === "Home" || event.key === "End") return setOptions([]);
    if (event.key === "Enter") accept(option);
    else if (event.key === "Escape") setOptions([]);
    else if (event.key === "ArrowDown" || event.key === "ArrowUp") setActive((active + (event.key === "ArrowDown" ? 1 : options.length - 1)) % options.length);
    else return;
    event.preventDefault();
  };
  const error = fault?.field === field ? fault.reason : undefined;
  return (
    <div className="expression">
      <div>
        {key === "template" && <LineNumbers text={text} />}
        {/* The text area is transparent. The highlighted copy behind it also sets its height. */}
        <pre aria-hidden="true">{tokens.map((token, i) => <span key={i} className={`token-${token.kind}`}>{token.text}</span>)}{"\n"}</pre>
        <textarea
          ref={area} id={id} rows={1} value={text} placeholder={placeholder} spellCheck={false} autoCapitalize="off" autoComplete="off"
          aria-invalid={!!error} aria-describedby={`${list}-note`} aria-autocomplete="list" aria-controls={options.length > 0 ? list : undefined} aria-activedescendant={options.length > 0 ? `${list}-${active}` : undefined}
          onChange={({ target }) => (change(target.value), suggest(target.value.slice(0, target.selectionStart)))} onKeyDown={press}
          onFocus={() => ((visited.current = true), focused())} onBlur={() => setOptions([])} onClick={() => setOptions([])}
        />
        {options.length > 0 && (
          <ul id={list} role="listbox" aria-label="Completions">
            {options.map((option, i) => (
              <li key={option.label} id={`${list}-${i}`} role="option" aria-selected={i === active} onMouseDown={(event) => (event.preventDefault(), accept(option))}>
                <Text>{option.label}</Text> <Text className="muted">{option.parameters ?? exampleOf(option.value)}</Text>
              </li>
            ))}
          </ul>
        )}
      </div>
      <div id={`${list}-note`}>
        {error ? <Text className="bad">{error}</Text> : result?.error && <Text className="warn">{`With the test data: ${firstLine(result.error)}`}</Text>}
        {result?.warnings?.map((warning) => <Text key={warning} className="warn">{warning}</Text>)}
        {value && (value.length <= 40 && !error && !result?.error ? <Text className="mono muted">{`= ${value}`}</Text> : <><span className="muted">{result?.value ? "Preview" : "Last valid preview"}, with the test data</span><Text className="mono value">{spaced(value)}</Text></>)}
      </div>
    </div>
  );
}

const maxPreview = 240;

/** spaced returns the start of a JSON value, with a space after each comma and colon. */
const spaced = (json: string): string => tokensOf(json.slice(0, maxPreview)).map((token) => (token === "," || token === ":" ? `${token} ` : token)).join("") + (json.length > maxPreview ? "…" : "");

/** exampleOf summarizes a value. It omits a number that lost digits when it was parsed. */
function exampleOf(value: unknown): string {
  if (Array.isArray(value)) return `list of ${value.length}`;
  if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER) return "number";
  return typeof value === "object" && value ? "object" : (JSON.stringify(value)?.slice(0, 40) ?? "");
}
