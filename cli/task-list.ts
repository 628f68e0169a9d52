import type { Api } from "../client/api/api.ts";
import { encodeFilters } from "../client/api/filters.ts";
import type { PortConfig } from "../client/api/service-spec.ts";
import { formatApproximateDuration } from "../client/text/duration.ts";
import { withoutDigest } from "../client/text/image.ts";
import { compareNatural } from "../client/text/strings.ts";
import { capitalize, shortId, truncate } from "../client/text/table.ts";
import type { Node, Service, Task } from "../model/api/responses.ts";
import type { Context } from "./command.ts";
import type { FlagValues } from "./flag.ts";
import { boolFlag } from "./flag.ts";
import type { Listing, Row } from "./template/list.ts";
import { filterFlag, formatFlag, printList } from "./template/list.ts";

/** Prints tasks according to the flags, with service and node names resolved. */
export async function printTasks(
  { api, terminal, now }: Context,
  tasks: readonly Task[],
  values: FlagValues<typeof taskListFlags>,
): Promise<void> {
  const names = await resolveNames(api, tasks, values["no-resolve"] !== true);
  const isTruncated = values["no-trunc"] !== true && values.quiet !== true;
  const isTable = (values.format ?? "table").startsWith("table");
  const isJson = /^json$|json \.\s*\}/.test(values.format ?? "");
  const listing = buildTaskListing(tasks, { now: now(), isTruncated, isTable, isJson, ...names });
  printList(terminal, listing, values);
}

const maxErrorWidth = 30;

/** Flags shared by all commands that list tasks. */
export const taskListFlags = {
  filter: filterFlag("id, name, node or desired-state"),
  format: formatFlag("{{.Name}} {{.CurrentState}}"),
  "no-resolve": boolFlag("Do not map IDs to names"),
  "no-trunc": boolFlag("Do not truncate output"),
  quiet: boolFlag("Only display IDs", "q"),
};

interface TaskListOptions {
  readonly now: number;
  readonly isTruncated: boolean;
  /** Whether the output is a table. The older tasks of each replica slot are marked only in tables. */
  readonly isTable: boolean;
  readonly isJson: boolean;
  readonly serviceNames: ReadonlyMap<string, string>;
  readonly nodeNames: ReadonlyMap<string, string>;
}

/** Builds the same table as `docker service ps`: sorted by name, newest task first, with older tasks marked ` \_ `. */
function buildTaskListing(tasks: readonly Task[], options: TaskListOptions): Listing {
  const namedTasks = tasks
    .map((task) => ({ task, name: getTaskName(task, options.serviceNames) }))
    .toSorted(
      (left, right) =>
        compareNatural(left.name, right.name) || Date.parse(right.task.CreatedAt) - Date.parse(left.task.CreatedAt),
    );
  // Without checks, the output stays the same as that of `docker service ps`.
  const hasChecks = tasks.some(({ Status }) => Status.Checks !== undefined);
  const checksColumn = hasChecks ? "\t{{.Checks}}" : "";
  return {
    titles: {
      ID: "ID",
      Name: "NAME",
      Image: "IMAGE",
      Node: "NODE",
      DesiredState: "DESIRED STATE",
      CurrentState: "CURRENT STATE",
      Checks: "CHECKS",
      Error: "ERROR",
      Ports: "PORTS",
    },
    table: `{{.ID}}\t{{.Name}}\t{{.Image}}\t{{.Node}}\t{{.DesiredState}}\t{{.CurrentState}}${checksColumn}\t{{.Error}}\t{{.Ports}}`,
    rows: namedTasks.map(({ task, name }, index) => {
      const isOlderTaskOfSlot = options.isTable && namedTasks[index - 1]?.name === name;
      const row = toRow(task, isOlderTaskOfSlot ? ` \\_ ${name}` : name, options);
      return options.isJson && !hasChecks ? row : { Checks: formatChecks(task), ...row };
    }),
  };
}

/** Resolves the service and node names for the tasks. Removed services and nodes are shown by ID. */
export async function resolveNames(api: Api, tasks: readonly Task[], resolvesNames: boolean) {
  if (!resolvesNames || tasks.length === 0)
    return { serviceNames: new Map<string, string>(), nodeNames: new Map<string, string>() };
  const ids = [...new Set(tasks.map((task) => task.ServiceID))];
  const services = await api.get<readonly Service[]>("/services", { filters: encodeFilters([], { id: ids }) });
  const nodes = await api.get<readonly Node[]>("/nodes");
  return {
    serviceNames: new Map(services.map((service) => [service.ID, service.Spec.Name])),
    nodeNames: new Map(nodes.map((node) => [node.ID, node.Spec.Name || (node.Description.Hostname ?? node.ID)])),
  };
}

/** The name of a task, as `service ps` shows it. */
export function getTaskName(task: Task, serviceNames: ReadonlyMap<string, string>): string {
  const service = serviceNames.get(task.ServiceID) ?? task.ServiceID;
  if (task.Role === "release" || task.Role === "run") return `${service}.${task.Role}`;
  const name = `${service}.${(task.Slot ?? 0) === 0 ? (task.NodeID ?? "") : task.Slot}`;
  return task.Role === "canary" ? `${name}.canary` : name;
}

function toRow(task: Task, name: string, options: TaskListOptions): Row {
  const error = task.Status.Err ?? "";
  const truncatedError = options.isTruncated ? truncate(error, maxErrorWidth) : error;
  const image = task.Spec.ContainerSpec?.Image ?? "";
  const timeInState = formatApproximateDuration(options.now - Date.parse(task.Status.Timestamp)).toLowerCase();
  return {
    CurrentState: `${capitalize(task.Status.State)} ${timeInState} ago`,
    DesiredState: capitalize(task.DesiredState),
    Error: truncatedError === "" ? "" : `"${truncatedError}"`,
    ID: options.isTruncated ? shortId(task.ID) : task.ID,
    Image: options.isTruncated ? withoutDigest(image) : image,
    Name: name,
    Node: options.nodeNames.get(task.NodeID ?? "") ?? task.NodeID ?? "",
    Ports: formatHostPorts(task.Status.PortStatus?.Ports ?? []),
  };
}

function formatChecks({ Status: { Checks: { Ready, Primary } = {} } }: Task): string {
  const readiness = Ready && (Ready.Passing ? "ready" : "not ready");
  return [readiness, Primary?.Passing === true && "primary"].filter(Boolean).join(", ");
}

function formatHostPorts(ports: readonly PortConfig[]): string {
  return ports
    .map((port) => `*:${port.PublishedPort ?? 0}->${port.TargetPort ?? 0}/${port.Protocol ?? "tcp"}`)
    .join(",");
}
