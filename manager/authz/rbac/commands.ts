import { omit } from "../../../base/collections.ts";
import { SkeinError } from "../../../base/error.ts";
import { asId, type ServiceId, type TaskId } from "../../../base/id.ts";
import { backupLabel, backupLabels } from "../../../model/backup/policy.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import type { View } from "../../../model/cluster/view.ts";
import { listNewReferences } from "../../../model/http/claims.ts";
import { getIngressSecretNames } from "../../../model/http/ingress.ts";
import { parseAffinity, stackLabel } from "../../../model/labels/affinity.ts";
import { parseFollowInterval } from "../../../model/labels/follow.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getNodeVolumeSources } from "../../../model/labels/volume-affinity.ts";
import { localDrivers } from "../../../model/network/local.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import { getRequestedService, getServingService, listActiveSpecs } from "../../../model/release/hold.ts";
import { releaseLabels } from "../../../model/release/release-command.ts";
import { getRollbackTarget } from "../../../model/service/revision.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ContainerSpec, ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { isTerminal } from "../../../model/task/task.ts";
import { movesVolumesOnDrain } from "../../../model/volume/move-labels.ts";
import { coversStack } from "./images.ts";
import { listNetworkPrivileges, listServicePrivileges, listTaskPrivileges } from "./privileges.ts";
import { findStackByPrefix, getOwner, hasStackPrefix, isNamedAfter, listStacks } from "./stack-owner.ts";
import { belongsToOwnStack, VisibleView } from "./visible-view.ts";

/**
 * Throws FORBIDDEN if the caller may not make this change. The error names the missing permission. `all` is the
 * unfiltered cluster state, including all stacks.
 */
export function authorizeCommand(caller: Caller, command: Command, all: View): void {
  if (caller.role === "admin") return;
  if (caller.role === "view") throw permissionError(caller, "the deploy role");
  const rows = { all, visible: new VisibleView(caller, all) };
  switch (command.kind) {
    case "createService":
    case "updateService":
    case "rollBackService":
      authorizeSpec(caller, command, rows);
      break;
    case "moveService":
      for (const spec of listActiveSpecs(requireService(rows, command.id))) requireMovableVolumes(caller, spec, rows);
      break;
    case "forwardPort":
      requireService(rows, command.id);
      requireTaskPrivileges(caller, command.taskId, all);
      break;
    case "cancelMove":
    case "removeService":
    case "stopService":
    case "restartService":
    case "promoteService":
    case "dismissRollback":
    case "rebalanceService":
      requireService(rows, command.id);
      break;
    case "saveLayer":
    case "discardLayers":
    case "stageImage":
    case "tagImage":
    case "removeImage":
      if (!coversStack(caller, command.stack))
        throw permissionError(caller, "permission to change images of other stacks");
      break;
    case "backUpService":
    case "verifyBackup":
    case "restoreService":
    case "recoverService":
      for (const spec of listActiveSpecs(requireService(rows, command.id))) requireOwnData(caller, spec, all);
      break;
    case "cancelBackupRun": {
      const run = [...rows.visible.backupRuns()].find(({ id }) => id === command.id);
      if (run === undefined) throw notFoundError("backup run", command.id);
      if (run.service === undefined) throw permissionError(caller, "the admin role");
      break;
    }
    case "createNetwork":
      requireOverlay(caller, command.spec);
      requireOwnStack(caller, "network", command.spec, all);
      break;
    case "removeNetwork": {
      const network = rows.visible.network(command.id);
      if (network !== undefined && network.kind !== "predefined") requireOverlay(caller, network.spec);
      if (!belongsToOwnStack(caller, network?.spec.Labels ?? {}))
        throw permissionError(
          caller,
          `permission to remove network ${network?.spec.Name ?? command.id}, which is not in the granted stacks`,
        );
      break;
    }
    case "createSecret":
    case "createConfig":
      requireOwnStack(caller, command.kind === "createSecret" ? "secret" : "config", command.spec, all);
      break;
    case "updateSecret":
    case "removeSecret":
      if (rows.visible.secret(command.id) === undefined) throw notFoundError("secret", command.id);
      if (command.kind === "updateSecret") requireOwnLabels(caller, "secret", command.spec);
      break;
    case "updateConfig":
    case "removeConfig":
      if (rows.visible.config(command.id) === undefined) throw notFoundError("config", command.id);
      if (command.kind === "updateConfig") requireOwnLabels(caller, "config", command.spec);
      break;
    default:
      throw permissionError(caller, "the admin role");
  }
}

