import type { DirectoryInfo } from "../../../model/backup/directory.ts";
import type { JobReport } from "../../../model/backup/job.ts";
import type { Engine } from "../../engine/engine.ts";
import type { FeatureHost } from "../../io/feature.ts";
import type { VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { requireLocalVolume } from "../../io/volumes/local-directory.ts";
import type { PauseLeases } from "../../io/volumes/pause-leases.ts";
import type { BackupStore } from "./store.ts";

/** The parts of the worker that backup jobs use. */
export type BackupHost = Pick<
  FeatureHost,
  "engine" | "installer" | "clock" | "findContainer" | "prepareContainer" | "removeTaskFiles" | "readStandbyCopy"
>;

export interface JobContext extends BackupHost {
  readonly store: BackupStore;
  readonly leases: PauseLeases;
  /** Aborts when the job is canceled or skeind stops. */
  readonly signal: AbortSignal;
  inspectDirectory(targetUrl: string): Promise<DirectoryInfo>;
  onProgress(bytes: number, totalBytes: number | undefined): void;
  /** Sets the text that clients show for the running job. */
  onMessage(message: string): void;
}

export type JobResult = Omit<JobReport, "state" | "error">;

/** Returns the validated mount point of a volume. Backup jobs must not access a volume through any other path. */
export async function getMountPoint(engine: Engine, name: string): Promise<VolumeDirectory> {
  return (await requireLocalVolume(engine, name)).directory;
}
