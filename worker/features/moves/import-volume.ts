import { once } from "node:events";
import { dirname } from "node:path";
import type { Duplex } from "node:stream";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { precondition } from "../../../model/shared/error.ts";
import { isWithin } from "../../../model/volume/data-mount.ts";
import type { ImportRequest, ImportResult } from "../../../model/volume/import-protocol.ts";
import { getKeptVolumeName, stagingLabel } from "../../../model/volume/move-protocol.ts";
import { toVolumeName } from "../../../model/volume/path-name.ts";
import type { Engine } from "../../engine/engine.ts";
import { inspectContent } from "../../engine/volumes/directory.ts";
import { listMountPoints } from "../../engine/volumes/mount-point.ts";
import type { FeatureHost } from "../../io/feature.ts";
import { copyFiles, extractArchive } from "../../io/volumes/archive.ts";
import { DiskBudget } from "../../io/volumes/disk-budget.ts";
import { listVolumeFiles } from "../../io/volumes/file-list.ts";
import { hasFiles } from "../../io/volumes/installer/files.ts";
import { requireSpaceForCopies } from "../../io/volumes/installer/plan.ts";
import { requireHostDirectory, requireLocalVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { flushVolume } from "../../io/volumes/process.ts";

/** Serves `skein volume import` (see model/volume/import-protocol.ts). */
export async function importVolume(
  { engine, installer }: Pick<FeatureHost, "engine" | "installer">,
  request: ImportRequest,
  stream: Duplex,
  signal: AbortSignal,
): Promise<ImportResult> {
  const { id, name, stack, hostPath } = request;
  const [stagingName, keptName] = [`${toVolumeName(name)}.import-${id}`, getKeptVolumeName(name, id)];
  await requireImportable(engine, request);
  await engine.createVolume(stagingName, { [stagingLabel]: id });
  try {
    const { directory } = await requireLocalVolume(engine, stagingName);
    const budget = await DiskBudget.open(dirname(dirname(directory)));
    await budget.enforce(signal, async (within) => {
      if (hostPath !== undefined) await copyHostPath(engine, hostPath, directory, within);
      stream.write("\n");
      if (hostPath === undefined) await extractArchive(stream, directory, within);
      else await once(stream.resume(), "end", { signal: within });
    });
    if (!(await hasFiles(directory))) throw precondition(`${hostPath ?? "the archive"} has no files`);
    const measure = async (): Promise<number> => (await listVolumeFiles(directory, { isLive: true, signal })).diskBytes;
    await requireSpaceForCopies(engine, directory, [{ name, measure }], signal);
    await flushVolume(directory, signal);
    await requireImportable(engine, request);
    const labels = stack === undefined ? {} : { [stackLabel]: stack };
    await installer.install(
      id,
      [{ name, from: { volume: stagingName }, keepIn: { volume: keptName }, labels }],
      signal,
    );
  } catch (error) {
    // If the removal fails, `skein volume ls` lists the staging volume as abandoned.
    if (!installer.isUnfinished(id)) await engine.removeVolume(stagingName).catch(() => undefined);
    throw error;
  }
  return (await engine.volume(keptName)) === undefined ? {} : { PreviousVolume: keptName };
}

async function requireImportable(engine: Engine, { name, replacesData }: ImportRequest): Promise<void> {
  const volume = await engine.volume(name);
  if (volume === undefined) return;
  const user = (await requireLocalVolume(engine, name)).users.find(({ state }) => state === "running");
  if (user !== undefined) throw precondition(`container ${user.name} uses the volume: stop that container`);
  if (!replacesData && (await inspectContent(volume)) === "data")
    throw precondition("the volume has new files: repeat the command to confirm their replacement");
}

async function copyHostPath(engine: Engine, path: string, to: VolumeDirectory, signal: AbortSignal): Promise<void> {
  const from = await requireHostDirectory(path);
  if (isWithin(to, from) || from === "/")
    throw precondition(`${path} contains Docker's volumes: choose a subdirectory`);
  const nested = (await listMountPoints()).find((each) => each.startsWith(`${from}/`));
  if (nested !== undefined)
    throw precondition(`a file system is mounted inside ${path}, at ${nested}: unmount it, or import a tar archive`);
  const requireUnwritten = async (): Promise<void> => {
    // A container that mounts the whole host, such as a monitoring agent, is not a writer of this data.
    const overlaps = (source: string): boolean =>
      source.length > 1 && [path, from].some((each) => isWithin(source, each) || isWithin(each, source));
    const writer = (await engine.listRunning()).find(({ mounts = [] }) =>
      mounts.some(({ source, isWritable }) => isWritable && overlaps(source)),
    );
    if (writer !== undefined)
      throw precondition(`container ${writer.name} can write to ${path}: stop its service first`);
  };
  await requireUnwritten();
  await copyFiles(from, to, signal);
  await requireUnwritten(); // A container may have started in the meantime.
}
