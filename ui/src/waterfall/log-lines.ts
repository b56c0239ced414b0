import type { LogMark } from "../api/messages.js";
import { withoutColors } from "./ansi.js";

/** LogLine is a log record, or a line of plain output. Its text includes the final line break, if it has one. */
export interface LogLine {
  text: string;
  /** When a record was written, in milliseconds. Plain output has no time. */
  time?: number | undefined;
  level?: string | undefined;
  /** The message of a record whose text is JSON or logfmt. */
  message?: string | undefined;
  /** A record's other fields, as a JSON object. */
  fields?: string | undefined;
  attempt: number;
  /** In a merged log, the name of the step that wrote the line. */
  step?: string;
}

/** linesOf splits a log's text into records, which its marks locate by byte, and the lines between them. */
export function linesOf(text: string, marks: LogMark[], attempt: number): LogLine[] {
  const bytes = new TextEncoder().encode(text);
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  const plain = (from: number, to?: number): LogLine[] => (decoder.decode(bytes.subarray(from, to)).match(/[^\n]*\n|[^\n]+/g) ?? []).map((text) => ({ text, attempt }));
  let at = 0;
  const lines = marks.flatMap(({ offset = 0, length = 0, time, level, message, fields }) => {
    if (offset < at) return [];
    const before = plain(at, offset);
    at = offset + length;
    return [...before, { text: decoder.decode(bytes.subarray(offset, at)), time: time ? Number(time) / 1000 : undefined, level, message, fields, attempt }];
  });
  return [...lines, ...plain(at)];
}

/** appendLines adds the lines of the next chunk of a stream. A chunk can end in the middle of a line. */
export function appendLines(lines: LogLine[], more: LogLine[]): LogLine[] {
  const [last, first] = [lines.at(-1), more[0]];
  if (!last || !first || last.text.endsWith("\n") || first.time || first.level || first.attempt !== last.attempt) return [...lines, ...more];
  return [...lines.slice(0, -1), { ...last, text: last.text + first.text, message: first.text.trim() ? undefined : last.message }, ...more.slice(1)];
}

/** mergeLogs orders the lines of several logs by time. A line without a time stays after the previous line of its log. */
export function mergeLogs(logs: { started: number; lines: LogLine[] }[]): LogLine[] {
  const timed = logs.flatMap(({ started, lines }) => {
    let at = 0;
    return lines.map((line) => ({ line, at: (at = Math.max(at, line.time ?? (at || started))) }));
  });
  return timed.sort((a, b) => a.at - b.at).map(({ line }) => line);
}

export const levels = ["DEBUG", "INFO", "WARNING", "ERROR", "CRITICAL"];

/** matches reports whether a line has at least a level and contains a text. Plain output counts as INFO. */
export const matches = (line: LogLine, level: string, text: string): boolean =>
  levels.indexOf(line.level ?? "INFO") >= levels.indexOf(level) && withoutColors(`${line.step ?? ""} ${line.text} ${line.message ?? ""} ${line.fields ?? ""}`).toLowerCase().includes(text.toLowerCase());
