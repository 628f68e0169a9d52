import { SkeinError } from "../../base/error.ts";
import { asId, type ServiceId } from "../../base/id.ts";
import type { Caller } from "../../model/access.ts";
import { affinityOf, stackLabel } from "../../model/affinity.ts";
import type { Command } from "../../model/command.ts";
import { localDrivers } from "../../model/local-network.ts";
import type { Labels } from "../../model/meta.ts";
import type { NetworkSpec } from "../../model/network.ts";
import { formerOf } from "../../model/revision.ts";
import { isSame } from "../../model/same.ts";
import type { Service } from "../../model/service.ts";
import type { ContainerSpec, ServiceSpec } from "../../model/service-spec.ts";
import type { View } from "../../model/view.ts";
import { privilegesOf, privilegesOfNetworks } from "./privileges.ts";
import { isNamedAfter, stacksOf } from "./stack-name.ts";
import { isOfOwnStack, VisibleView } from "./visible-view.ts";

/** Throws FORBIDDEN, naming the right that the caller lacks for this change. `all` has the rows of all stacks. */
export function requireRightTo(caller: Caller, command: Command, all: View): void {
  if (caller.role === "admin") return;
  if (caller.role === "view") throw lacks(caller, "the role deploy");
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
      requireOwnLabels(caller, "network", network?.spec ?? { Name: command.id, Labels: {} });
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
      throw lacks(caller, "the role admin");
  }
}

interface AllAndVisible {
  readonly all: View;
  readonly visible: View;
}

type SpecCommand = Command & { kind: "createService" | "updateService" | "rollBackService" };

/** The caller may give a service this spec. */
function requireSpec(caller: Caller, command: SpecCommand, rows: AllAndVisible): void {
  const before = command.kind === "createService" ? undefined : requireService(rows, command.id);
  const spec = specOf(command, before);
  // Without such a revision there is nothing to allow: the leader refuses the command.
  if (spec === undefined) return;
  if (before === undefined) requireOwn(caller, "service", spec, rows.all);
  else requireOwnLabels(caller, "service", spec); // A service keeps its name.
  requireUsable(caller, spec, { ...rows, ...(before !== undefined && { before: before.spec }) });
}

