import { getStorageName } from "../../../base/standby-storage.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { getStandbyState } from "../../../model/volume/copy-state.ts";
import { lastCopyRetentionMs } from "../../../model/volume/standby.ts";
import { listVolumes } from "../../operations/replica.ts";
import { formatSlotFlag } from "../../volume/hints.ts";
import { getNodeName } from "./replica.ts";

/** Volumes at these paths are expected to become empty. */
const spoolPath = /spool|queue|cache|te?mp\b/i;

/** Reports each kept copy that has the files of a volume that may have been wiped by mistake. */
export function findWipedVolumeProblems(view: View, service: Service): readonly Problem[] {
  const { id, spec } = service;
  return [...view.standbys()].flatMap((standby): Problem[] => {
    const { emptiedVolumes, slot, from, to, retiredAt = 0 } = standby;
    if (standby.serviceId !== id || emptiedVolumes === undefined || to === undefined) return [];
    if (getStandbyState(standby) !== "retired" || standby.restoredAt !== undefined || view.node(to) === undefined)
      return [];
    const names = listVolumes(view, { service: getServingService(service), slot }, from)
      .filter(({ name, path }) => emptiedVolumes.includes(name) && !spoolPath.test(path))
      .map(({ name }) => name);
    if (names.length === 0) return [];
    const hostname = getNodeName(view, to);
    return [
      {
        id: `emptied/${id}/${standby.id}`,
        level: "warning",
        about: { kind: "service", id, name: spec.Name },
        title: `Volume ${names.join(", ")} of ${spec.Name} has lost all of its files`,
        cause: `${hostname} keeps the previous standby copy until ${new Date(retiredAt + lastCopyRetentionMs).toISOString()}: if the files are not needed, run "skein volume rm ${getStorageName(standby.id)} --node ${hostname}"`,
        since: retiredAt,
        command: `skein service failover ${spec.Name}${formatSlotFlag(service, slot)} --copy ${standby.id}`,
      },
    ];
  });
}
