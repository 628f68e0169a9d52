import type { StdioOptions } from "node:child_process";
import { type Duplex, Readable } from "node:stream";
import { finished } from "node:stream/promises";
import { assertPresent } from "../../../../base/assert.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import { forward } from "../../../../base/io/forward.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import type { TransferRequest } from "../../../../model/volume/move-protocol.ts";
import { enterVolume, type VolumeDirectory } from "../local-directory.ts";
import { createExitError, type ExitResult, runInVolume, spawnInVolume } from "../process.ts";

/*
 * For security, a node never runs a command line that it receives from the other node. Each node builds its own rsync
 * arguments, and "." is the only path in them. The command line that the sending rsync passes to its remote shell is
 * discarded.
 */

const mirrorOptions = [
  ...["--recursive", "--links", "--perms", "--times", "--group", "--owner", "--devices", "--specials"],
  ...["--hard-links", "--acls", "--xattrs", "--numeric-ids", "--one-file-system", "--delete"],
  // Compares modification times with nanosecond precision.
  "--modify-window=-1",
];
const commonOptions = [...mirrorOptions, "--timeout=600"];
/**
 * The rsync 3.2 protocol features to enable. Normally the rsync client passes this option to the server. Incremental
 * recursion is disabled.
 */
const protocolFeatures = "-e.LsfxCIv";
/**
 * A stand-in for rsync's remote shell (--rsh). It connects rsync to file descriptor 3, and exits when the peer has
 * finished.
 */
const remoteShellCommand = "sh -c 'exec 4<&0; cat <&4 >&3 & exec cat <&3' sh";

/**
 * Exit codes 23 and 24 mean that rsync skipped some files. That is normal if the application is removing or truncating
 * files at the same time.
 */
function hasSkippedFiles({ code }: ExitResult): boolean {
  return code === 23 || code === 24;
}

/** Throws PRECONDITION unless a supported version of rsync can run in the volume. */
export async function requireRsync(directory: VolumeDirectory, signal: AbortSignal): Promise<void> {
  const [, major, minor] =
    /version v?(\d+)\.(\d+)/.exec(await runInVolume(directory, ["rsync", "--version"], signal)) ?? [];
  if (!(Number(major) * 100 + Number(minor) >= 302)) throw precondition("rsync 3.2 or later is required");
}

export interface SendOptions {
  readonly isFinal: boolean;
  readonly signal: AbortSignal;
  readonly onProgress: (bytes: number) => void;
}

/**
 * Sends the volume's files with rsync. Returns false if some files could not be read. Unreadable files are an error
 * only in the final pass.
 */
export async function sendVolume(directory: VolumeDirectory, stream: Duplex, options: SendOptions): Promise<boolean> {
  const { isFinal, signal, onProgress } = options;
  const transportOptions = ["--no-inc-recursive", "--info=progress2", "--blocking-io", "--rsh", remoteShellCommand];
  // With --inplace, the sender refers only to blocks that the receiver has not overwritten yet. Any receiver accepts that.
  const command = ["rsync", ...commonOptions, "--inplace", ...transportOptions, "./", "target:."];
  const { child, exit } = spawnInVolume(directory, command, {
    access: "ro",
    signal,
    stdio: ["ignore", "pipe", "pipe", "pipe"],
  });
  child.stdout?.setEncoding("utf8").on("data", (text: string) => {
    const bytes = [...text.matchAll(/\r +([\d,]+) +\d+%/g)].at(-1)?.[1];
    if (bytes !== undefined) onProgress(Number(bytes.replaceAll(",", "")));
  });
  const socket = assertPresent(child.stdio[3], "rsync's connection") as Duplex; // Extra stdio pipes are sockets.
  const stopForwarding = forward(socket, stream);
  const endStream = (): void => void stream.end();
  const stopSending = (): Duplex => {
    stopForwarding();
    return socket.off("end", endStream).resume();
  };
  stream.pipe(socket.once("end", endStream));
  // The target node closes the stream only after it has flushed the data to disk.
  const targetResult = finished(stream, { writable: false }).then(
    () => undefined,
    (error: unknown) => {
      stopSending().end();
      return error;
    },
  );
  child.once("exit", stopSending);
  const result = await exit;
  signal.throwIfAborted();
  if (!stream.writableEnded) stream.end();
  stream.resume();
  const targetFailure = await targetResult;
  const hasFailed = result.code !== 0 && (isFinal || !hasSkippedFiles(result));
  if (targetFailure instanceof SkeinError && targetFailure.code === "UNAVAILABLE") throw targetFailure;
  // When rsync fails on one node, the rsync on the other node exits too. Report both errors, because either error may
  // show the cause.
  const causes = [
    ...(targetFailure === undefined ? [] : [`on the target, ${getErrorMessage(targetFailure)}`]),
    ...(hasFailed ? [`on the source, ${createExitError("rsync", result).message}`] : []),
  ];
  signal.throwIfAborted();
  if (causes.length > 0) throw precondition(causes.join("; "));
  return result.code !== 23;
}

