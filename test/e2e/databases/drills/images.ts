import { existsSync, globSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { createTar, listParentDirectories, type TarEntry } from "../../../../base/tar.ts";
import { buildImageArchive } from "../../../../deploy/images/archive.ts";
import { cacheDirectory } from "../../../../deploy/images/cache.ts";
import { createBusyboxLayer } from "../../../../deploy/images/recipes.ts";
import { parseLibraries } from "../../../../deploy/images/redis-files.ts";
import type { ImageFile } from "../../../../deploy/lab/engine-images.ts";
import { findOrInstallMongodb } from "../../../../deploy/setup/conda-programs.ts";
import { unpackPackages } from "../../../../deploy/setup/packages.ts";
import { run } from "../../../../deploy/tools/command.ts";

/* Builds images from Debian's and conda-forge's programs, because the tests cannot rely on a registry. */

export interface DrillImage {
  readonly name: string;
  /** Patterns for files of Debian packages. */
  readonly files: readonly string[];
  /** The directory with the unpacked packages. The default has the packages of the database drills. */
  readonly root?: string;
  readonly hasMongodb?: true;
  /** The name of user 999. */
  readonly user: string;
  /** Runs as root. `$run COMMAND` runs a command as the user. */
  readonly entrypoint: string;
  readonly volumes: readonly string[];
  readonly environment?: readonly string[];
  readonly stopSignal?: string;
}

const sharedPackages = [
  ...["mariadb-server", "mariadb-client", "redis-server"],
  ...["psycopg2", "pymysql", "pymongo", "redis", "sqlalchemy", "urllib3"].map((name) => `python3-${name}`),
];
const directory = `${cacheDirectory}/drills`;
export const unpacked = `${directory}/packages`;

export async function buildDrillImage(image: DrillImage): Promise<ImageFile> {
  const { user, entrypoint, volumes, environment = [], stopSignal = "SIGTERM" } = image;
  const sources = await findFiles(image);
  const texts = {
    "/bin/entrypoint": `#!/bin/sh\nset -e\nrun="/usr/bin/setpriv --reuid=999 --regid=999 --clear-groups"\n${entrypoint}\n`,
    "/etc/passwd": `root:x:0:0::/root:/bin/sh\n${user}:x:999:999::/tmp:/bin/sh\n`,
    "/etc/group": `root:x:0:\n${user}:x:999:\n`,
  };
  const files = [
    ...[...sources].map(([path, source]) => createFile(path, readFileSync(source))),
    ...Object.entries(texts).map(([path, text]) => createFile(path, Buffer.from(text))),
  ];
  const busybox = readFileSync((await run(["sh", "-c", "command -v busybox"])).stdout.trim());
  const applets = (await run(["busybox", "--list"])).stdout.trim().split("\n");
  const binDirectories = new Set([...sources.keys()].flatMap((path) => /^.*\/s?bin(?=\/)/.exec(path) ?? []));
  const name = `drill-${image.name}:latest`;
  const { archive, content } = buildImageArchive({
    name,
    layers: [
      createBusyboxLayer(busybox, applets),
      { comment: name, archive: createTar([...listParentDirectories(files.map(({ path }) => path)), ...files]) },
    ],
    config: {
      Env: [`PATH=${[...binDirectories, "/bin"].join(":")}`, ...environment],
      Entrypoint: ["entrypoint"],
      Volumes: Object.fromEntries(volumes.map((path) => [path, {}])),
      StopSignal: stopSignal,
    },
  });
  const path = `${directory}/${image.name}-${content}.tar`;
  if (!existsSync(path)) {
    writeFileSync(`${path}.part`, archive);
    renameSync(`${path}.part`, path);
  }
  return { name, path, content };
}

/** Maps each path in the image to a file on this host. */
async function findFiles({ files, root = unpacked, hasMongodb }: DrillImage): Promise<ReadonlyMap<string, string>> {
  await downloadPackages();
  const sources = new Map(["client.py", "sqlite-app.py"].map((file) => [`/${file}`, `${import.meta.dirname}/${file}`]));
  for (const pattern of [...files, "/usr/bin/setpriv"]) {
    // apt does not download the dependencies that this host already has.
    const matches = globSync([pattern, `${root}${pattern}`]).filter(
      (path) =>
        !/\/(man|test|__pycache__|config-3[^/]*)\//.test(path) && statSync(path, { throwIfNoEntry: false })?.isFile(),
    );
    if (matches.length === 0) throw new Error(`failed to build an image: no file matches ${pattern}`);
    for (const path of matches) sources.set(path.replace(root, ""), path);
  }
  for (const path of hasMongodb ? await findOrInstallMongodb() : []) sources.set(`/usr/bin/${basename(path)}`, path);
  const env = { LD_LIBRARY_PATH: globSync(`${root}/{usr/,}lib/*-linux-gnu`).join(":") };
  const binaries = [...sources.values()].filter(
    (path) => /\/s?bin\/|\.so$/.test(path) && readFileSync(path).toString("latin1", 1, 4) === "ELF",
  );
  for (const [path, source] of parseLibraries((await run(["ldd", ...binaries], { env })).stdout))
    sources.set(path, source);
  return sources;
}

export async function downloadPackages(packages: readonly string[] = sharedPackages, root = unpacked): Promise<void> {
  if (existsSync(root)) return;
  rmSync(`${root}.part`, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  await unpackPackages(packages, `${root}.part`);
  renameSync(`${root}.part`, root);
}

function createFile(path: string, content: Uint8Array): TarEntry {
  return { kind: "file", path: path.slice(1), content, mode: 0o755 };
}
