import type { BackupRun, BackupSchedule } from "../backup/run.ts";
import type { BackupTarget } from "../backup/target.ts";
import type { HiddenAuth } from "../http/auth-service.ts";
import type { SiteCertificate } from "../http/certificate.ts";
import type { Ingress } from "../http/ingress.ts";
import type { LayerUpload, StoredImage } from "../image/image.ts";
import type { Network } from "../network/network.ts";
import type { Node } from "../node/node.ts";
import type { Config, RemovedSecret, Secret } from "../service/secret.ts";
import type { Service } from "../service/service.ts";
import type { ConfigId, NetworkId, NodeId, SecretId, ServiceId, TaskId } from "../shared/id.ts";
import type { Stack, StackPlan, StackSpec, StackView } from "../stack/stack.ts";
import type { Task } from "../task/task.ts";
import type { VolumeRole } from "../volume/roles.ts";
import type { Standby } from "../volume/standby.ts";
import type { DataSwitch } from "../volume/switch.ts";
import type { Grant } from "./access.ts";
import type { Alert } from "./alert.ts";
import type { AuditBatch } from "./audit.ts";
import type { Cluster } from "./cluster.ts";
import type { IdempotencyRecord } from "./idempotency.ts";
import type { PlacedReplica, StoredReplica } from "./replica.ts";
import type { Volume, VolumeReport } from "./volume.ts";

/** The replicated tables, by name. Every stored object has `id` and `meta`. */
export interface Rows {
  readonly cluster: Cluster;
  readonly node: Node;
  readonly service: Service;
  readonly task: Task;
  readonly network: Network;
  readonly secret: Secret;
  readonly removedSecret: RemovedSecret;
  readonly config: Config;
  readonly volume: Volume;
  readonly volumeReport: VolumeReport;
  readonly replica: StoredReplica;
  readonly image: StoredImage;
  readonly layerUpload: LayerUpload;
  readonly backupTarget: BackupTarget;
  readonly backupSchedule: BackupSchedule;
  readonly standby: Standby;
  readonly backupRun: BackupRun;
  readonly stack: Stack;
  readonly stackPlan: StackPlan;
  readonly stackSpec: StackSpec;
  readonly grant: Grant;
  readonly alert: Alert;
  readonly ingress: Ingress;
  readonly certificate: SiteCertificate;
  /** The audit log of recent user requests. */
  readonly audit: AuditBatch;
  /** The results of idempotent requests, kept for a limited time so that clients can retry. */
  readonly keyedChange: IdempotencyRecord;
}
export type TableName = keyof Rows;

/** A change to one stored object. If `row` is absent, the object was deleted. */
export type Change = {
  readonly [Table in TableName]: { readonly table: Table; readonly id: string; readonly row?: Rows[Table] };
}[TableName];

/**
 * Read access to the cluster state. A view shows either the committed state, or that state plus uncommitted changes.
 * Stored objects are immutable, so callers may keep references to them.
 */
export interface View extends StackView {
  /** Returns undefined only in a new cluster that has not applied its first Raft entry yet. */
  cluster(): Cluster | undefined;
  node(id: NodeId): Node | undefined;
  nodes(): Iterable<Node>;
  service(id: ServiceId): Service | undefined;
  serviceByName(name: string): Service | undefined;
  /** Unlike `serviceByName`, ignores case, as DNS does. */
  servicesNamed(name: string): Iterable<Service>;
  services(): Iterable<Service>;
  servicesOfStack(stack: string): Iterable<Service>;
  /** Includes each stack that has objects, and whose name begins with this stack's name and a separator. Ignores case. */
  nestedStacks(stack: string): ReadonlySet<string>;
  task(id: TaskId): Task | undefined;
  tasks(): Iterable<Task>;
  tasksOfService(id: ServiceId): Iterable<Task>;
  tasksOfNode(id: NodeId): Iterable<Task>;
  network(id: NetworkId): Network | undefined;
  networkByName(name: string): Network | undefined;
  networks(): Iterable<Network>;
  secret(id: SecretId): Secret | undefined;
  secrets(): Iterable<Secret>;
  removedSecrets(): Iterable<RemovedSecret>;
  config(id: ConfigId): Config | undefined;
  configs(): Iterable<Config>;
  volume(id: string): Volume | undefined;
  volumes(): Iterable<Volume>;
  volumesNamed(name: string): Iterable<Volume>;
  /** Returns the copies that were replaced, or that a move or failover has reserved. */
  supersededVolumes(): Iterable<Volume>;
  volumeReport(id: NodeId): VolumeReport | undefined;
  replica(serviceId: ServiceId, slot: number): StoredReplica | undefined;
  replicasOf(serviceId: ServiceId): Iterable<PlacedReplica>;
  /** The replicas with anonymous volumes that will expire. */
  releasedReplicas(): Iterable<StoredReplica>;
  switches(): readonly DataSwitch[];
  /** Returns the services that mount a local volume with this source. */
  servicesMounting(source: string): Iterable<Service>;
  /** Returns the services with this role on a local volume, or any `max` of them. */
  volumeUsers(role: VolumeRole, source: string, max?: number): readonly Service[];
  /** Returns the assigned, live tasks that mount a local volume with this source. */
  tasksMounting(source: string): Iterable<Task>;
  standby(id: string): Standby | undefined;
  standbys(): Iterable<Standby>;
  image(digest: string): StoredImage | undefined;
  images(): Iterable<StoredImage>;
  layerUploads(): Iterable<LayerUpload>;
  backupTarget(name: string): BackupTarget | undefined;
  backupTargets(): Iterable<BackupTarget>;
  backupSchedule(id: string): BackupSchedule | undefined;
  backupRuns(): Iterable<BackupRun>;
  /** Returns the queued and running runs. */
  unfinishedBackupRuns(): Iterable<BackupRun>;
  grants(): Iterable<Grant>;
  alerts(): Iterable<Alert>;
  ingress(): Ingress | undefined;
  certificate(id: string): SiteCertificate | undefined;
  certificates(): Iterable<SiteCertificate>;
  auditBatches(): Iterable<AuditBatch>;
  keyedChange(id: string): IdempotencyRecord | undefined;
  /** Set if the view hides stacks, because forward authentication can cross stacks. */
  readonly hiddenAuth?: HiddenAuth | undefined;
}
