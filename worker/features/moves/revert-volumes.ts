import type { RevertRequest } from "../../../model/parse/volume-revert.ts";
import type { FeatureHost } from "../../io/feature.ts";
import type { Replacement } from "../../io/volumes/installer/plan.ts";
import { requireLocalVolume } from "../../io/volumes/local-directory.ts";
import { isStoppedTask, removeWithContainers } from "../../io/volumes/transfer/install.ts";
import { isAlreadyReverted } from "./migration.ts";

/** Serves `skein volume revert`. The volumes with the kept data are the staging volumes. */
export async function revertVolumes(
  { engine, installer }: Pick<FeatureHost, "engine" | "installer">,
  { swaps, isDryRun }: RevertRequest,
): Promise<readonly string[]> {
  const id = `revert ${swaps.map(({ from }) => from).join()}`;
  if (installer.isUnfinished(id) && (isDryRun || (await installer.finish(id)))) return [];
  if (swaps.some(({ name }) => installer.isLocked(name))) return ["a restore is writing to it"];
  const replacements: Replacement[] = [];
  for (const { name, from, to } of swaps) {
    const [current, kept] = [await requireLocalVolume(engine, name), await requireLocalVolume(engine, from)];
    const isRunning = current.users.some(({ state }) => state === "running");
    const used = isRunning ? name : kept.users.every(isStoppedTask) ? undefined : from;
    // The container is not named, because it may belong to another stack than the caller's.
    if (used !== undefined)
      return [`a container uses volume ${used}: find it with "skein volume inspect ${used}", and remove it`];
    if (!(await isAlreadyReverted(engine, kept, to)))
      replacements.push({ name, from: { volume: from }, keepIn: { volume: to }, labels: {} });
    else if (!isDryRun) await removeWithContainers(engine, from, kept);
  }
  if (!isDryRun) await installer.install(id, replacements);
  return [];
}
