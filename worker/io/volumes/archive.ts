import { once } from "node:events";
import type { Duplex, Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { assertPresent } from "../../../base/assert.ts";
import { precondition } from "../../../model/shared/error.ts";
import { enterVolume, type VolumeDirectory } from "./local-directory.ts";
import { createExitError, spawnInVolume } from "./process.ts";

/** Writes a tar archive, and leaves the stream open. Owners are numeric, because the host's user names mean nothing in a container. */
export async function writeArchive(directory: VolumeDirectory, stream: Duplex, signal: AbortSignal): Promise<void> {
  const command = ["tar", "--create", "--numeric-owner", "--file=-", "."];
  const { child, exit } = spawnInVolume(directory, command, { access: "ro", signal });
  await pipeline(assertPresent(child.stdout ?? undefined, "the output of tar"), stream, { end: false, signal });
  const result = await exit;
  if (result.code !== 0) throw createExitError("tar", result);
}

/** Unpacks a tar archive with its numeric owners, modes and times. Returns only after the stream has ended. */
export async function extractArchive(stream: Readable, directory: VolumeDirectory, signal: AbortSignal): Promise<void> {
  // tar succeeds if an archive is cut off between two files. Only --block-number shows whether it has found the end.
  const options = ["--numeric-owner", "--same-owner", "--same-permissions", "--block-number", "--file=-"];
  const { child, exit } = spawnInVolume(directory, ["tar", "--extract", ...options], { access: "rw", signal });
  const input = assertPresent(child.stdin ?? undefined, "the input of tar");
  const output = text(assertPresent(child.stdout ?? undefined, "the output of tar")).catch(() => "");
  stream.pipe(input);
  const result = await exit;
  stream.unpipe(input);
  signal.throwIfAborted();
  if (result.code !== 0)
    throw precondition(
      `${createExitError("tar", result).message}; the input must be a complete, uncompressed tar archive`,
    );
  if (!(await output).includes("** Block of NULs **"))
    throw precondition("the archive is incomplete: check whether the command that wrote it has failed");
  if (!stream.readableEnded) await once(stream.resume(), "end", { signal });
}

/** Copies all files with their owners, modes, times, hard links and extended attributes. */
export async function copyFiles(from: VolumeDirectory, to: VolumeDirectory, signal: AbortSignal): Promise<void> {
  const command = enterVolume(from, "ro", ["cp", "--archive", "--no-target-directory", ".", to]);
  const result = await spawnInVolume(to, command, { access: "rw", signal }).exit;
  signal.throwIfAborted();
  if (result.code !== 0) throw createExitError("cp", result);
}