interface ClusterViews {
  readonly all: View;
  readonly visible: View;
}

type SpecCommand = Command & { kind: "createService" | "updateService" | "rollBackService" };

/** Throws unless the caller may apply this spec to a service. */
function authorizeSpec(caller: Caller, command: SpecCommand, rows: ClusterViews): void {
  const before = command.kind === "createService" ? undefined : requireService(rows, command.id);
  const spec = getResultingSpec(command, before);
  // The revision does not exist, so the leader will reject the command anyway.
  if (spec === undefined) return;
  if (before === undefined) requireOwnStack(caller, "service", spec, rows.all);
  else requireOwnLabels(caller, "service", spec); // An update cannot rename a service, so only its labels need checking.
  if (movesVolumesOnDrain(spec) && (before === undefined || !movesVolumesOnDrain(before.spec)))
    requireMovableVolumes(caller, spec, rows);
  authorizeSpecContents(caller, spec, {
    ...rows,
    ...(before !== undefined && { before: getRequestedService(before).spec }),
  });
  if (backupLabels.some((label) => spec.Labels[label] !== before?.spec.Labels[label]))
    requireOwnData(caller, spec, rows.all);
  if (before !== undefined && setsLabel(getRequestedService(before).spec, spec, backupCommandLabels))
    requireAccessToTasks(caller, before, spec, rows);
}

const backupCommandLabels = [backupLabel.command, backupLabel.restoreCommand, backupLabel.verifyCommand];
/**
 * The labels that contain commands. These commands run with the privileges, mounts and secrets of the service's
 * containers.
 */
const commandLabels = [...backupCommandLabels, releaseLabels.command, releaseLabels.entrypoint];

/** Whether the update adds or changes one of the labels. */
function setsLabel(before: ServiceSpec, { Labels }: ServiceSpec, labels: readonly string[]): boolean {
  return labels.some((label) => Labels[label] !== undefined && Labels[label] !== before.Labels[label]);
}

/**
 * Throws unless the caller may run commands in all of the service's current tasks. Tasks with an earlier spec are
 * checked too, because backup commands run in those tasks until they are replaced.
 */
function requireAccessToTasks(caller: Caller, service: Service, spec: ServiceSpec, rows: ClusterViews): void {
  const tasks = [...rows.all.tasksOfService(service.id)].filter((task) => !isTerminal(task));
  const templates = new Set([getServingService(service).spec.TaskTemplate, ...tasks.map((task) => task.spec)]);
  for (const TaskTemplate of templates) {
    const runningSpec = { ...spec, TaskTemplate };
    const before = { ...runningSpec, Labels: omit(spec.Labels, backupCommandLabels) };
    authorizeSpecContents(caller, runningSpec, { ...rows, before });
  }
}

/**
 * Throws if the service mounts another stack's volume. An admin may have set up such a mount, but the caller must not
 * back up or overwrite that volume.
 */
function requireOwnData(caller: Caller, { Labels, TaskTemplate }: ServiceSpec, all: View): void {
  if (caller.stacks === undefined || caller.privileged === true) return;
  const stacks = listStacks(all);
  const otherStackVolume = getNodeVolumeSources(TaskTemplate).find(
    (source) => !isOwnVolume(Labels[stackLabel] ?? "", source, stacks),
  );
  if (otherStackVolume !== undefined)
    throw permissionError(
      caller,
      `permission to back up or restore volume ${otherStackVolume}, which is not in the service's stack`,
    );
}

/**
 * Throws if the service mounts another stack's volume. An admin may have set up such a mount, and only an admin may
 * move that volume.
 */
