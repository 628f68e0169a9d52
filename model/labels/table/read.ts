import type { Labels } from "../../cluster/meta.ts";
import { invalid, SkeinError } from "../../shared/error.ts";
import { nodeLabels, swarmLabels } from "./cluster.ts";
import { containerLabels } from "./container.ts";
import { serviceLabels } from "./service.ts";
import type { Declaration, LabelTable, ValueType } from "./value-types.ts";

/* Reads labels with the types and defaults of their declarations. */

const declarations = { ...serviceLabels, ...containerLabels, ...nodeLabels, ...swarmLabels };
export type LabelName = keyof typeof declarations;

/** Includes undefined only if the declaration has no default. */
export type ValueOf<Declared> = Declared extends { readonly type: ValueType<infer Value> }
  ? Value | (Declared extends { readonly default: string } ? never : undefined)
  : never;
type LabelValue<Name extends LabelName> = ValueOf<(typeof declarations)[Name]>;

/** Throws INVALID with a message that starts with `subject`. */
export function parseDeclared<Declared extends Declaration>(
  { type, default: defaultText }: Declared,
  text: string | undefined,
  subject: string,
): ValueOf<Declared> {
  const fail = (problem: string): never => {
    throw invalid(`${subject}: ${problem}`);
  };
  const source = text ?? defaultText;
  const value = source === undefined ? undefined : type.parse(source, fail);
  if (source !== undefined && value === undefined)
    fail(`${type.isCommand ? "the value" : JSON.stringify(source)} is not ${type.expected}`);
  return value as ValueOf<Declared>; // The value is undefined only without a default.
}

/** Throws INVALID with the name of the label. */
export function parseLabel<Name extends LabelName>(labels: Labels, name: Name): LabelValue<Name> {
  const text = labels[name];
  return text === undefined ? getDefault(name) : parseDeclared(declarations[name], text, `label ${name}`);
}

/** Treats an invalid value as absent, because another version of Skein may have stored it. */
export function getLabel<Name extends LabelName>(labels: Labels, name: Name): LabelValue<Name> {
  try {
    return parseLabel(labels, name);
  } catch (error) {
    if (error instanceof SkeinError) return getDefault(name);
    throw error;
  }
}

/** Returns undefined instead of the default, for an assignment whose node applies the default itself. */
export function getSetLabel<Name extends LabelName>(labels: Labels, name: Name): LabelValue<Name> | undefined {
  return name in labels ? getLabel(labels, name) : undefined;
}

/** Every write of a service reads dozens of absent labels. */
const defaults = new Map<LabelName, unknown>();

export function getDefault<Name extends LabelName>(name: Name): LabelValue<Name> {
  if (!defaults.has(name)) defaults.set(name, parseDeclared(declarations[name], undefined, `label ${name}`));
  return defaults.get(name) as LabelValue<Name>; // The line above stores each value under its own name.
}

export function findDeclaration(table: LabelTable, name: string): Declaration | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** Throws INVALID for the first invalid value of a label that the table declares. */
export function validateValues(table: LabelTable, labels: Labels, noun = "label"): void {
  for (const [name, text] of Object.entries(labels)) {
    const declaration = findDeclaration(table, name);
    if (declaration !== undefined) parseDeclared(declaration, text, `${noun} ${name}`);
  }
}

/** Returns the service label with this name, and the labels that start with this name and a dot. */
export function listLabelsOf(name: string): readonly string[] {
  return Object.keys(serviceLabels).filter((label) => label === name || label.startsWith(`${name}.`));
}
