import type { Command } from "../../../model/cluster/command.ts";
import { getOwner } from "../../../model/cluster/nested-stacks.ts";
import type { Rows, TableName, View } from "../../../model/cluster/view.ts";
import { asId } from "../../../model/shared/id.ts";
import type { AuditRule } from "../commands/definition.ts";

/* Finds the stack of an audit record's object. The result is empty if the object belongs to no stack. */

export function findAuditedStack(
  view: View,
  command: Command,
  { table }: AuditRule<Command>,
  row: Rows[TableName] | undefined,
): string {
  if (table === "stack") return "id" in command ? (command.id ?? "") : "";
  if (command.kind === "exportBackup") return findServiceStack(view, command.service);
  if ("stack" in command && typeof command.stack === "string") return command.stack;
  if (table === "volume" && "name" in command)
    return [...view.volumesNamed(command.name)][0]?.stack ?? getRowStack(row);
  if (table === "node" || table === "cluster") return "";
  // The object of a rejected creation exists only in the command.
  return row === undefined && "spec" in command ? getOwner(command.spec.Labels) : getRowStack(row);
}

function getRowStack(row: Rows[TableName] | undefined): string {
  if (row === undefined) return "";
  if ("spec" in row && "Labels" in row.spec) return getOwner(row.spec.Labels ?? {});
  if ("stack" in row) return row.stack ?? "";
  return ("repository" in row && row.service?.stack) || "";
}

/** A request that was denied before it became a command is recorded as its method and path. */
export function findRequestedStack(view: View, request: string): string {
  const [, kind, key = ""] = /^[A-Z]+ (?:\/skein\/v1)?\/(\w+)\/([^/?]+)/.exec(request) ?? [];
  if (kind === "stacks" || kind === "previews") return key;
  if (kind === "services") return findServiceStack(view, key);
  if (kind === "volumes") return [...view.volumesNamed(key)][0]?.stack ?? "";
  const rows = kind === "secrets" || kind === "configs" || kind === "networks" ? [...view[kind]()] : [];
  return getRowStack(rows.find(({ id, spec }) => id === key || spec.Name === key));
}

function findServiceStack(view: View, key: string): string {
  return getRowStack(view.serviceByName(key) ?? view.service(asId(key)));
}
