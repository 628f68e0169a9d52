import { assertPresent } from "../../../base/assert.ts";
import type { Instant, Random } from "../../../base/clock.ts";
import { isUnfinished } from "../../../model/backup/run.ts";
import type { CaConfig, Cluster } from "../../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { isPlaced, replicaId } from "../../../model/cluster/replica.ts";
import type { PreparedCa } from "../../../model/cluster/root-ca.ts";
import type { Rows, TableName, View } from "../../../model/cluster/view.ts";
import { ingressId } from "../../../model/http/ingress.ts";
import type { Network, NetworkSpec } from "../../../model/network/network.ts";
import type { NodePlacementResult } from "../../../model/node/fit.ts";
import type { Node } from "../../../model/node/node.ts";
import type { ServiceOutage } from "../../../model/node/outage.ts";
import type { NodeClient } from "../../../model/node/query.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Move } from "../../../model/service/rebalance.ts";
import type { Config, Secret } from "../../../model/service/secret.ts";
import type { Service, SharedSpec } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId, type ServiceId } from "../../../model/shared/id.ts";
import { replicaRole } from "../../../model/task/role.ts";
import type { Task } from "../../../model/task/task.ts";
import { mayBeMounted } from "../../../model/volume/copy-state.ts";
import { listStacks } from "../../authz/rbac/stack-owner.ts";
import { requireAccess } from "../../control/test/features.ts";
import { createSnapshotLister, type SnapshotLister } from "../../features/backups/io/repository.ts";
import { createUsageCollector } from "../../features/monitoring/io/usage-collector.ts";
import { createViewReader } from "../authz/cluster-view.ts";
import type { CommittedChange, ComponentPort, LogRecord, LogsRequest, ManagerBackend, SwarmEvent } from "../backend.ts";
import { fakeUsage } from "./fake-usage.ts";

/** An in-memory leader. It stores objects in Maps, records commands, and streams the data that the test provides. */
export class FakeManager implements ManagerBackend {
  readonly random: Random = { bytes: (count) => new Uint8Array(count), fraction: () => 0.5 };
  readonly usage = fakeUsage(this);
  readonly tables: { readonly [Table in TableName]: Map<string, Rows[Table]> } = {
    cluster: new Map(),
    node: new Map(),
    service: new Map(),
    task: new Map(),
    network: new Map(),
    secret: new Map(),
    removedSecret: new Map(),
    config: new Map(),
    grant: new Map(),
    alert: new Map(),
    ingress: new Map(),
    certificate: new Map(),
    backupTarget: new Map(),
    backupSchedule: new Map(),
    standby: new Map(),
    stack: new Map(),
    stackPlan: new Map(),
    stackSpec: new Map(),
    backupRun: new Map(),
    volume: new Map(),
    volumeReport: new Map(),
    replica: new Map(),
    image: new Map(),
    layerUpload: new Map(),
    audit: new Map(),
    keyedChange: new Map(),
  };
  readonly commands: Command[] = [];
  /** The author of each command. */
  readonly authors: string[] = [];
  readonly logRequests: LogsRequest[] = [];
  readonly states = new Map<NodeId, { readonly leader: boolean; readonly reachable: boolean }>();
  logRecords: readonly LogRecord[] = [];
  events: readonly SwarmEvent[] = [];
  /** Called for each submitted command. Returns the command's result, or throws. */
  nextResult: () => CommandResult = () => ({ id: "idofwhatwasmade0000000000", warnings: [] });
  #onFollowerDisconnect: () => void = () => undefined;
  readonly #noOpSpecs = new WeakSet<SharedSpec>();
  readonly #watchers = new Set<(change: CommittedChange) => void>();

  put<Table extends TableName>(table: Table, row: Rows[Table]): void {
    this.tables[table].set(row.id, row);
  }

  /** Resolves when a client that follows logs disconnects. */
  waitForFollowerDisconnect(): Promise<void> {
    return new Promise((resolve) => {
      this.#onFollowerDisconnect = resolve;
    });
  }

