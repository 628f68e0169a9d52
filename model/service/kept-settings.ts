import { omit } from "../../base/collections.ts";
import { offerBackups } from "../backup/image-backups.ts";
import type { Labels } from "../cluster/meta.ts";
import type { View } from "../cluster/view.ts";
import { listRouteReferences } from "../http/claims.ts";
import { keepAccessRestrictions } from "../http/kept-access.ts";
import { parseStoredRoutes } from "../http/route.ts";
import { withReplicas } from "../labels/features/autoscaling.ts";
import { backupLabels, hasBackupSettings, isBackupOff } from "../labels/features/backups.ts";
import { getStandbyPolicy } from "../labels/features/standby.ts";
import { parsePublishOn, publishOnLabel } from "../labels/load-balancing.ts";
import { volumeAffinityLabel } from "../labels/volume-affinity.ts";
import { describeDatabasePort, listDatabasePorts } from "../network/database-ports.ts";
import { getFirstVersionName, getVersionNumber, isRotatedVersion } from "../stack/file-versions.ts";
import { listDataSources } from "../stack/spec.ts";
import { formatVolumeName } from "../volume/display-name.ts";
import { isDatabaseService } from "./database-service.ts";
import { describeRemovedMembers } from "./members.ts";
import { findReplacedDevice, isDataMount } from "./mount-kind.ts";
import { volumeIgnoreLabel } from "./outside-data.ts";
import { isSameImage, shortenImage } from "./same-image.ts";
import type { Secret } from "./secret.ts";
import { isJob } from "./service.ts";
import type { ContainerSpec, Mount, ServiceSpec } from "./spec.ts";
import { isSame } from "./spec-equality.ts";

/* A rollback returns the code, and keeps data and protection. Every rollback, of a stack or a service, applies this file. */

export interface CurrentState {
  /** The latest spec. Its labels have taken effect, even if its tasks have failed. */
  readonly requested: ServiceSpec;
  /** The spec of the tasks that have last used the data. Absent if no task has. */
  readonly data: ServiceSpec | undefined;
  /** The specs that are known to work, the service's own first. A secret that only a failed update has may be its cause. */
  readonly working: readonly ServiceSpec[];
  /** The secrets in use that no failed change has introduced. A rotated secret among them stays, even if it does not work yet. */
  readonly requestedSecrets: readonly string[];
  /** The service's images, in the order of their first use. */
  readonly images: readonly string[];
  /** The volumes and host paths that the same rollback returns to another service. */
  readonly handedOver?: ReadonlySet<string>;
  /** The labels of the other services on the same hosts. */
  readonly sharers: readonly Labels[];
}

export interface KeptSetting {
  readonly kind: "image" | "volume" | "members" | "secret" | "config" | "network" | "access" | "backups";
  /** Continues the sentence "service NAME keeps". */
  readonly text: string;
}

export interface KeptResult {
  readonly spec: ServiceSpec;
  readonly kept: readonly KeptSetting[];
}

type Rule = (target: ServiceSpec) => KeptResult;

/** Returns the spec that a rollback to `target` writes. The result is `target` itself if nothing is kept. */
export function keepSettings(
  view: Pick<View, "secrets" | "configs" | "backupRuns">,
  target: ServiceSpec,
  current: CurrentState,
): KeptResult {
  const { requested, data } = current;
  const rules: readonly Rule[] = [
    (spec) => (data === undefined ? keepNothing(spec) : keepData(view, spec, data, current)),
    (spec) => keepSecrets(view, spec, current),
    (spec) => keepConfigs(view, spec, requested),
    (spec) => keepAccess(spec, requested.Labels, current.sharers),
    (spec) => keepPublishAddresses(spec, requested),
    (spec) => keepBackups(spec, requested),
  ];
  return rules.reduce((result, rule) => {
    const { spec, kept } = rule(result.spec);
    return { spec, kept: [...result.kept, ...kept] };
  }, keepNothing(target));
}

export function describeKeptSettings(name: string, kept: readonly KeptSetting[]): readonly string[] {
  return kept.map(({ text }) => `service ${name} keeps ${text}`);
}

