import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { buildImageArchive } from "../../../../deploy/images/archive.ts";
import { cacheDirectory } from "../../../../deploy/images/cache.ts";
import { createBusyboxLayer } from "../../../../deploy/images/recipes.ts";
import type { ImageFile } from "../../../../deploy/lab/engine-images.ts";
import { unpackFromSuite } from "../../../../deploy/setup/debian-suite.ts";
import { run } from "../../../../deploy/tools/command.ts";

const name = "brokers:latest";
const packages = ["rabbitmq-server", "redis-server", "python3-pika", "python3-redis", "busybox-static"] as const;
const unusedPaths = ["usr/share/doc", "usr/share/man", "usr/share/locale", "usr/share/i18n", "*/perl*", "*/libperl*"];

/** Returns an image with RabbitMQ, Redis and their Python clients from Debian 12. */
export async function buildBrokerImage(): Promise<ImageFile> {
  const root = await unpackFromSuite("bookworm", packages, { withDependencies: true });
  const layerFile = `${cacheDirectory}/brokers-layer.${process.pid}`;
  const reproducible = ["--sort=name", "--mtime=@0", "--owner=0", "--group=0"];
  await run([
    "tar",
    "-C",
    root,
    "-cf",
    layerFile,
    ...reproducible,
    ...unusedPaths.map((path) => `--exclude=${path}`),
    ".",
  ]);
  const layer = { comment: "Debian packages", archive: readFileSync(layerFile) };
  rmSync(layerFile);
  const applets = (await run([`${root}/bin/busybox`, "--list"])).stdout.trim().split("\n");
  const { archive, content } = buildImageArchive({
    name,
    layers: [createBusyboxLayer(readFileSync(`${root}/bin/busybox`), applets), layer],
    config: { Env: ["PATH=/usr/lib/rabbitmq/bin:/usr/bin:/bin", "LANG=C.UTF-8"] },
  });
  const path = `${cacheDirectory}/brokers-${content}.tar`;
  if (!existsSync(path)) {
    writeFileSync(`${path}.${process.pid}`, archive);
    renameSync(`${path}.${process.pid}`, path);
  }
  return { name, path, content };
}
