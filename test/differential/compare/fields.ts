import type { Output } from "../../../deploy/tools/command.ts";
import type { Step } from "../generator/scenario.ts";
import { type Container, getTaskId, isRunning, type Snapshot, type Task } from "../observe/snapshot.ts";
import { createNormalizer } from "./normalize.ts";

/** A cluster's observations in comparable form: values keyed by path, such as `service web: Spec.Name`. */
export type ComparableFields = ReadonlyMap<string, string>;

/** A list value is treated as an unordered set. */
type RawField = readonly [path: string, value: string | readonly string[]];

/** These fields have arbitrary values, so the comparison checks only whether they are present. */
const arbitraryFields = /(Version\.Index|\.PID|\.Pid|MacAddress|vxlanid_list)$/;
/**
 * These fields are not compared, because they depend on the engine version. Docker 28 returns EnableIPv4 for every API
 * version, whereas older engines never return it.
 */
const ignoredFields = /^EnableIPv4$/;
/**
 * The order of these lists is ignored. For example, `docker service update --env-add` sends the environment variables
 * in a random order.
 */
const unorderedLists = /\.(Aliases|Env|Ports)$|Mounts$/;

export function toComparableFields(step: Step, output: Output, snapshot: Snapshot): ComparableFields {
  const normalize = createNormalizer(snapshot);
  const { services, networks, tasks, containers, logs, dns, ports } = withSortedNetworks(snapshot, normalize);
  const oldestFirst = tasks.toSorted((a, b) => Date.parse(a.CreatedAt) - Date.parse(b.CreatedAt));
  const facts: readonly RawField[] = [
    ["command: exit code", String(output.code)],
    ["command: output", step.isQuery === true ? output.stdout.trim().split("\n") : []],
    ...services.flatMap((service) => flattenFields(`service ${service.ID}`, service)),
    ...networks.flatMap((network) => flattenFields(`network ${network.Id}`, network)),
    ...[...Map.groupBy(oldestFirst, ({ ID }) => normalize(ID))].flatMap(([slot, history]) =>
      flattenFields(`task ${slot}`, { ...history.at(-1), history: history.slice(0, -1).map(summarizeTask).join(", ") }),
    ),
    ...containers.flatMap((container) => {
      const taskId = getTaskId(container);
      const { inspect } = container;
      if (taskId === undefined)
        return flattenFields(`container ${inspect.Name.slice(1)}`, withoutStoppedContainerAliases(inspect));
      return isRunning(container) ? flattenFields(`task-container ${taskId}`, inspect) : [];
    }),
    ...Object.entries(logs).map(([id, lines]): RawField => {
      return [
        `logs ${id}: lines`,
        lines.map(({ stream, text }) => `${stream} ${text.replaceAll("com.docker.swarm.", "")}`),
      ];
    }),
    ...Object.entries(dns).flatMap(([client, lookups]) =>
      Object.entries(lookups).map(([name, records]): RawField => [`dns ${client}: ${name}`, records]),
    ),
    ...Object.entries(ports).map(([label, body]): RawField => [`port ${label}: response`, body]),
  ];
  return new Map(
    facts
      .filter(([, value]) => value.length > 0)
      .map(([path, value]) => [normalize(path), [value].flat().map(normalize).sort().join(", ")]),
  );
}

/** Sorts a service's networks by name, because the docker CLI sorts them by their random IDs. */
function withSortedNetworks(snapshot: Snapshot, normalize: (text: string) => string): Snapshot {
  const nameOf = (item: { Target?: string; Network?: { ID: string } }): string =>
    normalize(item.Target ?? item.Network?.ID ?? "");
  return JSON.parse(JSON.stringify(snapshot), (key, value) =>
    /^Networks(Attachments)?$/.test(key) && Array.isArray(value)
      ? value.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b)))
      : value,
  );
}

/**
 * Removes a stopped container's ID and hostname from its aliases. The engine adds these two aliases only if the network
 * already exists on the container's node, so their presence is unpredictable.
 */
function withoutStoppedContainerAliases(container: Container): Container {
  if (container.State.Running) return container;
  const automatic = [container.Id.slice(0, 12), container.Config.Hostname];
  return JSON.parse(JSON.stringify(container), (key, value) =>
    key === "Aliases" && Array.isArray(value) ? value.filter((alias) => !automatic.includes(alias)) : value,
  );
}

/**
 * Flattens the result of `inspect`. Zero values are omitted, because Go clients cannot distinguish them from absent
 * fields.
 */
function flattenFields(object: string, value: unknown, field = ""): readonly RawField[] {
  const path = `${object}: ${field}`;
  if (!value || ignoredFields.test(field)) return [];
  if (typeof value !== "object")
    return [[path, arbitraryFields.test(field) ? "<set>" : JSON.stringify(value).replace(/^"|"$/g, "")]];
  if (Array.isArray(value) && unorderedLists.test(field)) return [[path, value.map((item) => JSON.stringify(item))]];
  const children = Object.entries(value).flatMap(([key, child]) =>
    flattenFields(object, child, field === "" ? key : `${field}.${key}`),
  );
  // Record the service mode explicitly. The mode of a global service is an empty object, which has no fields to
  // compare.
  return /\.Mode\.\w+$/.test(field) ? [[path, "selected"], ...children] : children;
}

function summarizeTask({ Status, DesiredState }: Task): string {
  // After a constraint change, Swarm's updater races with its constraint enforcer, which runs whenever the task's node
  // is updated, for example by a concurrent sequence. The winner decides the old task's state, so both states are equal
  // here. Skein always shuts the task down.
  if (Status.Err === "assigned node no longer meets constraints") return `shutdown/${DesiredState}`;
  return `${Status.State}/${DesiredState}${Status.Err === undefined ? "" : ` (${Status.Err})`}`;
}