function keepNothing(spec: ServiceSpec): KeptResult {
  return { spec, kept: [] };
}

function keepData(
  view: Pick<View, "backupRuns">,
  target: ServiceSpec,
  data: ServiceSpec,
  { images, handedOver }: CurrentState,
): KeptResult {
  const [from, to] = [data.TaskTemplate.ContainerSpec, target.TaskTemplate.ContainerSpec];
  const lost = listLostMounts(data, target).filter(({ Source = "" }) => handedOver?.has(Source) !== true);
  const names = lost.map(({ Source = "" }) => formatVolumeName(Source, data)).join(", ");
  const kept: KeptSetting[] = lost.length === 0 ? [] : [{ kind: "volume", text: `its data in ${names}` }];
  const isDatabase = isDatabaseService(data) && !isJob(data);
  if (isDatabase && isOlderImage(to.Image, from.Image, images)) {
    const text = `its image ${shortenImage(from.Image)}, because ${shortenImage(to.Image)} may be unable to read its data`;
    kept.unshift({ kind: "image", text: `${text}${offerBackups(view, data, to.Image)}` });
  }
  // A database's command and environment variables belong to its version and its directories.
  if (isDatabase && kept.length > 0) return { spec: data, kept };
  const [lostPaths, lostSources] = [new Set(lost.map(getPath)), new Set(lost.map(({ Source }) => Source))];
  const replaced = (mount: Mount): boolean =>
    lostPaths.has(getPath(mount)) || (lostSources.has(mount.Source) && isDataMount(mount));
  const Mounts = [...(to.Mounts ?? []).filter((mount) => !replaced(mount)), ...lost];
  const spec = lost.length === 0 ? target : withContainer(target, { Mounts });
  if (describeRemovedMembers(data, spec) === undefined) return { spec, kept };
  const members = data.Mode.Replicated?.Replicas ?? 1;
  return { spec: withReplicas(spec, members), kept: [...kept, { kind: "members", text: `its ${members} members` }] };
}

/** A path may belong to the code, so a volume may move unless it is a database's. A writable host path is often only configuration. */
function listLostMounts(data: ServiceSpec, target: ServiceSpec): readonly Mount[] {
  const [own = [], others = []] = [data, target].map(({ TaskTemplate }) => TaskTemplate.ContainerSpec.Mounts);
  const othersByLocation = Map.groupBy(others, getLocation);
  const dataPaths = new Set(others.filter(isDataMount).map(getPath));
  const isDatabase = isDatabaseService(data);
  return own.filter(isDataMount).filter((mount) => {
    const same = othersByLocation.get(getLocation(mount)) ?? [];
    if (same.some((other) => findReplacedDevice(mount, other) !== undefined)) return true;
    if (same.some((other) => getPath(other) === getPath(mount))) return false;
    const isSwitched = dataPaths.has(getPath(mount));
    return isDatabase || isSwitched || (mount.Type !== "bind" && same.length === 0);
  });
}

function getLocation({ Source, VolumeOptions }: Mount): string {
  return `${Source}/${VolumeOptions?.Subpath ?? ""}`;
}

function getPath({ Target }: Mount): string {
  return Target.replace(/\/+$/, "");
}

/** An image that the history no longer has is older. */
function isOlderImage(image: string, other: string, history: readonly string[]): boolean {
  if (isSameImage(image, other)) return false;
  const [index = -1, otherIndex = -1] = [image, other].map((each) =>
    history.findIndex((used) => isSameImage(used, each)),
  );
  return index < otherIndex || otherIndex < 0;
}

function withContainer(spec: ServiceSpec, fields: Partial<ContainerSpec>): ServiceSpec {
  const { TaskTemplate } = spec;
  return { ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...TaskTemplate.ContainerSpec, ...fields } } };
}

interface SecretUse {
  readonly name: string;
  /** The file in the container, or the label of a route. */
  readonly place: string;
}