function requireMovableVolumes(caller: Caller, spec: ServiceSpec, { all, visible }: ClusterViews): void {
  if (caller.stacks === undefined) return;
  const stacks = listStacks(all);
  for (const source of getNodeVolumeSources(spec.TaskTemplate)) {
    const copies = [...all.volumesNamed(source)];
    const isInGrantedStack =
      copies.length > 0
        ? copies.every(({ id }) => visible.volume(id) !== undefined)
        : isOwnVolume(spec.Labels[stackLabel] ?? "", source, stacks);
    if (!isInGrantedStack)
      throw permissionError(caller, `permission to move volume ${source}, which is not in the granted stacks`);
  }
}

function getResultingSpec(command: SpecCommand, before: Service | undefined): ServiceSpec | undefined {
  if (command.kind === "rollBackService") {
    return before?.revisions?.find(({ number }) => number === command.revision)?.spec;
  }
  const isRollback = command.kind === "updateService" && command.rollback;
  return isRollback ? before && getRollbackTarget(before)?.spec : command.spec;
}

function requireService({ visible }: ClusterViews, id: ServiceId): Service {
  const service = visible.service(id);
  if (service === undefined) throw notFoundError("service", id);
  return service;
}

interface NamedObject {
  readonly Name: string;
  readonly Labels: Labels;
}

/**
 * Throws unless the new object belongs to one of the caller's stacks and has that stack's name as a prefix. Without the
 * prefix rule, a name conflict could reveal an object of another stack to the caller.
 */
function requireOwnStack(caller: Caller, kind: string, object: NamedObject, all: View): void {
  if (caller.stacks === undefined) return;
  const labelledStack = getStack(kind, object.Labels);
  const stack = labelledStack || (findStackByPrefix(caller, object.Name) ?? caller.stacks[0] ?? "");
  if (!caller.stacks.includes(stack) || isNamedAfter(stack, object.Name, listStacks(all))) {
    requireOwnLabels(caller, kind, object);
    return;
  }
  const fix = hasStackPrefix(object.Name, stack)
    ? "this name is reserved, so choose another name"
    : `name it ${stack}_${object.Name}${kind === "service" ? "" : `, and set "name: ${stack}_${object.Name}" in the compose file`}`;
  throw permissionError(
    caller,
    `permission to create ${kind} ${object.Name} (names must begin with "${stack}_"): ${fix}`,
  );
}

function requireOwnLabels(caller: Caller, kind: string, { Name, Labels }: NamedObject): void {
  const { stacks } = caller;
  if (stacks === undefined || stacks.includes(getStack(kind, Labels))) return;
  const own = `${stacks.length === 1 ? "stack" : "stacks"} ${stacks.join(", ")}`;
  const label = `${stackLabel}=${findStackByPrefix(caller, Name) ?? stacks[0]}`;
  throw permissionError(
    caller,
    `permission to put ${kind} ${Name} outside ${own}: deploy it with the stack, or create it with --label ${label}`,
  );
}

function getStack(kind: string, labels: Labels): string {
  return kind === "secret" || kind === "config" ? getOwner(labels) : (labels[stackLabel] ?? "");
}

interface SpecContext extends ClusterViews {
  /** The service's current spec. */
  readonly before?: ServiceSpec;
}

