/** How large files get into the snapshot. Cloning needs a file system with reflinks. */
export type CopyMethod = "clone" | "patch";

/** The assumed duration of a comparison until it has been measured. This is the speed for files in the page cache. */
const assumedPatch = { minMs: 250, bytesPerMs: 3e6 } as const;

/** The method in use, and the last two durations of each method. */
export interface MethodChoice {
  readonly method: CopyMethod;
  readonly recentMs: Readonly<Record<CopyMethod, readonly number[]>>;
}

export const initialChoice: MethodChoice = { method: "clone", recentMs: { clone: [], patch: [] } };

/** Adds a run of the current method. `hasExpired` means that the pause reached its limit before the files were copied. */
export function recordDuration(choice: MethodChoice, ms: number, { hasExpired = false } = {}): MethodChoice {
  // One slow run proves little. A wasted pause, however, must not be repeated, and it would have taken longer.
  const recent = hasExpired ? [2 * ms, 2 * ms] : [...choice.recentMs[choice.method].slice(-1), ms];
  return { ...choice, recentMs: { ...choice.recentMs, [choice.method]: recent } };
}

export interface Forecast {
  readonly expectedCloneMs: number;
  /** The total size of the large files. */
  readonly bytes: number;
  readonly maxPauseMs: number;
}

/**
 * Chooses the method with the shorter pause on a file system with reflinks. A clone takes time for each extent, and
 * random writes to a cloned file add extents. Cloning a busy database therefore becomes slower than reading it.
 */
export function chooseMethod(choice: MethodChoice, forecast: Forecast): MethodChoice {
  const method = findFasterMethod(choice, forecast);
  if (method === choice.method) return choice;
  if (method === "clone") return { method, recentMs: { ...choice.recentMs, clone: [] } };
  // The fragmented files may be idle during the next rehearsal, which is no reason to return to clones.
  const cloneMs = getCloneMs(choice, forecast);
  return { method, recentMs: { clone: [cloneMs, cloneMs], patch: [] } };
}

function findFasterMethod(choice: MethodChoice, forecast: Forecast): CopyMethod {
  const { expectedCloneMs, bytes, maxPauseMs } = forecast;
  const assumedPatchMs = Math.max(assumedPatch.minMs, bytes / assumedPatch.bytesPerMs);
  const patchMs = getMeasuredMs(choice, "patch") ?? assumedPatchMs;
  // Old measurements do not count against the only method that may fit, because they would never be renewed.
  if (expectedCloneMs > maxPauseMs) return assumedPatchMs < expectedCloneMs ? "patch" : "clone";
  if (patchMs > maxPauseMs) return "clone";
  // A change to patching writes the busy files once in full, so working clones are given up only for a clear gain.
  const margin = choice.method === "clone" ? 2 : 1;
  return margin * patchMs < getCloneMs(choice, forecast) ? "patch" : "clone";
}

function getCloneMs(choice: MethodChoice, { expectedCloneMs }: Forecast): number {
  return Math.max(expectedCloneMs, getMeasuredMs(choice, "clone") ?? 0);
}

/** A single run does not count: it may have been delayed, and the first patch copies whole files. */
function getMeasuredMs({ recentMs }: MethodChoice, method: CopyMethod): number | undefined {
  return recentMs[method].length < 2 ? undefined : Math.min(...recentMs[method]);
}