function listSecretUses({ TaskTemplate, Labels }: ServiceSpec): readonly SecretUse[] {
  return [
    ...(TaskTemplate.ContainerSpec.Secrets ?? []).map(({ SecretName: name, File }) => ({ name, place: File.Name })),
    ...listRouteReferences(parseStoredRoutes(Labels)).flatMap(({ kind, name, label }) =>
      kind === "secret" ? [{ name, place: label }] : [],
    ),
  ];
}

export function listSecretNames(spec: ServiceSpec): readonly string[] {
  return listSecretUses(spec).map(({ name }) => name);
}

/** A secret's successor is a later version of it, or a later secret in the same place, as after a rotation with `docker`. */
function keepSecrets(
  view: Pick<View, "secrets">,
  target: ServiceSpec,
  { requested, working, requestedSecrets }: CurrentState,
): KeptResult {
  const uses = listSecretUses(target);
  if (uses.length === 0) return keepNothing(target);
  const rows = new Map([...view.secrets()].map((row) => [row.spec.Name, row]));
  const rotated = requestedSecrets.flatMap((name) => rows.get(name) ?? []).filter(({ spec }) => isRotatedVersion(spec));
  const findSuccessor = ({ name, place }: SecretUse): Secret | undefined => {
    const old = rows.get(name);
    const rotation = old && rotated.find((row) => isLaterVersion(row, old));
    if (rotation !== undefined) return rotation;
    // A user removes a secret that has leaked, so any replacement is better than a failed rollback.
    for (const spec of old === undefined ? [requested, ...working] : working) {
      const candidates = listSecretUses(spec).flatMap((use) => {
        const row = rows.get(use.name);
        const isVersion =
          row !== undefined && getFirstVersionName(row.spec) === (old ? getFirstVersionName(old.spec) : name);
        return row !== undefined && (isVersion || (spec.Name === requested.Name && use.place === place)) ? [row] : [];
      });
      if (candidates.length === 0) continue;
      if (old === undefined) return candidates[0];
      if (candidates.includes(old)) return undefined;
      return candidates.find(
        ({ meta, spec: { Data } }) => meta.createdAt >= old.meta.createdAt && Data !== old.spec.Data,
      );
    }
    return undefined;
  };
  const successors = new Map(
    uses.flatMap((use) => [findSuccessor(use)].flatMap((row) => (row ? [[use.place, row] as const] : []))),
  );
  if (successors.size === 0) return keepNothing(target);
  const Secrets = target.TaskTemplate.ContainerSpec.Secrets?.map((reference) => {
    const row = successors.get(reference.File.Name);
    return row === undefined ? reference : { ...reference, SecretID: row.id, SecretName: row.spec.Name };
  });
  const labels = [...successors].flatMap(([place, { spec }]) =>
    place in target.Labels ? [[place, `secret:${spec.Name}`]] : [],
  );
  const names = new Set([...successors.values()].map(({ spec }) => spec.Name));
  return {
    spec: {
      ...withContainer(target, Secrets ? { Secrets } : {}),
      Labels: { ...target.Labels, ...Object.fromEntries(labels) },
    },
    kept: [...names].map((name) => ({ kind: "secret", text: `the newer secret ${name}` })),
  };
}

function isLaterVersion({ spec }: Secret, { spec: old }: Secret): boolean {
  const isVersion = getFirstVersionName(spec) === getFirstVersionName(old);
  return isVersion && getVersionNumber(spec) > getVersionNumber(old) && spec.Data !== old.Data;
}

/** Docker's way to change a config ends with the removal of the old config, which must not block a rollback. */
function keepConfigs(view: Pick<View, "configs">, target: ServiceSpec, current: ServiceSpec): KeptResult {
  const { Configs: older = [] } = target.TaskTemplate.ContainerSpec;
  if (older.length === 0) return keepNothing(target);
  const existing = new Set([...view.configs()].map(({ spec }) => spec.Name));
  const kept: KeptSetting[] = [];
  const Configs = older.map((reference) => {
    const { ConfigName, File } = reference;
    const successor = current.TaskTemplate.ContainerSpec.Configs?.find((each) => each.File?.Name === File?.Name);
    if (existing.has(ConfigName) || successor === undefined || !existing.has(successor.ConfigName)) return reference;
    kept.push({ kind: "config", text: `the config ${successor.ConfigName}, because ${ConfigName} was removed` });
    return successor;
  });
  return kept.length === 0 ? keepNothing(target) : { spec: withContainer(target, { Configs }), kept };
}

