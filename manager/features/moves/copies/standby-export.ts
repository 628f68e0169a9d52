import type { View } from "../../../../model/cluster/view.ts";
import { volumeId } from "../../../../model/cluster/volume.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { parseStorageName } from "../../../../model/shared/standby-storage.ts";
import { type CompleteStandby, listStandbyCopies } from "../../../../model/volume/standby.ts";

/** Returns the standby copy that `skein volume ls` lists under this name, unless the node has such a volume itself. */
export function findExportedCopy(view: View, name: string, node: string): CompleteStandby | undefined {
  return listStandbyCopies(view).find(
    ({ id, to, volumes }) =>
      (to === node || getNodeName(view, to) === node) &&
      (id === parseStorageName(name) || (volumes.includes(name) && view.volume(volumeId(to, name)) === undefined)),
  );
}
