import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { realClock } from "../../../base/io/real.ts";
import { startDaemons } from "../../../deploy/lab/daemons.ts";
import { ensureImage, type ImageFile } from "../../../deploy/lab/engine-images.ts";
import { type Output, run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { lab, root } from "../../e2e/harness/cluster.ts";

/* The project that the deploy benchmarks change, and the workstation that builds it. */

export interface Site {
  readonly name: string;
  readonly baseImage: string;
  readonly replicas: number;
  /** The length of the `depends_on` chain. Its last service publishes the port. */
  readonly services: number;
  readonly healthcheck?: object | undefined;
  readonly port: number;
}

export interface Change {
  readonly answersSeconds: number;
  readonly returnsSeconds: number;
  readonly failedRequests: number;
}

/** Starts a plain engine on the client host, which builds the images and runs Compose's containers. */
export async function startWorkstation(engineDirectory: string, images: readonly ImageFile[]): Promise<void> {
  const host = { ...lab.host("client"), engineDirectory };
  await startDaemons(host, false);
  for (const image of images) await ensureImage(host, image);
}

/** Where the CLI runs, and how it reaches the workstation's engine. */
export interface Access {
  readonly host: string;
  readonly variables?: readonly string[];
}

/** The command gets only the host's name and network, because a host's mounts hide the sockets of other hosts. */
export function wrapCommand(host: string, argv: readonly string[]): readonly string[] {
  return lab.wrapCommand(host, argv).filter((arg) => arg !== "--mount" && arg !== "--pid");
}

/** Runs a command with the workstation's engine as its builder. */
export function runWithBuilder(argv: readonly string[], access: Access = { host: "client" }): Promise<Output> {
  const engine = `unix://${lab.host("client").engineSocket}`;
  const variables = [
    ...[`DOCKER_HOST=${engine}`, `SKEIN_BUILD_HOST=${engine}`, "DOCKER_BUILDKIT=0"],
    ...[`SKEIN_HOST=unix://${lab.host("m1").skeinSocket}`, ...(access.variables ?? [])],
  ];
  return run(wrapCommand(access.host, ["env", ...variables, ...argv]));
}

export function deployWithSkein(site: Site, version: string, access?: Access): Promise<Output> {
  const file = writeProject(site, version, "skein");
  return runWithBuilder([`${root}/dist/skein/bin/skein`, "stack", "deploy", "-c", file, site.name], access);
}

export function writeProject(site: Site, version: string, tool: "skein" | "compose"): string {
  const directory = `${lab.host("client").stateDirectory}/${tool}-${site.name}`;
  // Compose cannot publish several replicas on one port.
  const published =
    tool === "compose" && site.replicas > 1 ? `${site.port}-${site.port + site.replicas - 1}` : site.port;
  const services = Array.from({ length: site.services }, (_, index) => [
    `app${index}`,
    {
      build: ".",
      init: true,
      command: ["httpd", "-f", "-h", "/www"],
      healthcheck: site.healthcheck,
      deploy: { replicas: site.replicas },
      ...(index > 0 && { depends_on: [`app${index - 1}`] }),
      // A published port makes an update start-first, which is the slower order for a chain.
      ports: [`${index === site.services - 1 ? published : site.port + 1 + index}:80`],
    },
  ]);
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/Dockerfile`, `FROM ${site.baseImage}\nEXPOSE 80\nCOPY index.html /www/\n`);
  // The comment keeps one project from finding its layer in the build cache of another project.
  writeFileSync(`${directory}/index.html`, `${version} <!-- ${tool} ${site.name} -->\n`);
  writeFileSync(`${directory}/compose.yaml`, JSON.stringify({ services: Object.fromEntries(services) }));
  return `${directory}/compose.yaml`;
}

/**
 * Requests the URLs while `deploy` runs. Resolves as soon as the new version answers, so that the caller need not wait
 * for a command that is only idling until a health check is due.
 */
export async function startChange(
  urls: readonly string[],
  version: string,
  deploy: () => Promise<unknown>,
): Promise<{ readonly result: Promise<Change> }> {
  const [program = "", ...args] = lab.wrapCommand("client", [
    process.execPath,
    `${import.meta.dirname}/deploy-probe.ts`,
    ...urls,
  ]);
  const probe = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(probe, "close");
  const stopProbe = async (): Promise<void> => {
    probe.stdin.end();
    await closed;
  };
  const responses: { readonly at: number; readonly body: string }[] = [];
  createInterface(probe.stdout).on("line", (body) => responses.push({ at: realClock.monotonic(), body }));
  const waitForResponse = (what: string, matches: (body: string) => boolean): Promise<number> =>
    until({ what, timeoutMs: 120_000 }, async () => responses.find(({ body }) => matches(body))?.at);
  try {
    await waitForResponse(`the old version at ${urls.join(", ")}`, (body) => body !== "");
    const startedAt = realClock.monotonic();
    const answered = waitForResponse(`version ${version}`, (body) => body.startsWith(`${version} `));
    const result = Promise.all([answered, deploy().then(() => realClock.monotonic())])
      .finally(stopProbe)
      .then(([answeredAt, returnedAt]) => ({
        answersSeconds: (answeredAt - startedAt) / 1_000,
        returnsSeconds: (returnedAt - startedAt) / 1_000,
        failedRequests: responses.filter(({ at, body }) => at > startedAt && body === "").length,
      }));
    await Promise.race([answered, result]);
    return { result };
  } catch (error) {
    await stopProbe();
    throw error;
  }
}
