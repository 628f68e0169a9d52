import type { Duplex } from "node:stream";
import { precondition } from "../../../model/shared/error.ts";
import type { Engine } from "../../engine/engine.ts";
import { writeArchive } from "../../io/volumes/archive.ts";
import { requireLocalVolume } from "../../io/volumes/local-directory.ts";

/** Serves `skein volume export`. */
export async function exportVolume(engine: Engine, name: string, stream: Duplex, signal: AbortSignal): Promise<void> {
  const requireUnwritten = async () => {
    const { users, directory } = await requireLocalVolume(engine, name, { needsData: true });
    const writer = users.find(({ state, isReadOnly }) => state === "running" && isReadOnly !== true);
    if (writer === undefined) return directory;
    throw precondition(
      `failed to export volume ${name}: container ${writer.name} can write to it: stop its service first`,
    );
  };
  await writeArchive(await requireUnwritten(), stream, signal);
  await requireUnwritten(); // A task may have started in the meantime.
}
