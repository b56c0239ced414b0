import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { typescriptLanguage } from "@codemirror/lang-javascript";
import { pythonLanguage } from "@codemirror/lang-python";
import { HighlightStyle, indentOnInput, indentUnit, syntaxHighlighting } from "@codemirror/language";
import { EditorState } from "@codemirror/state";
import { EditorView, highlightActiveLine, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { useEffect, useRef } from "react";
import { keepLineEndings } from "../common/line-endings";
import { sqlLanguage } from "./sql";

const colors = HighlightStyle.define([
  { tag: tags.keyword, color: "var(--link)" },
  { tag: tags.string, color: "var(--good)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--warn)" },
  { tag: tags.comment, color: "var(--soft)" },
]);

const theme = EditorView.theme({
  "&": { maxHeight: "var(--editor-max-height, 32rem)", fontSize: "0.92em" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.5" },
  ".cm-content": { caretColor: "var(--ink)", minHeight: "var(--editor-height, 8rem)" },
  ".cm-gutter": { minHeight: "var(--editor-height, 8rem) !important" },
  ".cm-gutters": { background: "var(--sunk)", color: "var(--soft)", border: "0" },
  ".cm-activeLine": { background: "var(--active-line)" },
});

/**
 * When the user types over highlighted text, Chromium copies the color to a style attribute, which the content
 * security policy forbids.
 */
const typeOver = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    if (inputType !== "insertText" || !data || view.state.selection.main.empty) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: "input.type" });
    return true;
  },
});

interface Props {
  text: string;
  /** The name of the file, which selects the language. Without a name, Python is recognized by its text. */
  file?: string;
  /** Whether the editor takes the focus when it appears. */
  focus?: boolean;
  label?: string;
  readOnly?: boolean;
  changed: (text: string) => void;
  error: Error | undefined;
}

/**
 * CodeEditor is a code editor that uses `text` as its initial content. An error with a line number moves the cursor
 * to that line.
 */
export default function CodeEditor({ text, file = "", focus = true, label = "Source code", readOnly = false, changed, error }: Props) {
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const onChange = useRef(changed);
  onChange.current = changed;
  useEffect(() => {
    // The content security policy forbids <style>. In a shadow root, CodeMirror's style-mod adopts a style sheet
    // instead.
    const root = host.current!.shadowRoot ?? host.current!.attachShadow({ mode: "open" });
    const language = file.endsWith(".sql") ? sqlLanguage : /\.[cm]?[jt]s$/.test(file) ? typescriptLanguage : file.endsWith(".py") || /^(async )?def /m.test(text) ? pythonLanguage : undefined;
    let current = text;
    const extensions = [
      lineNumbers(), history(), highlightActiveLine(), highlightSpecialChars(), indentOnInput(), indentUnit.of(language === typescriptLanguage ? "  " : "    "), keymap.of([...defaultKeymap, ...historyKeymap]), theme, typeOver,
      language ? [language, syntaxHighlighting(colors)] : [],
      language === sqlLanguage ? EditorView.lineWrapping : [], EditorState.readOnly.of(readOnly),
      EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }), // marks the scrolling content as reachable by keyboard
      EditorView.updateListener.of((update) => update.docChanged && onChange.current((current = keepLineEndings(current, update.state.doc.toString())))),
    ];
    const editor = (view.current = new EditorView({ doc: text, root, parent: root, extensions }));
    if (focus) editor.focus();
    return () => editor.destroy();
  }, []);
  const line = Number(/\bline (\d+)/.exec(error?.message ?? "")?.[1]);
  useEffect(() => {
    if (!line || !view.current) return;
    const { doc } = view.current.state;
    view.current.dispatch({ selection: { anchor: doc.line(Math.min(line, doc.lines)).to }, scrollIntoView: true });
    view.current.focus();
  }, [error]);
  return <div ref={host} className={line ? "writing wrong" : readOnly ? "writing read-only" : "writing"} />;
}