/** Throws if the spec refers to an object that the caller cannot see, or requests a privilege that the caller lacks. */
function authorizeSpecContents(caller: Caller, spec: ServiceSpec, rows: SpecContext): void {
  const { all, visible, before } = rows;
  const hasSameAffinity = before !== undefined && isSame(parseAffinity(before.Labels), parseAffinity(spec.Labels));
  if (caller.stacks !== undefined && !hasSameAffinity) requireOwnAffinityTargets(caller, spec, rows);
  // A deployer may scale and relabel a service that an admin set up, as long as the service's containers stay the same.
  // Enabling automatic image updates is treated as a change to the containers, because those updates will replace the
  // image.
  const isUnchanged =
    before !== undefined &&
    !setsLabel(before, spec, commandLabels) &&
    isSame(getContainerInputs(before, all), getContainerInputs(spec, all)) &&
    (parseFollowInterval(spec.Labels) === undefined || parseFollowInterval(before.Labels) !== undefined);
  if (!isUnchanged) requireVisibleReferences(spec, visible);
  const mountedSecretNames = isUnchanged
    ? []
    : (spec.TaskTemplate.ContainerSpec.Secrets ?? []).map(({ SecretName }) => SecretName);
  rejectIngressSecrets(caller, [...mountedSecretNames, ...authorizeRouteReferences(spec, rows)], all);
  const privileges = caller.privileged === true ? [] : listAllPrivileges(caller, spec, all);
  const previous = isUnchanged ? listAllPrivileges(caller, before, all) : [];
  const privilege = privileges.find((name) => !previous.includes(name));
  if (privilege !== undefined)
    throw permissionError(caller, `permission to use ${privilege} (\`skein access grant --privileged\`)`);
  const isLimited = caller.stacks !== undefined && caller.privileged !== true;
  if (isLimited && !isUnchanged) rejectOtherStackResources(caller, spec, rows);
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
function getContainerInputs({ Labels, TaskTemplate, Networks }: ServiceSpec, all: View): object {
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

/** Throws if an alias or the hostname would take over the DNS name of another stack's service. */
function requireOwnAliases(caller: Caller, spec: ServiceSpec, { all, visible, before }: SpecContext): void {
  const getAttachments = (candidate: ServiceSpec | undefined) => [
    ...(candidate?.Networks ?? []),
    ...(candidate?.TaskTemplate.Networks ?? []),
  ];
  const stack = spec.Labels[stackLabel] ?? "";
  const [hostname, previousHostname] = [getSampleHostname(spec), before && getSampleHostname(before)];
  // Some names are always allowed. One is the service's short name from the compose file, which `stack deploy` adds as
  // an alias. The current aliases and hostname of an existing service are allowed too.
  const allowedAliases = new Set([
    spec.Name.slice(stack.length + 1),
    ...getAttachments(before).flatMap(({ Aliases = [] }) => Aliases),
    previousHostname,
  ]);
  for (const { Target, Aliases = [] } of getAttachments(spec)) {
    const network = visible.network(asId(Target)) ?? visible.networkByName(Target);
    const isShared = network?.spec.Labels[stackLabel] === undefined;
    const isDenied = (alias: string): boolean => {
      if (isShared && !allowedAliases.has(alias) && mayBelongToOtherStack(caller, alias)) return true;
      const other = visible.serviceByName(alias) === undefined ? all.serviceByName(alias) : undefined;
      return other !== undefined && (isShared || isUsedByOtherStack(network?.id, { all, visible }));
    };
    if (isDenied(hostname) || (isShared && hostname.includes("{{") && hostname !== previousHostname)) {
      const fix = `use a hostname that begins with "${stack}_", and use only templates such as {{.Task.Slot}}`;
      const name = spec.TaskTemplate.ContainerSpec.Hostname;
      throw permissionError(caller, `permission to use the DNS name ${name} on a network: ${fix}`);
    }
    const deniedAlias = Aliases.find(isDenied);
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
      listActiveSpecs(service)
        .flatMap((spec) => [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])])
        .some(({ Target }) => Target === networkId),
  );
}

