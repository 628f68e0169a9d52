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

interface Measurement {
  readonly ms: number;
  /** The total size of the large files. */
  readonly bytes: number;
  /** Whether the pause reached its limit before the files were copied. */
  readonly hasExpired?: boolean;
}

/**
 * Chooses the method with the shorter pause on a file system with reflinks, after a run of the current method. A clone
 * takes time for each extent, and random writes to a cloned file add extents. Cloning a busy database therefore becomes
 * slower than reading it.
 */
export function chooseMethod(choice: MethodChoice, { ms, bytes, hasExpired = false }: Measurement): MethodChoice {
  const { method } = choice;
  // One slow run proves little, and the first patch copies whole files. A wasted pause, however, must not be repeated.
  const recent = hasExpired ? [ms, ms] : [...choice.recentMs[method].slice(-1), ms];
  const recentMs = { ...choice.recentMs, [method]: recent };
  if (recent.length < 2) return { method, recentMs };
  const cloneMs = Math.min(...recentMs.clone);
  const patchMs =
    recentMs.patch.length > 0
      ? Math.min(...recentMs.patch)
      : Math.max(assumedPatch.minMs, bytes / assumedPatch.bytesPerMs);
  // A change to patching writes the busy files once in full, so working clones are given up only for a clear gain.
  const margin = method === "clone" && !hasExpired ? 2 : 1;
  const next = margin * patchMs < cloneMs ? "patch" : "clone";
  return { method: next, recentMs: next === method ? recentMs : { ...recentMs, [next]: [] } };
}
