import { findBackupTarget } from "../../../model/backup/coverage.ts";
import { hasFailedBackupBeforeUpdate } from "../../../model/backup/image-backups.ts";
import { coversRetention, defaultRetention, formatRetention } from "../../../model/backup/retention.ts";
import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import type { View } from "../../../model/cluster/view.ts";
import { type BackupPolicy, getBackupPolicy, selectBackupVolumes } from "../../../model/labels/features/backups.ts";
import { getStandbyPolicy } from "../../../model/labels/features/standby.ts";
import { isDatabaseService } from "../../../model/service/database-service.ts";
import { isDataMount } from "../../../model/service/mount-kind.ts";
import { isSameImage, shortenImage } from "../../../model/service/same-image.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { listDataSources } from "../../../model/stack/spec.ts";
import { formatVolumeName } from "../../../model/volume/display-name.ts";
import { listAnonymousData } from "./anonymous-volumes.ts";
import type { ServiceTransition, Transition } from "./transition.ts";

interface Protection {
  readonly kind: "backups" | "standby";
  readonly title: string;
  readonly labels: string;
  /** Returns the mount sources that the spec protects in this way. */
  readonly listSources: (view: View, spec: ServiceSpec) => readonly string[];
  /** Whether the spec protects an anonymous volume at this path. */
  readonly coversPath: (view: View, spec: ServiceSpec, path: string) => boolean;
}

const protections: readonly Protection[] = [
  {
    kind: "backups",
    title: "backups",
    labels: "skein.backup.to, or no skein.backup=off",
    listSources: (view, spec) => findPolicy(view, spec)?.sources ?? [],
    coversPath: isBackedUp,
  },
  {
    kind: "backups",
    title: "scheduled backups",
    labels: "skein.backup.schedule",
    listSources: (view, spec) => (findPolicy(view, spec)?.schedule && findPolicy(view, spec)?.sources) ?? [],
    coversPath: (view, spec, path) => findPolicy(view, spec)?.schedule !== undefined && isBackedUp(view, spec, path),
  },
  {
    kind: "standby",
    title: "standby copy",
    labels: "skein.standby",
    listSources: (_, spec) => (getStandbyPolicy(spec) === undefined ? [] : listDataSources(spec)),
    coversPath: (_, spec) => getStandbyPolicy(spec) !== undefined,
  },
];

/** Lists the data that stays in use, but loses its backups or its standby copy. Another service may take them over. */
export function listLostCopies({ before: view, services, changed }: Transition): readonly Loss[] {
  if (changed.every(({ before }) => before === undefined)) return [];
  const specs = services.flatMap(({ after }) => after?.spec ?? []);
  const used = new Set(
    specs
      .flatMap(({ TaskTemplate }) => TaskTemplate.ContainerSpec.Mounts?.filter(isDataMount) ?? [])
      .map((each) => each.Source),
  );
  const losses = protections.flatMap(({ kind, title, labels, listSources, coversPath }) => {
    const kept = new Set(specs.flatMap((spec) => listSources(view, spec).map((source) => toKey(source, spec))));
    const listUnprotected = ({ name, before, after }: ServiceTransition): readonly string[] => {
      if (before === undefined) return [];
      const sources = listSources(view, before.spec).filter(
        (each) => used.has(each) && !kept.has(toKey(each, before.spec)),
      );
      const paths = [...new Set(listAnonymousData(view, before).map(({ target }) => target))].filter(
        (path) => after !== undefined && coversPath(view, before.spec, path) && !coversPath(view, after.spec, path),
      );
      return [
        ...sources.map((source) => formatVolumeName(source, before.spec)),
        ...paths.map((path) => `${name}:${path}`),
      ];
    };
    return changed.flatMap((change) =>
      listUnprotected(change).map((volume): Loss => {
        const Message = `service ${change.name} loses the ${title} of ${volume}: to prevent that, restore the setting (${labels})`;
        return { Kind: kind, Name: toLossName(kind, volume), Service: change.name, Message };
      }),
    );
  });
  // The end of all backups includes the end of their schedule.
  return [...Map.groupBy(losses, ({ Name }) => Name).values()].flatMap((same) => same.slice(0, 1));
}

/** The next backup applies an explicit policy to all existing backups. The default applies only to backups made under it. */
export function listShorterRetention(
  { before: view }: Transition,
  { name, before, after }: ServiceTransition,
): readonly Loss[] {
  const [old, next] = [before, after].map((service) => service && findPolicy(view, service.spec));
  if (old === undefined || next?.keep === undefined) return [];
  const { keep = defaultRetention } = old;
  if (coversRetention(next.keep, keep)) return [];
  const [from, to] = [formatRetention(keep), formatRetention(next.keep)];
  const Message = `service ${name} keeps only ${to} instead of ${from}, so its next backup deletes older backups: to prevent that, restore the setting (skein.backup.keep)`;
  return [{ Kind: "backups", Name: toLossName("backups", `${name}+${to}`), Service: name, Message }];
}

/** The first failure of a backup before a new image stops the update. Another failure does not, so it needs consent. */
export function listUnprotectedUpgrade(
  { before: view }: Transition,
  { name, before, after }: ServiceTransition,
): readonly Loss[] {
  if (before === undefined || after === undefined) return [];
  const { Image } = after.spec.TaskTemplate.ContainerSpec;
  if (isSameImage(before.spec.TaskTemplate.ContainerSpec.Image, Image) || !isDatabaseService(before.spec)) return [];
  if (findBackupTarget(view, after.spec) === undefined || !hasFailedBackupBeforeUpdate(view, before.id)) return [];
  const Message = `service ${name} may get the image ${shortenImage(Image)} without a backup, because the last backup before a new image has failed: to prevent that, fix the cause, and run "skein backup run ${name}"`;
  return [{ Kind: "backups", Name: toLossName("backups", `${name}+${shortenImage(Image)}`), Service: name, Message }];
}

/** One name template gives each service its own volumes. */
function toKey(source: string, { Name }: ServiceSpec): string {
  return source.includes(".Service.") ? `${source} of ${Name}` : source;
}

function findPolicy(view: View, spec: ServiceSpec): BackupPolicy | undefined {
  return findBackupTarget(view, spec) === undefined ? undefined : getBackupPolicy(spec);
}

function isBackedUp(view: View, spec: ServiceSpec, path: string): boolean {
  return findPolicy(view, spec) !== undefined && selectBackupVolumes(spec, [{ source: path, path }]).length > 0;
}
