import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { createTar, listParentDirectories, type TarEntry } from "../../base/tar.ts";
import type { ImageRecipe, Layer } from "./archive.ts";

const path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** Returns a layer with busybox, a symlink for each applet, and the basic system files that applications expect. */
export function createBusyboxLayer(busybox: Uint8Array, applets: readonly string[]): Layer {
  const users = "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n";
  const groups = "root:x:0:\nnobody:x:65534:\n";
  const files: readonly TarEntry[] = [
    { kind: "file", path: "bin/busybox", content: busybox, mode: 0o755 },
    ...applets.filter((applet) => applet !== "busybox").map((applet) => createSymlink(`bin/${applet}`, "busybox")),
    { kind: "file", path: "etc/passwd", content: Buffer.from(users) },
    { kind: "file", path: "etc/group", content: Buffer.from(groups) },
  ];
  const directories: readonly TarEntry[] = [
    { kind: "directory", path: "root", mode: 0o700 },
    { kind: "directory", path: "tmp", mode: 0o1777 },
  ];
  return createLayer("busybox, a link per applet", files, directories);
}

/** Returns the `busybox` image, which has a shell and basic tools. */
export function createBusyboxImage(base: Layer): ImageRecipe {
  return { name: "busybox:latest", layers: [base], config: { Env: [`PATH=${path}`], Cmd: ["sh"] } };
}

/**
 * Returns the `redis` image. Redis writes each change to /data before it handles the next change. On SIGTERM, Redis
 * saves its data and exits.
 */
export function createRedisImage(base: Layer, directory: string): ImageRecipe {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry): TarEntry => {
      const file = `${entry.parentPath}/${entry.name}`;
      return { kind: "file", path: file.slice(directory.length + 1), content: readFileSync(file), mode: 0o755 };
    });
  const listen = ["--bind", "0.0.0.0", "-::", "--protected-mode", "no"];
  const persistenceFlags = ["--dir", "/data", "--appendonly", "yes", "--save", ""];
  return {
    name: "redis:7",
    layers: [
      base,
      createLayer("redis-server, redis-cli and their libraries", files, [{ kind: "directory", path: "data" }]),
    ],
    config: {
      Env: [`PATH=${path}`],
      Cmd: ["redis-server", ...listen, ...persistenceFlags],
      WorkingDir: "/data",
      ExposedPorts: { "6379/tcp": {} },
    },
  };
}

/**
 * Returns the demo service's image. It serves a page that shows the task, the node, the client address and a counter.
 */
export function createCounterImage(base: Layer): ImageRecipe {
  const source = (name: string): Buffer => readFileSync(fileURLToPath(new URL(`counter/${name}`, import.meta.url)));
  const files: readonly TarEntry[] = [
    { kind: "file", path: "bin/counter", content: source("counter.sh"), mode: 0o755 },
    { kind: "file", path: "srv/www/cgi-bin/index.cgi", content: source("index.cgi"), mode: 0o755 },
    { kind: "file", path: "srv/www/healthz", content: Buffer.from("ok\n") },
  ];
  return {
    name: "skein/counter:latest",
    layers: [base, createLayer("the counter page", files)],
    config: { Env: [`PATH=${path}`], Entrypoint: ["counter"], ExposedPorts: { "80/tcp": {} } },
  };
}

function createLayer(comment: string, files: readonly TarEntry[], directories: readonly TarEntry[] = []): Layer {
  const parents = listParentDirectories(files.map((file) => file.path));
  return { comment, archive: createTar([...parents, ...directories, ...files]) };
}

function createSymlink(from: string, target: string): TarEntry {
  return { kind: "link", path: from, target };
}
