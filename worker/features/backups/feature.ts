import { join } from "node:path";
import { historyExpiryQuery, historyListQuery, resticCheckQuery } from "../../../model/parse/node-queries.ts";
import { type HistoryChannelRequest, historyChannel } from "../../../model/volume/restore-point.ts";
import type { FeatureHost, WorkerFeature } from "../../io/feature.ts";
import { getHistoryAccess, History } from "./history/history.ts";
import { serveHistory, withRemoteHistory } from "./history/remote.ts";
import { requireBackupTools } from "./restic/version.ts";
import { BackupRunner } from "./runner.ts";

export function createBackupsFeature(host: FeatureHost): WorkerFeature {
  const options = { ...host, secretDirectory: join(host.directories.secrets, "backup"), environment: process.env };
  const history = new History(options);
  const runner = new BackupRunner({
    ...options,
    directory: join(host.daemonStateDir, "backup"),
    withHistory: ({ nodeId, volume, isLocal }, signal, work) =>
      isLocal === true
        ? history.read(volume, signal, (directory) => work(getHistoryAccess(directory)))
        : withRemoteHistory(host.channels, { nodeId, volume }, signal, work),
  });
  return {
    topics: {
      ...runner.topics,
      ...resticCheckQuery.handle(() => requireBackupTools({ PATH: process.env["PATH"] })),
      ...historyListQuery.handle((volume) => history.list(volume)),
      ...historyExpiryQuery.handle(({ volume, now }) => history.expire(volume, now, host.signal)),
    },
    channelHandlers: {
      ...runner.channelHandlers,
      [historyChannel]: ({ body }, stream, signal) => {
        // The leader has validated `volume`. The token is only compared.
        const { volume, token } = body as HistoryChannelRequest;
        return history.read(volume, signal, (directory) => serveHistory(directory, token, stream));
      },
    },
    keepRestorePoint: (request, signal) => history.keep(request, signal),
    recover: () => runner.recover(),
    update({ assignments, changes, isComplete, isFirst }) {
      if (isFirst || (isComplete && changes.some(({ kind }) => kind === "backupJob")))
        runner.update([...assignments.values()].filter((item) => item.kind === "backupJob"));
    },
    onSynced: () => runner.cleanUp(),
    isRestoringVolume: (volume) => runner.isRestoringVolume(volume),
    listTemporaryTasks: () => runner.scratchTaskIds,
    stop: () => runner.idle().then(() => history.idle()),
    afterLeave: () => runner.remove(),
  };
}
