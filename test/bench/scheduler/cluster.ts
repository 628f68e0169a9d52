import { Store } from "../../../manager/io/store.ts";
import { encodeEntry } from "../../../manager/store/codec.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import type { Change } from "../../../model/cluster/view.ts";
import type { Node } from "../../../model/node/node.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { TaskSpec } from "../../../model/service/spec.ts";
import { asId, type Id } from "../../../model/shared/id.ts";
import { replicaRole } from "../../../model/task/role.ts";
import type { Task } from "../../../model/task/task.ts";

/** The initial cluster of a benchmark. */
export interface ClusterLayout {
  readonly nodes: number;
  readonly services: number;
  readonly replicas: number;
  /**
   * If true, each service is constrained to one of three zones (assigned round-robin), and spreads its tasks across
   * racks.
   */
  readonly isConstrained: boolean;
  /** The replica count of the largest service, which is service number 0. Defaults to `replicas`. */
  readonly largest?: number;
  /** Whether the tasks start as pending or as running. */
  readonly tasks: "waiting" | "running";
}

export const start = 1_700_000_000_000;
const rowsPerEntry = 5_000;
const meshBase = 10 * 256 * 65_536 + 200 * 65_536;

/** Creates a store that contains the cluster. Every object is encoded and decoded again, as after a restart. */
export function createStore(layout: ClusterLayout): Store {
  const store = new Store();
  let index = 0;
  let pack: Change[] = [];
  const flush = (): void => {
    index += 1;
    store.apply([{ index, term: 1, data: encodeEntry(start, pack) }]);
    pack = [];
  };
  for (const change of getRows(layout)) {
    pack.push(change);
    if (pack.length >= rowsPerEntry) flush();
  }
  flush();
  return store;
}

function* getRows(layout: ClusterLayout): Generator<Change> {
  yield { table: "cluster", id: "cluster", row: cluster };
  for (let number = 0; number < layout.nodes; number += 1) yield nodeChange(number);
  let placed = 0;
  for (let number = 0; number < layout.services; number += 1) {
    const replicas = number === 0 ? (layout.largest ?? layout.replicas) : layout.replicas;
    const service = getService(number, replicas, layout.isConstrained);
    yield { table: "service", id: service.id, row: service };
    for (let slot = 1; slot <= replicas; slot += 1) {
      const task = getTask(service, slot);
      const row = layout.tasks === "waiting" ? task : toRunningTask(task, placed, layout.nodes);
      placed += 1;
      yield { table: "task", id: row.id, row };
    }
  }
}

/**
 * Returns the zone of the node or service with this number. A service with placement constraints must run in its own
 * zone.
 */
export function getZone(number: number): string {
  return "abc".charAt(number % 3);
}

export function nodeName(number: number): string {
  return `node-${String(number).padStart(6, "0")}`;
}

function nodeChange(number: number): Change {
  const labels = { zone: getZone(number), rack: `r${number % 20}` };
  const row: Node = {
    id: asId(nodeName(number)),
    meta: newMeta(start),
    spec: { Labels: labels, Role: "worker", Availability: "active" },
    role: "worker",
    description: {
      hostname: nodeName(number),
      architecture: "x86_64",
      os: "linux",
      nanoCpus: 64e9,
      memoryBytes: 512 * 2 ** 30,
      engineVersion: "28.0.0",
      engineLabels: {},
      plugins: [],
    },
    status: { state: "ready", message: "", address: `192.168.${number >> 8}.${number & 255}` },
    slice: number + 1,
    dataPathAddress: `192.168.${number >> 8}.${number & 255}`,
  };
  return { table: "node", id: row.id, row };
}

function getService(number: number, replicas: number, isConstrained: boolean): Service {
  const Placement = {
    Constraints: [`node.labels.zone==${getZone(number)}`, "node.platform.os==linux"],
    Preferences: [{ Spread: { SpreadDescriptor: "node.labels.rack" } }],
  };
  const TaskTemplate: TaskSpec = {
    ContainerSpec: { Image: "registry.example.com/team/web:1.27", Env: ["MODE=production", "LEVEL=info"] },
    Resources: { Reservations: { NanoCPUs: 1e8, MemoryBytes: 64 * 2 ** 20 } },
    ForceUpdate: 0,
    Runtime: "container",
    ...(isConstrained ? { Placement } : {}),
  };
  const Name = `service-${String(number).padStart(6, "0")}`;
  return {
    id: asId(Name),
    meta: newMeta(start + number),
    spec: { Name, Labels: { team: "one" }, TaskTemplate, Mode: { Replicated: { Replicas: replicas } } },
    specVersion: 1,
    endpoint: { ports: [], virtualIps: [] },
  };
}

function getTask(service: Service, slot: number): Task {
  return {
    id: longId(`${service.id.slice(8)}${String(slot).padStart(7, "0")}`),
    meta: service.meta,
    serviceId: service.id,
    serviceName: service.spec.Name,
    serviceLabels: service.spec.Labels,
    slot,
    spec: getRequestedService(service).spec.TaskTemplate,
    specVersion: 1,
    desiredState: "running",
    status: { state: "pending", timestamp: start, message: "pending task scheduling" },
    role: replicaRole,
    origin: "slot",
    attachments: [],
    ports: [],
  };
}

/** Pads an ID to the length of a real ID. */
function longId<Kind extends string>(text: string): Id<Kind> {
  return asId(text.padEnd(25, "x"));
}

function toRunningTask(task: Task, placed: number, nodes: number): Task {
  const node = placed % nodes;
  const host = 2 + (Math.floor(placed / nodes) % 253);
  return {
    ...task,
    nodeId: asId(nodeName(node)),
    gatewayAddress: getAddress(meshBase + (node + 1) * 256 + host),
    status: { state: "running", timestamp: start, runningAt: start, message: "started", containerId: task.id },
  };
}

function getAddress(number: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join(".");
}

const cluster: Cluster = {
  id: asId("cluster"),
  meta: newMeta(start),
  spec: {
    Name: "default",
    Labels: {},
    Orchestration: { TaskHistoryRetentionLimit: 5 },
    Raft: {
      SnapshotInterval: 1,
      KeepOldSnapshots: 0,
      LogEntriesForSlowFollowers: 1,
      ElectionTick: 10,
      HeartbeatTick: 1,
    },
    Dispatcher: { HeartbeatPeriod: 1e9 },
    CAConfig: { NodeCertExpiry: 90 * 24 * 3600e9 },
    TaskDefaults: {},
    EncryptionConfig: { AutoLockManagers: false },
  },
  rootCa: { certificate: "", key: "" },
  joinTokens: { worker: "", manager: "" },
  defaultAddressPool: ["10.0.0.0/8"],
  subnetSize: 24,
  dataPathPort: 4789,
  meshPool: "10.200.0.0/16",
  format: 2,
  removedNodes: [],
};
