import { SkeinError } from "../../base/error.ts";
import { asId, type ServiceId } from "../../base/id.ts";
import type { Caller } from "../../model/cluster/access.ts";
import type { Command } from "../../model/cluster/command.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import type { View } from "../../model/cluster/view.ts";
import { parseAffinity, stackLabel } from "../../model/labels/affinity.ts";
import { localDrivers } from "../../model/network/local.ts";
import type { NetworkSpec } from "../../model/network/network.ts";
import { getRollbackTarget } from "../../model/service/revision.ts";
import type { Service } from "../../model/service/service.ts";
import type { ContainerSpec, ServiceSpec } from "../../model/service/spec.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { privilegesOf, privilegesOfNetworks } from "./privileges.ts";
import { isNamedAfter, stacksOf } from "./stack-name.ts";
import { hasStackPrefix, ownerOf, stackByName } from "./stack-owner.ts";
import { isOfOwnStack, VisibleView } from "./visible-view.ts";

/**
 * Throws FORBIDDEN with the missing permission if the caller may not make this change. `all` has the rows of all
 * stacks.
 */
export function requireRightTo(caller: Caller, command: Command, all: View): void {
  if (caller.role === "admin") return;
  if (caller.role === "view") throw lacks(caller, "the deploy role");
  const rows = { all, visible: new VisibleView(caller, all) };
  switch (command.kind) {
    case "createService":
    case "updateService":
    case "rollBackService":
      requireSpec(caller, command, rows);
      break;
    case "removeService":
    case "stopService":
    case "restartService":
    case "rebalanceService":
      requireService(rows, command.id);
      break;
    case "createNetwork":
      requireOverlay(caller, command.spec);
      requireOwn(caller, "network", command.spec, all);
      break;
    case "removeNetwork": {
      const network = rows.visible.network(command.id);
      if (network !== undefined && network.kind !== "predefined") requireOverlay(caller, network.spec);
      if (!isOfOwnStack(caller, network?.spec.Labels ?? {}))
        throw lacks(
          caller,
          `permission to remove network ${network?.spec.Name ?? command.id}, which is not in the granted stacks`,
        );
      break;
    }
    case "createSecret":
    case "createConfig":
      requireOwn(caller, command.kind === "createSecret" ? "secret" : "config", command.spec, all);
      break;
    case "updateSecret":
    case "removeSecret":
      if (rows.visible.secret(command.id) === undefined) throw missing("secret", command.id);
      if (command.kind === "updateSecret") requireOwnLabels(caller, "secret", command.spec);
      break;
    case "updateConfig":
    case "removeConfig":
      if (rows.visible.config(command.id) === undefined) throw missing("config", command.id);
      if (command.kind === "updateConfig") requireOwnLabels(caller, "config", command.spec);
      break;
    default:
      throw lacks(caller, "the admin role");
  }
}

interface AllAndVisible {
  readonly all: View;
  readonly visible: View;
}

type SpecCommand = Command & { kind: "createService" | "updateService" | "rollBackService" };

/** Throws unless the caller may apply this spec to a service. */
function requireSpec(caller: Caller, command: SpecCommand, rows: AllAndVisible): void {
  const before = command.kind === "createService" ? undefined : requireService(rows, command.id);
  const spec = specOf(command, before);
  // The revision does not exist, so the leader will reject the command anyway.
  if (spec === undefined) return;
  if (before === undefined) requireOwn(caller, "service", spec, rows.all);
  else requireOwnLabels(caller, "service", spec); // An update cannot rename a service, so only its labels need checking.
  requireUsable(caller, spec, { ...rows, ...(before !== undefined && { before: before.spec }) });
}

function specOf(command: SpecCommand, before: Service | undefined): ServiceSpec | undefined {
  if (command.kind === "rollBackService") {
    return before?.revisions?.find(({ number }) => number === command.revision)?.spec;
  }
  const isRollback = command.kind === "updateService" && command.rollback;
  return isRollback ? before && getRollbackTarget(before)?.spec : command.spec;
}

