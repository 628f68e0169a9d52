/** Characters that can move a terminal's cursor, set its title or clipboard, or change the text direction. */
const unseen = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;
const unseenButLayout = /[\u2028\u2029\u202a-\u202e\u2066-\u2069]|(?![\n\t])\p{Cc}/gu;
const unseenOrColour = /\p{Cc}\[[0-9;:]*m|\r?\n|\t|[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

/** Escapes control characters except newlines and tabs. Uses JSON escapes, so that JSON output keeps its meaning. */
export function visible(text: string): string {
  return text.replace(unseenButLayout, escaped);
}

/** Like `escapeControls`, but also escapes newlines and tabs. For table cells and other single-line output. */
export function visibleLine(text: string): string {
  return text.replace(unseen, escaped);
}

/** Indents all but the first line of untrusted text, so that no line can be mistaken for the CLI's own output. */
export function quoted(text: string): string {
  return text.trimEnd().replaceAll("\n", "\n  ");
}

/** Like `escapeControls`, but preserves color codes in container logs. */
export function visibleLog(text: string): string {
  return text.replace(unseenOrColour, (found) => {
    const isKept = found.startsWith("\u001b[") || found.endsWith("\n") || found === "\t";
    return isKept ? found : escaped(found.slice(0, 1)) + found.slice(1);
  });
}

const short: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

function escaped(character: string): string {
  return short[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
