import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { expect, onTestFinished, vi } from "vitest";
import { SlowLink } from "../../../raft/test/slow-link.ts";
import type { TestCluster, TestNode } from "./cluster.ts";

/* Helpers for tests with a slow link between real nodes. */

export const eventually = (check: () => unknown): Promise<unknown> =>
  vi.waitFor(check, { timeout: 150_000, interval: 50 });

export async function linkTo({ address }: TestNode): Promise<SlowLink> {
  const link = await SlowLink.to(address);
  onTestFinished(() => link.close());
  return link;
}

/** Starts a manager that other nodes reach over a slow link. The manager runs no tasks. */
export async function managerBehindLink(
  cluster: TestCluster,
): Promise<{ readonly manager: TestNode; readonly link: SlowLink }> {
  const manager = await cluster.start("m1");
  const link = await linkTo(manager);
  const init = { AdvertiseAddr: link.address, ListenAddr: manager.address, Availability: "drain" };
  expect((await manager.request("POST", "/swarm/init", init)).status).toBe(200);
  return { manager, link };
}

export async function workerBehindLink(
  cluster: TestCluster,
): Promise<{ manager: TestNode; worker: TestNode; link: SlowLink }> {
  const { manager, link } = await managerBehindLink(cluster);
  const { JoinTokens } = (await manager.request("GET", "/swarm")).body;
  const worker = await cluster.start("w1");
  await worker.request("POST", "/swarm/join", { RemoteAddrs: [link.address], JoinToken: JoinTokens.Worker });
  await eventually(() => expect(countSessions(cluster, worker)).toBeGreaterThan(0));
  return { manager, worker, link };
}

export function countSessions(cluster: TestCluster, { name }: TestNode): number {
  const lines = cluster.logs.split("\n").filter((line) => line.startsWith(`${name} `));
  return lines.filter((line) => line.includes('"established session with the leader"')).length;
}

interface Config {
  readonly id: string;
  readonly name: string;
  readonly data: Buffer;
}

export async function createConfigs(
  manager: TestNode,
  { count, bytes }: { count: number; bytes: number },
): Promise<Config[]> {
  const configs: Config[] = [];
  for (let at = 0; at < count; at += 1) {
    const [name, data] = [`config-${bytes}-${at}`, randomBytes(bytes)];
    const created = await manager.request("POST", "/configs/create", { Name: name, Data: data.toString("base64") });
    expect(created.status).toBe(201);
    configs.push({ id: created.body.ID, name, data });
  }
  return configs;
}

export async function createService(manager: TestNode, name: string, configs: readonly Config[] = []): Promise<void> {
  const Configs = configs.map(({ id, name: ConfigName }) => ({
    ConfigID: id,
    ConfigName,
    File: { Name: `/${ConfigName}`, UID: `${process.getuid?.()}`, GID: `${process.getgid?.()}`, Mode: 0o444 },
  }));
  const TaskTemplate = { ContainerSpec: { Image: "busybox", Configs }, RestartPolicy: { Delay: 1_000_000 } };
  expect((await manager.request("POST", "/services/create", { Name: name, TaskTemplate })).status).toBe(201);
}

export function findRunningContainer({ engine }: TestNode, service: string): string | undefined {
  return [...engine.containers].find(([name, { state }]) => name.startsWith(`${service}.`) && state === "running")?.[0];
}

export const untilRunning = (worker: TestNode, service: string): Promise<unknown> =>
  eventually(() => expect(findRunningContainer(worker, service)).toBeDefined());

export function hasIntactFiles(worker: TestNode, service: string, configs: readonly Config[]): boolean {
  const files = worker.engine.plans.get(findRunningContainer(worker, service) ?? "")?.files ?? [];
  return configs.every(({ data }, at) => readFileSync(files[at]?.source ?? "").equals(data));
}

/** Returns the Base64-encoded size of the configs. */
export const encodedBytes = (configs: readonly Config[]): number =>
  configs.reduce((sum, { data }) => sum + (data.length * 4) / 3, 0);
