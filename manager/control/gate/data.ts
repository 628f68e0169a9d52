import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { findReplacedDevice, isDataMount } from "../../../model/service/mount-kind.ts";
import { omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { Mount } from "../../../model/service/spec.ts";
import { getPostgresDirectory, isDatabaseDirectory } from "../../../model/volume/database.ts";
import { formatVolumeName } from "../../../model/volume/display-name.ts";
import type { ServiceTransition, Transition } from "./transition.ts";

interface Use {
  readonly service: ServiceTransition;
  readonly mount: Mount;
}

/** Lists the data that services stop using. The nodes' reports are ignored, because they lag behind the writes. */
export function listLostData({ services, changed }: Transition): readonly Loss[] {
  const written = new Set(services.flatMap(({ after }) => listDataMounts(after).map(getLocation)));
  const known = new Set(services.flatMap(({ before }) => listDataMounts(before).map(getLocation)));
  const added = changed.flatMap((service) => listAddedMounts(service).map((mount) => ({ service, mount })));
  const addedLocations = new Set(added.map(({ mount }) => getLocation(mount)));
  const created = new Set(changed.flatMap(({ name, before }) => (before === undefined ? [name] : [])));
  // A service can be renamed together with its volume.
  const successorsByTarget = Map.groupBy(
    added.filter(({ service, mount }) => created.has(service.name) && !known.has(getLocation(mount))),
    ({ mount }) => mount.Target,
  );
  return changed.flatMap((service) => {
    const { name, before, after } = service;
    const remaining = new Map(listMounts(after).map((mount) => [mount.Target, mount]));
    const kept = Map.groupBy(listMounts(after), getLocation);
    const [unrelated] = listAddedMounts(service);
    const describeLoss = (old: Mount): readonly string[] => {
      const [location, next] = [getLocation(old), remaining.get(old.Target)];
      const from = formatLocation(old, before);
      if (next !== undefined && isDataMount(next) && getLocation(next) !== location)
        return [describeSwitch(from, old, { service, mount: next })];
      const device = next && findReplacedDevice(old, next);
      if (device !== undefined)
        return [
          `service ${name} starts on empty or older data, because volume ${from} no longer points to ${device}. The current data is not copied: to keep using that data, set the volume's device to ${device} again`,
        ];
      const isDatabase = before !== undefined && isDatabaseDirectory(before.spec, old);
      const moved = findMovedMount(old, kept.get(location) ?? []);
      if (moved !== undefined && (old.Type !== "bind" || isDatabase))
        return [describeMove(from, old, { service, mount: moved })];
      if (isDatabase && after !== undefined && kept.has(location) && getDataPath(before) !== getDataPath(after))
        return [
          `service ${name} gets another PGDATA, so PostgreSQL does not find its data in ${from}: restore the variable`,
        ];
      // A backup job that also mounts a database's volume does not take the place of the database.
      const isStillUsed = kept.has(location) || (isDatabase ? addedLocations : written).has(location);
      // A writable bind mount is often only configuration, whose `:ro` is missing.
      if (isStillUsed || (old.Type === "bind" && !isDatabase && after !== undefined)) return [];
      const successor =
        after === undefined ? successorsByTarget.get(old.Target)?.[0] : unrelated && { service, mount: unrelated };
      if (successor !== undefined) return [describeSwitch(from, old, successor)];
      return [
        after === undefined
          ? `service ${name} is removed, and leaves its data in ${from} unused: to keep the service, check the stack's name and files`
          : `service ${name} no longer mounts ${from}, whose data is neither copied nor deleted: to keep using that data, restore the mount`,
      ];
    };
    // The mounts of an update that waits for its release command have no data yet.
    return listValuableMounts(before && getServingService(before)).flatMap((old) =>
      describeLoss(old).map(
        (Message): Loss => ({
          Kind: "data",
          Name: toLossName("data", formatLocation(old, before)),
          Service: name,
          Message,
        }),
      ),
    );
  });
}

/** Lists the data of the `old` services for which one of the `successors` mounts new data at the same path. */
export function listSwitchedData(
  { services }: Transition,
  old: readonly ConfiguredService[],
  successors: readonly ServiceTransition[],
): readonly Loss[] {
  if (successors.length === 0) return [];
  const known = new Set(services.flatMap(({ before }) => listDataMounts(before).map(getLocation)));
  const added = successors.flatMap((service) => listAddedMounts(service).map((mount) => ({ service, mount })));
  const byTarget = Map.groupBy(
    added.filter(({ mount }) => !known.has(getLocation(mount))),
    ({ mount }) => mount.Target,
  );
  return old.flatMap((before) =>
    listValuableMounts(before).flatMap((mount): readonly Loss[] => {
      const [next] = byTarget.get(mount.Target) ?? [];
      if (next === undefined) return [];
      const [from, to] = [formatLocation(mount, before), formatLocation(next.mount, next.service.after)];
      const Message = `service ${next.service.name} replaces ${before.spec.Name}, and starts on the empty or older data of ${to}: to keep using the data, mount ${from}, and deploy with --prune. To run both services, list both in the file`;
      return [{ Kind: "data", Name: toLossName("data", from), Service: next.service.name, Message }];
    }),
  );
}

/** Lists the data of `old` for which `successor` mounts other data at the same path. */
export function listReplacedMounts(
  old: ConfiguredService,
  successor: ConfiguredService,
): readonly { readonly from: string; readonly to: string }[] {
  const byTarget = new Map(listDataMounts(successor).map((mount) => [mount.Target, mount]));
  return listValuableMounts(old).flatMap((mount) => {
    const next = byTarget.get(mount.Target);
    if (next === undefined || getLocation(next) === getLocation(mount)) return [];
    return [{ from: formatLocation(mount, old), to: formatLocation(next, successor) }];
  });
}

function describeSwitch(from: string, old: Mount, { service: { name, after }, mount }: Use): string {
  const to = formatLocation(mount, after);
  const fix = old.Type === "bind" ? "" : ` (in a compose file, set the volume's "name")`;
  return (
    `service ${name} no longer mounts ${from}, and starts on the empty or older data of ${to} at ${mount.Target}. ` +
    `The current data stays in ${from}, and is not copied: to keep using that data, mount ${from} again${fix}`
  );
}

/** Returns one of the mounts that have the same data, if the previous path no longer has it. */
function findMovedMount(old: Mount, same: readonly Mount[]): Mount | undefined {
  const getPath = ({ Target }: Mount): string => Target.replace(/\/+$/, "");
  return same.some((mount) => getPath(mount) === getPath(old)) ? undefined : same[0];
}

function describeMove(from: string, old: Mount, { service, mount }: Use): string {
  return (
    `service ${service.name} mounts ${from} at ${mount.Target} instead of ${old.Target}. ` +
    `If the service still uses ${old.Target}, it does not find its data, and its new writes may be lost: check the path`
  );
}

function listAddedMounts({ before, after }: ServiceTransition): readonly Mount[] {
  const known = new Set(listDataMounts(before).map(getLocation));
  return listDataMounts(after).filter((mount) => !known.has(getLocation(mount)));
}

/** The label `skein.volume-ignore` marks a mount as disposable. */
function listValuableMounts(service: ConfiguredService | undefined): readonly Mount[] {
  if (service === undefined) return [];
  const mounts = listDataMounts(service).map((mount) => ({ mount, path: mount.Target }));
  return omitIgnoredData(mounts, service.spec).map(({ mount }) => mount);
}

function getDataPath({ spec }: ConfiguredService): string {
  return (getPostgresDirectory(spec) ?? "PGDATA=/var/lib/postgresql/data").replace(/\/+$/, "");
}

function listDataMounts(service: ConfiguredService | undefined): readonly Mount[] {
  return listMounts(service).filter(isDataMount);
}

function listMounts(service: ConfiguredService | undefined): readonly Mount[] {
  if (service === undefined) return [];
  const { Name, TaskTemplate } = service.spec;
  return (TaskTemplate.ContainerSpec.Mounts ?? []).map((mount) =>
    mount.Source?.includes("{{") === true ? { ...mount, Source: expandServiceFields(mount.Source, Name) } : mount,
  );
}

/** One name template gives each service its own volumes. A new service has another ID in a dry run, so the ID is only described. */
function expandServiceFields(template: string, name: string): string {
  return template.replaceAll(/\{\{-?\s*\.Service\.(Name|ID)\s*-?\}\}/g, (_, field) =>
    field === "Name" ? name : `<ID of ${name}>`,
  );
}

function getLocation({ Source = "", VolumeOptions }: Mount): string {
  return VolumeOptions?.Subpath ? `${Source}/${VolumeOptions.Subpath}` : Source;
}

function formatLocation(mount: Mount, service: ConfiguredService | undefined): string {
  return service === undefined ? getLocation(mount) : formatVolumeName(getLocation(mount), service.spec);
}
