import { type StdioOptions, spawn } from "node:child_process";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { stripVTControlCharacters } from "node:util";
import { assertPresent } from "../../../base/assert.ts";
import { CliError } from "../../../client/error.ts";
import { readContextEndpoint } from "../../api/docker-context.ts";
import { getDockerConfigDirectory, readFileIfExists } from "../../api/tls.ts";
import type { Context } from "../../command.ts";
import { listContextNames, readLocalContextName } from "../../context/store.ts";
import { skeinSocket } from "../../ssh/address.ts";

type Environment = Context["environment"];

/** The fields of `docker image inspect` that a push needs. */
export interface LocalImage {
  /**
   * The image ID. With the classic image store, it is the digest of the image config. With the containerd image store,
   * it is the digest of the manifest or index.
   */
  readonly Id: string;
  readonly Architecture: string;
  /** Present only with the containerd image store. */
  readonly Descriptor?: object;
  readonly GraphDriver?: { readonly Name?: string } | null;
}

interface RunOptions {
  readonly environment?: Environment;
  readonly input?: string | undefined;
  /** Replaces the command's signal, which aborts on Ctrl-C. */
  readonly signal?: AbortSignal;
}

const shortCommandTimeoutMs = 10_000;

/**
 * The user's local Docker Engine. It is accessed through the `docker` command, because that command supports every kind
 * of Docker context.
 */
export class LocalDocker {
  readonly #context: Context;
  readonly environment: Environment;
  /** The engine's address, such as "unix:///var/run/docker.sock". Empty if the context cannot be read. */
  readonly host: string;

  constructor(context: Context, environment: Environment) {
    this.#context = context;
    this.environment = environment;
    this.host = resolveHost(environment);
  }

  async inspect(name: string): Promise<LocalImage> {
    const output = await this.#run(["image", "inspect", "--format={{json .}}", "--", name], `read image ${name}`);
    return JSON.parse(output) as LocalImage; // The cast follows the Docker API's schema.
  }

  /** Writes the image's archive to an open file. */
  async save(id: string, descriptor: number): Promise<void> {
    await this.#run(["image", "save", id], "export the image", descriptor);
  }

  /** Opens a connection to the engine's API. If docker fails, the connection closes. */
  dial(): Duplex {
    const { signal, directory: cwd } = this.#context;
    const child = spawn("docker", ["system", "dial-stdio"], {
      env: this.environment,
      stdio: ["pipe", "pipe", "ignore"],
      signal,
      cwd,
    });
    const connection = Duplex.from({ readable: child.stdout, writable: child.stdin });
    child.on("error", (error) => connection.destroy(error));
    // Destroying the connection early emits an error, which no longer has a reader.
    return connection.on("error", () => undefined).once("close", () => child.kill());
  }