function specOf(command: SpecCommand, before: Service | undefined): ServiceSpec | undefined {
  if (command.kind === "rollBackService") {
    return before?.revisions?.find(({ number }) => number === command.revision)?.spec;
  }
  const isRollback = command.kind === "updateService" && command.rollback;
  return isRollback ? before && formerOf(before)?.spec : command.spec;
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
 * A new object has to be labelled for one of the caller's stacks, and named after it: an error about a taken name would
 * tell what others have.
 */
function requireOwn(caller: Caller, kind: string, object: Named, all: View): void {
  requireOwnLabels(caller, kind, object);
  if (caller.stacks === undefined) return;
  const stack = object.Labels[stackLabel] ?? "";
  if (isNamedAfter(stack, object.Name, stacksOf(all))) return;
  throw lacks(caller, `a name for ${kind} ${object.Name} that begins with "${stack}_"`);
}

function requireOwnLabels(caller: Caller, kind: string, { Name, Labels }: Named): void {
  if (isOfOwnStack(caller, Labels)) return;
  const stacks = caller.stacks ?? [];
  throw lacks(caller, `${kind} ${Name} in ${stacks.length === 1 ? "stack" : "one of the stacks"} ${stacks.join(", ")}`);
}

interface Rowed extends AllAndVisible {
  /** The spec that the service has so far. */
  readonly before?: ServiceSpec;
}

/** The service refers only to what the caller sees, and asks for nothing that gives root on a node. */
function requireUsable(caller: Caller, spec: ServiceSpec, rows: Rowed): void {
  const { all, visible, before } = rows;
  const isPlaced = before !== undefined && isSame(affinityOf(before.Labels), affinityOf(spec.Labels));
  if (caller.stacks !== undefined && !isPlaced) requireOwnNeighbours(caller, spec, rows);
  // What an admin has set up may be scaled and relabelled, as long as the same containers run.
  const kept = before !== undefined && isSame(workOf(before, all), workOf(spec, all));
  if (!kept) requireVisible(spec, visible);
  const privileges = caller.privileged === true ? [] : allPrivilegesOf(caller, spec, all);
  const former = kept ? allPrivilegesOf(caller, before, all) : [];
  const privilege = privileges.find((one) => !former.includes(one));
  if (privilege !== undefined)
    throw lacks(caller, `the right to use ${privilege} (\`skein access grant --privileged\`)`);
  const isLimited = caller.stacks !== undefined && caller.privileged !== true;
  if (isLimited && !kept) requireOwnContainers(caller, spec, rows);
}

/** All that the service's containers are made from. Templates in it may use the service's labels. */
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

/** Where the tasks of other stacks run is not the caller's to find out, or to decide. */
function requireOwnNeighbours(caller: Caller, spec: ServiceSpec, { all, visible }: AllAndVisible): void {
  const { needs = [], prefers = [] } = affinityOf(spec.Labels) ?? {};
  for (const { names } of [...needs, ...prefers]) {
    const meant = names.find((name) => all.serviceByName(name) !== undefined);
    if (meant === undefined || visible.serviceByName(meant) !== undefined) continue;
    throw lacks(caller, `the right to place tasks by service ${meant}`);
  }
}

/** No volume, label or name of the containers is another stack's. */
function requireOwnContainers(caller: Caller, spec: ServiceSpec, { all, visible }: AllAndVisible): void {
  const stack = spec.Labels[stackLabel] ?? "";
  const stacks = stacksOf(all);
  const { Labels = {}, Mounts = [] } = spec.TaskTemplate.ContainerSpec;
  requireOwnStackLabel(caller, "containers", Labels);
  for (const { Type, Source = "", VolumeOptions } of Mounts) {
    if (Type !== "volume") continue;
    requireOwnStackLabel(caller, "a volume", VolumeOptions?.Labels ?? {});
    if (Source === "" || isOwnVolume(stack, Source, stacks)) continue;
    throw lacks(caller, `the right to use volume ${Source}: name it "${stack}_…"`);
  }
  for (const { Aliases = [] } of [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])]) {
    const taken = Aliases.find((name) => all.serviceByName(name) !== undefined && !visible.serviceByName(name));
    if (taken !== undefined) throw lacks(caller, `the right to answer for the name ${taken} on a network`);
  }
}

/** Objects without the label belong to no stack by it. */
function requireOwnStackLabel(caller: Caller, what: string, labels: Labels): void {
  if (labels[stackLabel] === undefined || isOfOwnStack(caller, labels)) return;
  throw lacks(caller, `the right to label ${what} for stack ${labels[stackLabel]}`);
}

/** A template in the name may become anything, so what comes before it must tell. */
function isOwnVolume(stack: string, source: string, stacks: ReadonlySet<string>): boolean {
  const [before = "", ...templates] = source.split("{{");
  const fixed = before.trimEnd(); // "{{- " removes the white space before it.
  if (!isNamedAfter(stack, fixed, stacks)) return false;
  return templates.length === 0 || (fixed !== stack && ![...stacks].some((other) => other.startsWith(fixed)));
}

/** Throws the errors that a service gets for what does not exist. */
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

/** Networks of the engines' drivers change the interfaces and routes of the machines. */
function requireOverlay(caller: Caller, { Ingress, Driver }: NetworkSpec): void {
  if (Ingress) throw lacks(caller, "the role admin, for the ingress network");
  if (localDrivers.includes(Driver)) throw lacks(caller, `the role admin, for a network of the driver ${Driver}`);
}

function allPrivilegesOf(caller: Caller, spec: ServiceSpec, all: View): readonly string[] {
  const networks = [...(spec.Networks ?? []), ...(spec.TaskTemplate.Networks ?? [])].map(
    ({ Target }) => all.network(asId(Target)) ?? all.networkByName(Target),
  );
  return [...privilegesOf(caller, withNetworkNames(spec, all)), ...privilegesOfNetworks(networks)];
}

/** The spec with the names of its networks: clients may send ids. */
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
