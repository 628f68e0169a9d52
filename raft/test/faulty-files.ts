import { type FileLayer, realFiles } from "../io/files.ts";

/** An intercepted file system call. `path` is the file or directory that it operates on. */
export interface FileCall {
  readonly name: keyof FileLayer;
  readonly path: string;
}

/**
 * Wraps the real file system, and calls the `before` hook ahead of each operation. The hook may throw an error, delay
 * the operation, or return a byte limit for a read or write.
 */
export function faultyFiles(before: (call: FileCall) => Promise<number | undefined> | number | undefined): FileLayer {
  const paths = new Map<number, string>();
  const path = (file: number): string => paths.get(file) ?? "";
  return {
    open: async (name, flags) => {
      await before({ name: "open", path: name });
      const file = await realFiles.open(name, flags);
      paths.set(file, name);
      return file;
    },
    write: async (file, bytes, position) => {
      const limit = await before({ name: "write", path: path(file) });
      return await realFiles.write(file, bytes.subarray(0, limit ?? bytes.length), position);
    },
    read: async (file, into, position) => {
      const limit = await before({ name: "read", path: path(file) });
      return await realFiles.read(file, into.subarray(0, limit ?? into.length), position);
    },
    size: async (file) => {
      await before({ name: "size", path: path(file) });
      return await realFiles.size(file);
    },
    truncate: async (file, bytes) => {
      await before({ name: "truncate", path: path(file) });
      await realFiles.truncate(file, bytes);
    },
    fdatasync: async (file) => {
      await before({ name: "fdatasync", path: path(file) });
      await realFiles.fdatasync(file);
    },
    fsync: async (file) => {
      await before({ name: "fsync", path: path(file) });
      await realFiles.fsync(file);
    },
    close: async (file) => {
      await before({ name: "close", path: path(file) });
      await realFiles.close(file);
    },
    rename: async (from, to) => {
      await before({ name: "rename", path: to });
      await realFiles.rename(from, to);
      // If the renamed file is open, update its recorded path.
      for (const [file, name] of paths) if (name === from) paths.set(file, to);
    },
    unlink: async (name) => {
      await before({ name: "unlink", path: name });
      await realFiles.unlink(name);
    },
    list: async (directory) => {
      await before({ name: "list", path: directory });
      return await realFiles.list(directory);
    },
    makeDirectory: async (directory) => {
      await before({ name: "makeDirectory", path: directory });
      await realFiles.makeDirectory(directory);
    },
    syncDirectory: async (directory) => {
      await before({ name: "syncDirectory", path: directory });
      await realFiles.syncDirectory(directory);
    },
  };
}

/** Creates an error like those thrown by Node's fs functions. */
export function systemError(code: "ENOSPC" | "EDQUOT" | "EIO"): Error {
  return Object.assign(new Error(`${code}: injected`), { code });
}
