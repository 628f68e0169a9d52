import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { getContentDigest } from "../../../base/io/digest.ts";
import { createTar } from "../../../base/tar.ts";

/**
 * The fake `docker` script. `build` selects the image that was prepared for the --platform value. `inspect` and `save`
 * then return that image. The file `container-builder` selects a builder that creates tags only with --load. The file
 * `stopped-NAME` stops the engine of a context.
 */
const script = `#!/bin/sh
cd "$(dirname "$0")"
echo "\${DOCKER_HOST:-context:$DOCKER_CONTEXT} $*" >>calls
case "$1 $2" in
  build*)
    [ ! -e fails ] || { printf "\\033[91mstep 2 failed\\r\\n" >&2; exit 17; }
    [ ! -e container-builder ] || [ "$3" = --load ] || exit 0
    for arg; do case $arg in --platform=linux/*) echo "\${arg#*/}" >selected;; --tag=*) : >"tag-\${arg##*:}";; esac; done;;
  "image inspect")
    case $5 in skein-build:*) [ -e "tag-\${5#*:}" ];; esac && cat "$(cat selected).json" 2>/dev/null ||
      { echo "Error: No such image: $5" >&2; exit 1; };;
  "image save") cat "\${3#sha256:}.tar";;
  "system dial-stdio") exec "${process.execPath}" -e 'process.stdin.pipe(net.connect("engine.sock")).on("close", process.exit).pipe(process.stdout)';;
  "version ") [ ! -e "stopped-$DOCKER_CONTEXT" ];;
  version*) cat components;;
esac
`;

export function createConfig(layers: readonly Buffer[], architecture = "amd64", os = "linux"): Buffer {
  return Buffer.from(
    JSON.stringify({ os, architecture, rootfs: { type: "layers", diff_ids: layers.map(getContentDigest) } }),
  );
}

/** A fake `docker` command that behaves like a remote engine with the classic image store. */
export class FakeDocker {
  readonly #directory: string;
  readonly environment: Readonly<Record<string, string>>;

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory);
    writeFileSync(join(directory, "docker"), script, { mode: 0o755 });
    // The builder refuses to forward a port.
    writeFileSync(join(directory, "ssh"), "#!/bin/sh\nexit 255\n", { mode: 0o755 });
    this.write("selected", "amd64");
    this.environment = { PATH: `${directory}:/usr/bin:/bin`, DOCKER_HOST: "ssh://builder.test", TMPDIR: directory };
  }

  /** The socket to which `docker system dial-stdio` connects. */
  get socket(): string {
    return join(this.#directory, "engine.sock");
  }

  write(name: string, content: string | Buffer): void {
    writeFileSync(join(this.#directory, name), content);
  }

  /** Sets the image that a build for the architecture produces. Each string is the content of a layer. */
  setImage(contents: readonly string[], architecture = "amd64", id?: string): void {
    const layers = contents.map((content) => Buffer.from(content));
    const config = createConfig(layers, architecture);
    const Id = id ?? getContentDigest(config);
    const manifest = [{ Config: "config.json", Layers: layers.map((_, index) => `${index}/layer.tar`) }];
    const archive = createTar([
      { kind: "file", path: "manifest.json", content: Buffer.from(JSON.stringify(manifest)) },
      { kind: "file", path: "config.json", content: config },
      ...layers.map((content, index) => ({ kind: "file", path: `${index}/layer.tar`, content }) as const),
    ]);
    this.write(`${Id.slice("sha256:".length)}.tar`, archive);
    this.write(`${architecture}.json`, JSON.stringify({ Id, Architecture: architecture }));
  }

  /** Returns the command lines since the last call. Each line starts with the engine's address. */
  takeCalls(): readonly string[] {
    const path = join(this.#directory, "calls");
    const calls = existsSync(path) ? readFileSync(path, "utf8").trimEnd().split("\n") : [];
    rmSync(path, { force: true });
    return calls;
  }
}