/** Throws if the containers use another stack's volume, label or DNS name. */
function rejectOtherStackResources(caller: Caller, spec: ServiceSpec, rows: SpecContext): void {
  const stack = spec.Labels[stackLabel] ?? "";
  const stacks = listStacks(rows.all);
  const { Labels = {}, Mounts = [] } = spec.TaskTemplate.ContainerSpec;
  requireOwnStackLabel(caller, "containers", Labels);
  for (const { Type, Source = "", VolumeOptions } of Mounts) {
    if (Type !== "volume") continue;
    requireOwnStackLabel(caller, "a volume", VolumeOptions?.Labels ?? {});
    if (Source === "" || isOwnVolume(stack, Source, stacks)) continue;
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
 * Whether the volume name belongs to the stack. A template can expand to anything, so only the text before the first
 * template is used to identify the stack.
 */
function isOwnVolume(stack: string, source: string, stacks: ReadonlySet<string>): boolean {
  const [before = "", ...templates] = source.split("{{");
  // Ignore trailing whitespace, because a template that starts with "{{- " removes the whitespace before it.
  const literalPrefix = before.trimEnd();
  if (!isNamedAfter(stack, literalPrefix, stacks)) return false;
  return (
    templates.length === 0 || (literalPrefix !== stack && ![...stacks].some((other) => other.startsWith(literalPrefix)))
  );
}

/**
 * Throws if the spec refers to objects that the caller cannot see. The errors are the same as for objects that do not
 * exist.
 */
function requireVisibleReferences(spec: ServiceSpec, visible: View): void {
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  for (const { SecretID, SecretName } of Secrets) {
    if (visible.secret(asId<"secret">(SecretID)) === undefined) throw notFoundError("secret", SecretName);
  }
  for (const { ConfigID, ConfigName } of Configs) {
    if (visible.config(asId<"config">(ConfigID)) === undefined) throw notFoundError("config", ConfigName);
  }
  for (const { Target } of [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])]) {
    if (visible.network(asId<"network">(Target)) ?? visible.networkByName(Target)) continue;
    throw new SkeinError("UNKNOWN", { reason: `network ${Target} not found` });
  }
}

/**
 * Only admins may manage networks with a Docker Engine driver such as macvlan, because such networks change the
 * interfaces and routes of the hosts.
 */
function requireOverlay(caller: Caller, { Ingress, Driver }: NetworkSpec): void {
  if (Ingress) throw permissionError(caller, "the admin role, which is required for the ingress network");
  if (localDrivers.includes(Driver))
    throw permissionError(caller, `the admin role, which is required for ${Driver} networks`);
}

function listAllPrivileges(caller: Caller, spec: ServiceSpec, all: View): readonly string[] {
  const networks = [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])].map(
    ({ Target }) => all.network(asId(Target)) ?? all.networkByName(Target),
  );
  return [...listServicePrivileges(caller, withNetworkNames(spec, all)), ...listNetworkPrivileges(networks)];
}

/** Replaces network IDs in the spec with names. */
function withNetworkNames(spec: ServiceSpec, all: View): ServiceSpec {
  const replaceIdsWithNames = (networks: ServiceSpec["Networks"] = []): NonNullable<ServiceSpec["Networks"]> =>
    networks.map((network) => ({ ...network, Target: all.network(asId(network.Target))?.spec.Name ?? network.Target }));
  const { TaskTemplate, Networks } = spec;
  return {
    ...spec,
    Networks: replaceIdsWithNames(Networks),
    TaskTemplate: { ...TaskTemplate, Networks: replaceIdsWithNames(TaskTemplate.Networks) },
  };
}

function notFoundError(kind: string, name: string): SkeinError {
  return new SkeinError("NOT_FOUND", { kind, name });
}

function permissionError({ name, role }: Caller, subject: string): SkeinError {
  return new SkeinError("FORBIDDEN", { reason: `${name} (role ${role}) lacks ${subject}` });
}

/**
 * Throws unless the caller may forward a port to this task. A forwarded connection originates inside the container, so
 * it requires the same privileges as `docker exec`.
 */
function requireTaskPrivileges(caller: Caller, id: TaskId, all: View): void {
  const task = all.task(id);
  if (task === undefined) throw notFoundError("task", id);
  if (caller.privileged === true) return;
  const rows = task.attachments.flatMap(({ networkId }) => all.network(networkId) ?? []);
  const networks = rows.map(({ spec }) => spec.Name);
  const [privilege] = [...listTaskPrivileges(caller, { spec: task.spec, networks }), ...listNetworkPrivileges(rows)];
  if (privilege !== undefined)
    throw permissionError(
      caller,
      `permission to use ${privilege}, which this task has (\`skein access grant --privileged\`)`,
    );
}
