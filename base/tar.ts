import { assert } from "./assert.ts";

/** One entry of an archive; `path` is relative and has no trailing slash. */
export type TarEntry =
  | { readonly kind: "file"; readonly path: string; readonly content: Uint8Array; readonly mode?: number }
  | { readonly kind: "directory"; readonly path: string; readonly mode?: number }
  | { readonly kind: "link"; readonly path: string; readonly target: string };

const blockSize = 512;
const maxPathLength = 100;

/** Creates a reproducible POSIX tar archive: entries are sorted, dated 1970 and owned by root. */
export function createTar(entries: readonly TarEntry[]): Buffer {
  const sortedEntries = [...entries].sort((left, right) => (left.path < right.path ? -1 : 1));
  const blocks = sortedEntries.flatMap((entry) => {
    if (entry.kind !== "file") return [createHeader(entry, 0)];
    const padding = (blockSize - (entry.content.length % blockSize)) % blockSize;
    return [createHeader(entry, entry.content.length), entry.content, Buffer.alloc(padding)];
  });
  return Buffer.concat([...blocks, Buffer.alloc(2 * blockSize)]);
}

/** Returns entries for all parent directories of the given paths. */
export function listParentDirectories(paths: readonly string[]): readonly TarEntry[] {
  const directories = new Set<string>();
  for (const path of paths) {
    const parts = path.split("/").slice(0, -1);
    for (const [index] of parts.entries()) directories.add(parts.slice(0, index + 1).join("/"));
  }
  return [...directories].map((path) => ({ kind: "directory", path }));
}

function createHeader(entry: TarEntry, size: number): Buffer {
  const block = Buffer.alloc(blockSize);
  const path = entry.kind === "directory" ? `${entry.path}/` : entry.path;
  const target = entry.kind === "link" ? entry.target : "";
  assert(
    Buffer.byteLength(path) < maxPathLength && Buffer.byteLength(target) < maxPathLength,
    `${path} must fit in a tar header`,
  );
  block.write(path, 0);
  block.write(toOctal(getMode(entry), 7), 100);
  block.write(toOctal(0, 7), 108); // User and group id: root.
  block.write(toOctal(0, 7), 116);
  block.write(toOctal(size, 11), 124);
  block.write(toOctal(0, 11), 136); // Modification time: 1970-01-01.
  block.write(" ".repeat(8), 148); // The checksum is computed with spaces in the checksum field.
  block.write({ file: "0", link: "2", directory: "5" }[entry.kind], 156);
  block.write(target, 157);
  block.write("ustar\x0000", 257);
  const sum = block.reduce((total, byte) => total + byte, 0);
  block.write(`${toOctal(sum, 6)}\0 `, 148);
  return block;
}

function getMode(entry: TarEntry): number {
  if (entry.kind === "link") return 0o777;
  return entry.mode ?? (entry.kind === "directory" ? 0o755 : 0o644);
}

function toOctal(value: number, digits: number): string {
  return value.toString(8).padStart(digits, "0");
}
