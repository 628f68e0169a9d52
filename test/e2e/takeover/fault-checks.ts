import { expect, vi } from "vitest";
import { until } from "../../../deploy/tools/until.ts";
import type { SwarmLab } from "./swarm-lab.ts";

/* Helpers for the tests that interrupt a takeover of the stack `app`, whose service `client` writes to `db`. */

export const sleep = "trap exit TERM; sleep 99999 & wait";
export const redis = "exec redis-server --protected-mode no --dir /data --appendonly yes --appendfsync always";

export function log(text: string): void {
  process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);
}

/** Runs `skein takeover`, and prints its output without the tables. */
export function runLogged(
  lab: SwarmLab,
  line: string,
  onLine?: Parameters<SwarmLab["takeOver"]>[1],
): ReturnType<SwarmLab["takeOver"]> {
  log(`$ skein takeover ${line}`);
  return lab.takeOver(line, (text, kill) => {
    if (!/^[A-Za-z_0-9]+ {2}|^$/.test(text)) log(text);
    onLine?.(text, kill);
  });
}

/** A step's number can change when a command is run again, so steps are identified by their titles. */
export function isStep(line: string, title: string): boolean {
  return /^\[\d\/\d\] /.test(line) && line.includes(title);
}

interface Layout {
  /** The hosts that are powered on. */
  readonly hosts: readonly string[];
  /** The hosts that have the volumes of these services. */
  readonly client: string;
  readonly db: string;
}

/**
 * Checks that exactly the expected containers run, that the database accepts writes, and that it has every acknowledged
 * write. Each entry of `expected` is "ORCHESTRATOR SERVICE".
 */
export async function expectServices(
  lab: SwarmLab,
  expected: readonly string[],
  { hosts, client, db }: Layout,
): Promise<void> {
  const expectContainers = async () => expect(await listContainers(lab, hosts)).toEqual(expected);
  await vi.waitFor(expectContainers, { timeout: 120_000, interval: 1_000 });
  const readAcknowledged = async () =>
    (await lab.try(client, "cat /var/lib/docker/volumes/app_log/_data/acknowledged")).stdout.trim().split("\n");
  const before = (await readAcknowledged()).length;
  await until(
    { what: "a write", timeoutMs: 120_000, everyMs: 500 },
    async () => (await readAcknowledged()).length > before,
  );
  const acknowledged = await readAcknowledged();
  const stored = await lab.sh(db, "docker exec $(docker ps --quiet --filter name=app_db) redis-cli lrange log 0 -1");
  const values = new Set(stored.split("\n"));
  expect(acknowledged.filter((value) => !values.has(value))).toEqual([]);
  // Without the temporary constraints, Skein may be spreading a service's replicas, which starts the new task first.
  await vi.waitFor(expectContainers, { timeout: 120_000, interval: 1_000 });
  log(`The services run, and the database has all ${acknowledged.length} acknowledged writes`);
}

async function listContainers(lab: SwarmLab, hosts: readonly string[]): Promise<readonly string[]> {
  const format = `'{{.Label "com.docker.swarm.service.name"}} {{.Labels}}'`;
  const lists = await Promise.all(hosts.map((host) => lab.sh(host, `docker ps --format ${format}`)));
  return [...lists.join("\n").matchAll(/^(app_\w+) (.*)$/gm)]
    .map(([, name, labels]) => `${labels?.includes("skein.managed") ? "Skein" : "Swarm"} ${name}`)
    .sort();
}
