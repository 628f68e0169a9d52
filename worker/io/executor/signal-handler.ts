import { readFileSync, readlinkSync } from "node:fs";
import { constants } from "node:os";
import { basename } from "node:path";

/** The numbers of rt_sigtimedwait on x86-64 and arm64, and of its two variants for 32-bit programs. */
const sigwaitCalls = new Set([128, 137, 177, 421]);

/**
 * Returns true if the process certainly has no way to receive the signal, so that the kernel discards the signal if the
 * process is the first of its container. Only the main thread matters for that. `directory` is such as "/proc/42".
 */
export function lacksSignalHandler(directory: string, signal: string): boolean {
  const numbers: Readonly<Record<string, number>> = { ...constants.signals };
  const number = numbers[signal.toUpperCase().replace(/^(SIG)?/, "SIG")] ?? Number(signal);
  if (!Number.isInteger(number) || number < 1) return false;
  const isAbsentFromMasks = (): boolean => {
    // A process that reads the signal from a signalfd, or in another thread, blocks the signal instead of catching it.
    const masks = [...readFileSync(`${directory}/status`, "latin1").matchAll(/^Sig(?:Blk|Cgt):\s*([0-9a-f]+)$/gm)];
    return masks.length === 2 && masks.every(([, mask]) => ((BigInt(`0x${mask}`) >> BigInt(number - 1)) & 1n) === 0n);
  };
  // During sigwait, the mask omits the awaited signals. A process that is not asleep may be just returning from it.
  const sleepsOutsideSigwait = (): boolean => {
    const call = Number.parseInt(readFileSync(`${directory}/syscall`, "latin1"), 10);
    return call >= 0 && !sigwaitCalls.has(call);
  };
  try {
    return isAbsentFromMasks() && sleepsOutsideSigwait() && isAbsentFromMasks();
  } catch {
    return false; // The process has exited, or the host hides its state.
  }
}

export function isNodeJs(directory: string): boolean {
  try {
    return ["node", "nodejs"].includes(basename(readlinkSync(`${directory}/exe`)));
  } catch {
    return false; // As above.
  }
}
