import type { Caller } from "../../../model/cluster/access.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import type { View } from "../../../model/cluster/view.ts";
import { listNewReferences } from "../../../model/http/claims.ts";
import { getIngressSecretNames } from "../../../model/http/ingress.ts";
import { getInheritedAccess } from "../../../model/http/inherited-access.ts";
import { type ForwardAuth, findAuthRoute } from "../../../model/http/route-options.ts";
import { parseAffinity, stackLabel } from "../../../model/labels/affinity.ts";
import { probeLabels } from "../../../model/labels/checks.ts";
import { backupLabel } from "../../../model/labels/features/backups.ts";
import { parseFollowInterval } from "../../../model/labels/features/follow.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { containerNameLabel } from "../../../model/labels/stack.ts";
import { withStoppedLabel } from "../../../model/labels/stopped.ts";
import { listConfigs } from "../../../model/release/hold.ts";
import { releaseLabels } from "../../../model/release/release-command.ts";
import { listContainerAliases } from "../../../model/service/container-name.ts";
import type { ContainerSpec, ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { asId } from "../../../model/shared/id.ts";
import { AuthorizationError, notFoundError, permissionError } from "./errors.ts";
import { isOwnVolume } from "./own-names.ts";
import { listSpecPrivileges } from "./privileges.ts";
import { findStackByPrefix } from "./stack-owner.ts";
import type { ClusterViews } from "./visible-view.ts";
import { belongsToOwnStack } from "./visible-view.ts";

/* Decides whether a deployer may replace one service spec with another. */

interface SpecContext extends ClusterViews {
  /** The spec that is being replaced. */
  readonly before: ServiceSpec | undefined;
}

/**
 * The labels that contain commands. These commands run with the privileges, mounts and secrets of the service's
 * containers. An HTTP or TCP check counts too, because it reaches the ports that only the container can reach.
 */
const commandLabels = [
  ...probeLabels,
  backupLabel.dump,
  backupLabel.command,
  backupLabel.restoreCommand,
  backupLabel.verifyCommand,
  releaseLabels.command,
  releaseLabels.entrypoint,
];

/** Whether the update adds or changes one of the labels. */
function setsLabel(before: ServiceSpec, { Labels }: ServiceSpec, labels: readonly string[]): boolean {
  return labels.some((label) => Labels[label] !== undefined && Labels[label] !== before.Labels[label]);
}

/** Whether `spec` has the same containers as `before`, and runs no new command in them. */
export function runsSameCode(before: ServiceSpec, spec: ServiceSpec, all: View): boolean {
  return (
    !setsLabel(before, spec, commandLabels) && isSame(getContainerInputs(before, all), getContainerInputs(spec, all))
  );
}

/**
 * Throws if the spec adds a reference to an object that the caller cannot see. This check must precede the validation of
 * the spec, because a validation error could reveal that the object exists, or what it contains.
 */
export function authorizeNewReferences(caller: Caller, spec: ServiceSpec, rows: SpecContext): void {
  requireVisibleReferences(spec, rows.visible, rows.before);
  rejectIngressSecrets(caller, authorizeRouteReferences(spec, rows), rows.all);
}

/** Throws if the spec refers to an object that the caller cannot see, or requests a privilege that the caller lacks. */
export function authorizeSpecContents(caller: Caller, spec: ServiceSpec, rows: SpecContext): void {
  const { all, visible, before } = rows;
  rejectPrivateAuthRoutes(caller, spec, rows);
  const hasSameAffinity = before !== undefined && isSame(parseAffinity(before.Labels), parseAffinity(spec.Labels));
  if (caller.stacks !== undefined && !hasSameAffinity) requireOwnAffinityTargets(caller, spec, rows);
  // A deployer may scale and relabel a service that an admin set up, as long as the service's containers stay the same.
  // Enabling automatic image updates is treated as a change to the containers, because those updates will replace the
  // image.
  const isUnchanged =
    before !== undefined &&
    runsSameCode(before, spec, all) &&
    (parseFollowInterval(spec.Labels) === undefined || parseFollowInterval(before.Labels) !== undefined);
  if (!isUnchanged) requireVisibleReferences(spec, visible);
  const mountedSecretNames = isUnchanged
    ? []
    : (spec.TaskTemplate.ContainerSpec.Secrets ?? []).map(({ SecretName }) => SecretName);
  rejectIngressSecrets(caller, [...mountedSecretNames, ...authorizeRouteReferences(spec, rows)], all);
  const privileges = caller.privileged === true ? [] : listSpecPrivileges(caller, spec, all);
  const previous = isUnchanged ? listSpecPrivileges(caller, before, all) : [];
  const privilege = privileges.find((name) => !previous.includes(name));
  if (privilege !== undefined)
    throw permissionError(caller, `permission to use ${privilege} (\`skein access grant --privileged\`)`);
  const isLimited = caller.stacks !== undefined && caller.privileged !== true;
  if (isLimited && !isUnchanged) rejectOtherStackResources(caller, spec, rows);
  else if (isLimited && spec.Labels[containerNameLabel] !== before?.Labels[containerNameLabel])
    requireOwnAliases(caller, spec, rows);
}

/**
 * Throws unless the caller can see all secrets and configs that this change adds to the service's HTTP routes. Returns
 * the names of those secrets.
 */
function authorizeRouteReferences(spec: ServiceSpec, { visible, before }: SpecContext): readonly string[] {
  const references = listNewReferences(
    getServiceSettings(spec).routes,
    before === undefined ? [] : getServiceSettings(before).routes,
  );
  for (const { kind, name } of references) {
    const rows = kind === "secret" ? [...visible.secrets()] : [...visible.configs()];
    if (!rows.some((row) => row.spec.Name === name)) throw notFoundError(kind, name);
  }
  return references.filter(({ kind }) => kind === "secret").map(({ name }) => name);
}

/**
 * Throws if a new `forward-auth` value names a route of another stack that has an allow list. A check has the address
 * of the visitor, so the caller's service could otherwise read the response headers of a route that it cannot reach.
 */
function rejectPrivateAuthRoutes(caller: Caller, spec: ServiceSpec, { all, visible, before }: SpecContext): void {
  const listTargets = (candidate: ServiceSpec): readonly ForwardAuth[] =>
    getServiceSettings(candidate).routes.flatMap(({ options }) => options?.forwardAuth ?? []);
  const keptTargets = before === undefined ? [] : listTargets(before);
  for (const target of listTargets(spec)) {
    const { serviceName } = target;
    if (visible.serviceByName(serviceName) !== undefined || keptTargets.some((kept) => isSame(kept, target))) continue;
    const other = all.serviceByName(serviceName);
    const route = other && findAuthRoute(getServiceSettings(other.spec).routes, target);
    const parts = other && route ? getInheritedAccess(all.services()).apply(other.spec, route) : [];
    if (parts.every(({ allow }) => allow === undefined)) continue;
    const fix = "its route has an allow list, so an admin must set forward-auth";
    throw permissionError(caller, `permission to authenticate with service ${serviceName} of another stack: ${fix}`);
  }
}

/**
 * Throws if the ingress settings use one of the secrets. Such a secret holds credentials that could be used to obtain
 * certificates for the hosts of any stack.
 */
function rejectIngressSecrets(caller: Caller, names: readonly string[], all: View): void {
  const reserved = getIngressSecretNames(all.ingress()?.settings ?? {}).map((name) => name.toLowerCase());
  const name = names.find((candidate) => reserved.includes(candidate.toLowerCase()));
  if (name !== undefined)
    throw permissionError(caller, `the admin role, which is required because the ingress settings use secret ${name}`);
}

/**
 * Returns all settings that affect the service's containers. The service's labels are included if templates may read
 * them.
 */
function getContainerInputs(spec: ServiceSpec, all: View): object {
  const { Labels, TaskTemplate, Networks } = withStoppedLabel(spec, false);
  const canReadLabels = mayReadLabels(TaskTemplate.ContainerSpec, all);
  return { TaskTemplate: { ...TaskTemplate, ForceUpdate: 0 }, Networks, ...(canReadLabels && { Labels }) };
}

function mayReadLabels(container: ContainerSpec, all: View): boolean {
  const { Mounts = [], Env = [], Hostname = "", Secrets = [], Configs = [] } = container;
  if (JSON.stringify(Mounts).includes("{{")) return true;
  const files = [
    ...Secrets.map(({ SecretID }) => all.secret(asId(SecretID))),
    ...Configs.map(({ ConfigID }) => all.config(asId(ConfigID))),
  ].flatMap((row) => (row?.spec.Templating === undefined ? [] : [atob(row.spec.Data ?? "")]));
  return [Hostname, ...Env, ...files].some((text) => text.includes("{{") && text.includes(".Labels"));
}

/**
 * Rejects affinity to services of other stacks. The caller must not be able to discover or influence where the tasks of
 * those services run.
 */
function requireOwnAffinityTargets(caller: Caller, spec: ServiceSpec, { all, visible }: ClusterViews): void {
  const { needs = [], prefers = [] } = parseAffinity(spec.Labels) ?? {};
  for (const { names } of [...needs, ...prefers]) {
    const requestedName = names.at(-1) ?? "";
    const resolvedName = names.find((name) => all.serviceByName(name) !== undefined);
    if (
      resolvedName === undefined
        ? !mayBelongToOtherStack(caller, requestedName)
        : visible.serviceByName(resolvedName) !== undefined
    )
      continue;
    const fix = `specify a service of this stack, such as ${spec.Labels[stackLabel]}_NAME`;
    throw permissionError(caller, `permission to place tasks relative to service ${requestedName}: ${fix}`);
  }
}

/**
 * Whether the name has the form STACK_SERVICE, where STACK is another stack. Such a name is denied even if the service
 * does not exist, so that the error does not reveal which services exist.
 */
function mayBelongToOtherStack(caller: Caller, name: string): boolean {
  return name.includes("_") && findStackByPrefix(caller, name) === undefined;
}

/** Whether the name could hide an external host, or a name of the form NAME.NETWORK, from the tasks of other stacks. */
function isForeignDomain(stack: string, name: string): boolean {
  return /\.\d*[^\d.]/.test(name) && !name.startsWith(`${stack}_`);
}

/** Throws if an alias or the hostname would take over the DNS name of another stack's service. */
function requireOwnAliases(caller: Caller, spec: ServiceSpec, { all, visible, before }: SpecContext): void {
  const getAttachments = (candidate: ServiceSpec | undefined) => [
    ...(candidate?.Networks ?? []),
    ...(candidate?.TaskTemplate.Networks ?? []),
  ];
  const stack = spec.Labels[stackLabel] ?? "";
  const hostname = getSampleHostname(spec);
  const isHiddenName = (name: string): boolean =>
    [...all.servicesNamed(name)].some(({ id }) => visible.service(id) === undefined);
  for (const { Target, Aliases = [] } of getAttachments(spec)) {
    const network = visible.network(asId(Target)) ?? visible.networkByName(Target);
    // Some names are always allowed. One is the service's short name from the compose file, which `stack deploy` adds as
    // an alias. The names that the service already has on this network are allowed too.
    const previous = getAttachments(before).find((attachment) => [Target, network?.id].includes(attachment.Target));
    const previousHostname = before && previous && getSampleHostname(before);
    const allowedAliases = new Set([spec.Name.slice(stack.length + 1), ...(previous?.Aliases ?? []), previousHostname]);
    const isShared = network?.spec.Labels[stackLabel] === undefined;
    const isDenied = (alias: string): boolean => {
      const isForeign = mayBelongToOtherStack(caller, alias) || isForeignDomain(stack, alias);
      if (isShared && !allowedAliases.has(alias) && isForeign) return true;
      return isHiddenName(alias) && (isShared || isUsedByOtherStack(network?.id, { all, visible }));
    };
    if (isDenied(hostname) || (isShared && hostname.includes("{{") && hostname !== previousHostname)) {
      const fix = `use a hostname that begins with "${stack}_", and use only templates such as {{.Task.Slot}}`;
      const name = spec.TaskTemplate.ContainerSpec.Hostname;
      throw permissionError(caller, `permission to use the DNS name ${name} on a network: ${fix}`);
    }
    const deniedAlias = [...Aliases, ...listContainerAliases(spec.Labels, network?.spec.Labels)].find(isDenied);
    if (deniedAlias === undefined) continue;
    throw permissionError(
      caller,
      `permission to use the DNS name ${deniedAlias} on a network: use an alias that begins with "${stack}_"`,
    );
  }
}

/**
 * Returns the hostname with common templates replaced by sample values. Any other template is left in the result,
 * because it could expand to any name.
 */
function getSampleHostname({ Name, TaskTemplate }: ServiceSpec): string {
  return (TaskTemplate.ContainerSpec.Hostname ?? "")
    .replace(/\{\{ *\.(?:Service|Task)\.Name *\}\}/g, () => Name)
    .replace(/\{\{ *\.(?:Task\.Slot|Node\.Hostname|Node\.Platform\.\w+|\w+\.ID) *\}\}/g, "0");
}

/** Whether an admin has attached a service of another stack to the network. */
function isUsedByOtherStack(networkId: string | undefined, { all, visible }: ClusterViews): boolean {
  return [...all.services()].some(
    (service) =>
      visible.service(service.id) === undefined &&
      listConfigs(all, service).some(({ Networks = [], TaskTemplate }) =>
        [...Networks, ...(TaskTemplate.Networks ?? [])].some(({ Target }) => Target === networkId),
      ),
  );
}

/** Throws if the containers use another stack's volume, label or DNS name. */
function rejectOtherStackResources(caller: Caller, spec: ServiceSpec, rows: SpecContext): void {
  const stack = spec.Labels[stackLabel] ?? "";
  const stacks = rows.all.nestedStacks(stack);
  const { Labels = {}, Mounts = [] } = spec.TaskTemplate.ContainerSpec;
  requireOwnStackLabel(caller, "containers", Labels);
  for (const { Type, Source = "", VolumeOptions } of Mounts) {
    if (Type !== "volume") continue;
    requireOwnStackLabel(caller, "a volume", VolumeOptions?.Labels ?? {});
    if (Source === "" || isOwnVolume(stack, Source, stacks, spec.Name)) continue;
    throw permissionError(caller, `permission to use volume ${Source}: name it "${stack}_…"`);
  }
  requireOwnAliases(caller, spec, rows);
}

/** Throws if the labels name a stack that the caller may not use. Objects without a stack label are allowed. */
function requireOwnStackLabel(caller: Caller, subject: string, labels: Labels): void {
  if (labels[stackLabel] === undefined || belongsToOwnStack(caller, labels)) return;
  throw permissionError(caller, `permission to label ${subject} for stack ${labels[stackLabel]}`);
}

/**
 * Throws if the spec refers to objects that the caller cannot see. The errors are the same as for objects that do not
 * exist. References that `kept` also has are not checked.
 */
function requireVisibleReferences(spec: ServiceSpec, visible: View, kept?: ServiceSpec): void {
  const keptIds = new Set(kept && listReferencedIds(kept));
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  for (const { SecretID, SecretName } of Secrets) {
    if (keptIds.has(SecretID)) continue;
    if (visible.secret(asId<"secret">(SecretID)) === undefined) throw notFoundError("secret", SecretName);
  }
  for (const { ConfigID, ConfigName } of Configs) {
    if (keptIds.has(ConfigID)) continue;
    if (visible.config(asId<"config">(ConfigID)) === undefined) throw notFoundError("config", ConfigName);
  }
  for (const { Target } of [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])]) {
    if (keptIds.has(Target) || (visible.network(asId<"network">(Target)) ?? visible.networkByName(Target))) continue;
    throw new AuthorizationError("UNKNOWN", { reason: `network ${Target} not found` });
  }
}

export function listReferencedIds({ Networks = [], TaskTemplate }: ServiceSpec): readonly string[] {
  const { Secrets = [], Configs = [] } = TaskTemplate.ContainerSpec;
  return [
    ...Secrets.map(({ SecretID }) => SecretID),
    ...Configs.map(({ ConfigID }) => ConfigID),
    ...[...Networks, ...(TaskTemplate.Networks ?? [])].map(({ Target }) => Target),
  ];
}
