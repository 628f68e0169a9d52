import { randomBytes } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { limits } from "../base/limit.ts";
import { SlowLink } from "../raft/test/slow-link.ts";
import { statePaths } from "./identity.ts";
import { inNewWorlds } from "./test/new-worlds.ts";
import type { Machine, World } from "./test/world.ts";

/* Real managers and workers, with a slow link between them. */

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

vi.setConfig({ testTimeout: 150_000 });
const eventually = (check: () => unknown): Promise<unknown> => vi.waitFor(check, { timeout: 90_000, interval: 50 });

async function linkTo({ address }: Machine): Promise<SlowLink> {
  const link = await SlowLink.to(address);
  onTestFinished(() => link.close());
  return link;
}

/** A manager that other nodes reach over the link. The manager runs no tasks. */
async function managerBehindLink(): Promise<{ readonly manager: Machine; readonly link: SlowLink }> {
  const manager = await world.start("m1");
  const link = await linkTo(manager);
  const init = { AdvertiseAddr: link.address, ListenAddr: manager.address, Availability: "drain" };
  expect((await manager.ask("POST", "/swarm/init", init)).status).toBe(200);
  return { manager, link };
}

async function workerBehindLink(): Promise<{ manager: Machine; worker: Machine; link: SlowLink }> {
  const { manager, link } = await managerBehindLink();
  const { JoinTokens } = (await manager.ask("GET", "/swarm")).body;
  const worker = await world.start("w1");
  await worker.ask("POST", "/swarm/join", { RemoteAddrs: [link.address], JoinToken: JoinTokens.Worker });
  await eventually(() => expect(sessionsOf(worker)).toBeGreaterThan(0));
  return { manager, worker, link };
}

function sessionsOf({ name }: Machine): number {
  const lines = world.logs.split("\n").filter((line) => line.startsWith(`${name} `));
  return lines.filter((line) => line.includes('"session with the leader"')).length;
}

interface Config {
  readonly id: string;
  readonly name: string;
  readonly data: Buffer;
}

async function createConfigs(manager: Machine, { count, bytes }: { count: number; bytes: number }): Promise<Config[]> {
  const configs: Config[] = [];
  for (let at = 0; at < count; at += 1) {
    const [name, data] = [`config-${bytes}-${at}`, randomBytes(bytes)];
    const created = await manager.ask("POST", "/configs/create", { Name: name, Data: data.toString("base64") });
    expect(created.status).toBe(201);
    configs.push({ id: created.body.ID, name, data });
  }
  return configs;
}

async function createService(manager: Machine, name: string, configs: readonly Config[] = []): Promise<void> {
  const Configs = configs.map(({ id, name: ConfigName }) => ({
    ConfigID: id,
    ConfigName,
    File: { Name: `/${ConfigName}`, UID: `${process.getuid?.()}`, GID: `${process.getgid?.()}`, Mode: 0o444 },
  }));
  const TaskTemplate = { ContainerSpec: { Image: "busybox", Configs }, RestartPolicy: { Delay: 1_000_000 } };
  expect((await manager.ask("POST", "/services/create", { Name: name, TaskTemplate })).status).toBe(201);
}

function containerOf({ engine }: Machine, service: string): string | undefined {
  return [...engine.containers].find(([name, { state }]) => name.startsWith(`${service}.`) && state === "running")?.[0];
}

const untilRunning = (worker: Machine, service: string): Promise<unknown> =>
  eventually(() => expect(containerOf(worker, service)).toBeDefined());

function hasIntactFiles(worker: Machine, service: string, configs: readonly Config[]): boolean {
  const files = worker.engine.plans.get(containerOf(worker, service) ?? "")?.files ?? [];
  return configs.every(({ data }, at) => readFileSync(files[at]?.source ?? "").equals(data));
}

/** The size of the configs in base64. */
const encodedBytes = (configs: readonly Config[]): number =>
  configs.reduce((sum, { data }) => sum + (data.length * 4) / 3, 0);

test("a worker at 1 Mbit/s keeps its session, and starts other tasks while large configs arrive", async () => {
  const { manager, worker, link } = await workerBehindLink();
  // Each config takes longer than three heartbeat periods. Together they take longer than a task waits for a missing config.
  const configs = await createConfigs(manager, { count: 5, bytes: 420_000 });
  const sessions = sessionsOf(worker);
  link.speed = { megabitsPerSecond: 1, rttMs: 100 };
  await createService(manager, "large", configs);
  await createService(manager, "small");
  await untilRunning(worker, "small");
  expect(containerOf(worker, "large")).toBeUndefined();
  await untilRunning(worker, "large");
  expect(hasIntactFiles(worker, "large", configs)).toBe(true);
  expect(sessionsOf(worker)).toBe(sessions);
  expect((await manager.ask("GET", "/tasks")).body).toHaveLength(2);
  expect(link.outward.peakBytes).toBeLessThan(200_000);
});

