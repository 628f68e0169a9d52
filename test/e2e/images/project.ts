import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { startDaemons } from "../../../deploy/lab/daemons.ts";
import { ensureImage, type ImageFile } from "../../../deploy/lab/engine-images.ts";
import type { Lab } from "../../../deploy/lab/lab.ts";
import { run } from "../../../deploy/tools/command.ts";

/* Provides a compose project with a Dockerfile, and a simulated developer machine that builds the project. */

export const megabyte = 1_000_000;
const appPort = 8_134;

/** Writes a project whose service runs on every node and responds with its version. */
export function writeProject(
  directory: string,
  { base, image }: { readonly base: string; readonly image?: string },
): void {
  mkdirSync(directory, { recursive: true });
  const web = {
    build: ".",
    image,
    command: ["httpd", "-f", "-p", "80", "-h", "/app"],
    stop_signal: "SIGKILL",
    ports: [{ target: 80, published: appPort, mode: "host" }],
    deploy: { mode: "global", update_config: { parallelism: 0, monitor: "100ms" } },
  };
  writeFileSync(`${directory}/compose.yml`, JSON.stringify({ version: "3.9", services: { web } }));
  writeFileSync(`${directory}/Dockerfile`, `FROM ${base}\nCOPY app /app\n`);
}

/** Replaces the application with `bytes` of data that cannot be compressed. */
export function writeVersion(directory: string, version: string, bytes = megabyte): void {
  mkdirSync(`${directory}/app`, { recursive: true });
  writeFileSync(`${directory}/app/index.html`, version);
  writeFileSync(`${directory}/app/bundle`, randomBytes(bytes));
}

/** Returns the application version that each node serves, or "" for a node that does not respond. */
export function fetchVersions(lab: Lab, nodes: readonly string[], from = "client"): Promise<readonly string[]> {
  return Promise.all(
    nodes.map(async (node) => {
      const url = `http://${lab.host(node).address}:${appPort}/`;
      return (await lab.exec(from, ["busybox", "timeout", "10", "busybox", "wget", "-qO-", url])).stdout;
    }),
  );
}

/**
 * Returns a command line that runs `argv` on the client host. The command uses the client host's engine as its local
 * Docker.
 */
export function onClient(lab: Lab, argv: readonly string[], variables: readonly string[] = []): readonly string[] {
  return lab.wrapCommand("client", [
    "env",
    `DOCKER_HOST=unix://${lab.host("client").engineSocket}`,
    ...variables,
    ...argv,
  ]);
}

/**
 * Starts an engine on the client host, and builds the 129 MB image `base`. The image contains the Node.js binary,
 * because that file compresses about as well as the layers of a real image.
 */
export async function prepareClient(lab: Lab, images: readonly ImageFile[]): Promise<void> {
  const client = lab.host("client");
  await startDaemons(client, false);
  for (const image of images.filter(({ name }) => name.startsWith("busybox"))) await ensureImage(client, image);
  const directory = `${client.stateDirectory}/base`;
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/runtime`, Buffer.alloc(127 * megabyte, readFileSync(process.execPath)));
  writeFileSync(`${directory}/Dockerfile`, "FROM busybox\nCOPY runtime /runtime\n");
  await run(onClient(lab, ["docker", "build", "--tag=base", directory]));
}

/** Returns the number of bytes that a host's network interface has received or sent, including all headers. */
export async function readTraffic(lab: Lab, host: string, direction: "rx" | "tx"): Promise<number> {
  return Number(
    (await run(lab.wrapCommand(host, ["cat", `/sys/class/net/eth0/statistics/${direction}_bytes`]))).stdout,
  );
}
