/** Tracks the peers that have reported a full disk. Every message from a peer either renews or clears its report. */
export class DiskFullReports {
  readonly #reports = new Map<number, { readonly directory: string; readonly at: number }>();
  readonly #reportTtlMs: number;

  /**
   * A report expires after `validMs`. Expiry is needed because followers do not send messages to each other while they
   * have a leader, so the message that clears a report may never arrive.
   */
  constructor(validMs: number) {
    this.#reportTtlMs = validMs;
  }

  /**
   * Records the disk-full report in a peer's message. `directory` is "" if the peer has free space. Returns true if the
   * report changed.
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
