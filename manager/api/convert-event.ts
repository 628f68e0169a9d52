import type { Rows, TableName } from "../../model/cluster/view.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { ownerLabel } from "../rights/stack-owner.ts";
import type { CommittedChange, SwarmEvent } from "./port.ts";
import { hostnameOf } from "./rows.ts";

/** Converts a committed change to a Docker event. Returns undefined if Docker has no such event. */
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
      // This row also holds internal state that managers update automatically. Only user changes produce an event.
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
      // Users cannot update a network. Its row changes only when addresses are allocated.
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
  // The cast is safe because the previous row is always from the same table.
  return { before: before as Rows[Table] | undefined, after: change.row };
}

/**
 * Describes a row change as an event. A row is hidden from clients once its removal is requested, so the remove event
 * is sent then and not when the row is deleted.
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

/** Returns the stack labels, so that swarm events can be filtered by stack like container events. */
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
