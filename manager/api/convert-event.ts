import type { Rows, TableName } from "../../model/cluster/view.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { ownerLabel } from "../rights/stack-owner.ts";
import type { CommittedChange, SwarmEvent } from "./port.ts";
import { hostnameOf } from "./rows.ts";

/** The event that Docker clients get for a committed change; undefined if Docker has none. */
export function convertEvent(committed: CommittedChange): SwarmEvent | undefined {
  const { change, at, by } = committed;
  const described = describe(committed);
  if (described === undefined) return undefined;
  return {
    Type: described.type,
    Action: described.action,
    Actor: { ID: change.id, Attributes: by === undefined ? described.attributes : { ...described.attributes, by } },
    scope: "swarm",
    time: Math.floor(at / 1_000),
    timeNano: at * 1_000_000,
  };
}

interface Described {
  readonly type: SwarmEvent["Type"];
  readonly action: SwarmEvent["Action"];
  readonly attributes: Record<string, string>;
}

function describe({ change, before, by }: CommittedChange): Described | undefined {
  switch (change.table) {
    case "task":
    case "audit":
    case "alert":
    case "volume":
    case "volumeReport":
    case "keyedChange":
      return undefined;
    case "cluster":
      // Managers keep more in this row than the settings, and change it by themselves.
      return by === undefined
        ? undefined
        : compare(
            "swarm",
            pair(change, before),
            ({ spec }) => spec.Name,
            () => ({}),
          );
    case "grant":
      return compare(
        "grant",
        pair(change, before),
        ({ name }) => name,
        () => ({}),
      );
    case "node":
      return compare("node", pair(change, before), hostnameOf, nodeFacts);
    case "service":
      return compare("service", pair(change, before), ({ spec }) => spec.Name, serviceFacts);
    case "network": {
      const name = ({ spec }: Rows["network"]): string => spec.Name;
      const described = compare("network", pair(change, before), name, () => ({}));
      // Users cannot change a network: its row changes only as addresses are given out.
      return described?.action === "update" ? undefined : described;
    }
    case "secret":
    case "config":
      return compare(
        change.table,
        pair(change, before),
        ({ spec }) => spec.Name,
        () => ({}),
      );
  }
}

interface Pair<Row> {
  readonly before: Row | undefined;
  readonly after: Row | undefined;
}

function pair<Table extends TableName>(
  change: { readonly table: Table; readonly row?: Rows[Table] },
  before: CommittedChange["before"],
): Pair<Rows[Table]> {
  // ManagerPort gives the row before the change, which is of the same table.
  return { before: before as Rows[Table] | undefined, after: change.row };
}

/**
 * Describes the change of a row. Clients no longer see a row whose removal was asked for: they get the remove event
 * then, and none when the row is deleted.
 */
function compare<Row extends object>(
  type: SwarmEvent["Type"],
  rows: Pair<Row>,
  nameOf: (row: Row) => string,
  factsOf: (row: Row) => Record<string, string>,
): Described | undefined {
  const before = visible(rows.before);
  const after = visible(rows.after);
  if (after === undefined) {
    return before === undefined
      ? undefined
      : { type, action: "remove", attributes: { name: nameOf(before), ...stackOf(before) } };
  }
  if (before === undefined) return { type, action: "create", attributes: { name: nameOf(after), ...stackOf(after) } };
  return {
    type,
    action: "update",
    attributes: { name: nameOf(after), ...stackOf(after), ...differences(factsOf(before), factsOf(after)) },
  };
}

/** The stack's label, by which events can be filtered as those of containers can. */
function stackOf(row: object): Record<string, string> {
  const labels = "spec" in row ? (row as Rows["service"]).spec.Labels : {};
  return Object.fromEntries(
    [stackLabel, ownerLabel].flatMap((name) => (labels[name] === undefined ? [] : [[name, labels[name]]])),
  );
}

function visible<Row extends object>(row: Row | undefined): Row | undefined {
  const isHidden = row !== undefined && (("removedAt" in row && row.removedAt !== undefined) || "attachedTo" in row);
  return isHidden ? undefined : row;
}

function differences(before: Record<string, string>, after: Record<string, string>): Record<string, string> {
  const changed = Object.keys({ ...before, ...after }).filter((key) => before[key] !== after[key]);
  return Object.fromEntries(
    changed.flatMap((key) => [
      [`${key}.old`, before[key] ?? ""],
      [`${key}.new`, after[key] ?? ""],
    ]),
  );
}

function nodeFacts(node: Rows["node"]): Record<string, string> {
  return { availability: node.spec.Availability, role: node.spec.Role, state: node.status.state };
}

function serviceFacts({ spec, updateStatus }: Rows["service"]): Record<string, string> {
  const replicas = spec.Mode.Replicated?.Replicas;
  return {
    image: spec.TaskTemplate.ContainerSpec.Image,
    ...(replicas !== undefined && { replicas: String(replicas) }),
    ...(updateStatus !== undefined && { updatestate: updateStatus.state }),
  };
}
