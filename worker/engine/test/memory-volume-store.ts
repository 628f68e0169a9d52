import { randomUUID } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { omit } from "../../../base/collections.ts";
import { abortable } from "../../../base/io/abortable.ts";
import type { ReportedVolume, VolumeContent } from "../../../model/cluster/volume.ts";
import type { VolumeMark } from "../../../model/volume/mark.ts";
import type { RefreshCount } from "../../../model/volume/refresh-count.ts";
import type { StoredMetadata, VolumeStore } from "../engine.ts";
import { readIdentity, saveRefreshCount } from "../volumes/identity.ts";

/** An in-memory volume store for tests. A volume that is a real directory has its identity there, as in a real store. */
export class MemoryVolumeStore implements VolumeStore {
  readonly stagingNames = new Set<string>();
  readonly #id = randomUUID();
  readonly #contents = new Map<string, VolumeContent>();
  readonly #marks = new Map<string, VolumeMark>();
  readonly #directoryIds = new Map<string, string>();
  readonly #counts = new Map<string, RefreshCount>();
  readonly #getRoot: () => string | undefined;
  readonly #getStack: (name: string) => string | undefined;
  #changed = Promise.withResolvers<void>();

  constructor(getRoot: () => string | undefined, getStack: (name: string) => string | undefined = () => undefined) {
    this.#getRoot = getRoot;
    this.#getStack = getStack;
  }

  /** Creates or updates a volume, or removes it if `content` is undefined. */
  set(name: string, content: VolumeContent | undefined): void {
    if (!this.has(name)) this.#directoryIds.set(name, randomUUID());
    if (content === undefined) this.#contents.delete(name);
    else this.#contents.set(name, content);
    if (content === undefined) for (const stored of [this.#marks, this.#counts]) stored.delete(name);
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  /** Every host path has data, unless a test has set its content. */
  async track(name: string): Promise<void> {
    if (!this.has(name)) this.set(name, "data");
  }

  async untrack(name: string): Promise<void> {
    this.set(name, undefined);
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
      yield await Promise.all(
        [...this.#contents].map(async ([name, content]) => ({
          name,
          content,
          ...this.#describeStack(name),
          ...(name.startsWith("/") && statSync(name, { throwIfNoEntry: false })?.isFile() && { isFile: true }),
          ...(this.stagingNames.has(name) && { isStaging: true }),
          ...omit(await this.#getMetadata(name), ["lastRefresh"]),
        })),
      );
      await abortable(promise, signal);
    }
  }

  #describeStack(name: string): Pick<ReportedVolume, "stack"> {
    const stack = this.#getStack(name);
    return stack === undefined ? {} : { stack };
  }

  async find(name: string): Promise<StoredMetadata | undefined> {
    return this.has(name) ? await this.#getMetadata(name) : undefined;
  }

  async #getMetadata(name: string): Promise<StoredMetadata> {
    const [mark, root] = [this.#marks.get(name), this.#getRoot()];
    const stored = root === undefined ? undefined : await readIdentity(join(root, name));
    const [directoryId, lastRefresh] = [this.#directoryIds.get(name), this.#counts.get(name)];
    const inMemory = { ...(directoryId && { directoryId }), ...(lastRefresh && { lastRefresh }) };
    return { ...(mark && { mark }), ...(stored ?? inMemory) };
  }

  async writeRefreshCount(count: RefreshCount): Promise<void> {
    const root = this.#getRoot();
    if (root === undefined) this.#counts.set(count.name, count);
    else await saveRefreshCount(join(root, count.name), count);
  }

  async writeMark(name: string, mark: VolumeMark): Promise<void> {
    this.#marks.set(name, mark);
    this.set(name, this.#contents.get(name));
  }

  recheck(name: string): void {
    const root = this.#getRoot();
    if (this.has(name) && root !== undefined && readdirSync(join(root, name, "_data")).length > 0)
      this.set(name, "data");
  }

  /** Reports a fixed size of 1,024 bytes for any volume that contains data. */
  async measure(name: string): Promise<number | undefined> {
    const content = this.#contents.get(name);
    return content === "data" ? 1_024 : content === "empty" ? 0 : undefined;
  }
}
