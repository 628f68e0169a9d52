import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { ImageFile } from "../lab/engine-images.ts";
import { run } from "../tools/command.ts";
import { buildImageArchive } from "./archive.ts";
import { cacheDirectory } from "./cache.ts";
import { createBusyboxImage, createBusyboxLayer, createCounterImage, createRedisImage } from "./recipes.ts";
import { prepareRedisFiles } from "./redis-files.ts";

/**
 * Returns the demo images as `docker load` archives. They are built once, without an engine or a registry, and then
 * cached.
 */
export async function buildDemoImages(reportProgress: (message: string) => void): Promise<readonly ImageFile[]> {
  const busybox = readFileSync(await findBusybox());
  const directory = `${cacheDirectory}/images-${hashImageInputs(busybox)}`;
  const index = `${directory}/images.json`;
  if (existsSync(index)) reportProgress("cached");
  else await build(directory, busybox);
  const images = JSON.parse(readFileSync(index, "utf8")) as readonly ImageFile[]; // The cast is safe because `build` writes this file.
  return images.map((image) => ({ ...image, path: `${directory}/${image.path}` }));
}

async function build(directory: string, busybox: Buffer): Promise<void> {
  const partialDirectory = `${directory}.part`;
  rmSync(partialDirectory, { recursive: true, force: true });
  mkdirSync(partialDirectory, { recursive: true });
  const applets = (await run(["busybox", "--list"])).stdout.split("\n").filter((name) => name !== "");
  const base = createBusyboxLayer(busybox, applets);
  const recipes = [
    createBusyboxImage(base),
    createRedisImage(base, await prepareRedisFiles(cacheDirectory)),
    createCounterImage(base),
  ];
  const images = recipes.map((recipe): ImageFile => {
    const { archive, content } = buildImageArchive(recipe);
    const path = `${recipe.name.replaceAll(/[^a-z0-9]+/g, "-")}.tar`;
    writeFileSync(`${partialDirectory}/${path}`, archive);
    return { name: recipe.name, path, content };
  });
  writeFileSync(`${partialDirectory}/images.json`, JSON.stringify(images, null, 2));
  for (const name of readdirSync(cacheDirectory)) {
    if (name.startsWith("images-") && `${cacheDirectory}/${name}` !== partialDirectory) {
      rmSync(`${cacheDirectory}/${name}`, { recursive: true });
    }
  }
  // Rename the directory to its final name only when it is complete. The next run uses the directory without validating
  // it.
  renameSync(partialDirectory, directory);
}

/** Returns a digest of the image inputs: the sources in this directory and the host's busybox binary. */
function hashImageInputs(busybox: Buffer): string {
  const sourceDirectory = fileURLToPath(new URL(".", import.meta.url));
  const hash = createHash("sha256").update(busybox);
  const sources = readdirSync(sourceDirectory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith(".test.ts"))
    .map((entry) => `${entry.parentPath}/${entry.name}`)
    .sort();
  for (const source of sources) hash.update(readFileSync(source));
  return hash.digest("hex").slice(0, 12);
}

async function findBusybox(): Promise<string> {
  return (await run(["sh", "-c", "command -v busybox"])).stdout.trim();
}
