import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { formatVolumeIgnoreLabel, omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { Service } from "../../../model/service/service.ts";
import { isDatabaseDirectory } from "../../../model/volume/database.ts";
import { listCompleteStandbys, type Standby } from "../../../model/volume/standby.ts";
import { isRuntimeDirectory } from "../../../model/volume/transient-path.ts";
import { listVolumes } from "../../operations/replica.ts";
import { describeEmptiedVolume } from "../../volume/move-checks.ts";

/* Decides whether a refresh may copy a replica with empty volumes. */

const noFilesText = "has no files: check that it is mounted where the application writes";
/** As for backups, the path "/" stands for data that may be in the container's own file system. */
const containerLayer = [{ path: "/" }];

interface EmptySourceProblem {
  readonly error: string;
  /** Set if a standby copy has files of this volume. */
  readonly emptyVolume?: string;
}

/** Returns the volumes that no application empties in normal use. A spool may become empty, but not all volumes may. */
export function listEssentialVolumes(
  view: View,
  service: Service,
  { slot, from }: Standby,
  filledVolumes: readonly string[],
): readonly string[] {
  const serving = getServingService(service);
  const mounts = listVolumes(view, { service: serving, slot }, from).filter(({ path }) => !isRuntimeDirectory(path));
  const hasFiles = mounts.some(({ name }) => filledVolumes.includes(name));
  return mounts
    .filter(({ path }) => !hasFiles || mounts.length === 1 || isDatabaseDirectory(serving.spec, { Target: path }))
    .map(({ name }) => name);
}

/** Returns the reason why the source must not be copied. `filledVolumes` are its volumes with files. */
export function findEmptySourceProblem(
  view: View,
  service: Service,
  standby: Standby,
  filledVolumes: readonly string[],
): EmptySourceProblem | undefined {
  const { slot, from, volumes } = standby;
  const guarded = filledVolumes.length === 0 ? volumes : listEssentialVolumes(view, service, standby, filledVolumes);
  const emptyNames = guarded.filter((name) => volumes.includes(name) && !filledVolumes.includes(name));
  // A new copy also replaces the copies of earlier standbys, which may be on other nodes.
  for (const copy of listCompleteStandbys(view, service.id, slot)) {
    const name = emptyNames.find((each) => (copy.filledVolumes ?? copy.volumes).includes(each));
    if (name !== undefined)
      return { error: describeEmptiedVolume(view, service, { name, from, copy }), emptyVolume: name };
  }
  // An empty copy would look like a success, although a wrong mount path may send the files to the container instead.
  const { spec } = service;
  if (filledVolumes.length > 0 || omitIgnoredData(containerLayer, spec).length === 0) return undefined;
  const label = formatVolumeIgnoreLabel(containerLayer, spec);
  return { error: `volume ${emptyNames.join(", ")} ${noFilesText}; if it may be empty, set the label ${label}` };
}

/** The last refresh's error stays until the next refresh ends, but a node reports a volume's first file within seconds. */
export function hasReceivedFirstFiles(view: View, { error, from }: Standby): boolean {
  if (error?.includes(noFilesText) !== true) return false;
  const names = error.slice("volume ".length, error.indexOf(noFilesText)).split(/,? /);
  return names.some((name) => view.volume(volumeId(from, name))?.content === "data");
}