function requireService({ visible }: AllAndVisible, id: ServiceId): Service {
  const service = visible.service(id);
  if (service === undefined) throw missing("service", id);
  return service;
}

interface Named {
  readonly Name: string;
  readonly Labels: Labels;
}

/**
 * A new object must be named after one of the caller's stacks, and belong to that stack. Otherwise a name conflict would reveal the objects
 * of other stacks.
 */
function requireOwn(caller: Caller, kind: string, object: Named, all: View): void {
  if (caller.stacks === undefined) return;
  const given = stackOf(kind, object.Labels);
  const stack = given || (stackByName(caller, object.Name) ?? caller.stacks[0] ?? "");
  if (!caller.stacks.includes(stack) || isNamedAfter(stack, object.Name, stacksOf(all))) {
    requireOwnLabels(caller, kind, object);
    return;
  }
  const fix = hasStackPrefix(object.Name, stack)
    ? "this name is reserved, so choose another name"
    : `name it ${stack}_${object.Name}${kind === "service" ? "" : `, and set "name: ${stack}_${object.Name}" in the compose file`}`;
  throw lacks(caller, `permission to create ${kind} ${object.Name} (names must begin with "${stack}_"): ${fix}`);
}

function requireOwnLabels(caller: Caller, kind: string, { Name, Labels }: Named): void {
  const { stacks } = caller;
  if (stacks === undefined || stacks.includes(stackOf(kind, Labels))) return;
  const own = `${stacks.length === 1 ? "stack" : "stacks"} ${stacks.join(", ")}`;
  const label = `${stackLabel}=${stackByName(caller, Name) ?? stacks[0]}`;
  throw lacks(
    caller,
    `permission to put ${kind} ${Name} outside ${own}: deploy it with the stack, or create it with --label ${label}`,
  );
}

function stackOf(kind: string, labels: Labels): string {
  return kind === "secret" || kind === "config" ? ownerOf(labels) : (labels[stackLabel] ?? "");
}

interface Rowed extends AllAndVisible {
  /** The service's current spec. */
  readonly before?: ServiceSpec;
}

/**
 * Throws unless the spec refers only to objects visible to the caller and requests no privileges that the caller lacks.
 */
function requireUsable(caller: Caller, spec: ServiceSpec, rows: Rowed): void {
  const { all, visible, before } = rows;
  const isPlaced = before !== undefined && isSame(parseAffinity(before.Labels), parseAffinity(spec.Labels));
  if (caller.stacks !== undefined && !isPlaced) requireOwnNeighbours(caller, spec, rows);
  // A deployer may scale and relabel a service that an admin set up, as long as its containers stay the same.
  const kept = before !== undefined && isSame(workOf(before, all), workOf(spec, all));
  if (!kept) requireVisible(spec, visible);
  const privileges = caller.privileged === true ? [] : allPrivilegesOf(caller, spec, all);
  const former = kept ? allPrivilegesOf(caller, before, all) : [];
  const privilege = privileges.find((one) => !former.includes(one));
  if (privilege !== undefined)
    throw lacks(caller, `permission to use ${privilege} (\`skein access grant --privileged\`)`);
  const isLimited = caller.stacks !== undefined && caller.privileged !== true;
  if (isLimited && !kept) requireOwnContainers(caller, spec, rows);
}

