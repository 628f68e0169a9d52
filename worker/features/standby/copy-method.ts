/** How large files get into the snapshot. Cloning needs a file system with reflinks. */
export type CopyMethod = "clone" | "patch";

/** The assumed duration of a comparison until it has been measured. This is the speed for files in the page cache. */
const assumedPatch = { minMs: 250, bytesPerMs: 3e6 } as const;

/**
 * Chooses the method with the shorter pause on a file system with reflinks. A clone takes time for each extent, and
 * random writes to a cloned file add extents. Cloning a busy database therefore becomes slower than reading it.
 */
export class CopyMethodChooser {
  #method: CopyMethod = "clone";
  /** The last two durations of each method. One slow run proves little, and the first patch copies whole files. */
  readonly #recentMs: Record<CopyMethod, readonly number[]> = { clone: [], patch: [] };

  get method(): CopyMethod {
    return this.#method;
  }

  /** Records how long the current method took for large files with a total size of `bytes`. */
  record(ms: number, bytes: number): void {
    const recent = [...this.#recentMs[this.#method].slice(-1), ms];
    this.#recentMs[this.#method] = recent;
    if (recent.length < 2) return;
    const cloneMs = Math.min(...this.#recentMs.clone);
    const measured = this.#recentMs.patch;
    const patchMs = measured.length > 0 ? Math.min(...measured) : bytes / assumedPatch.bytesPerMs;
    // A change to patching writes the busy files once in full, so it must promise a clear gain.
    const isPatchBetter =
      this.#method === "patch" ? patchMs <= cloneMs : 2 * Math.max(patchMs, assumedPatch.minMs) < cloneMs;
    const next = isPatchBetter ? "patch" : "clone";
    if (next !== this.#method) this.#recentMs[next] = [];
    this.#method = next;
  }
}
