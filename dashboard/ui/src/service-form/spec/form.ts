import { getErrorMessage } from "../../../../../base/error.ts";
import type { ServiceSpec } from "../../../../../model/service/spec.ts";
import { type Field, getEffectiveText, isShown, listChangedFields, readValues, type Values } from "./field.ts";
import { type Catalog, type List, lists, routes } from "./lists.ts";
import { isJob, serviceFields } from "./service-fields.ts";

/*
 * The form state consists only of strings. To build a spec, the fields that the user changed are written into a copy of
 * the original spec. All other settings are therefore preserved exactly.
 */

export interface Row {
  /**
   * For a row that was read from a spec, the ID is derived from the item's key, so it stays the same across versions of
   * the spec.
   */
  readonly id: string;
  readonly values: Values;
}

export interface Form {
  readonly values: Values;
  /** The rows of each list, by the list's name. */
  readonly rows: Readonly<Record<string, readonly Row[]>>;
}

/** Error messages by location. A location is a field's name, or the result of `getRowLocation`. */
export type Errors = Readonly<Record<string, string>>;

/** The spec that the form for a new service starts from. */
export const blankSpec: ServiceSpec = {
  Name: "",
  Labels: {},
  TaskTemplate: { ContainerSpec: { Image: "" }, ForceUpdate: 0, Runtime: "container" },
  Mode: { Replicated: { Replicas: 1 } },
};

/** Returns the location of a row, or of one of its columns. */
export function getRowLocation(list: List, row: Row, column?: string): string {
  return JSON.stringify([list.name, row.id, column]);
}

export function getRows(form: Form, list: List): readonly Row[] {
  return form.rows[list.name] ?? [];
}

export function withRows(form: Form, list: List, rows: readonly Row[]): Form {
  return { ...form, rows: { ...form.rows, [list.name]: rows } };
}

export function withValues(form: Form, values: Values): Form {
  return { ...form, values: { ...form.values, ...values } };
}

export function createRow(list: List, values: Values = {}): Row {
  return { id: crypto.randomUUID(), values: { ...readValues(list.columns, list.blank), ...values } };
}

/** Returns a list's items by row ID. */
export function readItems<Item extends object>(list: List<Item>, spec: ServiceSpec): ReadonlyMap<string, Item> {
  const items = new Map<string, Item>();
  for (const item of list.read(spec)) {
    // A stored list may repeat a key, for example if it sets an environment variable twice.
    let occurrence = 0;
    while (items.has(`${occurrence}:${list.getKey(item)}`)) occurrence += 1;
    items.set(`${occurrence}:${list.getKey(item)}`, item);
  }
  return items;
}

export function toForm(spec: ServiceSpec): Form {
  const readRows = (list: List): readonly Row[] =>
    [...readItems(list, spec)].map(([id, item]) => ({ id, values: readValues(list.columns, item) }));
  return {
    values: readValues(serviceFields, spec),
    rows: Object.fromEntries(lists.map((list) => [list.name, readRows(list)])),
  };
}

export function isListShown(list: List, values: Values): boolean {
  return list !== routes || !isJob(values);
}

/** Whether the autoscaler sets the replica count. The managers may then ignore a requested count. */
export function isAutoscaled(base: ServiceSpec, { values }: Form): boolean {
  return base.Name !== "" && values["autoscale"]?.trim() !== "";
}

/** Returns `base` with the user's edits. The spec is incomplete if there are errors. */
export function applyForm(
  base: ServiceSpec,
  form: Form,
  catalog: Catalog,
): { readonly spec: ServiceSpec; readonly errors: Errors } {
  const errors: Record<string, string> = {};
  const before = readValues(serviceFields, base);
  const values = isAutoscaled(base, form) ? { ...form.values, replicas: before["replicas"] ?? "" } : form.values;
  // The casts are safe, because fields and lists write only values of the type that belongs at their path.
  let spec = writeFields(serviceFields, base, values, (field, message) => {
    errors[field] = message;
  }) as ServiceSpec;
  for (const list of lists.filter((candidate) => isListShown(candidate, values))) {
    const originals = readItems(list, base);
    const items = buildItems(list, getRows(form, list), { originals, spec, catalog, errors });
    const stored = [...originals.values()];
    const isUnchanged = items.length === stored.length && items.every((item, index) => item === stored[index]);
    if (!isUnchanged) spec = list.write(spec, items) as ServiceSpec;
  }
  return { spec, errors };
}

/** Writes the fields whose text has changed. Returns `target` itself if there are none. */
function writeFields(
  fields: readonly Field[],
  target: object,
  values: Values,
  report: (field: string, message: string) => void,
): object {
  const changed = listChangedFields(fields, readValues(fields, target), values);
  let result = target;
  for (const field of fields) {
    const text = getEffectiveText(field, values);
    if (field.isRequired === true && isShown(field, values) && text.trim() === "") {
      report(field.name, `${field.label} is required.`);
    } else if (changed.includes(field)) {
      try {
        result = field.write(result, text, values);
      } catch (error) {
        report(field.name, getErrorMessage(error));
      }
    }
  }
  return result;
}

interface ListContext {
  readonly originals: ReadonlyMap<string, object>;
  readonly spec: ServiceSpec;
  readonly catalog: Catalog;
  readonly errors: Record<string, string>;
}

function buildItems(list: List, rows: readonly Row[], context: ListContext): readonly object[] {
  const builtItems = rows.flatMap((row) => {
    const item = buildItem(list, row, context);
    return item === undefined ? [] : [{ row, item, key: list.getKey(item) }];
  });
  const byKey = Map.groupBy(builtItems, ({ key }) => key);
  for (const entry of builtItems) {
    const original = context.originals.get(entry.row.id);
    const hasNewKey = original === undefined || list.getKey(original) !== entry.key;
    if (!hasNewKey || byKey.get(entry.key)?.length === 1) continue;
    context.errors[getRowLocation(list, entry.row)] =
      list === routes
        ? "Another route has the same route name. Change the name under More options."
        : `This ${list.noun} is listed twice. Remove or change one of the rows.`;
  }
  return builtItems.map(({ item }) => item);
}

/** Returns undefined for an invalid row, and for a row that was added but left empty. */
function buildItem(list: List, row: Row, { originals, spec, catalog, errors }: ListContext): object | undefined {
  const original = originals.get(row.id);
  const start = original ?? list.blank;
  if (listChangedFields(list.columns, readValues(list.columns, start), row.values).length === 0) return original;
  const fieldErrors: [string, string][] = [];
  const item = writeFields(list.columns, start, row.values, (column, message) => {
    fieldErrors.push([getRowLocation(list, row, column), message]);
  });
  Object.assign(errors, Object.fromEntries(fieldErrors));
  try {
    return fieldErrors.length > 0 ? undefined : (list.complete?.(item, { original, spec, catalog }) ?? item);
  } catch (error) {
    errors[getRowLocation(list, row)] = getErrorMessage(error);
    return undefined;
  }
}
