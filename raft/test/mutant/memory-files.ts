import { dirname } from "node:path";
import { assert } from "../../core/assert.ts";
import type { FileLayer } from "../../io/files.ts";

interface Content {
  bytes: Buffer;
  /** The bytes that survive a power failure. */
  synced: Buffer;
}

/**
 * An in-memory file system that tracks durability. As on a real disk, file contents and directory entries are synced
 * separately.
 */
export class MemoryFiles implements FileLayer {
  #names: Map<string, Content>;
  #durableNames: Map<string, Content>;
  readonly #open = new Map<number, Content>();
  #lastFile = 0;

  constructor(names: Iterable<readonly [string, Buffer]> = []) {
    const contents = [...names].map(([path, bytes]) => [path, { bytes, synced: bytes }] as const);
    this.#names = new Map(contents);
    this.#durableNames = new Map(contents);
  }

  /** Returns the file system after a power failure, without any unsynced data. */
  afterPowerFailure(): MemoryFiles {
    return new MemoryFiles([...this.#durableNames].map(([path, { synced }]) => [path, Buffer.from(synced)]));
  }

  /** Returns a copy of the file system as another process would see it. */
  copy(): MemoryFiles {
    return new MemoryFiles([...this.#names].map(([path, { bytes }]) => [path, Buffer.from(bytes)]));
  }

  getBytes(path: string): Buffer {
    return this.#getByPath(path).bytes;
  }

  /** Durably overwrites a file, bypassing the file API. */
  put(path: string, bytes: Buffer): void {
    Object.assign(this.#getByPath(path), { bytes, synced: bytes });
  }

  async open(path: string, flags: "r" | "r+" | "w"): Promise<number> {
    if (flags === "w") this.#names.set(path, { bytes: Buffer.alloc(0), synced: Buffer.alloc(0) });
    this.#lastFile += 1;
    this.#open.set(this.#lastFile, this.#getByPath(path));
    return this.#lastFile;
  }

  async read(file: number, into: Uint8Array, position: number): Promise<number> {
    return this.#getByDescriptor(file).bytes.copy(into, 0, position);
  }

  async write(file: number, bytes: Uint8Array, position: number): Promise<number> {
    const content = this.#getByDescriptor(file);
    const size = Math.max(content.bytes.length, position + bytes.length);
    // Copy the content before changing it, so that a sync in progress does not include this change.
    content.bytes = Buffer.concat([content.bytes, Buffer.alloc(size - content.bytes.length)]);
    content.bytes.set(bytes, position);
    return bytes.length;
  }

  async size(file: number): Promise<number> {
    return this.#getByDescriptor(file).bytes.length;
  }

  async truncate(file: number, bytes: number): Promise<void> {
    const content = this.#getByDescriptor(file);
    content.bytes = Buffer.from(content.bytes.subarray(0, bytes));
  }

  async fdatasync(file: number): Promise<void> {
    const content = this.#getByDescriptor(file);
    const { bytes } = content;
    // Complete asynchronously like a real disk, so that the checks detect code that does not wait for the sync.
    await new Promise(setImmediate);
    content.synced = Buffer.from(bytes);
  }

  async fsync(file: number): Promise<void> {
    await this.fdatasync(file);
  }

  async close(file: number): Promise<void> {
    this.#open.delete(file);
  }

  async rename(from: string, to: string): Promise<void> {
    this.#names.set(to, this.#getByPath(from));
    this.#names.delete(from);
  }

  async unlink(path: string): Promise<void> {
    this.#names.delete(path);
  }

  async list(directory: string): Promise<readonly string[]> {
    return [...this.#names.keys()]
      .filter((path) => dirname(path) === directory)
      .map((path) => path.replace(/.*\//, ""));
  }

  async makeDirectory(): Promise<void> {}

  async syncDirectory(directory: string): Promise<void> {
    const elsewhere = [...this.#durableNames].filter(([path]) => dirname(path) !== directory);
    this.#durableNames = new Map([...elsewhere, ...[...this.#names].filter(([path]) => dirname(path) === directory)]);
  }

  #getByPath(path: string): Content {
    const content = this.#names.get(path);
    assert(content !== undefined, `${path} must exist`);
    return content;
  }

  #getByDescriptor(file: number): Content {
    const content = this.#open.get(file);
    assert(content !== undefined, "the file must be open");
    return content;
  }
}
