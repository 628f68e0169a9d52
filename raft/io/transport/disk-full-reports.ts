/** Tracks which peers have reported a full disk. Every message from a peer states whether its disk is still full. */
export class DiskFullReports {
  readonly #reports = new Map<number, { readonly directory: string; readonly at: number }>();
  readonly #reportTtlMs: number;

  /**
   * A report expires after `validMs`. Without expiry, a follower could keep an outdated report from another follower
   * forever, because followers do not exchange messages while they have a leader.
   */
  constructor(validMs: number) {
    this.#reportTtlMs = validMs;
  }

  /**
   * Records whether a peer's message reports a full disk. `directory` is the peer's data directory, or "" if the peer
   * has free space. Returns true if the peer's status changed.
   */
  record(id: number, directory: string): boolean {
    const before = this.getDirectory(id) ?? "";
    if (directory === "") this.#reports.delete(id);
    else this.#reports.set(id, { directory, at: performance.now() });
    return directory !== before;
  }

  getDirectory(id: number): string | undefined {
    const report = this.#reports.get(id);
    return report !== undefined && performance.now() - report.at < this.#reportTtlMs ? report.directory : undefined;
  }
}
