import { isUnfinished } from "../../../model/backup/run.ts";
import { withoutCredentials } from "../../../model/backup/target.ts";
import type { Grant, Permissions } from "../../../model/cluster/access.ts";
import type { Alert } from "../../../model/cluster/alert.ts";
import type { AuditBatch } from "../../../model/cluster/audit.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import type { IdempotencyRecord } from "../../../model/cluster/idempotency.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { getOwner } from "../../../model/cluster/nested-stacks.ts";
import type { Rows, TableName, View } from "../../../model/cluster/view.ts";
import type { Volume } from "../../../model/cluster/volume.ts";
import { getAuthServiceState, groupByAuthService, type HiddenAuth } from "../../../model/http/auth-service.ts";
import type { SiteCertificate } from "../../../model/http/certificate.ts";
import type { Ingress } from "../../../model/http/ingress.ts";
import type { LayerUpload, StoredImage } from "../../../model/image/image.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import type { Network } from "../../../model/network/network.ts";
import type { Node } from "../../../model/node/node.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Config, Secret } from "../../../model/service/secret.ts";
import type { Service } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { Task } from "../../../model/task/task.ts";
import { coversStack, toVisibleImage } from "./images.ts";
import { redactAllButCertificate, toPublicCertificate, toPublicIngress } from "./redact-ingress.ts";
import { redactRunErrors, redactScheduleErrors, redactTaskError } from "./redact-messages.ts";
import { redactService, redactTask, withoutContent, withoutLogOptions, withoutUnlockKeys } from "./redact-values.ts";
import { isNamedAfter, listStacks } from "./stack-owner.ts";

/** Whether these permissions cover the stack in an object's labels. */
export function belongsToOwnStack({ stacks }: Permissions, labels: Labels): boolean {
  return stacks === undefined || stacks.includes(labels[stackLabel] ?? "");
}

/** Whether a caller with these permissions may see the object. */
export function isVisible<Table extends TableName>(permissions: Permissions, table: Table, row: Rows[Table]): boolean {
  if (permissions.role === "admin") return true;
  switch (table) {
    case "task":
      return belongsToOwnStack(permissions, (row as Rows["task"]).serviceLabels);
    case "service":
      return belongsToOwnStack(permissions, (row as Rows["service"]).spec.Labels);
    case "secret":
    case "config":
      return belongsToOwnStack(permissions, { [stackLabel]: getOwner((row as Rows["secret" | "config"]).spec.Labels) });
    case "network":
      return (
        isSharedNetwork(row as Rows["network"]) || belongsToOwnStack(permissions, (row as Rows["network"]).spec.Labels)
      );
    case "standby":
      return belongsToOwnStack(permissions, { [stackLabel]: (row as Rows["standby"]).stack ?? "" });
    case "volume":
      return belongsToOwnStack(permissions, { [stackLabel]: (row as Volume).stack ?? "" });
    case "image":
      return toVisibleImage(permissions, row as StoredImage) !== undefined;
    case "layerUpload":
      return coversStack(permissions, (row as LayerUpload).stack);
    case "backupRun":
      return belongsToOwnStack(permissions, { [stackLabel]: (row as Rows["backupRun"]).service?.stack ?? "" });
    case "backupSchedule":
      return belongsToOwnStack(permissions, { [stackLabel]: (row as Rows["backupSchedule"]).stack ?? "" });
    case "stack":
      return coversStack(permissions, row.id);
    case "removedSecret":
    case "stackPlan":
    case "stackSpec":
    case "backupTarget":
    case "grant":
    case "alert":
    case "audit":
      return false;
    default:
      return true;
  }
}

/** Networks that belong to no stack are visible to all callers. */
function isSharedNetwork({ spec }: Network): boolean {
  return spec.Labels[stackLabel] === undefined;
}

/**
 * A view of the cluster state filtered by permissions. It hides other stacks and the swarm's keys and tokens. For
 * read-only users it also hides environment variable values and config contents.
 */
