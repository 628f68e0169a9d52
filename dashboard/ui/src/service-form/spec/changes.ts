import { diffService } from "../../../../../client/compose/convert/service-diff.ts";
import { capitalize } from "../../../../../client/text/table.ts";
import { parseSchedule } from "../../../../../model/labels/schedule.ts";
import { getServiceSettings } from "../../../../../model/labels/settings.ts";
import { isStopped } from "../../../../../model/labels/stopped.ts";
import { getUpdateOrder } from "../../../../../model/labels/update-order.ts";
import { countRequiredCanaries, hasSameContainer } from "../../../../../model/release/transitions.ts";
import { getMode } from "../../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../../model/service/spec.ts";
import { isSame } from "../../../../../model/service/spec-equality.ts";
import { shortenDigests } from "../../components/format.ts";
import { type Field, getEffectiveText, isShown, listChangedFields, readValues, type Values } from "./field.ts";
import { blankSpec, readItems } from "./form.ts";
import { type Catalog, formatPair, type List, lists } from "./lists.ts";
import { imageField, serviceFields } from "./service-fields.ts";

/** A changed setting. The old or new text is empty if the setting was added or removed. */
export interface Change {
  readonly setting: string;
  readonly before: string;
  readonly after: string;
}

/** Lists the differences between two specs, in the form's terms. */
export function listChanges(before: ServiceSpec, after: ServiceSpec, catalog: Catalog): readonly Change[] {
  const isNew = before === blankSpec;
  const [old, updated] = [readValues(serviceFields, before), readValues(serviceFields, after)];
  const [oldImage, image] = [before.TaskTemplate.ContainerSpec.Image, after.TaskTemplate.ContainerSpec.Image];
  const changedFields = listChangedFields(serviceFields, old, updated);
  const fieldChanges = serviceFields.flatMap((field): readonly Change[] => {
    const setting = field.label;
    if (field === imageField)
      return oldImage === image ? [] : [{ setting, before: shortenDigests(oldImage), after: shortenDigests(image) }];
    if (!changedFields.includes(field) || (isNew && !isShown(field, updated))) return [];
    return [{ setting, before: isNew ? "" : describeValue(field, old), after: describeValue(field, updated) }];
  });
  return [...fieldChanges, ...lists.flatMap((list) => listItemChanges(list, before, after, catalog))];
}

export function describeValue(field: Field, values: Values): string {
  const text = getEffectiveText(field, values);
  return (isShown(field, values) ? field.options?.find(([value]) => value === text)?.[1] : undefined) ?? text;
}

function listItemChanges(list: List, before: ServiceSpec, after: ServiceSpec, catalog: Catalog): readonly Change[] {
  const [old, updated] = [readItems(list, before), readItems(list, after)];
  const describe = (item: object | undefined): string => (item === undefined ? "" : describeItem(list, item, catalog));
  return [...new Set([...old.keys(), ...updated.keys()])]
    .filter((id) => !isSame(old.get(id), updated.get(id)))
    .map((id) => ({ setting: capitalize(list.noun), before: describe(old.get(id)), after: describe(updated.get(id)) }));
}

function describeItem(list: List, item: object, catalog: Catalog): string {
  const values = readValues(list.columns, item);
  const { key, value, network, published, target, protocol, mode } = values;
  if (key !== undefined) return formatPair({ key, value });
  if (published !== undefined)
    return `${published || "automatic"} → ${target}/${protocol}${mode === "host" ? " on the task's node" : ""}`;
  const [first, ...others] = list.columns;
  const title = catalog.network.find(({ id }) => id === network)?.name ?? (first && describeValue(first, values));
  const details = listChangedFields(others, readValues(list.columns, list.blank), values).map((column) =>
    column.control === "checkbox" && values[column.name] === "true"
      ? column.label
      : `${column.label}: ${describeValue(column, values)}`,
  );
  return [title, ...details].join(" · ");
}

export interface UpdateEffect {
  readonly replacesTasks: boolean;
  readonly title: string;
  readonly detail: string;
}

/** Predicts what an update does to the service's tasks. Returns undefined if the update changes nothing. */
export function predictEffect(before: ServiceSpec, after: ServiceSpec): UpdateEffect | undefined {
  const { effect } = diffService(before, after);
  if (effect === "keep") return undefined;
  const createNoRestartEffect = (title: string, detail: string): UpdateEffect => ({
    replacesTasks: false,
    title,
    detail,
  });
  if (isStopped(after))
    return createNoRestartEffect("The service stays stopped.", "The changes take effect when you start it.");
  if (parseSchedule(after.Labels) !== undefined)
    return createNoRestartEffect(
      "The job does not run now.",
      "The changes take effect with its next scheduled run, or when an unfinished run retries.",
    );
  const mode = getMode(after.Mode);
  if (mode.kind.endsWith("job"))
    return { replacesTasks: true, title: "The job runs again.", detail: "Every change to a job starts a new run." };
  if (effect === "restart")
    return { replacesTasks: true, title: "All tasks are replaced.", detail: describeRollout(before, after) };
  if (!isSame(before.TaskTemplate.Placement, after.TaskTemplate.Placement))
    return createNoRestartEffect(
      "Tasks keep running on nodes that still match the placement settings.",
      "The other tasks move to a matching node.",
    );
  const isScaled = !isSame(before.Mode, after.Mode);
  return createNoRestartEffect(
    "No tasks are replaced.",
    isScaled ? "Tasks start or stop to match the new replica count." : "",
  );
}

function describeRollout(before: ServiceSpec, after: ServiceSpec): string {
  const { Parallelism = 1 } = after.UpdateConfig ?? {};
  const hasRelease = getServiceSettings(after).release !== undefined && !hasSameContainer(before, after);
  const hasCanaries = countRequiredCanaries({ spec: after, previousSpec: before }) > 0;
  const parallelismText =
    Parallelism === 0 ? "all tasks at once" : `${Parallelism} ${Parallelism === 1 ? "task" : "tasks"} at a time`;
  const order =
    getUpdateOrder(after, after.UpdateConfig) === "start-first"
      ? "starts each new task first"
      : "stops each old task first";
  return [
    ...(hasRelease ? ["The release command runs first."] : []),
    ...(hasCanaries ? ["Canary tasks start first, and the update waits for their promotion."] : []),
    `The update replaces ${parallelismText}, and ${order}.`,
  ].join(" ");
}
