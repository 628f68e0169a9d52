import { readFileSync } from "node:fs";
import { until } from "../../../../deploy/tools/until.ts";
import { findAgentPid } from "../refresh-meter.ts";

/**
 * Waits until rsync on the host has written a part of a standby copy, and stops skeind with SIGSTOP. That refresh can
 * therefore not be published before the caller cuts the power.
 */
export async function stopDuringTransfer(host: string): Promise<void> {
  const pid = await findAgentPid(host);
  await until({ what: `a transfer to ${host}`, timeoutMs: 180_000, everyMs: 5 }, async () => {
    if (!hasWritingReceiver(pid)) return false;
    process.kill(pid, "SIGSTOP");
    if (hasWritingReceiver(pid)) return true;
    process.kill(pid, "SIGCONT"); // The transfer ended before the signal arrived.
    return false;
  });
}

function hasWritingReceiver(pid: number): boolean {
  const isReceiver = readProcessFile(pid, "cmdline").startsWith("rsync\0--server");
  if (isReceiver && /^write_bytes: [1-9]/m.test(readProcessFile(pid, "io"))) return true;
  return readProcessFile(pid, `task/${pid}/children`).split(" ").filter(Boolean).map(Number).some(hasWritingReceiver);
}

/** Returns an empty string if the process has exited. */
function readProcessFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8");
  } catch {
    return "";
  }
}
