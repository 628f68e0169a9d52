import { mkdirSync, writeFileSync } from "node:fs";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import type { StandbyStatus } from "../../../model/api/volume-responses.ts";
import { busyboxLayer, pushImage, randomLayer } from "../images/generated-image.ts";
import { eventually, lab, labName, skein } from "./cluster.ts";

/*
 * A stack that uses the optional features at once, for measurements of memory: a pushed image, HTTPS routes, and a
 * volume with backups and a standby copy.
 */

const stack = "shop";
const database = `${stack}_db`;
const layerMb = 30;
const volumeMb = 30;
const timeoutMs = 300_000;

/** Every host can read and write the lab's state directory. */
const getPath = (name: string): string => `${getLabPaths(labName).stateDirectory}/${name}`;

/** Prepares the backup target. Call it once, before `deployFeatureStack`. */
export async function addBackupTarget(): Promise<void> {
  mkdirSync(getPath("backups"));
  await skein("m1", "backup", "target", "add", "share", getPath("backups"));
}

/**
 * Pushes a new image through `host`, and deploys `services` services, each with one task and one route. Only the first
 * site runs the pushed image, so a later call updates only that service.
 */
export async function deployFeatureStack(host: string, services: number, version: number): Promise<void> {
  const image = `site:${version}`;
  await pushImage(lab.host(host).skeinSocket, image, [busyboxLayer, randomLayer(layerMb)]);
  const getRoute = (name: string): object => ({ host: `${name}.test`, port: 80, tls: "internal" });
  const common = { image: "busybox:latest", stop_signal: "SIGKILL", deploy: { update_config: { monitor: "1s" } } };
  const sites = Array.from({ length: services - 1 }, (_, index) => [
    `site${index}`,
    {
      ...common,
      ...(index === 0 && { image }),
      command: [index === 0 ? "/busybox" : "busybox", "httpd", "-f", "-h", "/etc"],
      "x-skein": { http: getRoute(`site${index}`) },
    },
  ]);
  const db = {
    ...common,
    command: ["sh", "-c", `head -c ${volumeMb}000000 /dev/urandom >/data/table; exec httpd -f -h /etc`],
    volumes: ["data:/data"],
    "x-skein": { http: getRoute("db"), backup: { to: "share", keep: "2l" }, standby: "1m" },
  };
  const compose = { services: { ...Object.fromEntries(sites), db }, volumes: { data: {} } };
  writeFileSync(getPath("compose.json"), JSON.stringify(compose));
  await skein(host, "stack", "deploy", "--resolve-image", "never", "-c", getPath("compose.json"), stack);
}

export async function runBackup(host: string): Promise<void> {
  await skein(host, "backup", "run", database);
}

/** Waits for a standby copy that was captured after `since`, and returns the host that stores it. */
export function waitForStandby(since: number): Promise<string> {
  const findTarget = async (): Promise<string | undefined> => {
    const response = await tryGetJson(lab.host("m1").skeinSocket, "/skein/v1/standbys", 30_000);
    const [standby] = (response ?? []) as readonly StandbyStatus[]; // The cast matches the route's response.
    return Date.parse(standby?.Copy?.CapturedAt ?? "") > since ? standby?.Target?.Hostname : undefined;
  };
  return eventually("a standby copy", findTarget, timeoutMs);
}

export async function moveDatabase(target: string): Promise<void> {
  await skein("m1", "service", "move", database, "--to", target);
}

/** Requests every route once over HTTPS through `host`, and returns the status codes. */
export async function requestRoutes(host: string, services: number): Promise<readonly string[]> {
  const names = ["db", ...Array.from({ length: services - 1 }, (_, index) => `site${index}`)];
  const requests = names.flatMap((name) => ["-o", "/dev/null", `https://${name}.test/hostname`]);
  const options = ["-sk", "-m", "20", "-w", "%{http_code}\n", "--connect-to", `::${lab.host(host).address}:`];
  return (await lab.exec("client", ["curl", ...options, ...requests])).stdout.trim().split("\n");
}

export async function removeFeatureStack(): Promise<void> {
  await skein("m1", "stack", "rm", "--yes", stack);
}
