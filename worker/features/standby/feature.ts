import { join } from "node:path";
import { getErrorMessage } from "../../../base/error.ts";
import { refreshCountsQuery, standbyCopyQuery, standbyStorageQuery } from "../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import {
  type StandbyDataRequest,
  type StandbyExportRequest,
  type StandbyOperation,
  standbyDataChannel,
  standbyExportChannel,
  standbyOperationChannel,
} from "../../../model/volume/standby-protocol.ts";
import type { FeatureHost, WorkerFeature } from "../../io/feature.ts";
import { createCloseSignal, serveOperations } from "../../io/session/operation-channel.ts";
import { PauseLeases } from "../../io/volumes/pause-leases.ts";
import { readRefreshCounts } from "../../io/volumes/refresh-counts.ts";
import { StandbyHandler } from "./handler.ts";
import { LeaseFile } from "./lease-file.ts";
import { describeStorage, hasCopy } from "./target.ts";

export function createStandbyFeature(host: FeatureHost): WorkerFeature {
  const file = new LeaseFile(join(host.daemonStateDir, "standby-pauses.json"));
  const leases = new PauseLeases(host.engine, file, {
    purpose: "refresh",
    limitHint: "raise skein.standby.max-pause, or move Docker's volumes to XFS or btrfs if they are on ext4",
    queue: host.pauseQueue,
  });
  const handler = new StandbyHandler(host, leases);
  return {
    topics: {
      ...standbyCopyQuery.handle((id) => hasCopy(host.engine, id)),
      ...refreshCountsQuery.handle((names) => readRefreshCounts(host.engine.volumeStore, names)),
      ...standbyStorageQuery.handle((id) => describeStorage(host.engine, id)),
    },
    channelHandlers: {
      [standbyOperationChannel]: serveOperations<StandbyOperation>("a standby copy", (operation, signal) =>
        handler.run(operation, signal),
      ),
      [standbyExportChannel]: async ({ body, isFromManager }, stream, signal) => {
        if (!isFromManager) throw new SkeinError("FORBIDDEN", { reason: "only a manager may export a standby copy" });
        // The cast is safe because the manager serialized the same type.
        await handler.export(
          body as StandbyExportRequest,
          stream,
          AbortSignal.any([signal, createCloseSignal(stream)]),
        );
      },
      // The leader has validated `id` and `name`. The other fields are only compared.
      [standbyDataChannel]: ({ body }, stream, signal) =>
        handler.receive(body as StandbyDataRequest, stream, AbortSignal.any([signal, createCloseSignal(stream)])),
    },
    recover: () => file.load(),
    onSynced() {
      leases
        .unpauseAbandonedContainers()
        .then((hasChanged) => (hasChanged ? file.save() : undefined))
        .catch((error: unknown) => host.log("warn", "failed to unpause a task", { reason: getErrorMessage(error) }));
    },
    readStandbyCopy: handler.readCopy,
    seedVolume: (request, signal) => handler.seed(request, signal),
    stop: () =>
      handler.stop().catch((error: unknown) =>
        host.log("warn", "failed to save the file list of a standby copy; the next refresh will read all files", {
          reason: getErrorMessage(error),
        }),
      ),
  };
}