  get watchers(): number {
    return this.#watchers.size;
  }

  emitChange(change: CommittedChange): void {
    for (const watcher of this.#watchers) watcher(change);
  }

  view(): View {
    const { cluster, node, service, task, network, secret, config, grant, alert, audit, keyedChange } = this.tables;
    return {
      cluster: () => cluster.values().next().value,
      node: (id) => node.get(id),
      nodes: () => node.values(),
      service: (id) => service.get(id),
      serviceByName: (name) => [...service.values()].find((row) => row.spec.Name === name),
      servicesNamed: (name) =>
        [...service.values()].filter((row) => row.spec.Name.toLowerCase() === name.toLowerCase()),
      servicesOfStack: (stack) =>
        [...service.values()].filter((row) => row.spec.Labels["com.docker.stack.namespace"] === stack),
      nestedStacks: () => listStacks(this.view()),
      services: () => service.values(),
      task: (id) => task.get(id),
      tasks: () => task.values(),
      tasksOfService: (id) => [...task.values()].filter((row) => row.serviceId === id),
      tasksOfNode: (id) => [...task.values()].filter((row) => row.nodeId === id),
      network: (id) => network.get(id),
      networkByName: (name) => [...network.values()].find((row) => row.spec.Name === name),
      networks: () => network.values(),
      secret: (id) => secret.get(id),
      secrets: () => secret.values(),
      removedSecrets: () => this.tables.removedSecret.values(),
      config: (id) => config.get(id),
      configs: () => config.values(),
      volume: (id) => this.tables.volume.get(id),
      volumes: () => this.tables.volume.values(),
      volumesNamed: (name) => [...this.tables.volume.values()].filter((row) => row.name === name),
      supersededVolumes: () => [...this.tables.volume.values()].filter((row) => !mayBeMounted(row)),
      volumeReport: (id) => this.tables.volumeReport.get(id),
      replica: (id, slot) => this.tables.replica.get(replicaId(id, slot)),
      replicasOf: (id) => [...this.tables.replica.values()].filter(isPlaced).filter((row) => row.serviceId === id),
      switches: () => [...this.tables.replica.values()].flatMap((replica) => replica.switch ?? []),
      releasedReplicas: () => [...this.tables.replica.values()].filter(({ released }) => released.length > 0),
      volumeUsers: () => [],
      tasksMounting: () => [],
      servicesMounting: () => [],
      image: (digest) => this.tables.image.get(digest),
      images: () => this.tables.image.values(),
      layerUploads: () => this.tables.layerUpload.values(),
      grants: () => grant.values(),
      alerts: () => alert.values(),
      ingress: () => this.tables.ingress.get(ingressId),
      certificate: (id) => this.tables.certificate.get(id),
      certificates: () => this.tables.certificate.values(),
      backupTarget: (name) => this.tables.backupTarget.get(name),
      backupTargets: () => this.tables.backupTarget.values(),
      stack: (name) => this.tables.stack.get(name),
      stackPlan: (id) => this.tables.stackPlan.get(id),
      stacks: () => this.tables.stack.values(),
      stackSpec: (id) => this.tables.stackSpec.get(id),
      stackSpecs: () => this.tables.stackSpec.values(),
      standby: (id) => this.tables.standby.get(id),
      standbys: () => this.tables.standby.values(),
      backupSchedule: (id) => this.tables.backupSchedule.get(id),
      backupRuns: () => this.tables.backupRun.values(),
      unfinishedBackupRuns: () => [...this.tables.backupRun.values()].filter(isUnfinished),
      auditBatches: () => audit.values(),
      keyedChange: (id) => keyedChange.get(id),
    };
  }

  now(): Instant {
    return at;
  }

  managerStates(): ReadonlyMap<NodeId, { readonly leader: boolean; readonly reachable: boolean }> {
    return this.states;
  }

  async submit({ by = "", caller, ...command }: Command): Promise<CommandResult> {
    if (caller !== undefined) requireAccess(caller, command, this.view());
    this.commands.push(command);
    this.authors.push(by);
    return this.nextResult();
  }

  isUpToDate(task: Task): boolean {
    return this.view().service(task.serviceId)?.specVersion === task.specVersion;
  }

  wasLastUpdateNoOp({ spec }: Service): boolean {
    return this.#noOpSpecs.has(spec);
  }

  recordNoOpUpdate({ spec }: Service): void {
    this.#noOpSpecs.add(spec);
  }

  moves(id: ServiceId): readonly Move[] {
    const tasks = this.view().tasksOfService(id);
    return [...tasks].map((task) => ({ task, from: task.nodeId ?? asId("from"), to: asId("to") }));
  }

  explain(service: Service): readonly NodePlacementResult[] {
    const tasks = [...this.view().tasksOfService(service.id)].length;
    const createResult = (id: string, hostname: string, reasons: readonly string[]) => ({
      nodeId: asId<"node">(id),
      hostname,
      tasks,
      reasons,
    });
    return [createResult("n1", "w1", []), createResult("n2", "w2", ["needs 2 CPUs, 0.5 free"])];
  }

  outage(node: NodeId): readonly ServiceOutage[] {
    const tasks = [...this.view().tasksOfNode(node)];
    return tasks.map(({ serviceId }) => ({ serviceId, tasks: 1, moves: new Map(), reasons: ["no room"] }));
  }

  listSnapshots: SnapshotLister["list"] = () => Promise.resolve([]);

  getComponent<Component>(create: (port: ComponentPort) => Component): Component {
    const components = new Map<unknown, unknown>([
      [createUsageCollector, this.usage],
      [createViewReader, () => this.view()],
      [createSnapshotLister, { list: this.listSnapshots }],
    ]);
    return assertPresent(components.get(create), `a fake for ${create.name}`) as Component;
  }

  readonly queryClients = new Map<string, NodeClient>();

  async probePort(): Promise<boolean> {
    return false;
  }

  queryClientOf(node: NodeId): NodeClient | undefined {
    return this.queryClients.get(node);
  }

  /** Tests replace this function to simulate the nodes' channel handlers. */
  openChannel: ManagerBackend["openChannel"] = (node) =>
    Promise.reject(new SkeinError("UNAVAILABLE", { reason: `node ${node} is not reachable` }));

  mintToken(): string {
    return "SWMTKN-1-new";
  }

  prepareCa(config: CaConfig): Promise<PreparedCa> {
    return Promise.resolve({ config });
  }

  mintUnlockKey(): string {
    return "SWMKEY-1-new";
  }

  async *logs(request: LogsRequest, signal: AbortSignal): AsyncGenerator<readonly LogRecord[]> {
    this.logRequests.push(request);
    yield this.logRecords;
    if (!request.follow) return;
    await waitForAbort(signal);
    this.#onFollowerDisconnect();
  }

  snapshot(): ReturnType<ManagerBackend["snapshot"]> {
    return { index: 1, chunks: [] };
  }

  latestEvents(): readonly SwarmEvent[] {
    return this.events;
  }

  async *watch(signal: AbortSignal): AsyncGenerator<CommittedChange> {
    const queue: CommittedChange[] = [];
    let wake: () => void = () => undefined;
    const watcher = (change: CommittedChange): void => {
      queue.push(change);
      wake();
    };
    this.#watchers.add(watcher);
    signal.addEventListener("abort", () => wake(), { once: true });
    try {
      while (!signal.aborted) {
        for (let next = queue.shift(); next !== undefined; next = queue.shift()) yield next;
        if (signal.aborted) return;
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    } finally {
      this.#watchers.delete(watcher);
    }
  }
}

function waitForAbort(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    signal.addEventListener("abort", () => resolve(), { once: true });
  });
}