export class VisibleView implements View {
  readonly #permissions: Permissions;
  readonly #all: View;

  constructor(permissions: Permissions, all: View) {
    this.#permissions = permissions;
    this.#all = all;
  }

  cluster(): Cluster | undefined {
    const cluster = this.#all.cluster();
    return cluster && withoutUnlockKeys(cluster);
  }
  node: View["node"] = (id) => this.#all.node(id);
  nodes(): Iterable<Node> {
    return this.#all.nodes();
  }
  service: View["service"] = (id) => this.#service(this.#all.service(id));
  serviceByName(name: string): Service | undefined {
    return this.#service(this.#all.serviceByName(name));
  }
  servicesNamed: View["servicesNamed"] = (name) =>
    [...this.#all.servicesNamed(name)].flatMap((row) => toArray(this.#service(row)));
  servicesOfStack: View["servicesOfStack"] = (stack) =>
    [...this.#all.servicesOfStack(stack)].flatMap((row) => toArray(this.#service(row)));
  nestedStacks: View["nestedStacks"] = () => listStacks(this);
  *services(): Generator<Service> {
    for (const row of this.#all.services()) yield* toArray(this.#service(row));
  }
  task: View["task"] = (id) => this.#task(this.#all.task(id));
  *tasks(): Generator<Task> {
    for (const row of this.#all.tasks()) yield* toArray(this.#task(row));
  }
  tasksOfService: View["tasksOfService"] = (id) => this.#tasks(this.#all.tasksOfService(id));
  tasksOfNode: View["tasksOfNode"] = (id) => this.#tasks(this.#all.tasksOfNode(id));
  network: View["network"] = (id) => this.#network(this.#all.network(id));
  networkByName(name: string): Network | undefined {
    return this.#network(this.#all.networkByName(name));
  }
  *networks(): Generator<Network> {
    for (const row of this.#all.networks()) yield* toArray(this.#network(row));
  }
  secret: View["secret"] = (id) => this.#secretOrConfig("secret", this.#all.secret(id));
  *secrets(): Generator<Secret> {
    for (const row of this.#all.secrets()) yield* toArray(this.#secretOrConfig("secret", row));
  }
  *removedSecrets(): Generator<Secret> {
    if (this.#permissions.role === "admin") yield* this.#all.removedSecrets();
  }
  config: View["config"] = (id) => this.#secretOrConfig("config", this.#all.config(id));
  *configs(): Generator<Config> {
    for (const row of this.#all.configs()) yield* toArray(this.#secretOrConfig("config", row));
  }
  volume: View["volume"] = (id) => this.#volumes(toArray(this.#all.volume(id)))[0];
  volumes: View["volumes"] = () => this.#volumes(this.#all.volumes());
  volumesNamed: View["volumesNamed"] = (name) => this.#volumes(this.#all.volumesNamed(name));
  supersededVolumes: View["supersededVolumes"] = () => this.#volumes(this.#all.supersededVolumes());
  volumeReport: View["volumeReport"] = (id) => this.#all.volumeReport(id);
  replica: View["replica"] = (id, slot) => this.service(id) && this.#all.replica(id, slot);
  replicasOf: View["replicasOf"] = (id) => (this.service(id) === undefined ? [] : this.#all.replicasOf(id));
  releasedReplicas: View["releasedReplicas"] = () =>
    [...this.#all.releasedReplicas()].filter(({ serviceId }) => this.service(serviceId) !== undefined);
  switches: View["switches"] = () => this.#all.switches().filter(({ serviceId }) => this.service(serviceId));
  servicesMounting: View["servicesMounting"] = (source) =>
    [...this.#all.servicesMounting(source)].flatMap((row) => toArray(this.#service(row)));
  volumeUsers: View["volumeUsers"] = (role, source, max) =>
    this.#all.volumeUsers(role, source, max).flatMap((row) => toArray(this.#service(row)));
  tasksMounting: View["tasksMounting"] = (source) => this.#tasks(this.#all.tasksMounting(source));
  image(digest: string): StoredImage | undefined {
    const row = this.#all.image(digest);
    return row && toVisibleImage(this.#permissions, row);
  }
  *images(): Generator<StoredImage> {
    for (const row of this.#all.images()) yield* toArray(toVisibleImage(this.#permissions, row));
  }
  *layerUploads(): Generator<LayerUpload> {
    for (const row of this.#all.layerUploads()) if (isVisible(this.#permissions, "layerUpload", row)) yield row;
  }
  standby: View["standby"] = (id) =>
    toArray(this.#all.standby(id)).find((row) => isVisible(this.#permissions, "standby", row));
  standbys: View["standbys"] = () =>
    [...this.#all.standbys()].filter((row) => isVisible(this.#permissions, "standby", row));
  backupTarget: View["backupTarget"] = (name) =>
    toArray(this.#all.backupTarget(name)).map((target) => withoutCredentials(target, this.#permissions.stacks))[0];
  backupTargets: View["backupTargets"] = () =>
    [...this.#all.backupTargets()].map((target) => withoutCredentials(target, this.#permissions.stacks));
  backupSchedule: View["backupSchedule"] = (id) => {
    const [row, { stacks }] = [this.#all.backupSchedule(id), this.#permissions];
    if (row === undefined || !isVisible(this.#permissions, "backupSchedule", row)) return undefined;
    return stacks === undefined ? row : redactScheduleErrors(stacks, row);
  };
  backupRuns: View["backupRuns"] = () => {
    const { stacks } = this.#permissions;
    const rows = [...this.#all.backupRuns()].filter((row) => isVisible(this.#permissions, "backupRun", row));
    return stacks === undefined ? rows : rows.map((row) => redactRunErrors(stacks, row));
  };
  unfinishedBackupRuns: View["unfinishedBackupRuns"] = () => [...this.backupRuns()].filter(isUnfinished);
  stack: View["stack"] = (name) => (coversStack(this.#permissions, name) ? this.#all.stack(name) : undefined);
  stacks: View["stacks"] = () => [...this.#all.stacks()].filter(({ id }) => coversStack(this.#permissions, id));
  /** Plans and their specs contain registry credentials and the values of environment variables. */
  stackPlan: View["stackPlan"] = () => undefined;
  stackSpec: View["stackSpec"] = () => undefined;
  stackSpecs: View["stackSpecs"] = () => [];
  *alerts(): Generator<Alert> {
    if (this.#permissions.role === "admin") yield* this.#all.alerts();
  }
  ingress(): Ingress | undefined {
    const row = this.#all.ingress();
    return row === undefined || this.#permissions.role === "admin" ? row : toPublicIngress(row);
  }
  /**
   * Any caller can look up a certificate by ID. Callers get these IDs from their own routes. Only admins can list all
   * certificates.
   */
  certificate(id: string): SiteCertificate | undefined {
    const row = this.#all.certificate(id);
    return row === undefined || this.#permissions.role === "admin" ? row : toPublicCertificate(row);
  }
  *certificates(): Generator<SiteCertificate> {
    if (this.#permissions.role === "admin") yield* this.#all.certificates();
  }
  *grants(): Generator<Grant> {
    if (this.#permissions.role === "admin") yield* this.#all.grants();
  }
  *auditBatches(): Generator<AuditBatch> {
    if (this.#permissions.role === "admin") yield* this.#all.auditBatches();
  }
  keyedChange(id: string): IdempotencyRecord | undefined {
    return this.#all.keyedChange(id);
  }
  get hiddenAuth(): HiddenAuth | undefined {
    if (this.#permissions.stacks === undefined) return undefined;
    const isHidden = (row: Service | undefined): boolean =>
      row !== undefined && !isVisible(this.#permissions, "service", row);
    return {
      isHidden: (name) => isHidden(this.#all.serviceByName(name)),
      isReady: (forwardAuth) => getAuthServiceState(this.#all, forwardAuth) === "ready",
      listUsedServices: () => new Set(groupByAuthService([...this.#all.services()].filter(isHidden)).keys()),
    };
  }

  #service(row: Service | undefined): Service | undefined {
    if (row === undefined || !isVisible(this.#permissions, "service", row)) return undefined;
    const visibleService = this.#permissions.role === "view" ? redactService(row) : row;
    return this.#permissions.stacks === undefined
      ? visibleService
      : withVisibleAuthors(this.#permissions, visibleService);
  }

  #task(stored: Task | undefined): Task | undefined {
    if (stored === undefined || !isVisible(this.#permissions, "task", stored)) return undefined;
    const { stacks } = this.#permissions;
    const row = stacks === undefined ? stored : redactTaskError(stacks, stored);
    if (this.#permissions.role === "view") return redactTask(row);
    const { LogDriver } = row.spec;
    if (LogDriver?.Options === undefined) return row;
    // If the service did not set this log driver, the task uses the swarm's default log driver. Only admins may see the
    // options of the default driver.
    const service = this.#all.service(row.serviceId);
    const own = service && getRequestedService(service).spec.TaskTemplate.LogDriver;
    return isSame(LogDriver, own) ? row : withoutLogOptions(row);
  }

  *#tasks(rows: Iterable<Task>): Generator<Task> {
    for (const row of rows) yield* toArray(this.#task(row));
  }

  /**
   * Returns the volumes that the caller may see. A volume without a stack label is assigned to a stack by its name
   * prefix. The filter for the engine's volume list uses the same rule.
   */
  #volumes(rows: Iterable<Volume>): readonly Volume[] {
    const { stacks } = this.#permissions;
    if (stacks === undefined) return [...rows];
    const allStacks = new Set(stacks.flatMap((own) => [...this.#all.nestedStacks(own)]));
    return [...rows].filter(({ stack, name }) =>
      stack === undefined ? stacks.some((own) => isNamedAfter(own, name, allStacks)) : stacks.includes(stack),
    );
  }

  #network(row: Network | undefined): Network | undefined {
    return row !== undefined && isVisible(this.#permissions, "network", row) ? row : undefined;
  }

  #secretOrConfig<Row extends Secret | Config>(table: "secret" | "config", row: Row | undefined): Row | undefined {
    if (row === undefined || !isVisible(this.#permissions, table, row)) return undefined;
    return this.#permissions.role === "view"
      ? table === "secret"
        ? redactAllButCertificate(row)
        : withoutContent(row)
      : row;
  }
}

function toArray<Row>(row: Row | undefined): readonly Row[] {
  return row === undefined ? [] : [row];
}

function withVisibleAuthors(permissions: Permissions, service: Service): Service {
  const { revision, revisions } = service;
  if (revision?.by === undefined && revisions === undefined) return service;
  const withVisibleAuthor = <Made extends { readonly by?: string | undefined }>(entry: Made): Made =>
    entry.by === undefined ? entry : { ...entry, by: getVisibleAuthor(permissions, entry.by) };
  return {
    ...service,
    ...(revision && { revision: withVisibleAuthor(revision) }),
    ...(revisions && { revisions: revisions.map(withVisibleAuthor) }),
  };
}

/**
 * Returns the author of a change in a form that this caller may see. If a container made the change, the recorded
 * author is the container's service. That name must be hidden if the service belongs to another stack.
 */
export function getVisibleAuthor({ stacks }: Permissions, by: string): string {
  const [, service] = /^service (.+)$/.exec(by) ?? [];
  const isInGrantedStack =
    service === undefined || stacks === undefined || stacks.some((stack) => service.startsWith(`${stack}_`));
  return isInGrantedStack ? by : "a service of another stack";
}

/** The whole cluster state, and the part of it that a caller may see. */
export interface ClusterViews {
  readonly all: View;
  readonly visible: View;
}
