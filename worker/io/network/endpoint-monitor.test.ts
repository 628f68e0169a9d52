import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, expect, test } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import type {
  ContainerNetworking,
  EngineAttachment,
  SandboxState,
} from "../../../model/network/container-networking.ts";
import { asId } from "../../../model/shared/id.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import type { ContainerNetwork } from "../../container.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { getNextStep } from "../../step.ts";
import { sampleContainer, sampleTask, taskWith } from "../../test/sample.ts";
import { ContainerActions } from "../executor/actions.ts";
import { TaskRecord } from "../executor/task-record.ts";
import { sampleNetwork } from "../test/recording-data-plane.ts";
import { EndpointMonitor } from "./endpoint-monitor.ts";

const blue: EngineAttachment = { network: sampleNetwork, address: "10.0.1.5" };
const gateway: EngineAttachment = { network: { ...sampleNetwork, name: "skein_gateway" }, address: "10.200.1.2" };
const lan: EngineAttachment = { network: { ...sampleNetwork, name: "lan", driver: "macvlan" }, address: "10.0.1.5" };
const bridge: EngineAttachment = {
  network: { ...sampleNetwork, name: "bridge", driver: "bridge" },
  address: "10.0.1.5",
};
const eth0 = { name: "eth0", kind: "veth", isUp: true, hasCarrier: true, addresses: ["10.0.1.5"] };
const onOneNetwork = { attachments: [{ networkId: asId<"network">("n1"), address: "10.0.1.5/24", aliases: [] }] };

/** A fake engine with one running container. Tests change the container's networks. */
class ScriptedEngine extends MemoryEngine {
  network: ContainerNetwork = { mode: "", namespace: "/sandbox", endpoints: [], isSelfManaged: false };
  connectError: EngineError | undefined;
  inspections = 0;
  readonly connections: EngineAttachment[] = [];

  override async inspect() {
    this.inspections += 1;
    return sampleContainer({ network: this.network });
  }

  override async connect(_: string, attachment: EngineAttachment): Promise<void> {
    if (this.connectError !== undefined) throw this.connectError;
    this.connections.push(attachment);
    const endpoint = { network: attachment.network.name, address: attachment.address };
    this.network = { ...this.network, endpoints: [...this.network.endpoints, endpoint] };
  }
}

let processes: string;
beforeEach(() => {
  processes = mkdtempSync(`${tmpdir()}/skein-endpoints-`);
  mkdirSync(`${processes}/42/net`, { recursive: true });
});
afterEach(() => rmSync(processes, { recursive: true }));

/** Sets up a running task. Its container is connected to its first network, and has passed one check. */
async function startMonitor(
  networking: Omit<ContainerNetworking, "dns">,
  task: TaskItem = sampleTask("t1", onOneNetwork),
) {
  const engine = new ScriptedEngine();
  const { network: { name } = sampleNetwork, address = "" } = networking.attachments[0] ?? {};
  engine.network = { ...engine.network, mode: name, endpoints: [{ network: name, address }] };
  const kernel: { state: SandboxState; now: number } = { state: { interfaces: [eth0], hasDefaultRoute: true }, now: 0 };
  const log = (): void => undefined;
  const record = new TaskRecord(task.id, engine, log);
  record.markCreated(await engine.inspect());
  record.update({ item: task, report: { taskId: task.id, state: "running", message: "started", timestamp: 0 } });
  const dataplane = { apply: async () => undefined, getContainerNetworking: () => ({ ...networking, dns: [] }) };
  const common = { dataplane, log, assignments: () => new Map() };
  const actions = new ContainerActions({
    ...common,
    engine,
    nodeId: asId("node1"),
    clock: { now: () => 0 },
    directories: { secrets: processes, configs: processes },
    socket: "/skein.sock",
    describe: () => Promise.reject(new Error("unused")),
    awaitSecretsAndConfigs: async () => undefined,
    isRestoringVolume: () => false,
  });
  const monitor = new EndpointMonitor({
    ...common,
    executor: { records: new Map([[task.id, record]]), advance: () => undefined },
    actions,
    readSandbox: async () => kernel.state,
    processes,
    clock: { monotonic: () => kernel.now },
  });
  await monitor.check();
  /** Runs the given number of checks. If the monitor has decided to stop the task, returns the task's error. */
  const check = async (count: number): Promise<string | undefined> => {
    for (let done = 0; done < count; done += 1) await monitor.check();
    return record.context.stop?.cause;
  };
  const change = (state: Partial<SandboxState>): void => {
    kernel.state = { ...kernel.state, ...state };
    writeFileSync(`${processes}/42/net/route`, JSON.stringify(state));
  };
  const disconnect = (): void => {
    engine.network = { ...engine.network, endpoints: [] };
    change({});
  };
  return { engine, kernel, record, check, change, disconnect };
}

