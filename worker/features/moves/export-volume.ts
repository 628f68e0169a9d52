import type { Duplex } from "node:stream";
import { pipeline } from "node:stream/promises";
import { assertPresent } from "../../../base/assert.ts";
import { precondition } from "../../../base/error.ts";
import type { Engine } from "../../engine/engine.ts";
import { requireLocalVolume } from "../../io/volumes/local-directory.ts";
import { createExitError, spawnInVolume } from "../../io/volumes/process.ts";

/** Serves `skein volume export`. Owners are numeric, because the host's user names mean nothing in a container. */
export async function exportVolume(engine: Engine, name: string, stream: Duplex, signal: AbortSignal): Promise<void> {
  const requireUnwritten = async () => {
    const { users, directory } = await requireLocalVolume(engine, name, { needsData: true });
    const writer = users.find(({ state, isReadOnly }) => state === "running" && isReadOnly !== true);
    if (writer === undefined) return directory;
    throw precondition(
      `failed to export volume ${name}: container ${writer.name} can write to it: stop its service first`,
    );
  };
  const command = ["tar", "--create", "--numeric-owner", "--file=-", "."];
  const { child, exit } = spawnInVolume(await requireUnwritten(), command, { access: "ro", signal });
  await pipeline(assertPresent(child.stdout ?? undefined, "the output of tar"), stream, { end: false, signal });
  const result = await exit;
  if (result.code !== 0) throw createExitError("tar", result);
  await requireUnwritten(); // A task may have started in the meantime.
}