/** Returns everything that determines the service's containers, including its labels if templates may read them. */
function workOf({ Labels, TaskTemplate, Networks }: ServiceSpec, all: View): object {
  const isRead = mayReadLabels(TaskTemplate.ContainerSpec, all);
  return { TaskTemplate: { ...TaskTemplate, ForceUpdate: 0 }, Networks, ...(isRead && { Labels }) };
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
 * Rejects affinity to other stacks' services, because the caller must not discover or influence where their tasks run.
 */
function requireOwnNeighbours(caller: Caller, spec: ServiceSpec, { all, visible }: AllAndVisible): void {
  const { needs = [], prefers = [] } = parseAffinity(spec.Labels) ?? {};
  for (const { names } of [...needs, ...prefers]) {
    const written = names.at(-1) ?? "";
    const meant = names.find((name) => all.serviceByName(name) !== undefined);
    if (meant === undefined ? !mayBeOfOtherStack(caller, written) : visible.serviceByName(meant) !== undefined)
      continue;
    const fix = `specify a service of this stack, such as ${spec.Labels[stackLabel]}_NAME`;
    throw lacks(caller, `permission to place tasks relative to service ${written}: ${fix}`);
  }
}

/** Whether the name has the form STACK_SERVICE for another stack. It is denied whether or not it exists, so the error reveals nothing. */
function mayBeOfOtherStack(caller: Caller, name: string): boolean {
  return name.includes("_") && stackByName(caller, name) === undefined;
}

/** An alias or a hostname must not take over the DNS name of another stack's service. */
function requireOwnAliases(caller: Caller, spec: ServiceSpec, { all, visible, before }: Rowed): void {
  const attachmentsOf = (one: ServiceSpec | undefined) => [
    ...(one?.Networks ?? []),
    ...(one?.TaskTemplate.Networks ?? []),
  ];
  const stack = spec.Labels[stackLabel] ?? "";
  const [hostname, previousHostname] = [sampleHostnameOf(spec), before && sampleHostnameOf(before)];
  // `stack deploy` adds the name in the compose file as an alias, and existing services keep their aliases and hostname.
  const expected = new Set([
    spec.Name.slice(stack.length + 1),
    ...attachmentsOf(before).flatMap(({ Aliases = [] }) => Aliases),
    previousHostname,
  ]);
  for (const { Target, Aliases = [] } of attachmentsOf(spec)) {
    const network = visible.network(asId(Target)) ?? visible.networkByName(Target);
    const isShared = network?.spec.Labels[stackLabel] === undefined;
    const isDenied = (alias: string): boolean => {
      if (isShared && !expected.has(alias) && mayBeOfOtherStack(caller, alias)) return true;
      const other = visible.serviceByName(alias) === undefined ? all.serviceByName(alias) : undefined;
      return other !== undefined && (isShared || hasOtherStacks(network?.id, { all, visible }));
    };
    if (isDenied(hostname) || (isShared && hostname.includes("{{") && hostname !== previousHostname)) {
      const fix = `use a hostname that begins with "${stack}_", and only templates such as {{.Task.Slot}}`;
      const name = spec.TaskTemplate.ContainerSpec.Hostname;
      throw lacks(caller, `permission to use the DNS name ${name} on a network: ${fix}`);
    }
    const denied = Aliases.find(isDenied);
    if (denied === undefined) continue;
    throw lacks(
      caller,
      `permission to use the DNS name ${denied} on a network: use an alias that begins with "${stack}_"`,
    );
  }
}

/**
 * Returns the hostname with common templates replaced by sample values. Other templates are kept, and could expand to
 * any name.
 */
function sampleHostnameOf({ Name, TaskTemplate }: ServiceSpec): string {
  return (TaskTemplate.ContainerSpec.Hostname ?? "")
    .replace(/\{\{ *\.(?:Service|Task)\.Name *\}\}/g, () => Name)
    .replace(/\{\{ *\.(?:Task\.Slot|Node\.Hostname|Node\.Platform\.\w+|\w+\.ID) *\}\}/g, "0");
}

/** Whether an admin has attached a service of another stack to the network. */
function hasOtherStacks(networkId: string | undefined, { all, visible }: AllAndVisible): boolean {
  return [...all.services()].some(
    ({ id, spec }) =>
      visible.service(id) === undefined &&
      [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])].some(({ Target }) => Target === networkId),
  );
}

