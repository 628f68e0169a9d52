import { getStorageName } from "../../../base/standby-storage.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import type { Service } from "../../../model/service/service.ts";
import { getDivergenceTime, getStandbyState } from "../../../model/volume/copy-state.ts";
import { type CompleteStandby, lastCopyRetentionMs, type Standby } from "../../../model/volume/standby.ts";
import { formatSlotFlag, formatUseCommand } from "../../volume/hints.ts";
import {
  type FailoverPlan,
  getNodeName,
  isSourceLost,
  listFailoverCopies,
  listLostVolumes,
  listSelectableCopies,
} from "./replica.ts";

/** Names the data that a failover to the default copy leaves out, and the copy that has that data. */
export function describeOmittedData(view: View, service: Service, plan: FailoverPlan): string | undefined {
  return (
    [describeDivergence(view, plan), describeWipedData(view, service, plan)].filter(Boolean).join("; ") || undefined
  );
}

function describeDivergence(view: View, { source: { from, volumes } }: FailoverPlan): string | undefined {
  const [first, ...more] = volumes.flatMap((name) => view.volume(volumeId(from, name)) ?? []);
  const writtenAt = first && getDivergenceTime([first, ...more]);
  if (first === undefined || writtenAt === undefined) return undefined;
  const keep = formatUseCommand([first, ...more], first.hostname);
  return `the restored data on ${first.hostname} was modified until ${new Date(writtenAt).toISOString()}, and the failover loses those writes: to continue with that data instead, run "${keep}"`;
}

function describeWipedData(view: View, service: Service, { source, standby }: FailoverPlan): string | undefined {
  const listNames = (copy: Standby): string => listLostVolumes(view, service, copy).join(", ");
  const offer = (copy: CompleteStandby): string =>
    `to use the copy from ${new Date(copy.capturedAt).toISOString()} instead, run "${formatSwitch(service, copy)}"`;
  const [newest = standby] = listFailoverCopies(view, service, source);
  if (newest.id !== standby.id)
    return `volume ${listNames(standby)} was wiped, so the failover uses the last copy with its files, and all volumes return to that time: ${offer(newest)}`;
  // With an available source, the failover moves the current files.
  const kept = listSelectableCopies(view, service, source).find(
    (copy) =>
      copy.serviceId === service.id &&
      listNames(copy) !== "" &&
      (copy.id !== standby.id || !isSourceLost(view, source)),
  );
  return (
    kept &&
    `volume ${listNames(kept)} has lost its earlier files, and the failover does not bring them back: ${offer(kept)}`
  );
}

function formatSwitch(service: Service, { id, slot }: Standby): string {
  return `skein service failover ${service.spec.Name}${formatSlotFlag(service, slot)} --copy ${id}`;
}

/** Reports each kept copy that has the files of a volume that may have been wiped by mistake. */
export function findWipedVolumeProblems(view: View, service: Service): readonly Problem[] {
  const { id, spec } = service;
  return [...view.standbys()].flatMap((standby): Problem[] => {
    const { to, retiredAt = 0 } = standby;
    if (standby.serviceId !== id || to === undefined) return [];
    if (getStandbyState(standby) !== "retired" || view.node(to) === undefined) return [];
    const names = listLostVolumes(view, service, standby);
    if (names.length === 0) return [];
    const hostname = getNodeName(view, to);
    return [
      {
        id: `emptied/${id}/${standby.id}`,
        level: "warning",
        about: { kind: "service", id, name: spec.Name },
        title: `Volume ${names.join(", ")} of ${spec.Name} has lost all or most of its data`,
        cause: `${hostname} keeps the previous standby copy until ${new Date(retiredAt + lastCopyRetentionMs).toISOString()}: if the files are not needed, run "skein volume rm ${getStorageName(standby.id)} --node ${hostname}"`,
        since: retiredAt,
        command: formatSwitch(service, standby),
      },
    ];
  });
}
