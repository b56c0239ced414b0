import { useState, type TextareaHTMLAttributes } from "react";
import { keepLineEndings, withLineFeeds } from "./line-endings";

interface Props extends Omit<TextareaHTMLAttributes<HTMLTextAreaElement>, "value" | "defaultValue" | "onChange" | "rows"> {
  /** Without a value, the field starts empty and its form reads it by name. */
  value?: string;
  change?: (text: string) => void;
}

/**
 * TextArea is the field for free text, which an input would join into one line. It grows with its text. Enter always
 * starts a new line, because submitting the first line of a statement can do harm.
 */
export function TextArea({ value, change, className = "", ...rest }: Props) {
  const [own, setOwn] = useState("");
  const text = value ?? own;
  const shown = withLineFeeds(text);
  // The rows apply in browsers that do not support field-sizing.
  return <textarea {...rest} className={`growing ${className}`} rows={shown.split("\n").length} value={shown} onChange={({ target }) => (change ?? setOwn)(keepLineEndings(text, target.value))} />;
}
