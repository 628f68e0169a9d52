import { mkdir, open } from "node:fs/promises";
import { dirname, resolve } from "node:path";

/**
 * Creates a directory and any missing parents with mode 0700. Once the promise resolves, the new directories survive a
 * power loss.
 */
export async function createDurableDirectory(path: string): Promise<void> {
  const firstCreatedPath = await mkdir(resolve(path), { recursive: true, mode: 0o700 });
  if (firstCreatedPath === undefined) return;
  for (
    let createdPath = resolve(path);
    createdPath.length >= firstCreatedPath.length;
    createdPath = dirname(createdPath)
  ) {
    await syncDirectory(dirname(createdPath));
  }
}

/** Syncs a directory, so that files that were created, renamed or removed in it stay that way after a power loss. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path);
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
