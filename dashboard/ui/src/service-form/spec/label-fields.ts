import { capitalize } from "../../../../../client/text/table.ts";
import { serviceLabels } from "../../../../../model/labels/table/service.ts";
import type { Declaration } from "../../../../../model/labels/table/value-types.ts";
import { at, type Field, type Option, plainText } from "./field.ts";

/* Takes the defaults, hints and options of the form's label fields from the declarations of the labels. */

type Presentation = Pick<Field, "hint" | "placeholder" | "control" | "options">;

export function createLabelField(label: string, serviceLabel: keyof typeof serviceLabels, more: Partial<Field>): Field {
  const accessor = at(["Labels", serviceLabel], plainText);
  return {
    name: serviceLabel,
    label,
    serviceLabel,
    ...presentLabel(serviceLabels[serviceLabel]),
    ...accessor,
    ...more,
  };
}

/** With `titles`, the field is a list of the label's fixed values. A value without a title is shown as it is. */
export function presentLabel(declaration: Declaration, titles?: Readonly<Record<string, string>>): Presentation {
  const { type, default: fallback, defaultNote, description } = declaration;
  const hint = `${description.replaceAll("`", "")}.`;
  if (titles !== undefined) {
    const others = (type.choices ?? []).filter((choice) => choice !== fallback);
    const toOption = (value: string): Option => [value, titles[value] ?? value];
    return { hint, options: [["", toOption(fallback ?? "Off")[1]], ...others.map(toOption)] };
  }
  if (type.yaml === "boolean") return { control: "checkbox" };
  return {
    hint: `${hint} Enter ${type.expected}.`,
    placeholder: fallback ?? capitalize(defaultNote?.replaceAll("`", "") ?? ""),
    ...(type.yaml === "headers" && { control: "code" }),
  };
}
