import type { Terminal } from "./terminal.ts";

/** Returns a function that prints lines, overwriting its previous output. */
export function redrawing(terminal: Terminal): (lines: readonly string[]) => void {
  let drawn = 0;
  let last = "";
  return (lines) => {
    const text = lines.map((line) => `\u001b[2K${line}\n`).join("");
    if (text !== last) terminal.exact.print(`${drawn === 0 ? "" : `\u001b[${drawn}A\u001b[J`}${text}`);
    last = text;
    drawn = lines.length;
  };
}
