import { autocompletion, type CompletionContext, type CompletionResult } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { syntaxHighlighting } from "@codemirror/language";
import { type Diagnostic, setDiagnostics } from "@codemirror/lint";
import type { Text } from "@codemirror/state";
import { EditorView, keymap, lineNumbers, placeholder } from "@codemirror/view";
import { classHighlighter } from "@lezer/highlight";
import { type ReactNode, useEffect, useEffectEvent, useLayoutEffect, useRef } from "react";
import { getCompletions } from "../../../../client/compose/schema/completion.ts";
import { getCursorContext } from "./cursor.ts";
import { fileName } from "./draft.ts";
import type { Finding } from "./findings.tsx";

interface EditorProps {
  readonly text: string;
  readonly findings: readonly Finding[];
  readonly onChange: (text: string) => void;
}

/** Tab is not bound to indentation, so that it still moves focus to the next control. */
const extensions = [
  lineNumbers(),
  history(),
  yaml(),
  syntaxHighlighting(classHighlighter),
  autocompletion({ override: [complete], icons: false, interactionDelay: 0 }),
  keymap.of([...defaultKeymap, ...historyKeymap]),
  placeholder("Paste a compose file, or drop it here.\nPress Ctrl-Space for suggestions."),
  EditorView.contentAttributes.of({ "aria-label": "Compose file", tabindex: "0" }),
  // Let the page handle dropped files. The editor would otherwise insert a secret file's content into the text.
  EditorView.domEventHandlers({ drop: ({ dataTransfer }) => (dataTransfer?.files.length ?? 0) > 0 }),
];

export function Editor({ text, findings, onChange }: EditorProps): ReactNode {
  const containerRef = useRef<HTMLDivElement>(null);
  const editor = useRef<EditorView>(undefined);
  const handleChange = useEffectEvent((now: string) => now !== text && onChange(now));
  useLayoutEffect(() => {
    const listener = EditorView.updateListener.of(
      ({ docChanged, state }) => docChanged && handleChange(state.sliceDoc()),
    );
    const view = new EditorView({ extensions: [extensions, listener] });
    containerRef.current?.append(view.dom);
    editor.current = view;
    return () => view.destroy();
  }, []);
  useLayoutEffect(() => {
    const view = editor.current;
    if (view === undefined || view.state.sliceDoc() === text) return;
    view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
  }, [text]);
  useEffect(() => {
    const view = editor.current;
    view?.dispatch(
      setDiagnostics(
        view.state,
        findings.flatMap((finding) => toDiagnostics(finding, view.state.doc)),
      ),
    );
  }, [findings]);
  return <div ref={containerRef} className="editor" />;
}

function complete({ state, pos, explicit }: CompletionContext): CompletionResult | null {
  const cursor = getCursorContext(state.sliceDoc(0, pos));
  if (cursor === undefined || (cursor.typed === "" && cursor.kind === "key" && !explicit)) return null;
  const { path, kind, typed } = cursor;
  const colon = kind === "key" && state.sliceDoc(pos, pos + 1) !== ":" ? ": " : "";
  const options = getCompletions(path, kind).map((label) => ({ label, apply: label + colon }));
  return { from: pos - typed.length, options, validFor: /^[\w-]*$/ };
}

function toDiagnostics({ level, text: message }: Finding, text: Text): readonly Diagnostic[] {
  const [, file, line, column, description = ""] = /^(\S+):(\d+):(\d+) (.*)$/.exec(message) ?? [];
  if (file !== fileName || Number(line) < 1 || Number(line) > text.lines) return [];
  const { from, to } = text.line(Number(line));
  const severity = level === "error" ? level : level === "note" ? "info" : "warning";
  return [{ severity, message: description, from: Math.min(from + Number(column) - 1, to), to }];
}
