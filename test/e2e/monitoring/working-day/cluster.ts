import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import type { Browser } from "playwright-core";
import { findChromium, startBrowser } from "../../../../dashboard/ui/test/browser.ts";
import { buildDemoImages } from "../../../../deploy/images/build.ts";
import { startDaemons } from "../../../../deploy/lab/daemons.ts";
import { Lab } from "../../../../deploy/lab/lab.ts";
import { getLabPaths } from "../../../../deploy/lab/plan.ts";
import { run } from "../../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../../deploy/tools/unix-http.ts";
import { environment, eventually, labName, root } from "../../harness/cluster.ts";

/* Starts the lab for working-day.long.ts, and provides checks that bypass the dashboard. */

const lab = new Lab(`${labName}day`);
const keepsLab = process.env["SKEIN_E2E_KEEP"] === "1";
const { stateDirectory } = getLabPaths(lab.name);
export const nodeNames = ["m1", "w1", "w2"] as const;
/** A directory that all hosts share. It is removed with the lab. */
export const backupDirectory = `${stateDirectory}/backups`;

let localDashboard: ChildProcess | undefined;
let browser: Browser | undefined;

interface Workplace {
  /** Runs on the lab's client host. */
  readonly browser: Browser;
  /** The one-time link of `skein dashboard`. */
  readonly localLink: string;
  /** The address of the dashboard that the manager serves. */
  readonly remoteUrl: string;
}

export async function startLab(): Promise<Workplace> {
  if (!keepsLab) await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 1, workers: 2, agents: true, images });
  mkdirSync(backupDirectory, { recursive: true });
  const netns = `--net=/run/netns/${lab.host("client").netns}`;
  // `skein dashboard` also builds the dashboard. The manager needs that build when it is restarted below.
  const localLink = await startLocalDashboard(netns);
  await lab.stopAgent("m1");
  await startDaemons({ ...lab.host("m1"), agentEnvironment: ["SKEIND_DASHBOARD=1"] }, true);
  const launcher = `${stateDirectory}/chromium`;
  writeFileSync(launcher, `#!/bin/sh\nexec nsenter ${netns} '${findChromium()}' "$@"\n`, { mode: 0o755 });
  browser = await startBrowser(launcher);
  return { browser, localLink, remoteUrl: `https://${lab.host("m1").address}:2376` };
}

export async function stopLab(): Promise<void> {
  await browser?.close();
  localDashboard?.kill("SIGINT");
  if (!keepsLab) await lab.down();
}

function startLocalDashboard(netns: string): Promise<string> {
  const child = spawn("nsenter", [netns, `${root}/bin/skein`, "dashboard", "--no-open"], {
    env: { ...environment(lab.host("m1").skeinSocket), PATH: process.env["PATH"] },
    stdio: ["ignore", "pipe", "inherit"],
  });
  localDashboard = child;
  return new Promise((resolve, reject) => {
    child.stdout.on("data", (text) => {
      const [link] = /http:\S+/.exec(String(text)) ?? [];
      if (link !== undefined) resolve(link);
    });
    child.once("exit", (code) => reject(new Error(`skein dashboard exited with code ${code}`)));
  });
}

/** Runs docker against a host's engine, which bypasses Skein. */
export async function engine(host: string, ...args: readonly string[]): Promise<string> {
  const command = lab.wrapCommand(host, ["docker", "-H", `unix://${lab.host(host).engineSocket}`, ...args]);
  return (await run(command)).stdout.trim();
}

/** Reads from the manager's API as root. */
export async function readApi<Result>(path: string): Promise<Result> {
  return (await tryGetJson(lab.host("m1").skeinSocket, path, 30_000)) as Result;
}

export async function listNames(kind: "services" | "secrets" | "configs" | "networks"): Promise<readonly string[]> {
  const objects = await readApi<readonly { Name?: string; Spec?: { Name: string } }[]>(`/${kind}`);
  return objects.map(({ Name = "", Spec }) => Spec?.Name ?? Name).sort();
}

export interface Container {
  readonly host: string;
  readonly id: string;
}

/** Lists a service's running containers, as the engines report them. */
export async function listContainers(service: string): Promise<readonly Container[]> {
  const filters = encodeURIComponent(JSON.stringify({ label: [`com.docker.swarm.service.name=${service}`] }));
  const lists = await Promise.all(
    nodeNames.map(async (host) => {
      const list = await tryGetJson(lab.host(host).engineSocket, `/containers/json?filters=${filters}`, 30_000);
      if (!Array.isArray(list)) throw new Error(`the engine of ${host} did not list its containers`);
      return list.map(({ Id }: { Id: string }) => ({ host, id: Id }));
    }),
  );
  return lists.flat().sort((left, right) => left.id.localeCompare(right.id));
}

/** Waits until the service has exactly `count` running containers, and all of them satisfy `isMatch`. */
export function waitForContainers(
  service: string,
  count: number,
  isMatch: (container: Container) => boolean = () => true,
): Promise<readonly Container[]> {
  return eventually(`${count} matching containers of ${service}`, async () => {
    const containers = await listContainers(service);
    return containers.length === count && containers.every(isMatch) && containers;
  });
}

/** Waits until every container in `before` has been replaced with a new container. */
export function waitForReplacement(service: string, before: readonly Container[]): Promise<readonly Container[]> {
  return waitForContainers(service, before.length, ({ id }) => before.every((old) => old.id !== id));
}

/** Runs a script in each running container of the service, and returns the outputs. */
export async function runInContainers(service: string, script: string): Promise<readonly string[]> {
  const containers = await listContainers(service);
  return await Promise.all(containers.map(({ host, id }) => engine(host, "exec", id, "sh", "-ec", script)));
}

/** Waits until the client host receives this page from a published port of every node. */
export async function waitForResponse(port: number, text: string): Promise<void> {
  for (const node of nodeNames) {
    const url = `http://${lab.host(node).address}:${port}/`;
    await eventually(`"${text}" from ${url}`, async () => {
      const { stdout } = await lab.exec("client", ["busybox", "timeout", "3", "busybox", "wget", "-qO-", url]);
      return stdout.trim() === text;
    });
  }
}

/** Pushes a small image into a stack, as a CI pipeline would. The dashboard does not push images. */
export async function pushImage(stack: string, name: string): Promise<void> {
  const socket = `unix://${lab.host("m1").engineSocket}`;
  const script = `cd "$(mktemp -d)"; echo ${name} >name; tar c name | docker -H ${socket} import - ${name}
    SKEIN_BUILD_HOST=${socket} skein image push --stack ${stack} ${name}`;
  await run(lab.wrapCommand("m1", ["sh", "-ec", script]));
}
