import { getErrorMessage } from "../../../../base/error.ts";
import { hasGoodBackup } from "../../../../model/backup/run.ts";
import type { Service } from "../../../../model/service/service.ts";
import { listVisibleServices } from "../../../api/rows.ts";
import type { Controller, Job, LeaderPort } from "../../../io/controller/controller.ts";
import type { FeaturePort } from "../../feature.ts";
import { listServiceBackups } from "../api/find-backups.ts";
import { describeMissingStorage, recordListing } from "../api/missing-backups.ts";
import { getScheduleWithEarlierBackups } from "../earlier-backups.ts";

type ListingPort = LeaderPort & Pick<FeaturePort, "getComponent">;

const intervalMs = 3_600_000;

/** Lists the backups of every service regularly, so that lost backups are reported before the next backup or restore. */
export function createListingController(port: ListingPort): Controller {
  const job: Job = {
    key: "list",
    repeatMs: 0,
    failure: "failed to check for missing backups; retrying",
    run: async (signal) => {
      // The nodes are still connecting when a term begins.
      await port.clock.sleep(intervalMs, signal);
      // One listing at a time keeps the load on the leader and on the target low.
      for (const service of listVisibleServices(port.view()))
        await checkBackups(port, service, signal).catch((error: unknown) => {
          signal.throwIfAborted();
          // The error may be temporary. Otherwise, the next backup fails, and raises an alert.
          port.log("failed to check for missing backups", {
            service: service.spec.Name,
            error: getErrorMessage(error),
          });
        });
    },
  };
  return {
    name: "backup listings",
    watches: ({ table }) => table === "backupTarget",
    plan: ({ view }) => ({ jobs: [...view.backupTargets()].length === 0 ? [] : [job] }),
  };
}

async function checkBackups(port: ListingPort, service: Service, signal: AbortSignal): Promise<void> {
  const schedule = getScheduleWithEarlierBackups(port.view(), service);
  const target = schedule && port.view().backupTarget(schedule.target);
  if (target === undefined || !hasGoodBackup(schedule)) return;
  const backend = { ...port, managerStates: () => new Map([[port.self, { leader: true, reachable: true }]]) };
  const listing = await listServiceBackups(backend, { service, target }, { caller: {}, signal });
  const error = listing.backups.length === 0 ? describeMissingStorage(port.view(), listing, service.id) : undefined;
  await recordListing(port, listing, service.id, error, signal);
}
