import type { Path } from "../../../cli/compose/place.ts";

interface Cursor {
  readonly path: Path;
  readonly kind: "key" | "value";
  /** What is there of the word so far. */
  readonly typed: string;
}

/** Where the end of a YAML text is in its document. It goes by indentation, because a text that is being typed rarely parses. */
export function cursorAfter(text: string): Cursor | undefined {
  const lines = text.split("\n");
  const [, lead, key, typed = ""] = /^( *(?:- +)?)(?:([\w.-]+): +)?([\w-]*)$/.exec(lines.pop() ?? "") ?? [];
  if (lead === undefined) return undefined;
  const path: (string | number)[] = key === undefined ? [] : [key];
  let column = lead.length;
  for (const line of [lead, ...lines.reverse()]) {
    const [, indent = "", dash = "", name] = /^( *)(- +)?(?:["']?([\w.-]+)["']?:(?: |$))?/.exec(line) ?? [];
    if (name !== undefined && indent.length + dash.length < column) {
      path.unshift(name);
      column = indent.length + dash.length;
    }
    // A dash counts as one column further in, since it may stand right below its list's key.
    if (dash !== "" && indent.length + 1 < column) {
      path.unshift(0);
      column = indent.length + 1;
    }
  }
  return { path, kind: key === undefined ? "key" : "value", typed };
}
