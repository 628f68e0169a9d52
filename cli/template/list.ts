import type { Terminal } from "../../client/terminal.ts";
import { escapeControls, escapeLine } from "../../client/text/escape.ts";
import { alignColumns } from "../../client/text/table.ts";
import { type Flag, stringFlag, stringListFlag } from "../flag.ts";
import { createRenderer, render } from "./render.ts";

/** One row of a list, keyed by the docker CLI's field names. */
export type Row = Readonly<Record<string, unknown>>;

export interface Listing {
  /** The column titles of all fields. `table` selects and orders the default columns. */
  readonly titles: Readonly<Record<string, string>>;
  /** The default table: a template whose cells are separated by \t. */
  readonly table: string;
  readonly rows: readonly Row[];
}

export interface ListOptions {
  /** "table", "table TEMPLATE", "json" or a template. Defaults to "table". */
  readonly format?: string | undefined;
  readonly quiet?: boolean | undefined;
}

/** The --format flag of a list. `example` is a template for the help text. */
export function formatFlag(example: string): Flag<string | undefined> {
  return stringFlag(`Format output: 'table', 'json' or a Go template such as '${example}'`);
}

/** The --filter flag of a list. `keys` names the supported filters for the help text. */
export function filterFlag(keys: string): Flag<readonly string[]> {
  return stringListFlag(`Filter output by ${keys} (KEY=VALUE)`, { short: "f", placeholder: "filter" });
}

/** Prints a list. As in the docker CLI, piped output of a custom template is not escaped. */
export function printList(terminal: Terminal, listing: Listing, options: ListOptions): void {
  terminal.exact.print(formatList(listing, options, terminal.isInteractive ? escapeLine : undefined));
}

/** Prints an object with a template, followed by a newline. As in the docker CLI, piped output is not escaped. */
export function printTemplate(terminal: Terminal, template: string, object: unknown): void {
  terminal.exact.print(`${render(template, object, terminal.isInteractive ? { sanitize: escapeControls } : {})}\n`);
}

/**
 * Formats a list as a table with column titles, or as one line per row. Quiet mode prints only IDs. `sanitize` escapes
 * values for a terminal. Table cells are always escaped, even in piped output, because tables are meant to be read by
 * people.
 */
export function formatList(listing: Listing, options: ListOptions, sanitize?: (text: string) => string): string {
  const format = options.format ?? "table";
  if (options.quiet === true && format === "table") return renderRows("{{.ID}}", listing, escapeLine);
  if (format === "json") return renderRows("{{json .}}", listing, escapeLine);
  if (!format.startsWith("table")) return renderRows(unescapeFormat(format), listing, sanitize);
  const template = format === "table" ? listing.table : unescapeFormat(format.slice("table".length).trim());
  const title = render(template.replaceAll(/\{\{json /g, "{{"), listing.titles, { strict: true });
  const lines = listing.rows.map(createRenderer(template, { strict: true, sanitize: escapeLine }));
  return `${alignColumns([title, ...lines])}\n`;
}

function renderRows(template: string, listing: Listing, sanitize: ((text: string) => string) | undefined): string {
  const renderRow = createRenderer(template, { strict: true, sanitize });
  return listing.rows.map((row) => `${renderRow(row)}\n`).join("");
}

/** Converts the two-character sequences \t and \n to a tab and a newline, because shells do not convert them. */
function unescapeFormat(format: string): string {
  return format.replaceAll("\\t", "\t").replaceAll("\\n", "\n");
}
