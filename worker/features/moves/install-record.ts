import { readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { syncDirectory } from "../../../base/io/durable-directory.ts";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import type { EngineVolume } from "../../engine/engine.ts";

/**
 * Shows that a staging volume has received all of its data, so that an interrupted installation can be finished without
 * the source. The record is stored next to `_data`, so that the engine deletes it together with the volume.
 */
interface InstallRecord {
  /** The labels of the volume on the source node. */
  readonly labels: Labels;
}

export function writeInstallRecord(staging: EngineVolume, record: InstallRecord): Promise<void> {
  return replaceFile(getRecordPath(staging), JSON.stringify(record));
}

export async function readInstallRecord(staging: EngineVolume): Promise<InstallRecord | undefined> {
  const text = await ignoreMissingFile(readFile(getRecordPath(staging), "utf8"));
  return text === undefined ? undefined : (JSON.parse(text) as InstallRecord);
}

export async function removeInstallRecord(staging: EngineVolume): Promise<void> {
  if ((await readInstallRecord(staging)) === undefined) return;
  await rm(getRecordPath(staging));
  await syncDirectory(dirname(staging.directory));
}

function getRecordPath({ directory }: EngineVolume): string {
  return join(dirname(directory), "skein-install.json");
}
