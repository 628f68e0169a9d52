import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import type { Instant } from "../../../base/clock.ts";
import { syncDirectory } from "../../../base/io/durable-directory.ts";
import { identifyBoot } from "../../../base/io/identify-boot.ts";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { realClock } from "../../../base/io/real.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import type { VolumeDirectory } from "../../io/volumes/local-directory.ts";
import type { SnapshotState } from "./snapshot.ts";

/*
 * Passes the file versions of a standby's source from a skeind that stops to the next skeind. The snapshot is not
 * flushed, because that would delay the restart, so the versions are valid only until the host reboots.
 */

export interface SavedVersions {
  /** By volume name. */
  readonly snapshots: readonly (readonly [string, SnapshotState])[];
  /** By capture ID. */
  readonly sentVersions: readonly (readonly [string, readonly Int32Array[]])[];
}

interface VersionsFile extends SavedVersions {
  readonly boot: string;
  readonly savedAt: Instant;
}

/** No volume's name starts with a dot. Change the number whenever the content changes. */
const fileName = ".versions-1";

export async function saveVersions(storage: VolumeDirectory, versions: SavedVersions): Promise<void> {
  const file: VersionsFile = { ...versions, boot: await identifyBoot(), savedAt: realClock.now() };
  await ignoreMissingFile(writeFile(join(storage, fileName), serialize(file), { flag: "wx", mode: 0o600 }));
}

/** Deletes the file, because the next write to the snapshot outdates it. Returns undefined if it cannot be trusted. */
export async function takeVersions(storage: VolumeDirectory, signal: AbortSignal): Promise<SavedVersions | undefined> {
  const path = join(storage, fileName);
  const content = await ignoreMissingFile(readFile(path));
  if (content === undefined) return undefined;
  await rm(path);
  await syncDirectory(storage);
  const file = parseFile(content);
  if (file?.boot !== (await identifyBoot())) return undefined;
  // An older version of skeind writes to the snapshot, and leaves the file.
  let isOutdated = false;
  await listVolumeFiles(storage, {
    isLive: false,
    signal,
    onEntry(entry) {
      isOutdated ||= entry.path !== "" && entry.changedAtMs > file.savedAt + 1;
    },
  });
  return isOutdated ? undefined : file;
}

function parseFile(content: Buffer): VersionsFile | undefined {
  try {
    return deserialize(content) as VersionsFile; // `saveVersions` has serialized this type.
  } catch {
    return undefined; // The disk was full, or skeind was killed while it wrote the file.
  }
}
