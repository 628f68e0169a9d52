import type { Terminal } from "./terminal.ts";

/** Returns a function that prints lines, overwriting its previous output. */
export function createRedrawer(terminal: Terminal): (lines: readonly string[]) => void {
  let lineCount = 0;
  let last = "";
  return (lines) => {
    const text = lines.map((line) => `\u001b[2K${line}\n`).join("");
    if (text !== last) terminal.exact.print(`${lineCount === 0 ? "" : `\u001b[${lineCount}A\u001b[J`}${text}`);
    last = text;
    lineCount = lines.length;
  };
}
