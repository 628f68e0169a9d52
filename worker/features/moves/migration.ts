import type { Engine } from "../../engine/engine.ts";
import { hasFiles } from "../../io/volumes/installer/files.ts";
import type { LocalVolume } from "../../io/volumes/local-directory.ts";

/**
 * Whether an interrupted revert of version 0.4 has already swapped this volume. That version swapped one volume after
 * the other, without a journal.
 */
export async function isAlreadyReverted(
  engine: Pick<Engine, "volume">,
  kept: LocalVolume,
  replacedName: string,
): Promise<boolean> {
  return (await engine.volume(replacedName)) !== undefined && !(await hasFiles(kept.directory));
}
