import { isDeepStrictEqual } from "node:util";
import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { wait } from "../../../base/io/wait.ts";
import {
  maxVolumesPerNode,
  type ReportedVolume,
  type UsageRequest,
  type VolumeInventory,
  type VolumeUsage,
} from "../../../model/cluster/volume.ts";
import type { Topics } from "../../../model/node/query.ts";
import {
  filledPathsQuery,
  volumeListQuery,
  volumeMarkQuery,
  volumeUsageQuery,
} from "../../../model/parse/node-queries.ts";
import { parseStorageName } from "../../../model/shared/standby-storage.ts";
import { maxStandbysPerNode } from "../../../model/volume/standby-protocol.ts";
import type { Engine } from "../../engine/engine.ts";
import { listFilledPaths } from "../../engine/volumes/host-path.ts";
import type { Log } from "../log.ts";

interface VolumeReporterOptions {
  readonly engine: Pick<Engine, "volumeStore" | "volume">;
  readonly log: Log;
  readonly signal: AbortSignal;
}

const retryMs = 1_000;
/** The timeout for measuring all volumes in one request. */
const measureTimeoutMs = 8_000;

/**
 * Handles the leader's requests about volumes. The `volumes` request is a long poll. The node replies only when its
 * volume list differs from the version in the request, so an idle node sends nothing. The reporter starts watching the
 * engine when it receives the first request.
 */
export class VolumeReporter {
  readonly topics: Topics = {
    ...volumeListQuery.handle((known) => this.#poll(known)),
    ...filledPathsQuery.handle(listFilledPaths),
    ...volumeUsageQuery.handle((request) => this.#measure(request)),
    ...volumeMarkQuery.handle(({ name, mark }) => this.#options.engine.volumeStore.writeMark(name, mark)),
  };
  readonly #options: VolumeReporterOptions;
  /**
   * The current list of volumes. Undefined while the engine is unavailable, because the engine may come back with
   * different volumes.
   */
  #inventory: VolumeInventory | undefined;
  #version = 0;
  #changed = Promise.withResolvers<void>();
  #pollCount = 0;
  #watchLoop: Promise<void> | undefined;

  constructor(options: VolumeReporterOptions) {
    this.#options = options;
  }

  async #poll(known: number | null): Promise<{ version: number; inventory: VolumeInventory }> {
    this.#watchLoop ??= this.#watch();
    const poll = ++this.#pollCount;
    // Wake up any long poll from an earlier session. That poll then fails, because this request replaces it.
    this.#notify();
    while (this.#inventory === undefined || known === this.#version) {
      await this.#changed.promise;
      if (poll !== this.#pollCount) throw new Error("superseded by a newer request");
    }
    return { version: this.#version, inventory: this.#inventory };
  }

  async #watch(): Promise<void> {
    const { engine, log, signal } = this.#options;
    let lastLoggedReason: string | undefined;
    while (!signal.aborted) {
      try {
        for await (const volumes of engine.volumeStore.watch(signal)) {
          this.#update(buildInventory(await engine.volumeStore.id(), volumes));
          lastLoggedReason = undefined;
        }
      } catch (error) {
        const reason = getErrorMessage(error);
        const shouldLogError = !signal.aborted && !isEngineError(error, "away") && reason !== lastLoggedReason;
        if (shouldLogError) log("warn", "failed to list volumes", { reason });
        lastLoggedReason = reason;
      }
      this.#inventory = undefined;
      await wait(retryMs, signal).catch(() => undefined); // The wait rejects only when the worker stops. The loop then ends anyway, so ignore the error.
    }
  }

  #update(inventory: VolumeInventory): void {
    if (isDeepStrictEqual(inventory, this.#inventory)) return;
    if (inventory.isPartial === true && this.#inventory?.isPartial !== true) {
      this.#options.log("warn", "too many named volumes: some are not reported", { limit: `${maxVolumesPerNode}` });
    }
    this.#inventory = inventory;
    this.#version += 1;
    this.#notify();
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  async #measure({ names, withContainers }: UsageRequest): Promise<readonly VolumeUsage[]> {
    const { engine } = this.#options;
    const signal = AbortSignal.any([this.#options.signal, AbortSignal.timeout(measureTimeoutMs)]);
    const usage: VolumeUsage[] = [];
    const pending = names.values();
    // Measures several volumes in parallel, so that one huge volume does not use up the whole timeout.
    const measureNext = async (): Promise<void> => {
      for (const name of pending) {
        const bytes = signal.aborted ? undefined : await engine.volumeStore.measure(name, signal);
        const containers = withContainers ? (await engine.volume(name))?.users.map((user) => user.name) : undefined;
        usage.push({ name, ...(bytes !== undefined && { bytes }), ...(containers !== undefined && { containers }) });
      }
    };
    await Promise.all(Array.from({ length: 4 }, measureNext));
    return usage;
  }
}

/** Staging volumes and the volumes of standbys are listed separately, because no task may mount them. */
function buildInventory(storeId: string, all: readonly ReportedVolume[]): VolumeInventory {
  const standbyIds = all.flatMap(({ name }) => parseStorageName(name) ?? []).sort();
  const others = all.filter(({ name }) => parseStorageName(name) === undefined);
  const inventory = limitVolumes(
    storeId,
    others.filter(({ isStaging }) => isStaging !== true),
  );
  const staging = others.filter(({ isStaging }) => isStaging === true);
  return {
    ...inventory,
    hasHostPaths: true,
    ...(standbyIds.length > 0 && { standbyIds: standbyIds.slice(0, maxStandbysPerNode) }),
    ...(staging.length > 0 && { staging: limitVolumes(storeId, staging).volumes }),
  };
}

/** If there are too many volumes, the volumes with data are reported first. */
function limitVolumes(storeId: string, all: readonly ReportedVolume[]): VolumeInventory {
  const getVolumeRank = ({ content }: ReportedVolume): number => Number(content === "empty" || content === "remote");
  const sortedVolumes = all.toSorted((left, right) => (left.name < right.name ? -1 : 1));
  if (all.length <= maxVolumesPerNode) return { storeId, volumes: sortedVolumes };
  const volumes = sortedVolumes
    .sort((left, right) => getVolumeRank(left) - getVolumeRank(right))
    .slice(0, maxVolumesPerNode);
  return { storeId, volumes, isPartial: true };
}
