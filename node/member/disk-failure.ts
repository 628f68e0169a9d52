import { getErrorMessage } from "../../base/error.ts";

/** How long a manager waits before it tries its disk again. */
export const diskRetryMs = 5_000;

/** Returns undefined if the error has another cause. Compares codes, because a worker must not load raft-ts. */
export function describeDiskFailure(error: unknown): string | undefined {
  const { code = "" } = (error ?? {}) as { readonly code?: string };
  if (!["DISK_FAILED", "EROFS", "EIO"].includes(code)) return undefined;
  return (
    `This manager has stopped, because its disk has failed: ${getErrorMessage(error)}. The node keeps routing traffic. ` +
    "The manager starts again automatically when the disk is writable. Check the disk with dmesg, and use another manager until then."
  );
}
