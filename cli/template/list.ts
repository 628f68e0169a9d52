import type { Terminal } from "../terminal.ts";
import { escapeControls, escapeLine } from "../text/escape.ts";
import { alignColumns } from "../text/table.ts";
import { render } from "./render.ts";

/** One line of a list: docker's field names with what they show. */
export type Row = Readonly<Record<string, unknown>>;

export interface Listing {
  /** The column titles of all fields. Which of them the default table has, and in which order, is said by `table`. */
  readonly titles: Readonly<Record<string, string>>;
  /** The default table: a template whose cells are separated by \t. */
  readonly table: string;
  readonly rows: readonly Row[];
}

export interface ListOptions {
  /** "table", "table TEMPLATE", "json", or a template; absent: the default table. */
  readonly format?: string | undefined;
  readonly quiet?: boolean | undefined;
}

/** Prints a list. As with docker's command, another program gets the exact texts that a user's template asks for. */
export function printList(terminal: Terminal, listing: Listing, options: ListOptions): void {
  terminal.exact.print(formatList(listing, options, terminal.isInteractive ? escapeLine : undefined));
}

/**
 * Prints an object through a template, and ends the line. As with docker's command, another program gets the exact
 * texts.
 */
export function printTemplate(terminal: Terminal, template: string, object: unknown): void {
  terminal.exact.print(`${render(template, object, terminal.isInteractive ? { show: escapeControls } : {})}\n`);
}

/**
 * A list as text, every line ended: a table with titles, or one line per row. Quiet shows only ids. `show` makes texts
 * fit for a terminal. In tables they always are, because people read them wherever they go.
 */
export function formatList(listing: Listing, options: ListOptions, show?: (text: string) => string): string {
  const format = options.format ?? "table";
  if (options.quiet === true && format === "table") return linesOf("{{.ID}}", listing, escapeLine);
  if (format === "json") return linesOf("{{json .}}", listing, escapeLine);
  if (!format.startsWith("table")) return linesOf(unescaped(format), listing, show);
  const template = format === "table" ? listing.table : unescaped(format.slice("table".length).trim());
  const title = render(template.replaceAll(/\{\{json /g, "{{"), listing.titles, { strict: true });
  const lines = listing.rows.map((row) => render(template, row, { strict: true, show: escapeLine }));
  return `${alignColumns([title, ...lines])}\n`;
}

function linesOf(template: string, listing: Listing, show: ((text: string) => string) | undefined): string {
  return listing.rows.map((row) => `${render(template, row, { strict: true, show })}\n`).join("");
}

/** Shells hand \t and \n over as two characters. */
function unescaped(format: string): string {
  return format.replaceAll("\\t", "\t").replaceAll("\\n", "\n");
}
