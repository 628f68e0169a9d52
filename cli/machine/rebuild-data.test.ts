import { expect, test } from "vitest";
import { CliError } from "../../client/error.ts";
import type { NodeApi } from "./node-api.ts";
import { completeSuccessors, rebuildPath, restoreData } from "./rebuild-data.ts";

/** Restores replicas that are given as [service, volume, day of the newest backup], and returns the requested recoveries. */
async function listRecoveries(replicas: readonly (readonly [string, string, number?])[]): Promise<readonly string[]> {
  const requests: string[] = [];
  let lost = replicas;
  const read = (path: string): unknown => {
    if (path.includes("?service=")) return [];
    if (path !== rebuildPath) return { Kind: "recover", State: "complete", EndedAt: "now", Volumes: [] };
    const LostReplicas = lost.map(([Service, volume]) => {
      return { Service, Slot: 1, NodeID: "old", Volumes: [volume], Source: "backup" };
    });
    return { LostReplicas, PendingDumps: [] };
  };
  const recover = (path: string, body: unknown): unknown => {
    const [service = "", volume, day] = replicas.find(([name]) => path.includes(`/${name}/`)) ?? [];
    const { DryRun, Node } = body as { DryRun?: boolean; Node?: string };
    if (Node !== undefined) requests.push(service);
    if (day === undefined) throw new CliError("no backup");
    if (DryRun !== true) lost = lost.filter((other) => other[1] !== volume);
    return { Runs: ["run"], Warnings: [], Plan: { Backup: { CreatedAt: `2027-01-0${day}T00:00:00Z` } } };
  };
  const cluster = {
    get: async (path: string) => read(path),
    post: async (path: string, body: unknown) => recover(path, body),
  } as NodeApi;
  const session = { now: () => 0, signal: new AbortController().signal, log: () => undefined, sleep: async () => {} };
  await restoreData(session, cluster, new Map([["old", "new"]])).catch((error: unknown) => {
    expect(error).toBeInstanceOf(CliError);
  });
  return requests;
}

test("recovers a shared volume from the service with the newest backup", async () => {
  expect(
    await listRecoveries([
      ["proxy", "site"],
      ["web", "site", 1],
      ["cron", "site", 2],
    ]),
  ).toEqual(["cron"]);
});

test("does not retry a failed replica after an unrelated recovery", async () => {
  expect(
    await listRecoveries([
      ["logs", "logs"],
      ["db", "db", 1],
      ["web", "site", 1],
    ]),
  ).toEqual(["logs", "db", "web"]);
});

test.each([
  ["in parallel", ["db", "site"], 2],
  ["in turn if they have a volume with the same name", ["db", "db"], 1],
])("recovers two lost nodes %s", async (_, volumes, expected) => {
  const lost = new Map(volumes.map((volume, index) => [`s${index}`, volume]));
  const running = new Set<string>();
  let mostAtOnce = 0;
  const read = (path: string): unknown => {
    if (path.includes("?service=")) return [];
    if (path === rebuildPath) {
      const LostReplicas = [...lost].map(([Service, volume]) => {
        return { Service, Slot: 1, NodeID: `node of ${Service}`, Volumes: [volume], Source: "backup" };
      });
      return { LostReplicas, PendingDumps: [] };
    }
    mostAtOnce = Math.max(mostAtOnce, running.size);
    for (const names of [running, lost]) names.delete(path.split("/").at(-1) ?? "");
    return { Kind: "recover", State: "complete", EndedAt: "now", Volumes: [] };
  };
  const recover = (path: string): unknown => {
    const service = path.split("/").at(-2) ?? "";
    running.add(service);
    return { Runs: [service], Warnings: [] };
  };
  const cluster = { get: async (path: string) => read(path), post: async (path: string) => recover(path) } as NodeApi;
  const session = { now: () => 0, signal: new AbortController().signal, log: () => undefined, sleep: async () => {} };
  await restoreData(session, cluster, new Map());
  expect([mostAtOnce, lost.size]).toEqual([expected, 0]);
});

test("spreads the data of lost nodes over the new nodes when the hostnames differ", () => {
  const successors = completeSuccessors(new Map([["m1", "a"]]), ["m1", "m2", "m3", "m4"], ["a", "b", "c"]);
  expect(Object.fromEntries(successors)).toEqual({ m1: "a", m2: "b", m3: "c", m4: "a" });
});
