import { wait } from "../../../base/io/wait.ts";

/** Makes numbered writes in the background, and records those that were acknowledged. */
export class Writer {
  readonly acknowledged: string[] = [];
  readonly #stopped = new AbortController();
  readonly #finished: Promise<void>;

  /** `write` returns true if the write was acknowledged. */
  constructor(write: (id: string, attempt: number) => Promise<boolean>, intervalMs: number) {
    const { signal } = this.#stopped;
    const run = async (): Promise<void> => {
      for (let attempt = 1; !signal.aborted; attempt += 1) {
        const id = `write-${attempt}`;
        // A write through a host that is powered off throws.
        if (await write(id, attempt).catch(() => false)) this.acknowledged.push(id);
        await wait(intervalMs, signal).catch(() => undefined); // The wait rejects only when the writer stops.
      }
    };
    this.#finished = run();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#finished;
  }

  /** Returns the writes that were acknowledged before the call, and that the lines from `read` lack. */
  async findLost(read: () => Promise<string>): Promise<readonly string[]> {
    const expected = [...this.acknowledged];
    const stored = new Set((await read()).split("\n"));
    return expected.filter((id) => !stored.has(id));
  }
}