test("assignments above gRPC's message limit resume after broken connections, and survive restarts of both sides", async () => {
  const { manager, worker, link } = await workerBehindLink();
  const configs = await createConfigs(manager, { count: 50, bytes: limits.configBytesMax - 1 });
  expect(encodedBytes(configs)).toBeGreaterThan(2 * limits.grpcMessageBytesMax);
  const cuts = [7_000_001, 23_456_789, 50_000_000];
  link.outward.onDelivered = () => {
    if (link.outward.deliveredBytes < (cuts[0] ?? Number.POSITIVE_INFINITY)) return;
    cuts.shift();
    link.cut();
  };
  await createService(manager, "large", configs);
  await untilRunning(worker, "large");
  expect(cuts).toEqual([]);
  expect(hasIntactFiles(worker, "large", configs)).toBe(true);
  expect(link.outward.deliveredBytes).toBeLessThan(encodedBytes(configs) * 1.15);

  const before = link.outward.deliveredBytes;
  await worker.stop();
  await manager.stop();
  const [leader, restarted] = [await world.start("m1"), await world.start("w1")];
  await createService(leader, "small");
  await untilRunning(restarted, "small");
  expect(link.outward.deliveredBytes - before).toBeLessThan(500_000);
});

test("the HTTP/2 window grows on a fast link with 100 ms of latency", async () => {
  const { manager, worker, link } = await workerBehindLink();
  const configs = await createConfigs(manager, { count: 6, bytes: 1_000_000 });
  link.speed = { megabitsPerSecond: 100, rttMs: 100 };
  await createService(manager, "large", configs);
  await untilRunning(worker, "large");
  expect(link.outward.peakBytes).toBeGreaterThan(3 * 65_535);
});

test("the restarts of a task neither transfer nor store its configs again", async () => {
  const { manager, worker, link } = await workerBehindLink();
  await createService(manager, "large", await createConfigs(manager, { count: 2, bytes: 1_000_000 }));
  const journal = join(statePaths(worker.stateDir).worker, "worker.journal");
  const untilSaved = async (): Promise<string> => {
    await untilRunning(worker, "large");
    const container = containerOf(worker, "large") ?? "";
    await eventually(() => expect(readFileSync(journal).includes(`report:${container.split(".")[2]}`)).toBe(true));
    return container;
  };
  await untilSaved();
  await eventually(() => expect(statSync(journal).size).toBeGreaterThan(2_600_000));
  const before = { file: statSync(journal), sent: link.outward.deliveredBytes };
  for (let restart = 0; restart < 3; restart += 1) worker.engine.exit(await untilSaved(), 1);
  await untilSaved();
  expect(link.outward.deliveredBytes - before.sent).toBeLessThan(100_000);
  expect(statSync(journal).ino).toBe(before.file.ino);
  expect(statSync(journal).size - before.file.size).toBeLessThan(100_000);
});

test("a manager joins at 1 Mbit/s when the cluster state takes longer than a call's timeout, and forwards large requests", async () => {
  const { manager, link: toLeader } = await managerBehindLink();
  const configs = await createConfigs(manager, { count: 3, bytes: 600_000 });
  const { JoinTokens } = (await manager.ask("GET", "/swarm")).body;
  const second = await world.start("m2");
  const toSecond = await linkTo(second);
  for (const link of [toLeader, toSecond]) link.speed = { megabitsPerSecond: 1, rttMs: 100 };
  const addresses = { RemoteAddrs: [toLeader.address], AdvertiseAddr: toSecond.address, ListenAddr: second.address };
  await second.ask("POST", "/swarm/join", { ...addresses, JoinToken: JoinTokens.Manager });
  await eventually(() => expect(second.node.state()).toMatchObject({ local: "active", controlAvailable: true }));
  expect(toSecond.inward.deliveredBytes).toBeLessThan(encodedBytes(configs) * 1.5);
  await createConfigs(second, { count: 1, bytes: 400_000 });
  expect((await second.ask("GET", "/configs")).body).toHaveLength(4);
});
