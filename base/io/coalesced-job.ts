/**
 * Runs a job so that two runs never overlap. All requests that arrive during a run are combined into a single follow-up
 * run. Suitable for jobs that read the latest state when they start.
 */
export class CoalescedJob {
  readonly #job: () => Promise<void>;
  #currentRun: Promise<void> | undefined;
  #nextRun: Promise<void> | undefined;

  constructor(job: () => Promise<void>) {
    this.#job = job;
  }

  /** Resolves when a run that started after this call has finished. Rejects if that run failed. */
  request(): Promise<void> {
    // If a follow-up run is already scheduled, wait for that run. This check must come first, because `#currentRun` is
    // briefly undefined between two runs.
    if (this.#nextRun !== undefined) return this.#nextRun;
    if (this.#currentRun === undefined) return this.#run();
    // Ignore the current run's error here, because the callers that requested that run already receive it. The next run
    // must still start.
    this.#nextRun = this.#currentRun.catch(() => undefined).then(() => this.#run());
    return this.#nextRun;
  }

  /** Resolves when no run is active, even if the last run failed. */
  async idle(): Promise<void> {
    for (;;) {
      const last = this.#nextRun ?? this.#currentRun;
      if (last === undefined) return;
      await last.catch(() => undefined);
    }
  }

  #run(): Promise<void> {
    this.#nextRun = undefined;
    const run = this.#job().finally(() => {
      if (this.#currentRun === run) this.#currentRun = undefined;
    });
    this.#currentRun = run;
    return run;
  }
}