/** Gives the target's routes the restrictions that `current` has for the same URLs. */
export function keepAccess(target: ServiceSpec, current: Labels, sharers: readonly Labels[]): KeptResult {
  const { labels: Labels, keptLabels } = keepAccessRestrictions(target.Labels, current, sharers);
  if (keptLabels.length === 0) return keepNothing(target);
  return {
    spec: { ...target, Labels },
    kept: [{ kind: "access", text: `its access restrictions (${keptLabels.join(", ")})` }],
  };
}

/** Removing the port is the usual fix for a database that was open by accident. */
function keepDatabasePortsClosed(target: ServiceSpec, current: ServiceSpec): KeptResult {
  const published = new Set(current.EndpointSpec?.Ports?.map(({ TargetPort }) => TargetPort));
  const isPublic = parsePublishOn(target.Labels) === undefined;
  const closed = listDatabasePorts(target).filter(({ TargetPort }) => !published.has(TargetPort));
  if (!isPublic || closed.length === 0 || target.EndpointSpec === undefined) return keepNothing(target);
  const Ports = (target.EndpointSpec.Ports ?? []).filter((port) => !closed.includes(port));
  return {
    spec: { ...target, EndpointSpec: { ...target.EndpointSpec, Ports } },
    kept: [{ kind: "access", text: `${closed.map((port) => describeDatabasePort(port, target)).join(", ")} closed` }],
  };
}

function keepPublishAddresses(target: ServiceSpec, current: ServiceSpec): KeptResult {
  const [addresses = ["all"], older = ["all"]] = [current, target].map(({ Labels }) => parsePublishOn(Labels));
  const isNarrower = addresses.includes("all") || older.every((address) => addresses.includes(address));
  if (isNarrower || (target.EndpointSpec?.Ports ?? []).length === 0) return keepDatabasePortsClosed(target, current);
  return {
    spec: { ...target, Labels: { ...target.Labels, [publishOnLabel]: addresses.join() } },
    kept: [{ kind: "access", text: `its ports on ${addresses.join(", ")} only (${publishOnLabel})` }],
  };
}

/** An older retention rule would delete backups, so all settings stay. They are valid only for the same volumes. */
function keepBackups(target: ServiceSpec, current: ServiceSpec): KeptResult {
  const sources = new Set(listDataSources(target));
  if (!listDataSources(current).every((source) => sources.has(source))) return keepNothing(target);
  const groups = [
    {
      matches: (label: string) => backupLabels.includes(label),
      name: "backup settings",
      isOn: hasBackupSettings(current.Labels) || (isBackupOff(target.Labels) && !isBackupOff(current.Labels)),
    },
    {
      matches: (label: string) => label.startsWith("skein.standby"),
      name: "standby copies",
      isOn: getStandbyPolicy(current) !== undefined,
    },
  ];
  const select = ({ Labels }: ServiceSpec, matches: (label: string) => boolean): Labels =>
    Object.fromEntries(Object.entries(Labels).filter(([label]) => matches(label)));
  const changed = groups.filter(
    ({ matches, isOn }) => isOn && !isSame(select(current, matches), select(target, matches)),
  );
  if (changed.length === 0) return keepNothing(target);
  const isKept = (label: string): boolean =>
    [volumeAffinityLabel, volumeIgnoreLabel].includes(label) || changed.some(({ matches }) => matches(label));
  return {
    spec: {
      ...target,
      Labels: { ...omit(target.Labels, Object.keys(select(target, isKept))), ...select(current, isKept) },
    },
    kept: changed.map(({ name }) => ({ kind: "backups", text: `its ${name}` })),
  };
}
