import type { Mount } from "../../model/service/spec.ts";

/** Finds the writers of a kind whose mounts may contain the same files as other mounts. */
export class WriterIndex<Writer> {
  readonly #byKind = new Map<string, Map<string, Set<Writer>>>();

  add(writer: Writer, kinds: readonly string[], mounts: readonly Mount[]): void {
    const keys = mounts
      .map(listDirectories)
      .flatMap((all) => [`at ${all.at(-1)}`, ...all.slice(0, -1).map((directory) => `below ${directory}`)]);
    for (const kind of kinds) {
      const writers = this.#byKind.get(kind) ?? new Map<string, Set<Writer>>();
      this.#byKind.set(kind, writers);
      for (const key of keys) writers.set(key, (writers.get(key) ?? new Set<Writer>()).add(writer));
    }
  }

  find(kinds: readonly string[], mounts: readonly Mount[]): ReadonlySet<Writer> {
    const keys = new Set(
      mounts
        .map(listDirectories)
        .flatMap((all) => [...all.map((directory) => `at ${directory}`), `below ${all.at(-1)}`]),
    );
    const found = new Set<Writer>();
    for (const writers of kinds.map((kind) => this.#byKind.get(kind)))
      for (const key of keys) for (const writer of writers?.get(key) ?? []) found.add(writer);
    return found;
  }
}

/** Returns the volume's name and the subpath, with a trailing slash. */
export function getMountPath({ Source, VolumeOptions }: Mount): string {
  return `${Source}/${VolumeOptions?.Subpath ?? ""}/`.replace(/\/+$/, "/");
}

/** A subpath can be long, and must not cause a key for each of its characters. */
const depthMax = 8;

/** For the subpath "a/b" of the volume "v", returns "v", "v/a" and "v/a/b". */
function listDirectories(mount: Mount): readonly string[] {
  const names = getMountPath(mount).slice(0, -1).split("/", depthMax);
  return names.map((_, index) => names.slice(0, index + 1).join("/"));
}
