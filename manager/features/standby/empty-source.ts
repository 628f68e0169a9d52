import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { formatVolumeIgnoreLabel, omitIgnoredData } from "../../../model/service/outside-data.ts";
import type { Service } from "../../../model/service/service.ts";
import { listCompleteStandbys, type Standby } from "../../../model/volume/standby.ts";
import { describeEmptiedVolume } from "../../volume/move-checks.ts";

/* Decides whether a refresh may copy a replica that has no files. */

const noFilesText = "has no files: check that it is mounted where the application writes";
/** As for backups, the path "/" stands for data that may be in the container's own file system. */
const containerLayer = [{ path: "/" }];

/** Returns the reason why the source must not be copied. `emptyNames` are its volumes without files. */
export function findEmptySourceProblem(
  view: View,
  service: Service,
  { slot, from }: Standby,
  emptyNames: readonly string[],
): string | undefined {
  // A new copy also replaces the copies of earlier standbys, which may be on other nodes.
  for (const copy of listCompleteStandbys(view, service.id, slot)) {
    const name = emptyNames.find((each) => (copy.filledVolumes ?? copy.volumes).includes(each));
    if (name !== undefined) return describeEmptiedVolume(view, service, { name, from, copy });
  }
  // An empty copy would look like a success, although a wrong mount path may send the files to the container instead.
  const { spec } = service;
  if (omitIgnoredData(containerLayer, spec).length === 0) return undefined;
  const label = formatVolumeIgnoreLabel(containerLayer, spec);
  return `volume ${emptyNames.join(", ")} ${noFilesText}; if it may be empty, set the label ${label}`;
}

/** The last refresh's error stays until the next refresh ends, but a node reports a volume's first file within seconds. */
export function hasReceivedFirstFiles(view: View, { error, from }: Standby): boolean {
  if (error?.includes(noFilesText) !== true) return false;
  // The error leaves out a volume that has only sockets.
  const names = error.slice("volume ".length, error.indexOf(noFilesText)).split(/,? /);
  return names.some((name) => view.volume(volumeId(from, name))?.content === "data");
}
