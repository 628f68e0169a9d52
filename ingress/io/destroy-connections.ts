import { execFile } from "node:child_process";
import { promisify } from "node:util";

/**
 * Makes the kernel fail this host's TCP connections to the endpoint ("address:port"), as if the peer had reset them.
 * Returns false if no connection was destroyed, for example because the kernel lacks CONFIG_INET_DIAG_DESTROY.
 */
export async function destroyConnections(endpoint: string): Promise<boolean> {
  const args = ["--kill", "--tcp", "--numeric", "--no-header", "dst", endpoint];
  // `ss` lists only the sockets that it has destroyed.
  return await promisify(execFile)("ss", args, { maxBuffer: 2 ** 26 }).then(
    ({ stdout }) => stdout.trim() !== "",
    () => false,
  );
}
