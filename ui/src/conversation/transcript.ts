/** Part is a piece of a message. Which members it has depends on its type. */
export interface Part {
  type: string;
  text: string;
  id: string;
  name: string;
  arguments: string;
  error: boolean;
  truncated: boolean;
}

export interface Usage {
  input: number;
  output: number;
}

/** Message is a complete message, or the text that a model's step has streamed so far. */
export interface Message {
  /** The offset of its first item. */
  key: number;
  role: string;
  /** The ID of the step that produced it, or "". */
  step: string;
  parts: Part[];
  model: string;
  usage?: Usage;
  /** While it is incomplete, the attempt whose text it has. */
  attempt?: number;
  /** The results of its tool calls, by the ID of each call. */
  results?: ReadonlyMap<string, ToolResult>;
}

export interface ToolResult {
  part: Part;
  step: string;
}

type Json = Record<string, unknown>;

// Any function can emit items, so nothing about their members is certain.
const objectOf = (value: unknown): Json => (typeof value === "object" && value !== null ? (value as Json) : {});
const textOf = (value: unknown): string => (typeof value === "string" ? value : value === undefined || value === null ? "" : JSON.stringify(value));
const countOf = (value: unknown): number => (typeof value === "number" && value > 0 ? value : 0);

function partOf(value: unknown): Part {
  const part = objectOf(value);
  return { type: textOf(part.type), text: textOf(part.text), id: textOf(part.id), name: textOf(part.name), arguments: textOf(part.arguments), error: !!part.error, truncated: !!part.truncated };
}

/** Transcript builds a conversation from the items of a call. It replaces a message when that changes, and never modifies one. */
export class Transcript {
  readonly messages: Message[] = [];
  /** The tokens of the complete responses, by model. */
  readonly totals = new Map<string, Usage>();
  /** The number of items that were added. */
  offset = 0;
  /** The positions of incomplete messages, by step. */
  private streaming = new Map<string, number>();
  /** The positions of the messages whose tool calls have no result, by the ID of each call. */
  private calling = new Map<string, number>();

  add(json: string): void {
    const item = json.includes('"ai.') ? objectOf(JSON.parse(json)) : {};
    if (item.type === "ai.delta") this.addDelta(textOf(item.step), countOf(item.attempt), textOf(item.text));
    if (item.type === "ai.message") this.addMessage(item);
    this.offset++;
  }

  /** awaitsResult reports whether a message's tool call is the latest with its ID, and has no result. */
  awaitsResult = (message: Message, id: string): boolean => this.messages[this.calling.get(id) ?? -1] === message;

  hasOpenCall = (id: string): boolean => this.calling.has(id);

  private addDelta(step: string, attempt: number, text: string): void {
    const at = this.streaming.get(step) ?? this.messages.length;
    const previous = this.messages[at];
    const kept = previous?.attempt === attempt ? (previous.parts[0]?.text ?? "") : ""; // a retry starts over
    this.messages[at] = { key: previous?.key ?? this.offset, role: "assistant", step, parts: [partOf({ type: "text", text: kept + text })], model: "", attempt };
    this.streaming.set(step, at);
  }

  private addMessage(item: Json): void {
    const [step, model] = [textOf(item.step), textOf(item.model)];
    const parts = (Array.isArray(item.parts) ? item.parts : []).map(partOf).filter((part) => !this.attach(part, step));
    if (parts.length === 0 && item.role === "tool") return;
    const usage = item.usage ? { input: countOf(objectOf(item.usage).input_tokens), output: countOf(objectOf(item.usage).output_tokens) } : undefined;
    if (usage) {
      const { input = 0, output = 0 } = this.totals.get(model) ?? {};
      this.totals.set(model, { input: input + usage.input, output: output + usage.output });
    }
    const streamed = item.role === "assistant" ? this.streaming.get(step) : undefined;
    if (streamed !== undefined) this.streaming.delete(step);
    const at = streamed ?? this.messages.length;
    this.messages[at] = { key: this.messages[at]?.key ?? this.offset, role: textOf(item.role), step, parts, model, ...(usage && { usage }) };
    for (const part of parts) if (part.type === "tool_call") this.calling.set(part.id, at);
  }

  /** attach adds a tool's result to the message that called the tool, and reports whether there is one. */
  private attach(part: Part, step: string): boolean {
    const at = part.type === "tool_result" ? (this.calling.get(part.id) ?? -1) : -1;
    const caller = this.messages[at];
    if (!caller) return false;
    this.messages[at] = { ...caller, results: new Map(caller.results).set(part.id, { part, step }) };
    return this.calling.delete(part.id);
  }
}
