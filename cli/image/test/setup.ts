import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { Cluster } from "../../test/cluster.ts";
import { type SessionOptions, skein } from "../../test/session.ts";
import { FakeDocker } from "./fake-docker.ts";
import { FakeStore } from "./fake-store.ts";

/** Starts a cluster with an image store, and a fake Docker whose image has the layers "base" and "v1". */
export async function setUpImageTest() {
  const directory = mkdtempSync(join(tmpdir(), "skein-image-"));
  const cluster = await Cluster.start();
  const store = await FakeStore.start(join(directory, "store.sock"), cluster.host);
  onTestFinished(async () => {
    store.stop();
    await cluster.stop();
    rmSync(directory, { recursive: true });
  });
  const docker = new FakeDocker(join(directory, "docker"));
  docker.setImage(["base", "v1"]);
  const run = (args: readonly string[], options: Partial<SessionOptions> = {}) =>
    skein(args, {
      host: store.host,
      directory,
      ...options,
      environment: { ...docker.environment, ...options.environment },
    });
  return { directory, cluster, store, docker, run };
}