test("sends no request to the engine while a container's routing table is unchanged", async () => {
  const { engine, kernel, check } = await startMonitor({ attachments: [blue] });
  engine.inspections = 0;
  kernel.now += 60_000;
  expect(await check(5)).toBeUndefined();
  expect(engine.inspections).toBe(0);
});

test("reconnects a disconnected container and restores its previous address", async () => {
  const { engine, check, disconnect } = await startMonitor({ attachments: [blue] });
  disconnect();
  expect(await check(5)).toBeUndefined();
  expect(engine.calls).toEqual(["network blue"]);
  expect(engine.connections).toEqual([{ ...blue, driverOptions: { "skein.reconnected": "true" } }]);
});

test("reconnects the container of a job", async () => {
  const job = sampleTask("t1", { ...onOneNetwork, desiredState: "complete" });
  const { engine, check, disconnect } = await startMonitor({ attachments: [blue] }, job);
  disconnect();
  expect(await check(5)).toBeUndefined();
  expect(engine.connections).toHaveLength(1);
});

test("fails the task when reconnecting keeps failing", async () => {
  const { engine, check, disconnect } = await startMonitor({ attachments: [blue] });
  disconnect();
  engine.connectError = new EngineError("away", "timeout");
  expect(await check(5)).toBeUndefined();
  engine.connectError = new EngineError("refused", "address in use");
  expect(await check(3)).toMatch(/disconnected from network blue, and reconnecting it failed: address in use$/);
});

test("fails the task when the engine refuses to reconnect its container because the endpoint already exists", async () => {
  const { engine, check, disconnect } = await startMonitor({ attachments: [blue] });
  disconnect();
  engine.connectError = new EngineError("refused", "endpoint with name web.1.t1 already exists in network blue");
  expect(await check(4)).toMatch(/disconnected from network blue$/);
});

test.each([
  ["a macvlan network", [lan], sampleTask("t1", onOneNetwork)],
  ["the default bridge", [bridge], sampleTask("t1")],
  [
    "an overlay, with sysctls for eth0",
    [blue],
    { ...taskWith("t1", { Sysctls: { "net.ipv4.conf.eth0.arp_ignore": "1" } }), ...onOneNetwork },
  ],
])("fails a task that was disconnected from %s", async (_, attachments, task) => {
  const { check, disconnect } = await startMonitor({ attachments }, task);
  disconnect();
  expect(await check(1)).toMatch(/^network endpoint lost: the container was disconnected from network/);
});

test("keeps a task on the default bridge network running when its service publishes a new port", async () => {
  const networking = { attachments: [bridge] };
  const { engine, check, change } = await startMonitor(networking, sampleTask("t1"));
  networking.attachments = [gateway];
  change({});
  expect(await check(5)).toBeUndefined();
  expect(engine.connections).toEqual([]);
});

test.each<[Partial<SandboxState>, string]>([
  [{ interfaces: [] }, "no interface has the address 10.0.1.5 of network blue"],
  [{ interfaces: [{ ...eth0, addresses: [] }] }, "no interface has the address 10.0.1.5 of network blue"],
  [{ interfaces: [{ ...eth0, isUp: false }] }, "interface eth0 of network blue is down"],
  [{ hasDefaultRoute: false }, "the default route was deleted"],
])("fails the task when two consecutive checks find the same network fault (%j)", async (state, reason) => {
  const { record, check, change } = await startMonitor({ attachments: [blue] });
  change(state);
  expect(await check(1)).toBeUndefined();
  await check(1);
  const exited = {
    ...record.context,
    container: sampleContainer({ state: "exited" }),
    path: { ready: true, since: 0 },
  };
  expect(getNextStep(exited, 0)).toMatchObject({
    report: { state: "failed", error: `network endpoint lost: ${reason}` },
  });
});

test.each([
  ["veth", "network endpoint lost: interface eth0 of network blue has no carrier"],
  ["macvlan", undefined],
])("fails the task after a loss of carrier only if the interface is a veth (%s)", async (kind, error) => {
  const { kernel, check } = await startMonitor({ attachments: [blue] });
  kernel.state = { ...kernel.state, interfaces: [{ ...eth0, kind, hasCarrier: false }] };
  kernel.now += 30_000;
  expect(await check(4)).toBe(error);
});

test("lets a container with NET_ADMIN change its address and routes", async () => {
  const { engine, check, change } = await startMonitor({ attachments: [blue] });
  engine.network = { ...engine.network, isSelfManaged: true };
  const tunnel = { ...eth0, name: "wg0", kind: "wireguard", addresses: ["192.0.2.1"] };
  change({ interfaces: [{ ...eth0, addresses: [] }, tunnel], hasDefaultRoute: false });
  expect(await check(5)).toBeUndefined();
  change({ interfaces: [tunnel] });
  expect(await check(2)).toBe("network endpoint lost: a network interface was deleted or is down");
});
