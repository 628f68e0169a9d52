import { type Instant, never } from "../../../../base/clock.ts";
import type { Volume } from "../../../../model/cluster/volume.ts";
import { sanitizeText } from "../../../../model/parse/node-message.ts";
import { volumeRemovalQuery } from "../../../../model/parse/volume-removal.ts";
import { getReservation } from "../../../../model/volume/copy-state.ts";
import { getVolumeIds } from "../../../../model/volume/volume-ids.ts";
import { type Controller, type Job, type LeaderPort, runWithTimeout } from "../../../io/controller/controller.ts";
import type { IndexedView } from "../../../store/reads.ts";
import { findMountingTasks, getAvailability } from "../../../volume/copies.ts";
import { createRemovalError } from "../../../volume/removal.ts";
import { getExpiryTime, hasImages, hasRemains, listAwaitedHosts, listOwnVolumes } from "../remains.ts";
import { listRemovals } from "../removal.ts";

/** The interval of a removal's checks. A timer is cheaper than watching the tasks of all services. */
const recheckMs = 2_000;
/** A node that has just returned may still report a volume. */
const lateReportMs = 30_000;
const auditName = "preview expiry";
const volumeRemovalMs = 10 * 60_000;

/** Removes expired previews, and finishes all removals. */
export function createPreviewController(port: LeaderPort): Controller {
  /** The monotonic time since which nothing remains of a preview. */
  let emptySince = new Map<string, number>();
  return {
    name: "previews",
    watches: ({ table, id }) =>
      table === "stack" ? port.view().stack(id)?.preview !== undefined : table === "cluster",
    plan: ({ view, now }) => {
      const [jobs, stillEmpty]: [Job[], typeof emptySince] = [[], new Map()];
      const [planningTime, monotonic] = [port.getPlanningTime(), port.clock.monotonic()];
      let wakeAt: Instant = never;
      for (const { id, preview } of view.stacks()) {
        if (preview === undefined) continue;
        if (preview.removal === undefined) {
          const leftMs = getExpiryTime(view, preview) - planningTime;
          if (leftMs > 0) wakeAt = Math.min(wakeAt, now + leftMs);
          else jobs.push(createCommandJob(port, "expirePreview", id));
          continue;
        }
        // An unavailable node can take days to return.
        wakeAt = Math.min(wakeAt, now + recheckMs * (listAwaitedHosts(view, id).length > 0 ? 3 : 1));
        const since = emptySince.get(id) ?? monotonic;
        const isEmpty = !hasRemains(view, id);
        if (isEmpty) stillEmpty.set(id, since);
        if (isEmpty && monotonic - since >= lateReportMs) jobs.push(createCommandJob(port, "forgetPreview", id));
        else if (listRemovals(view, id).length > 0 || hasImages(view, id))
          jobs.push(createCommandJob(port, "cleanUpPreview", id));
        for (const copy of listOwnVolumes(view, id))
          if (isDeletable(view, copy)) jobs.push(createVolumeJob(port, id, copy));
      }
      emptySince = stillEmpty;
      return { jobs, wakeAt };
    },
  };
}

function createCommandJob(
  port: LeaderPort,
  kind: "expirePreview" | "cleanUpPreview" | "forgetPreview",
  id: string,
): Job {
  return {
    key: `${kind}/${id}`,
    failure: "failed to remove a preview; retrying",
    logFields: { stack: id },
    run: async (signal) => {
      await port.submit({ kind, id, by: auditName, isAutomatic: true }, signal);
      if (kind === "expirePreview" && port.view().stack(id)?.preview?.removal !== undefined)
        port.log("removing an expired preview", { stack: id });
      // The command changes nothing while an object is in use, so the next plan would repeat it at once.
      await port.clock.sleep(recheckMs, signal);
    },
  };
}

function isDeletable(view: IndexedView, copy: Volume): boolean {
  const isIdle = getReservation(copy) === undefined && findMountingTasks(view, copy).length === 0;
  return isIdle && getAvailability(view, copy) === "available";
}

function createVolumeJob(port: LeaderPort, stack: string, copy: Volume): Job {
  const { id, name, nodeId, decidedAt = 0, mark } = copy;
  const request = {
    name,
    nodeId,
    isDryRun: false,
    force: true,
    decidedAt: Math.max(decidedAt, mark?.at ?? 0),
    ...getVolumeIds(copy),
  };
  return {
    key: `volume/${id}`,
    failure: "failed to delete the volume of a preview; retrying",
    logFields: { volume: name, nodeId },
    run: async (signal) => {
      const client = port.queryClientOf(nodeId);
      if (volumeRemovalQuery.isSupportedBy(client)) {
        const [obstacle] = await runWithTimeout(port.clock, volumeRemovalMs, signal, (within) =>
          volumeRemovalQuery.send(client, request, within),
        );
        if (obstacle !== undefined) throw createRemovalError(copy, sanitizeText(obstacle));
        await port.submit({ kind: "dropPreviewVolume", id: stack, volumeId: id }, signal);
      }
      await port.clock.sleep(recheckMs, signal);
    },
  };
}
