import { ownerLabel } from "../../../model/cluster/nested-stacks.ts";
import type { Rows, TableName } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getHostname } from "../../../model/node/description.ts";
import { getReportedUpdateState, getRequestedService } from "../../../model/release/hold.ts";
import type { CommittedChange, SwarmEvent } from "../backend.ts";

/** Converts a committed change to a Docker event. Returns undefined if Docker has no such event. */
export function convertEvent(committed: CommittedChange): SwarmEvent | undefined {
  const { change, at, by } = committed;
  const description = describeChange(committed);
  if (description === undefined) return undefined;
  return {
    Type: description.type,
    Action: description.action,
    Actor: { ID: change.id, Attributes: by === undefined ? description.attributes : { ...description.attributes, by } },
    scope: "swarm",
    time: Math.floor(at / 1_000),
    timeNano: at * 1_000_000,
  };
}

interface EventDescription {
  readonly type: SwarmEvent["Type"];
  readonly action: SwarmEvent["Action"];
  readonly attributes: Record<string, string>;
}

function describeChange({ change, before, by }: CommittedChange): EventDescription | undefined {
  switch (change.table) {
    case "cluster":
      // Emit an event only if a user made the change. The cluster object also holds internal state, which the managers
      // update automatically.
      return by === undefined
        ? undefined
        : describeRowChange(
            "swarm",
            toRowChange(change, before),
            ({ spec }) => spec.Name,
            () => ({}),
          );
    case "grant":
      if ("session" in (change.row ?? before ?? {})) return undefined;
      return describeRowChange(
        "grant",
        toRowChange(change, before),
        ({ name }) => name,
        () => ({}),
      );
    case "node":
      return describeRowChange("node", toRowChange(change, before), getHostname, getNodeAttributes);
    case "service":
      return describeRowChange("service", toRowChange(change, before), ({ spec }) => spec.Name, getServiceAttributes);
    case "network": {
      const name = ({ spec }: Rows["network"]): string => spec.Name;
      const description = describeRowChange("network", toRowChange(change, before), name, () => ({}));
      // Suppress update events for networks. Users cannot update a network, so every change to a stored network is only
      // an internal address allocation.
      return description?.action === "update" ? undefined : description;
    }
    case "secret":
    case "config":
      return describeRowChange(
        change.table,
        toRowChange(change, before),
        ({ spec }) => spec.Name,
        () => ({}),
      );
    default:
      return undefined;
  }
}

interface RowChange<Row> {
  readonly before: Row | undefined;
  readonly after: Row | undefined;
}

function toRowChange<Table extends TableName>(
  change: { readonly table: Table; readonly row?: Rows[Table] },
  before: CommittedChange["before"],
): RowChange<Rows[Table]> {
  // The cast is safe because the previous row is always from the same table.
  return { before: before as Rows[Table] | undefined, after: change.row };
}

/**
 * Describes a change to a stored object as an event. The remove event is sent when the removal is requested, and not
 * when the object is finally deleted, because the object is hidden from clients from the time of the request.
 */
function describeRowChange<Row extends object>(
  type: SwarmEvent["Type"],
  rows: RowChange<Row>,
  getName: (row: Row) => string,
  getAttributes: (row: Row) => Record<string, string>,
): EventDescription | undefined {
  const before = getRowIfVisible(rows.before);
  const after = getRowIfVisible(rows.after);
  if (after === undefined) {
    return before === undefined
      ? undefined
      : { type, action: "remove", attributes: { name: getName(before), ...getStackLabels(before) } };
  }
  if (before === undefined)
    return { type, action: "create", attributes: { name: getName(after), ...getStackLabels(after) } };
  return {
    type,
    action: "update",
    attributes: {
      name: getName(after),
      ...getStackLabels(after),
      ...diffAttributes(getAttributes(before), getAttributes(after)),
    },
  };
}

/** Returns the stack labels, so that swarm events can be filtered by stack like container events. */
function getStackLabels(row: object): Record<string, string> {
  const labels = "spec" in row ? (row as Rows["service"]).spec.Labels : {};
  return Object.fromEntries(
    [stackLabel, ownerLabel].flatMap((name) => (labels[name] === undefined ? [] : [[name, labels[name]]])),
  );
}

function getRowIfVisible<Row extends object>(row: Row | undefined): Row | undefined {
  const isHidden = row !== undefined && (("removedAt" in row && row.removedAt !== undefined) || "attachedTo" in row);
  return isHidden ? undefined : row;
}

function diffAttributes(before: Record<string, string>, after: Record<string, string>): Record<string, string> {
  const changedKeys = Object.keys({ ...before, ...after }).filter((key) => before[key] !== after[key]);
  return Object.fromEntries(
    changedKeys.flatMap((key) => [
      [`${key}.old`, before[key] ?? ""],
      [`${key}.new`, after[key] ?? ""],
    ]),
  );
}

function getNodeAttributes(node: Rows["node"]): Record<string, string> {
  return { availability: node.spec.Availability, role: node.spec.Role, state: node.status.state };
}

function getServiceAttributes(service: Rows["service"]): Record<string, string> {
  const { spec, updateStatus } = getRequestedService(service);
  const replicas = spec.Mode.Replicated?.Replicas;
  return {
    image: spec.TaskTemplate.ContainerSpec.Image,
    ...(replicas !== undefined && { replicas: String(replicas) }),
    ...(updateStatus !== undefined && { updatestate: getReportedUpdateState(updateStatus) }),
  };
}
