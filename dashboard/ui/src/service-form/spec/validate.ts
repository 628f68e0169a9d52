import { findSpecError } from "../../../../../client/compose/convert/validate-spec.ts";
import type { ServiceSpec } from "../../../../../model/service/spec.ts";
import { isSame } from "../../../../../model/service/spec-equality.ts";
import { listChangedFields, type Values } from "./field.ts";
import { applyForm, type Errors, type Form, getRowLocation, getRows, toForm, withRows, withValues } from "./form.ts";
import {
  type Catalog,
  configs,
  containerLabels,
  type List,
  labels,
  lists,
  mounts,
  networks,
  ports,
  routes,
  secrets,
  splitRouteLabel,
} from "./lists.ts";
import { identityFields, imageField, serviceFields } from "./service-fields.ts";

/** The location of an error that belongs to no field. */
export const formErrorLocation = "";

/** Applies the form, and runs the managers' validators on the result. */
export function validateForm(base: ServiceSpec, form: Form, catalog: Catalog): ReturnType<typeof applyForm> {
  const { spec, errors } = applyForm(base, form, catalog);
  const reason = Object.keys(errors).length === 0 ? findSpecError(spec)?.reason : undefined;
  // If the unedited spec has the same error, let the managers decide, because their version may accept what this
  // version rejects.
  if (reason === undefined || (base.Name !== "" && findSpecError(base)?.reason === reason)) return { spec, errors };
  const location = locateMessage(reason, form, catalog) ?? locateErrorByRevertingEdits(reason, base, form, catalog);
  return { spec, errors: { [location ?? formErrorLocation]: reason } };
}

/** Assigns an error response to the field that it is about. */
export function locateServerError(message: string, form: Form, catalog: Catalog): Errors {
  return { [locateMessage(message, form, catalog) ?? formErrorLocation]: message };
}

/** Validators do not report which field is invalid, so this function undoes each edit until the error goes away. */
function locateErrorByRevertingEdits(
  reason: string,
  base: ServiceSpec,
  form: Form,
  catalog: Catalog,
): string | undefined {
  const original = toForm(base);
  const isFixed = (undone: Form): boolean => findSpecError(applyForm(base, undone, catalog).spec)?.reason !== reason;
  for (const list of lists) {
    const rows = getRows(form, list);
    const editedRows = rows.filter((row) => !getRows(original, list).some((other) => isSame(other, row)));
    const culprit = editedRows.findLast((row) => isFixed(withRows(form, list, rows.toSpliced(rows.indexOf(row), 1))));
    if (culprit !== undefined) return getRowLocation(list, culprit);
  }
  // Skip the image and the identity fields, such as the name. For a new service, resetting them would only cause a
  // different error.
  return listChangedFields(serviceFields, original.values, form.values)
    .filter((field) => field !== imageField && !identityFields.includes(field))
    .findLast(({ name }) => isFixed(withValues(form, { [name]: original.values[name] ?? "" })))?.name;
}

/** Messages that name a list item: the pattern that captures the name, and the column that holds the name. */
const itemPatterns: readonly (readonly [pattern: RegExp, list: List, column: string])[] = [
  [/\b(?:port '|published port )(\d+)/, ports, "published"],
  [/\bsecrets? (?:not found: )?([\w.-]+)/, secrets, "secret"],
  [/\bconfigs? (?:not found: )?([\w.-]+)/, configs, "config"],
  [/\bbind mount of (.+) from the host/, mounts, "source"],
  [/\buse volume (.+?): name it/, mounts, "source"],
];

function locateMessage(message: string, form: Form, catalog: Catalog): string | undefined {
  const findRow = (list: List, matches: (values: Values) => boolean, column?: string): string | undefined => {
    const row = getRows(form, list).findLast(({ values }) => matches(values));
    return row && getRowLocation(list, row, column);
  };
  if (/(?:^|desc = )(?:meta: )?name must|name conflicts with|permission to create service/.test(message)) return "name";
  if (/permission to put service/.test(message)) return "stack";
  if (/(?:failed to resolve|pushed) image /.test(message)) return "image";
  const label = /(?:^|[:=] )label ([\w.-]*\w)/.exec(message)?.[1] ?? /\buse (skein\.[\w.-]*\w)/.exec(message)?.[1];
  const route = splitRouteLabel(label ?? "");
  const network = catalog.network.find(({ id, name }) =>
    [`network ${id} `, `network ${name} `, `network ${name}:`, `the ${name} network`].some((text) =>
      `${message} `.includes(text),
    ),
  );
  const alias = /\bDNS name (\S+) on a network/.exec(message)?.[1];
  const candidates = [
    route && findRow(routes, ({ name }) => name?.trim() === route.name, route.key),
    label && serviceFields.find(({ serviceLabel }) => serviceLabel === label)?.name,
    ...[labels, containerLabels].map((list) => findRow(list, ({ key }) => key?.trim() === label, "value")),
    ...itemPatterns.map(([pattern, list, column]) => {
      const name = pattern.exec(message)?.[1];
      return name && findRow(list, (values) => values[column]?.trim() === name, column);
    }),
    network && findRow(networks, (values) => values["network"] === network.id, "network"),
    alias && findRow(networks, ({ aliases = "" }) => aliases.split(/[\s,]+/).includes(alias), "aliases"),
    message.includes("HTTP routes (skein.http.*") ? findRow(routes, () => true) : undefined,
  ];
  return candidates.find((location) => location !== undefined && location !== "");
}
