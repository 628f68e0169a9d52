import { omit } from "../../../base/collections.ts";
import type { Grant } from "../../../model/cluster/access.ts";
import type { Cluster, SwarmSpec } from "../../../model/cluster/cluster.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { formatClaims } from "../../../model/cluster/oidc.ts";
import type { Rows, TableName, View } from "../../../model/cluster/view.ts";
import { encryptionLabels } from "../../../model/network/encryption.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { NodeSpec } from "../../../model/node/node.ts";
import { imageCacheLabel } from "../../../model/registry/cache.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { tolerateInvalidSpec } from "../../../model/service/invalid-spec.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { describeChanges, findChangedFields } from "../../../model/service/spec-change.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { AuditRule, RowChange } from "../commands/definition.ts";

/** Formats the command like its CLI equivalent, such as "service update shop_web". */
export function describeCommand(command: Command, rule: AuditRule<Command>, { before, after }: RowChange): string {
  const { action, getSubject } = rule;
  const row = after ?? before;
  const subject =
    getSubject?.(command, row) ?? (row === undefined ? getNameFromCommand(command) : getName(rule.table, row));
  return `${typeof action === "string" ? action : action(command)} ${subject}`.trimEnd();
}

function getName(table: TableName, row: Rows[TableName]): string {
  if (table === "node") return getHostname(row as Rows["node"]) || row.id; // The cast is safe for a row of this table.
  if ("spec" in row && "Name" in row.spec) return row.spec.Name;
  return "name" in row ? row.name : row.id;
}

function getNameFromCommand(command: Command): string {
  if ("name" in command) return command.name;
  if ("id" in command) return command.id ?? "";
  if (command.kind === "joinNode") return command.description?.hostname ?? command.nodeId;
  if ("nodeId" in command) return command.nodeId;
  return "spec" in command ? command.spec.Name : "";
}

/*
 * The following functions summarize changes for the `getDetails` field of audit rules. Environment variables, settings
 * and labels are listed by name only, because their values may be secret.
 */

export function describeRequestedSpec(
  { spec }: { readonly spec: ServiceSpec },
  change: RowChange<"service">,
  view: View,
): readonly string[] {
  if (change.after !== undefined) return describeServiceChange(change);
  return describeSpecChanges(change.before && getRequestedService(change.before).spec, withNetworkIds(spec, view));
}

export function describeServiceChange({ before, after }: RowChange<"service">): readonly string[] {
  if (after === undefined) return [];
  return describeSpecChanges(before && getRequestedService(before).spec, getRequestedService(after).spec);
}

export function describeTargetNode({ nodeId }: { readonly nodeId: NodeId }, _: unknown, view: View): readonly string[] {
  const node = view.node(nodeId);
  return [`node ${node === undefined ? nodeId : getHostname(node)}`];
}

export function describeJoinToken({ lifetimeMs, labels }: Command & { kind: "createJoinToken" }): readonly string[] {
  return [
    lifetimeMs === undefined ? "no expiry" : `expires in ${lifetimeMs / 1000}s`,
    ...Object.keys(labels).map((name) => `label ${name}`),
  ];
}

function describeSpecChanges(before: ServiceSpec | undefined, after: ServiceSpec): readonly string[] {
  if (before === undefined) return [`image ${after.TaskTemplate.ContainerSpec.Image}`];
  return tolerateInvalidSpec(() => describeChanges(before, after), []);
}

/** Replaces network names with IDs, as in a stored service spec. */
function withNetworkIds(spec: ServiceSpec, view: View): ServiceSpec {
  const { Networks, TaskTemplate } = spec;
  const resolved = (networks: ServiceSpec["Networks"]): ServiceSpec["Networks"] =>
    networks?.map((network) => ({ ...network, Target: view.networkByName(network.Target)?.id ?? network.Target }));
  return {
    ...spec,
    ...(Networks && { Networks: resolved(Networks) }),
    TaskTemplate: { ...TaskTemplate, ...(TaskTemplate.Networks && { Networks: resolved(TaskTemplate.Networks) }) },
  } as ServiceSpec; // The cast is safe because defined network lists stay defined.
}

export function describeNodeChanges(
  before: NodeSpec | undefined,
  { Availability, Role, Labels }: NodeSpec,
): readonly string[] {
  if (before === undefined) return [];
  return [
    ...(before.Availability === Availability ? [] : [`availability ${before.Availability} → ${Availability}`]),
    ...(before.Role === Role ? [] : [`role ${before.Role} → ${Role}`]),
    ...findChangedFields({ Labels: before.Labels }, { Labels }).map(() => "labels"),
  ];
}

export function describeClusterChanges(
  before: Cluster | undefined,
  command: Command & { kind: "updateCluster" },
): readonly string[] {
  const { newTokens, rotatesUnlockKey } = command;
  return [
    ...(before === undefined ? [] : describeSettingChanges(before.spec, command.spec)),
    ...(newTokens?.worker === undefined ? [] : ["worker token"]),
    ...(newTokens?.manager === undefined ? [] : ["manager token"]),
    ...(rotatesUnlockKey === true ? ["unlock key"] : []),
  ];
}

/**
 * Describes changes to the encryption and image cache settings, which are stored in labels. Their values can be shown,
 * because they are not secret. If an update omits such a label, the setting is unchanged.
 */
function describeSettingChanges(before: SwarmSpec, after: SwarmSpec): readonly string[] {
  const names = [...Object.values(encryptionLabels), imageCacheLabel];
  const withoutEncryptionLabels = (spec: SwarmSpec): object => ({ ...spec, Labels: omit(spec.Labels, names) });
  const changed = names.filter((name) => name in after.Labels && after.Labels[name] !== before.Labels[name]);
  return [
    ...findChangedFields(withoutEncryptionLabels(before), withoutEncryptionLabels(after)).map(
      (name) => settingNames[name] ?? name,
    ),
    ...changed.map((name) => `${name}=${after.Labels[name]}`),
  ];
}

/** User-facing names for swarm settings whose Docker API names are obscure. */
const settingNames: Readonly<Record<string, string>> = {
  "container labels": "labels",
  orchestration: "task history limit",
  dispatcher: "heartbeat",
  caconfig: "certificates",
  "encryption config": "autolock",
};

export function describeGrant({ role, stacks = [], privileged, oidc }: Omit<Grant, "id" | "meta">): readonly string[] {
  return [
    `role ${role}`,
    ...(stacks.length === 0 ? [] : [`stacks ${stacks.join(" ")}`]),
    ...(privileged === true ? ["privileged"] : []),
    ...(oidc === undefined ? [] : [`issuer ${oidc.issuer}`, `claims ${formatClaims(oidc.claims).join(" ")}`]),
  ];
}
