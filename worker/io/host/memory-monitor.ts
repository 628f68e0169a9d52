import type { NodeDescription } from "../../../model/node/node.ts";
import { matchNumber, readKernelFile } from "./kernel-files.ts";

const minAvailableFraction = 0.05;
/** Caps the limit on a large host, where 5% is still plenty of memory. */
const minAvailableKibibytes = 256 * 1_024;

/** Detects that the host's memory is nearly exhausted. The page cache counts as available, so a large pull has no effect. */
export class MemoryMonitor {
  readonly #path: string;
  #isLow = false;

  constructor(procDirectory: string) {
    this.#path = `${procDirectory}/meminfo`;
  }

  /** Returns the field for the node description. The host recovers when twice the minimum is available. */
  check(): Pick<NodeDescription, "isLowOnMemory"> {
    const text = readKernelFile(this.#path);
    const minimum = Math.min(matchNumber(text, /^MemTotal: +(\d+)/m) * minAvailableFraction, minAvailableKibibytes);
    this.#isLow = matchNumber(text, /^MemAvailable: +(\d+)/m) < minimum * (this.#isLow ? 2 : 1);
    return this.#isLow ? { isLowOnMemory: true } : {};
  }
}
