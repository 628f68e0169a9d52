import type * as grpc from "@grpc/grpc-js";
import { Driver } from "./driver/driver.ts";
import { KeyRing } from "./keys.ts";
import { withDefaults } from "./settings.ts";
import { readSnapshot } from "./snapshot/file.ts";
import { load } from "./startup.ts";
import { createRaftHandlers, serverDefinition } from "./transport/service.ts";
import type { RaftNode, RaftOptions } from "./types.ts";

/**
 * Starts a member: loads its log and snapshot, applies the entries that are known to be committed, and begins
 * participating in the cluster. Rejects with DamagedError if the log has lost data.
 */
export async function startRaft(options: RaftOptions): Promise<RaftNode> {
  const settings = withDefaults(options);
  let driver: Driver | undefined;
  const loaded = await load({
    directory: options.directory,
    files: settings.files,
    keys: new KeyRing(options.encryptionKey, options.olderKeys),
    segmentBytes: settings.segmentBytes,
    keepEntries: settings.keepEntries,
    log: settings.log,
    onError: (error) => (driver === undefined ? options.onFatal(error) : driver.fail(error)),
    onFull: () => {
      settings.log("warn", "no space left for the log", { directory: options.directory });
      driver?.updateElectability();
    },
    onSpace: () => {
      settings.log("info", "disk space for the log is available again", { directory: options.directory });
      driver?.updateElectability();
    },
    self: { id: options.id, address: options.address, formerIds: options.formerIds ?? [] },
    bootstrap: options.bootstrap,
  });
  if (loaded.snapshot !== undefined) {
    const { header, path } = loaded.snapshot;
    try {
      await options.stateMachine.restore(readSnapshot(loaded.store, path), header.index);
    } catch (error) {
      await loaded.log.close();
      throw error;
    }
  }
  driver = new Driver(settings, loaded);
  return driver;
}

/**
 * Registers the peer service on a gRPC server. While the `current` callback returns undefined, the service responds
 * with UNAVAILABLE.
 */
export function addRaftService(server: grpc.Server, current: () => RaftNode | undefined): void {
  server.addService(
    serverDefinition,
    createRaftHandlers(() => {
      const node = current();
      return node instanceof Driver ? node : undefined;
    }),
  );
}