/**
 * Receives the volume's files with rsync. The request cannot pass arbitrary rsync options. It can only enable or
 * disable the options below.
 */
export async function receiveVolume(
  directory: VolumeDirectory,
  stream: Duplex,
  { isFinal, hasHoles, hasHugeFile }: TransferRequest,
  signal: AbortSignal,
): Promise<void> {
  const options = [
    // --inplace writes only the changed blocks of a large file. The target's copy is not in use, so partial updates are
    // harmless. Never combine it with --sparse: if a file ends in zeros, rsync then keeps the previous bytes there, and
    // reports success (https://github.com/RsyncProject/rsync/issues/450).
    hasHoles === true ? "--sparse" : "--inplace",
    // Use a block size that matches the usual page size of databases. Do not use it for huge files, because their block
    // checksums would need too much memory.
    ...(hasHugeFile === true ? [] : ["--block-size=8192"]),
  ];
  const command = ["rsync", "--server", "--msgs2stderr", protocolFeatures, ...commonOptions, ...options, ".", "."];
  const { child, exit } = spawnInVolume(directory, command, { access: "rw", signal });
  const input = assertPresent(child.stdin, "rsync's input");
  const stopForwarding = forward(stream, input);
  input.once("close", stopForwarding);
  stream.once("end", () => input.end());
  child.stdout?.pipe(stream, { end: false });
  stream.once("close", () => child.stdout?.unpipe(stream).resume());
  const result = await exit;
  signal.throwIfAborted();
  // These errors would also occur in the final pass, so fail the move now, before the task is stopped.
  const isPermanentError = /No space|quota|not supported|not permitted/.test(result.errors);
  if (result.code !== 0 && (isFinal === true || isPermanentError || !hasSkippedFiles(result)))
    throw createExitError("rsync", result);
}

interface MirrorOptions {
  readonly isFinal: boolean;
  readonly hasHoles: boolean;
  /** Writes only the changed blocks. Never set it with `hasHoles`: see `receiveVolume`. */
  readonly isInPlace?: boolean;
  readonly signal: AbortSignal;
}

/**
 * Makes `to` an exact copy of `from` on the same node. Unless `isFinal` is set, files may vanish, and the error about
 * files that cannot be read is returned instead of thrown.
 */
export async function mirrorLocally(
  from: VolumeDirectory,
  to: VolumeDirectory,
  { isFinal, hasHoles, isInPlace = false, signal }: MirrorOptions,
): Promise<Error | undefined> {
  const options = [...(hasHoles ? ["--sparse"] : []), ...(isInPlace ? ["--inplace", "--no-whole-file"] : [])];
  const command = ["rsync", ...mirrorOptions, ...options, "./", `${to}/`];
  const stdio: StdioOptions = ["ignore", "ignore", "pipe"];
  const result = await spawnInVolume(to, enterVolume(from, "ro", command), { access: "rw", signal, stdio }).exit;
  signal.throwIfAborted();
  if (result.code !== 0 && (isFinal || !hasSkippedFiles(result))) throw createExitError("rsync", result);
  return result.code === 23 ? createExitError("rsync", result) : undefined;
}

const scopeOptions = {
  structure: ["--max-size=0"],
  // If a file has grown since the caller copied its content, rsync copies only the new end.
  fileAttributes: ["--size-only", "--existing", "--append"],
  directoryAttributes: ["--filter=-! */"],
} as const;

/**
 * Copies the listed entries from `from` to `to`, without the content of regular files. A path with a trailing slash also
 * covers the directory's own entries, and deletes the entries that no longer exist. Returns false if anything failed.
 */
export async function mirrorEntries(
  from: VolumeDirectory,
  to: VolumeDirectory,
  encodedPaths: Iterable<Buffer>,
  { scope, signal }: { readonly scope: keyof typeof scopeOptions; readonly signal: AbortSignal },
): Promise<boolean> {
  const selection = ["--no-recursive", "--dirs", "--from0", "--files-from=-"];
  const command = ["rsync", ...mirrorOptions, ...selection, ...scopeOptions[scope], "./", `${to}/`];
  const stdio: StdioOptions = ["pipe", "ignore", "pipe"];
  const { child, exit } = spawnInVolume(to, enterVolume(from, "ro", command), { access: "rw", signal, stdio });
  Readable.from(encodedPaths).pipe(assertPresent(child.stdin, "rsync's input"));
  const { code } = await exit;
  signal.throwIfAborted();
  return code === 0;
}
