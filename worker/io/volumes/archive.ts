import type { Duplex } from "node:stream";
import { pipeline } from "node:stream/promises";
import { assertPresent } from "../../../base/assert.ts";
import type { VolumeDirectory } from "./local-directory.ts";
import { createExitError, spawnInVolume } from "./process.ts";

/** Writes a tar archive, and leaves the stream open. Owners are numeric, because the host's user names mean nothing in a container. */
export async function writeArchive(directory: VolumeDirectory, stream: Duplex, signal: AbortSignal): Promise<void> {
  const command = ["tar", "--create", "--numeric-owner", "--file=-", "."];
  const { child, exit } = spawnInVolume(directory, command, { access: "ro", signal });
  await pipeline(assertPresent(child.stdout ?? undefined, "the output of tar"), stream, { end: false, signal });
  const result = await exit;
  if (result.code !== 0) throw createExitError("tar", result);
}
