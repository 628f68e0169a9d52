import { type Instant, never } from "../../../base/clock.ts";
import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import { releasedVolumeRetentionMs } from "../../../model/cluster/replica.ts";
import type { Volume } from "../../../model/cluster/volume.ts";
import { volumeRemovalQuery } from "../../../model/parse/volume-removal.ts";
import { getReservation } from "../../../model/volume/copy-state.ts";
import { getVolumeIds } from "../../../model/volume/volume-ids.ts";
import { createUserLookup, findMountingTasks, getAvailability } from "../../volume/copies.ts";
import { createRemovalError } from "../../volume/removal.ts";
import type { Controller, Job, LeaderPort } from "../controller/controller.ts";

const retryMs = 3_600_000;

/** Deletes the anonymous volumes that replicas released a week ago, unless a service has mounted them by name. */
export function createReleasedVolumeController(port: LeaderPort): Controller {
  return {
    name: "released volumes",
    watches: ({ table }) => table === "replica",
    plan: ({ view, now }) => {
      const jobs: Job[] = [];
      let wakeAt: Instant = never;
      let findUsers: ReturnType<typeof createUserLookup> | undefined;
      for (const { name, releasedAt } of [...view.releasedReplicas()].flatMap(({ released }) => released)) {
        const dueAt = getDeletionTime(view.cluster(), releasedAt + releasedVolumeRetentionMs, releasedAt);
        wakeAt = Math.min(wakeAt, dueAt > now ? dueAt : now + retryMs);
        for (const copy of dueAt > now ? [] : view.volumesNamed(name)) {
          findUsers ??= createUserLookup(view);
          const isIdle = findUsers(copy).length + findMountingTasks(view, copy).length === 0;
          if (isIdle && getReservation(copy) === undefined && getAvailability(view, copy) === "available")
            jobs.push(createRemoval(port, copy));
        }
      }
      return { jobs, wakeAt };
    },
  };
}

/** The node's next report drops the copy's row, and the planner then drops the replica's record of the volume. */
function createRemoval({ queryClientOf, clock }: LeaderPort, copy: Volume): Job {
  const { id, name, nodeId, decidedAt = 0, mark } = copy;
  const request = { name, nodeId, isDryRun: false, force: false, decidedAt: Math.max(decidedAt, mark?.at ?? 0) };
  return {
    key: id,
    failure: "failed to delete an expired anonymous volume",
    logFields: { volume: name, nodeId },
    getRetryMs: () => retryMs,
    run: async (signal) => {
      const client = queryClientOf(nodeId);
      if (volumeRemovalQuery.isSupportedBy(client)) {
        const [obstacle] = await volumeRemovalQuery.send(client, { ...request, ...getVolumeIds(copy) }, signal);
        if (obstacle !== undefined) throw createRemovalError(copy, obstacle);
      }
      await clock.sleep(retryMs, signal); // The job stays listed until the report arrives.
    },
  };
}
