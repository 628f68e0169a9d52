import { randomUUID } from "node:crypto";
import { abortable } from "../../../base/io/abortable.ts";
import type { ReportedVolume, VolumeContent, VolumeMetadata } from "../../../model/cluster/volume.ts";
import type { VolumeMark } from "../../../model/volume/mark.ts";
import type { VolumeStore } from "../engine.ts";

/** An in-memory volume store for tests. */
export class MemoryVolumeStore implements VolumeStore {
  readonly stagingNames = new Set<string>();
  readonly #id = randomUUID();
  readonly #contents = new Map<string, VolumeContent>();
  readonly #marks = new Map<string, VolumeMark>();
  readonly #directoryIds = new Map<string, string>();
  readonly #hasFiles: (name: string) => boolean;
  #changed = Promise.withResolvers<void>();

  constructor(hasFiles: (name: string) => boolean) {
    this.#hasFiles = hasFiles;
  }

  /** Creates or updates a volume, or removes it if `content` is undefined. */
  set(name: string, content: VolumeContent | undefined): void {
    if (!this.has(name)) this.#directoryIds.set(name, randomUUID());
    if (content === undefined) this.#contents.delete(name);
    else this.#contents.set(name, content);
    if (content === undefined) this.#marks.delete(name);
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  has(name: string): boolean {
    return this.#contents.has(name);
  }

  async id(): Promise<string> {
    return this.#id;
  }

  async *watch(signal: AbortSignal): AsyncIterable<readonly ReportedVolume[]> {
    for (;;) {
      const { promise } = this.#changed;
      yield [...this.#contents].map(([name, content]) => ({
        name,
        content,
        ...this.#getMetadata(name),
        ...(this.stagingNames.has(name) && { isStaging: true }),
      }));
      await abortable(promise, signal);
    }
  }

  async find(name: string): Promise<VolumeMetadata | undefined> {
    return this.has(name) ? this.#getMetadata(name) : undefined;
  }

  #getMetadata(name: string): VolumeMetadata {
    const [mark, directoryId] = [this.#marks.get(name), this.#directoryIds.get(name)];
    return { ...(mark && { mark }), ...(directoryId && { directoryId }) };
  }

  async writeMark(name: string, mark: VolumeMark): Promise<void> {
    this.#marks.set(name, mark);
    this.set(name, this.#contents.get(name));
  }

  recheck(name: string): void {
    if (this.has(name) && this.#hasFiles(name)) this.set(name, "data");
  }

  /** Reports a fixed size of 1,024 bytes for any volume that contains data. */
  async measure(name: string): Promise<number | undefined> {
    const content = this.#contents.get(name);
    return content === "data" ? 1_024 : content === "empty" ? 0 : undefined;
  }
}