  /** Removes tags, even after Ctrl-C. Ignores errors, because a failed build has not created its tag. */
  async removeTags(tags: readonly string[], { keepsCache } = { keepsCache: true }): Promise<void> {
    const signal = AbortSignal.timeout(shortCommandTimeoutMs);
    // The parent images are the legacy builder's cache.
    await this.#spawn(["image", "rm", ...(keepsCache ? ["--no-prune"] : []), ...tags], "pipe", { signal }).catch(
      () => undefined,
    );
  }

  /** Whether `docker build` is an alias for Buildx, as after `docker buildx install`. */
  hasBuilderAlias(): boolean {
    try {
      return readConfig(this.environment).aliases?.builder === "buildx";
    } catch {
      return false; // docker also ignores an invalid config file, and prints a warning.
    }
  }

  async isRunning(): Promise<boolean> {
    return (await this.#probe(["version"])) !== undefined;
  }

  /** Returns undefined if `docker` is not installed, or is another program such as Podman. */
  async readCliVersion(): Promise<string | undefined> {
    return (await this.#probe(["--version"]))?.match(/^Docker version (\d[\d.]*)/)?.[1];
  }

  /** Whether the address belongs to skeind. False if the daemon does not respond. */
  async isSkein(): Promise<boolean> {
    const { stdout } = await this.#spawn(["version", "--format={{json .Server.Components}}"], "pipe");
    return stdout.includes('"Name":"Skein"');
  }

  /**
   * Runs docker with its output sent to stderr, and returns the exit code. On a terminal, docker displays its own
   * progress.
   */
  async runAttached(args: readonly string[], options: RunOptions): Promise<number> {
    const { terminal } = this.#context;
    const stdio: StdioOptions = terminal.isStderrInteractive ? ["pipe", 2, 2] : "pipe";
    // The legacy builder writes colours and carriage returns even to a pipe.
    const onOutput = (text: string): void => terminal.warn(stripVTControlCharacters(text).replaceAll(/\r+\n?/g, "\n"));
    return (await this.#spawn(args, stdio, { ...options, onOutput })).exitCode;
  }

  /** Returns the output of a short command, or undefined if the command fails or times out. */
  async #probe(args: readonly string[]): Promise<string | undefined> {
    const signal = AbortSignal.any([this.#context.signal, AbortSignal.timeout(shortCommandTimeoutMs)]);
    const result = await this.#spawn(args, "pipe", { signal }).catch(() => undefined);
    return result?.exitCode === 0 ? result.stdout : undefined;
  }

  async #run(args: readonly string[], operation: string, output: number | "pipe" = "pipe"): Promise<string> {
    const { exitCode, stdout, stderr } = await this.#spawn(args, ["pipe", output, "pipe"]);
    if (exitCode === 0) return stdout;
    const cause = stderr.trim().replace(/^Error(?: response from daemon)?: /, "") || `exit code ${exitCode}`;
    throw new CliError(`failed to ${operation} from Docker at ${this.host}: ${cause}`);
  }

  #spawn(
    args: readonly string[],
    stdio: StdioOptions,
    {
      environment,
      input,
      onOutput,
      signal = this.#context.signal,
    }: RunOptions & { readonly onOutput?: (text: string) => void } = {},
  ): Promise<{ readonly exitCode: number; readonly stdout: string; readonly stderr: string }> {
    const { directory: cwd } = this.#context;
    const child = spawn("docker", args, { env: { ...this.environment, ...environment }, stdio, signal, cwd });
    const output = { stdout: "", stderr: "" };
    for (const name of ["stdout", "stderr"] as const) {
      child[name]?.setEncoding("utf8").on("data", (text: string) => {
        if (onOutput === undefined) output[name] += text;
        else onOutput(text);
      });
    }
    // Ignore write errors. If docker exits before it has read its input, its exit code reports the failure.
    child.stdin?.on("error", () => undefined).end(input);
    return new Promise((resolve, reject) => {
      child.once("error", (error: NodeJS.ErrnoException) => {
        const cause = error.code === "ENOENT" ? "the command is not in PATH; install the docker CLI" : error.message;
        reject(new CliError(`failed to run docker: ${cause}`));
      });
      child.once("close", (exitCode) => resolve({ exitCode: exitCode ?? 1, ...output }));
    });
  }
}

/**
 * Finds the Docker Engine that has the user's images. DOCKER_HOST or the current context often points at the cluster
 * instead. Remote cluster addresses are skipped, so that a build never runs on a manager by accident. The local skeind
 * socket is accepted, because skeind forwards image requests to the engine on the same host.
 */
export async function findLocalDocker(context: Context): Promise<LocalDocker> {
  const { environment, api } = context;
  const { DOCKER_HOST, DOCKER_CONTEXT, DOCKER_TLS, DOCKER_TLS_VERIFY, DOCKER_CERT_PATH, ...environmentWithoutHost } =
    environment;
  const configuredBuildHost = environment["SKEIN_BUILD_HOST"] ?? "";
  if (configuredBuildHost !== "")
    return new LocalDocker(context, {
      ...environmentWithoutHost,
      [configuredBuildHost.includes("://") ? "DOCKER_HOST" : "DOCKER_CONTEXT"]: configuredBuildHost,
    });
  for (const candidate of [environment, environmentWithoutHost]) {
    const docker = new LocalDocker(context, candidate);
    if (docker.host.startsWith("ssh://") && docker.host.endsWith(skeinSocket)) continue;
    const isRemote = /^(?:tcp|https?|ssh):/.test(docker.host);
    if (!isRemote || (docker.host !== api.endpoint && !(await docker.isSkein()))) return docker;
  }
  // Docker Desktop, Colima and rootless Docker do not listen on the default socket. Each creates a context instead.
  const names = [
    readLocalContextName(environment) ?? [],
    "desktop-linux",
    "default",
    listContextNames(environment),
  ].flat();
  const engines = [...new Set(names)]
    .map((name) => new LocalDocker(context, { ...environmentWithoutHost, DOCKER_CONTEXT: name }))
    .filter(({ host }) => host.startsWith("unix://"));
  if (engines.length > 1) for (const engine of engines) if (await engine.isRunning()) return engine;
  return assertPresent(engines[0], "the default context");
}

/** Returns the address that the docker CLI uses in this environment. */
function resolveHost(environment: Environment): string {
  if (environment["DOCKER_HOST"]) return environment["DOCKER_HOST"];
  try {
    const name = environment["DOCKER_CONTEXT"] || readConfig(environment).currentContext || "default";
    return name === "default" ? "unix:///var/run/docker.sock" : readContextEndpoint(name, environment).host;
  } catch {
    return ""; // Ignore the error here, because docker reports it when it runs.
  }
}

interface DockerConfig {
  readonly currentContext?: string;
  readonly aliases?: { readonly builder?: string };
}

function readConfig(environment: Environment): DockerConfig {
  const text = readFileIfExists(join(getDockerConfigDirectory(environment), "config.json")) ?? "{}";
  return JSON.parse(text) as DockerConfig; // The cast follows Docker's format.
}
