import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import { getBackupPolicy } from "../../../model/labels/features/backups.ts";
import { getStandbyPolicy } from "../../../model/labels/features/standby.ts";
import { isDataMount } from "../../../model/service/mount-kind.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { listDataSources } from "../../../model/stack/spec.ts";
import { formatVolumeName } from "../../../model/volume/display-name.ts";
import type { Transition } from "./transition.ts";

interface Protection {
  readonly kind: "backups" | "standby";
  readonly title: string;
  readonly labels: string;
  /** Returns the mount sources that the spec protects in this way. */
  readonly listSources: (spec: ServiceSpec) => readonly string[];
}

const protections: readonly Protection[] = [
  {
    kind: "backups",
    title: "backups",
    labels: "skein.backup.to",
    listSources: (spec) => getBackupPolicy(spec)?.sources ?? [],
  },
  {
    kind: "backups",
    title: "scheduled backups",
    labels: "skein.backup.schedule",
    listSources: (spec) => (getBackupPolicy(spec)?.schedule && getBackupPolicy(spec)?.sources) ?? [],
  },
  {
    kind: "standby",
    title: "standby copy",
    labels: "skein.standby",
    listSources: (spec) => (getStandbyPolicy(spec) === undefined ? [] : listDataSources(spec)),
  },
];

/** Lists the data that stays in use, but loses its backups or its standby copy. Another service may take them over. */
export function listLostCopies({ services, changed }: Transition): readonly Loss[] {
  const specs = services.flatMap(({ after }) => after?.spec ?? []);
  const used = new Set(
    specs
      .flatMap(({ TaskTemplate }) => TaskTemplate.ContainerSpec.Mounts?.filter(isDataMount) ?? [])
      .map((each) => each.Source),
  );
  const losses = protections.flatMap(({ kind, title, labels, listSources }) => {
    const kept = new Set(specs.flatMap((spec) => listSources(spec).map((source) => toKey(source, spec))));
    return changed.flatMap(({ name, before }) =>
      before === undefined
        ? []
        : listSources(before.spec)
            .filter((source) => used.has(source) && !kept.has(toKey(source, before.spec)))
            .map((source): Loss => {
              const volume = formatVolumeName(source, before.spec);
              const Message = `service ${name} loses the ${title} of ${volume}: to prevent that, restore the setting (${labels})`;
              return { Kind: kind, Name: toLossName(kind, volume), Service: name, Message };
            }),
    );
  });
  // The end of all backups includes the end of their schedule.
  return [...Map.groupBy(losses, ({ Name }) => Name).values()].flatMap((same) => same.slice(0, 1));
}

/** One name template gives each service its own volumes. */
function toKey(source: string, { Name }: ServiceSpec): string {
  return source.includes(".Service.") ? `${source} of ${Name}` : source;
}
