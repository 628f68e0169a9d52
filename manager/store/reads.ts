import type { Grant } from "../../model/cluster/access.ts";
import type { AuditBatch } from "../../model/cluster/audit.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import type { IdempotencyRecord } from "../../model/cluster/idempotency.ts";
import { getOwner, toOuterStackKey } from "../../model/cluster/nested-stacks.ts";
import { isPlaced, type PlacedReplica, replicaId, type StoredReplica } from "../../model/cluster/replica.ts";
import type { Rows, TableName, View } from "../../model/cluster/view.ts";
import type { Volume, VolumeReport } from "../../model/cluster/volume.ts";
import type { Network } from "../../model/network/network.ts";
import type { Node } from "../../model/node/node.ts";
import type { Config, Secret } from "../../model/service/secret.ts";
import type { Service } from "../../model/service/service.ts";
import type { ConfigId, NetworkId, NodeId, SecretId, ServiceId, TaskId } from "../../model/shared/id.ts";
import type { Task } from "../../model/task/task.ts";
import { type VolumeRole, volumeRoleKey } from "../../model/volume/roles.ts";
import type { DataSwitch } from "../../model/volume/switch.ts";
import { FeatureView } from "./feature-tables.ts";
import { addressKey, type IndexName, indexes, nameKey, tableNames } from "./index.ts";
import { type IndexingMode, Table } from "./table.ts";

/**
 * A view of the cluster state with secondary index lookups. It includes objects that are being removed (`removedAt` is
 * set), except in lookups by name.
 */
export interface IndexedView extends View {
  get<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined;
  all<Name extends TableName>(table: Name): Iterable<Rows[Name]>;
  /** Returns a copy of the rows under `key`, so callers may write while they iterate. */
  find<Name extends TableName>(table: Name, index: IndexName<Name>, key: string): readonly Rows[Name][];
  /** Whether the index has a row under `key`, ignoring rows for which `isHidden` returns true. */
  has<Name extends TableName>(
    table: Name,
    index: IndexName<Name>,
    key: string,
    isHidden?: HiddenRowPredicate<Name>,
  ): boolean;
  /** Returns the keys of a group (see `groupKey`). May include keys that have no rows in this view. */
  listKeys<Name extends TableName>(table: Name, index: IndexName<Name>, group: string): readonly string[];
  tasksOfService(id: ServiceId): readonly Task[];
  tasksOfNode(id: NodeId): readonly Task[];
}

export type HiddenRowPredicate<Name extends TableName> = (row: Rows[Name]) => boolean;

export type Tables = { readonly [Name in TableName]: Table<Rows[Name]> };

export function emptyTables(indexed: IndexingMode): Tables {
  const tables = tableNames.map((name) => [name, new Table<never>(indexes[name], indexed)]);
  return Object.fromEntries(tables) as Tables; // The cast is safe because each table gets its own indexes.
}

/**
 * Implements View on top of five generic read methods. The committed state and transactions need to provide only these
 * five methods.
 */
export abstract class BaseView extends FeatureView implements IndexedView {
  abstract has<Name extends TableName>(
    table: Name,
    index: IndexName<Name>,
    key: string,
    isHidden?: HiddenRowPredicate<Name>,
  ): boolean;
  abstract listKeys<Name extends TableName>(table: Name, index: IndexName<Name>, group: string): readonly string[];

  cluster(): Cluster | undefined {
    for (const row of this.all("cluster")) return row;
    return undefined;
  }
  node(id: NodeId): Node | undefined {
    return this.get("node", id);
  }
  nodes(): Iterable<Node> {
    return this.all("node");
  }
  service(id: ServiceId): Service | undefined {
    return this.get("service", id);
  }
  serviceByName(name: string): Service | undefined {
    return this.find("service", "name", nameKey(name)).find(({ spec }) => spec.Name === name);
  }
  servicesNamed(name: string): Iterable<Service> {
    return this.find("service", "name", nameKey(name));
  }
  servicesOfStack(stack: string): Iterable<Service> {
    return this.find("service", "stack", stack);
  }
  nestedStacks(stack: string): ReadonlySet<string> {
    const tables = ["service", "network", "secret", "config"] as const;
    const rows = tables.flatMap((table) => this.find(table, "outerStack", toOuterStackKey(stack)));
    return new Set(rows.map(({ spec }) => getOwner(spec.Labels)));
  }
  services(): Iterable<Service> {
    return this.all("service");
  }
  task(id: TaskId): Task | undefined {
    return this.get("task", id);
  }
  tasks(): Iterable<Task> {
    return this.all("task");
  }
  tasksOfService(id: ServiceId): readonly Task[] {
    return this.find("task", "service", id);
  }
  tasksOfNode(id: NodeId): readonly Task[] {
    return this.find("task", "node", id);
  }
  network(id: NetworkId): Network | undefined {
    return this.get("network", id);
  }
  networkByName(name: string): Network | undefined {
    return this.find("network", "name", nameKey(name)).find(({ spec }) => spec.Name === name);
  }
  networks(): Iterable<Network> {
    return this.all("network");
  }
  secret(id: SecretId): Secret | undefined {
    return this.get("secret", id);
  }
  secrets(): Iterable<Secret> {
    return this.all("secret");
  }
  removedSecrets(): Iterable<Secret> {
    return this.all("removedSecret");
  }
  config(id: ConfigId): Config | undefined {
    return this.get("config", id);
  }
  configs(): Iterable<Config> {
    return this.all("config");
  }
  volume(id: string): Volume | undefined {
    return this.get("volume", id);
  }
  volumes(): Iterable<Volume> {
    return this.all("volume");
  }
  supersededVolumes(): Iterable<Volume> {
    return this.find("volume", "superseded", "yes");
  }
  volumesNamed(name: string): Iterable<Volume> {
    return this.find("volume", "name", name);
  }
  volumeReport(id: NodeId): VolumeReport | undefined {
    return this.get("volumeReport", id);
  }
  replica(serviceId: ServiceId, slot: number): StoredReplica | undefined {
    return this.get("replica", replicaId(serviceId, slot));
  }
  replicasOf(serviceId: ServiceId): Iterable<PlacedReplica> {
    return this.find("replica", "service", serviceId).filter(isPlaced);
  }
  releasedReplicas(): Iterable<StoredReplica> {
    return this.find("replica", "released", "yes");
  }
  switches(): readonly DataSwitch[] {
    return this.find("replica", "switching", "yes").flatMap((replica) => replica.switch ?? []);
  }
  servicesMounting(source: string): Iterable<Service> {
    return this.find("service", "volume", source);
  }
  volumeUsers(role: VolumeRole, source: string, max = Number.POSITIVE_INFINITY): readonly Service[] {
    const key = volumeRoleKey(role, source);
    const sample: Service[] = [];
    // Unlike `find`, `has` reads no rows after the first row that is not hidden.
    const isFull = this.has("service", "volumeRole", key, (service) => sample.push(service) < max);
    return isFull ? sample : this.find("service", "volumeRole", key);
  }
  tasksMounting(source: string): Iterable<Task> {
    return this.find("task", "volume", source);
  }
  grants(): Iterable<Grant> {
    return this.all("grant");
  }
  auditBatches(): Iterable<AuditBatch> {
    return this.all("audit");
  }
  keyedChange(id: string): IdempotencyRecord | undefined {
    return this.get("keyedChange", id);
  }
}

/** Whether a task or a service uses this address on the network. */
export function isAddressTaken(view: IndexedView, networkId: NetworkId, address: string): boolean {
  const key = addressKey(networkId, address);
  return view.has("task", "address", key) || view.has("service", "address", key);
}
