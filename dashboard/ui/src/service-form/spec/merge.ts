import type { ServiceSpec } from "../../../../../model/service/spec.ts";
import { isSame } from "../../../../../model/service/spec-equality.ts";
import type { Values } from "./field.ts";
import { type Form, getRows, type Row, toForm } from "./form.ts";
import { type Catalog, getRowTitle, type List, lists } from "./lists.ts";
import { serviceFields } from "./service-fields.ts";

export interface MergeResult {
  readonly form: Form;
  /** The settings that the user and another client changed to different values. The form keeps the user's values. */
  readonly conflicts: readonly string[];
}

/** Reapplies the edits that the user made to `base` on top of `current`, a newer spec of the same service. */
export function mergeForm(base: ServiceSpec, form: Form, current: ServiceSpec, catalog: Catalog): MergeResult {
  const [original, theirs] = [toForm(base), toForm(current)];
  const conflicts: string[] = [];
  const values = mergeValues(original.values, form.values, theirs.values, (name) =>
    conflicts.push(serviceFields.find((field) => field.name === name)?.label ?? name),
  );
  const rows = lists.map((list) => {
    const merged = mergeRows(list, { original, mine: form, theirs }, (row) =>
      conflicts.push(`${list.noun} ${getRowTitle(row.values, catalog)}`),
    );
    return [list.name, merged] as const;
  });
  return { form: { values, rows: Object.fromEntries(rows) }, conflicts: [...new Set(conflicts)] };
}

function mergeValues(original: Values, mine: Values, theirs: Values, onConflict: (name: string) => void): Values {
  const merged = Object.entries(mine).map(([name, text]) => {
    if (text === original[name]) return [name, theirs[name] ?? ""] as const;
    if (theirs[name] !== original[name] && theirs[name] !== text) onConflict(name);
    return [name, text] as const;
  });
  return Object.fromEntries(merged);
}

function mergeRows(
  list: List,
  forms: Readonly<Record<"original" | "mine" | "theirs", Form>>,
  onConflict: (row: Row) => void,
): readonly Row[] {
  const index = (form: Form): ReadonlyMap<string, Row> => new Map(getRows(form, list).map((row) => [row.id, row]));
  const [original, mine, theirs] = [index(forms.original), index(forms.mine), index(forms.theirs)];
  const keptRows = [...theirs.values()].flatMap((row): readonly Row[] => {
    const [before, edited] = [original.get(row.id), mine.get(row.id)];
    if (before === undefined) return [edited ?? row];
    if (edited !== undefined)
      return [{ id: row.id, values: mergeValues(before.values, edited.values, row.values, () => onConflict(row)) }];
    if (!isSame(before, row)) onConflict(row);
    return [];
  });
  const added = [...mine.values()].filter((row) => !theirs.has(row.id) && !isSame(original.get(row.id), row));
  // Report a conflict for each row that the user edited and another client removed.
  for (const row of added) if (original.has(row.id)) onConflict(row);
  return [...keptRows, ...added];
}
