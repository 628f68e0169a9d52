import { lstat, unlink } from "node:fs/promises";
import { connect } from "node:net";

/**
 * Removes a socket file left behind by a dead process. Throws if a process is still listening, or if the file is not a
 * socket.
 */
export async function removeStaleSocket(socketPath: string, toError: (reason: string) => Error): Promise<void> {
  const stats = await lstat(socketPath).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return undefined;
    throw error;
  });
  if (stats === undefined) return;
  if (!stats.isSocket()) throw toError(`${socketPath} exists and is not a socket`);
  const isInUse = await new Promise<boolean>((resolve) => {
    const probe = connect(socketPath);
    probe.once("connect", () => {
      probe.destroy();
      resolve(true);
    });
    probe.once("error", (error: NodeJS.ErrnoException) => resolve(error.code !== "ECONNREFUSED"));
  });
  if (isInUse) throw toError(`another process is listening on ${socketPath}`);
  await unlink(socketPath);
}