const at = Date.UTC(2026, 0, 2, 3, 4, 5, 120);
const meta = { version: 7, createdAt: at, updatedAt: at };

/** Factories for sample rows. Each test passes only the fields that matter to it. */
export const sample = {
  at,
  cluster: (): Cluster => ({
    id: asId("clusteridclusteridcluster"),
    meta,
    spec: defaultSwarmSpec,
    rootCa: { certificate: "-----BEGIN CERTIFICATE-----\nroot\n-----END CERTIFICATE-----\n", key: "secret root key" },
    joinTokens: { worker: "SWMTKN-1-worker", manager: "SWMTKN-1-manager" },
    defaultAddressPool: ["10.0.0.0/8"],
    subnetSize: 24,
    dataPathPort: 4789,
    meshPool: "10.200.0.0/16",
    format: 2,
    removedNodes: [],
  }),
  node: (id: string, hostname: string, more: Partial<Node> = {}): Node => ({
    id: asId(id),
    meta,
    spec: { Labels: {}, Role: "worker", Availability: "active" },
    role: "worker",
    description: {
      hostname,
      architecture: "x86_64",
      os: "linux",
      nanoCpus: 2_000_000_000,
      memoryBytes: 4_000_000_000,
      engineVersion: "20.10.24",
      engineLabels: { disk: "ssd" },
      plugins: [{ type: "Network", name: "bridge" }],
    },
    status: { state: "ready", message: "", address: "192.168.9.11" },
    slice: 1,
    dataPathAddress: "192.168.9.11",
    ...more,
  }),
  spec: (name: string, more: Partial<ServiceSpec> = {}): ServiceSpec => ({
    Name: name,
    Labels: {},
    TaskTemplate: { ContainerSpec: { Image: "busybox:latest" }, ForceUpdate: 0, Runtime: "container" },
    Mode: { Replicated: { Replicas: 2 } },
    EndpointSpec: { Mode: "vip" },
    ...more,
  }),
  service: (id: string, spec: ServiceSpec, more: Partial<Service> = {}): Service => ({
    id: asId(id),
    meta,
    spec,
    specVersion: 1,
    endpoint: { ports: [], virtualIps: [] },
    ...more,
  }),
  task: (id: string, service: Service, more: Partial<Task> = {}): Task => ({
    id: asId(id),
    meta,
    serviceId: service.id,
    serviceName: service.spec.Name,
    serviceLabels: service.spec.Labels,
    slot: 1,
    nodeId: asId("nodeonenodeonenodeonenode"),
    spec: getRequestedService(service).spec.TaskTemplate,
    specVersion: service.specVersion,
    desiredState: "running",
    status: { state: "running", timestamp: at, message: "started", containerId: "c0ffee", pid: 42 },
    role: replicaRole,
    origin: "slot",
    attachments: [],
    ports: [],
    ...more,
  }),
  network: (
    id: string,
    name: string,
    more: Partial<Omit<Network, "spec">> & { spec?: Partial<NetworkSpec> } = {},
  ): Network => ({
    id: asId(id),
    meta,
    kind: "overlay",
    vni: 4097,
    subnet: "10.0.1.0/24",
    gateway: "10.0.1.1",
    nextHost: 2,
    ...more,
    spec: {
      Name: name,
      Labels: {},
      Driver: "overlay",
      EnableIPv4: true,
      EnableIPv6: false,
      Internal: false,
      Attachable: false,
      Ingress: false,
      Options: {},
      IPAM: { Driver: "default", Config: [] },
      ...more.spec,
    },
  }),
  secret: (id: string, name: string): Secret => ({
    id: asId(id),
    meta,
    spec: { Name: name, Labels: {}, Data: "c2VjcmV0" },
  }),
  config: (id: string, name: string): Config => ({
    id: asId(id),
    meta,
    spec: { Name: name, Labels: {}, Data: "Y29uZmln" },
  }),
};
