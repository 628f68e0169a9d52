import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { expect, onTestFinished, vi } from "vitest";
import { SlowLink } from "../../raft/test/slow-link.ts";
import type { Machine, World } from "./world.ts";

/* Helpers for tests with a slow link between real nodes. */

export const eventually = (check: () => unknown): Promise<unknown> =>
  vi.waitFor(check, { timeout: 150_000, interval: 50 });

export async function linkTo({ address }: Machine): Promise<SlowLink> {
  const link = await SlowLink.to(address);
  onTestFinished(() => link.close());
  return link;
}

/** A manager that other nodes reach over the link. The manager runs no tasks. */
export async function managerBehindLink(world: World): Promise<{ readonly manager: Machine; readonly link: SlowLink }> {
  const manager = await world.start("m1");
  const link = await linkTo(manager);
  const init = { AdvertiseAddr: link.address, ListenAddr: manager.address, Availability: "drain" };
  expect((await manager.ask("POST", "/swarm/init", init)).status).toBe(200);
  return { manager, link };
}

export async function workerBehindLink(world: World): Promise<{ manager: Machine; worker: Machine; link: SlowLink }> {
  const { manager, link } = await managerBehindLink(world);
  const { JoinTokens } = (await manager.ask("GET", "/swarm")).body;
  const worker = await world.start("w1");
  await worker.ask("POST", "/swarm/join", { RemoteAddrs: [link.address], JoinToken: JoinTokens.Worker });
  await eventually(() => expect(sessionsOf(world, worker)).toBeGreaterThan(0));
  return { manager, worker, link };
}

export function sessionsOf(world: World, { name }: Machine): number {
  const lines = world.logs.split("\n").filter((line) => line.startsWith(`${name} `));
  return lines.filter((line) => line.includes('"session with the leader"')).length;
}

interface Config {
  readonly id: string;
  readonly name: string;
  readonly data: Buffer;
}

export async function createConfigs(
  manager: Machine,
  { count, bytes }: { count: number; bytes: number },
): Promise<Config[]> {
  const configs: Config[] = [];
  for (let at = 0; at < count; at += 1) {
    const [name, data] = [`config-${bytes}-${at}`, randomBytes(bytes)];
    const created = await manager.ask("POST", "/configs/create", { Name: name, Data: data.toString("base64") });
    expect(created.status).toBe(201);
    configs.push({ id: created.body.ID, name, data });
  }
  return configs;
}

export async function createService(manager: Machine, name: string, configs: readonly Config[] = []): Promise<void> {
  const Configs = configs.map(({ id, name: ConfigName }) => ({
    ConfigID: id,
    ConfigName,
    File: { Name: `/${ConfigName}`, UID: `${process.getuid?.()}`, GID: `${process.getgid?.()}`, Mode: 0o444 },
  }));
  const TaskTemplate = { ContainerSpec: { Image: "busybox", Configs }, RestartPolicy: { Delay: 1_000_000 } };
  expect((await manager.ask("POST", "/services/create", { Name: name, TaskTemplate })).status).toBe(201);
}

export function containerOf({ engine }: Machine, service: string): string | undefined {
  return [...engine.containers].find(([name, { state }]) => name.startsWith(`${service}.`) && state === "running")?.[0];
}

export const untilRunning = (worker: Machine, service: string): Promise<unknown> =>
  eventually(() => expect(containerOf(worker, service)).toBeDefined());

export function hasIntactFiles(worker: Machine, service: string, configs: readonly Config[]): boolean {
  const files = worker.engine.plans.get(containerOf(worker, service) ?? "")?.files ?? [];
  return configs.every(({ data }, at) => readFileSync(files[at]?.source ?? "").equals(data));
}

/** Returns the Base64-encoded size of the configs. */
export const encodedBytes = (configs: readonly Config[]): number =>
  configs.reduce((sum, { data }) => sum + (data.length * 4) / 3, 0);