/** Throws if the containers use another stack's volume, label or DNS name. */
function requireOwnContainers(caller: Caller, spec: ServiceSpec, rows: Rowed): void {
  const stack = spec.Labels[stackLabel] ?? "";
  const stacks = stacksOf(rows.all);
  const { Labels = {}, Mounts = [] } = spec.TaskTemplate.ContainerSpec;
  requireOwnStackLabel(caller, "containers", Labels);
  for (const { Type, Source = "", VolumeOptions } of Mounts) {
    if (Type !== "volume") continue;
    requireOwnStackLabel(caller, "a volume", VolumeOptions?.Labels ?? {});
    if (Source === "" || isOwnVolume(stack, Source, stacks)) continue;
    throw lacks(caller, `permission to use volume ${Source}: name it "${stack}_…"`);
  }
  requireOwnAliases(caller, spec, rows);
}

/** Objects without a stack label are allowed. */
function requireOwnStackLabel(caller: Caller, what: string, labels: Labels): void {
  if (labels[stackLabel] === undefined || isOfOwnStack(caller, labels)) return;
  throw lacks(caller, `permission to label ${what} for stack ${labels[stackLabel]}`);
}

/** A template can expand to anything, so the literal prefix alone must identify the stack. */
function isOwnVolume(stack: string, source: string, stacks: ReadonlySet<string>): boolean {
  const [before = "", ...templates] = source.split("{{");
  const fixed = before.trimEnd(); // "{{- " trims the whitespace before it.
  if (!isNamedAfter(stack, fixed, stacks)) return false;
  return templates.length === 0 || (fixed !== stack && ![...stacks].some((other) => other.startsWith(fixed)));
}

/** Reports hidden objects with the same errors as nonexistent objects. */
function requireVisible(spec: ServiceSpec, visible: View): void {
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  for (const { SecretID, SecretName } of Secrets) {
    if (visible.secret(asId<"secret">(SecretID)) === undefined) throw missing("secret", SecretName);
  }
  for (const { ConfigID, ConfigName } of Configs) {
    if (visible.config(asId<"config">(ConfigID)) === undefined) throw missing("config", ConfigName);
  }
  for (const { Target } of [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])]) {
    if (visible.network(asId<"network">(Target)) ?? visible.networkByName(Target)) continue;
    throw new SkeinError("UNKNOWN", { reason: `network ${Target} not found` });
  }
}

/** Only admins may manage engine-driver networks, because those change the hosts' interfaces and routes. */
function requireOverlay(caller: Caller, { Ingress, Driver }: NetworkSpec): void {
  if (Ingress) throw lacks(caller, "the admin role, which is required for the ingress network");
  if (localDrivers.includes(Driver)) throw lacks(caller, `the admin role, which is required for ${Driver} networks`);
}

function allPrivilegesOf(caller: Caller, spec: ServiceSpec, all: View): readonly string[] {
  const networks = [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])].map(
    ({ Target }) => all.network(asId(Target)) ?? all.networkByName(Target),
  );
  return [...privilegesOf(caller, withNetworkNames(spec, all)), ...privilegesOfNetworks(networks)];
}

/** Replaces network IDs in the spec with names. */
function withNetworkNames(spec: ServiceSpec, all: View): ServiceSpec {
  const named = (networks: ServiceSpec["Networks"] = []): NonNullable<ServiceSpec["Networks"]> =>
    networks.map((one) => ({ ...one, Target: all.network(asId(one.Target))?.spec.Name ?? one.Target }));
  const { TaskTemplate, Networks } = spec;
  return {
    ...spec,
    Networks: named(Networks),
    TaskTemplate: { ...TaskTemplate, Networks: named(TaskTemplate.Networks) },
  };
}

function missing(kind: string, name: string): SkeinError {
  return new SkeinError("NOT_FOUND", { kind, name });
}

function lacks({ name, role }: Caller, what: string): SkeinError {
  return new SkeinError("FORBIDDEN", { reason: `${name} (role ${role}) lacks ${what}` });
}
