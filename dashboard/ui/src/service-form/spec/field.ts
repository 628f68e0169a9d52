import { getValueAt, withoutValueAt, withValueAt } from "../../../../../client/compose/tree.ts";
import { formatDuration, parseDuration } from "../../../../../client/text/duration.ts";
import { parseDecimal, parseUint } from "../../../../../client/text/number.ts";
import { parseBytes, parseCpus } from "../../../../../client/text/size.ts";
import { splitShellWords } from "../../../../../client/text/strings.ts";
import { quoteShellArgument } from "../../components/format.ts";

/** The text of each input, by field name. */
export type Values = Readonly<Record<string, string>>;

export type Option = readonly [value: string, label: string];

/** Reads and writes one setting of a spec, or of a list item such as a mount. */
interface Accessor {
  readonly read: (target: object) => string;
  /** Throws if the text is invalid. `values` holds the text of the neighboring fields. */
  readonly write: (target: object, text: string, values: Values) => object;
}

/** An input of the form. */
export interface Field extends Accessor {
  readonly name: string;
  readonly label: string;
  readonly hint?: string;
  readonly placeholder?: string;
  /** "code" keeps line breaks, which a single-line input would drop. A checkbox has the text "true" or "". */
  readonly control?: "number" | "code" | "checkbox";
  readonly options?: readonly Option[];
  readonly isRequired?: boolean;
  /** Whether a list shows the field only after the user has expanded the row. */
  readonly isAdvanced?: boolean;
  /** Whether the field is visible. A hidden field is treated as empty. */
  readonly isShown?: (values: Values) => boolean;
  /** The service label that stores the value. */
  readonly serviceLabel?: string;
  /** The CLI flag that sets the value. */
  readonly flag?: string;
  /** The flag's value that restores the default. */
  readonly resetValue?: string;
}

/** Converts between a spec value and its text. `parse` never receives blank text, which removes the value. */
interface Codec<Value> {
  readonly format: (value: Value) => string;
  readonly parse: (text: string) => Value;
}

export const plainText: Codec<string> = { format: (value) => value, parse: (text) => text.trim() };
export const duration: Codec<number> = { format: formatDuration, parse: (text) => parseDuration(text.trim()) };
export const checkbox: Codec<boolean> = { format: (value) => (value ? "true" : ""), parse: () => true };

export const count: Codec<number> = {
  format: String,
  parse: (text) => readNumber(parseUint, text, "a whole number such as 3"),
};

export const ratio: Codec<number> = {
  format: String,
  parse: (text) => readNumber(parseDecimal, text, "a number from 0 to 1, such as 0.25"),
};

export const cpus: Codec<number> = {
  format: (nanos) => (nanos / 1e9).toFixed(9).replace(/\.?0+$/, ""),
  parse: (text) => parseCpus(text.trim()),
};

/** Uses the largest unit that is exact, so that the text parses to the same number of bytes. */
export const bytes: Codec<number> = {
  format: (value) => {
    const power = [3, 2, 1].find((candidate) => value > 0 && value % 1024 ** candidate === 0) ?? 0;
    return `${value / 1024 ** power}${["", "K", "M", "G"][power]}`;
  },
  parse: (text) => parseBytes(text.trim()),
};

export const shellWords: Codec<readonly string[]> = {
  format: (words) => words.map(quoteShellArgument).join(" "),
  parse: splitShellWords,
};

export const commaSeparated: Codec<readonly string[]> = {
  format: (items) => items.join(", "),
  parse: (text) => text.split(/[\s,]+/).filter((item) => item !== ""),
};

export const fileMode: Codec<number> = {
  format: (mode) => mode.toString(8).padStart(4, "0"),
  parse: (text) => {
    if (!/^[0-7]{1,4}$/.test(text.trim())) throw new Error(`"${text}" is not an octal file mode such as 0440`);
    return Number.parseInt(text, 8);
  },
};

function readNumber(read: (text: string) => number, text: string, expected: string): number {
  try {
    return read(text.trim());
  } catch {
    throw new Error(`"${text}" is not ${expected}`);
  }
}

/** Accesses the value at a dotted path. A missing value is shown as `fallback`, and blank text stores `fallback`. */
export function at<Value>(path: string | readonly string[], codec: Codec<Value>, fallback?: Value): Accessor {
  const keys = typeof path === "string" ? path.split(".") : path;
  return {
    read: (target) => {
      // The cast is safe, because each field pairs its path with the codec for that path's type.
      const value = (getValueAt(target, keys) as Value | undefined) ?? fallback;
      return value === undefined ? "" : codec.format(value);
    },
    write: (target, text) => {
      const value = text.trim() === "" ? fallback : codec.parse(text);
      return value === undefined ? withoutValueAt(target, keys) : withValueAt(target, keys, value);
    },
  };
}

/** Accesses a string whose whitespace is significant, and which may be empty. */
export function verbatim(key: string): Accessor {
  return { read: at(key, plainText).read, write: (target, text) => ({ ...target, [key]: text }) };
}

export function readValues(fields: readonly Field[], target: object): Values {
  return Object.fromEntries(fields.map((field) => [field.name, field.read(target)]));
}

export function isShown(field: Field, values: Values): boolean {
  return field.isShown?.(values) ?? true;
}

export function getEffectiveText(field: Field, values: Values): string {
  return isShown(field, values) ? (values[field.name] ?? "") : "";
}

export function listChangedFields(fields: readonly Field[], before: Values, after: Values): readonly Field[] {
  return fields.filter((field) => getEffectiveText(field, before) !== getEffectiveText(field, after));
}
