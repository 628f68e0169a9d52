import type { Grant, Permissions } from "../../model/cluster/access.ts";
import type { Alert } from "../../model/cluster/alert.ts";
import type { AuditBatch } from "../../model/cluster/audit.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import type { IdempotencyRecord } from "../../model/cluster/idempotency.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import type { Rows, TableName, View } from "../../model/cluster/view.ts";
import type { Volume } from "../../model/cluster/volume.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import type { Network } from "../../model/network/network.ts";
import type { Node } from "../../model/node/node.ts";
import type { Config, Secret } from "../../model/service/secret.ts";
import type { Service } from "../../model/service/service.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import type { Task } from "../../model/task/task.ts";
import { withoutContent, withoutKeys, withoutLogOptions, withoutValues, withoutValuesInTask } from "./hidden-values.ts";
import { isNamedAfter, stacksOf } from "./stack-name.ts";
import { ownerOf } from "./stack-owner.ts";
import { visibleAuthor } from "./visible-author.ts";

/** Whether these permissions cover the stack in an object's labels. */
export function isOfOwnStack({ stacks }: Permissions, labels: Labels): boolean {
  return stacks === undefined || stacks.includes(labels[stackLabel] ?? "");
}

/** Whether a caller with these permissions may see the row. */
export function isVisible<Table extends TableName>(rights: Permissions, table: Table, row: Rows[Table]): boolean {
  if (rights.role === "admin") return true;
  switch (table) {
    case "task":
      return isOfOwnStack(rights, (row as Rows["task"]).serviceLabels);
    case "service":
      return isOfOwnStack(rights, (row as Rows["service"]).spec.Labels);
    case "secret":
    case "config":
      return isOfOwnStack(rights, { [stackLabel]: ownerOf((row as Rows["secret" | "config"]).spec.Labels) });
    case "network":
      return isSharedNetwork(row as Rows["network"]) || isOfOwnStack(rights, (row as Rows["network"]).spec.Labels);
    case "volume":
      return isOfOwnStack(rights, { [stackLabel]: (row as Volume).stack ?? "" });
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
  readonly #rights: Permissions;
  readonly #all: View;

  constructor(rights: Permissions, all: View) {
    this.#rights = rights;
    this.#all = all;
  }

  cluster(): Cluster | undefined {
    const cluster = this.#all.cluster();
    return cluster && withoutKeys(cluster);
  }
  node: View["node"] = (id) => this.#all.node(id);
  nodes(): Iterable<Node> {
    return this.#all.nodes();
  }
  service: View["service"] = (id) => this.#service(this.#all.service(id));
  serviceByName(name: string): Service | undefined {
    return this.#service(this.#all.serviceByName(name));
  }
  *services(): Generator<Service> {
    for (const row of this.#all.services()) yield* listed(this.#service(row));
  }
  task: View["task"] = (id) => this.#task(this.#all.task(id));
  *tasks(): Generator<Task> {
    for (const row of this.#all.tasks()) yield* listed(this.#task(row));
  }
  tasksOfService: View["tasksOfService"] = (id) => this.#tasks(this.#all.tasksOfService(id));
  tasksOfNode: View["tasksOfNode"] = (id) => this.#tasks(this.#all.tasksOfNode(id));
  network: View["network"] = (id) => this.#network(this.#all.network(id));
  networkByName(name: string): Network | undefined {
    return this.#network(this.#all.networkByName(name));
  }
  *networks(): Generator<Network> {
    for (const row of this.#all.networks()) yield* listed(this.#network(row));
  }
  secret: View["secret"] = (id) => this.#payload("secret", this.#all.secret(id));
  *secrets(): Generator<Secret> {
    for (const row of this.#all.secrets()) yield* listed(this.#payload("secret", row));
  }
  config: View["config"] = (id) => this.#payload("config", this.#all.config(id));
  *configs(): Generator<Config> {
    for (const row of this.#all.configs()) yield* listed(this.#payload("config", row));
  }
  volume: View["volume"] = (id) => this.#volumes(listed(this.#all.volume(id)))[0];
  volumes: View["volumes"] = () => this.#volumes(this.#all.volumes());
  volumesNamed: View["volumesNamed"] = (name) => this.#volumes(this.#all.volumesNamed(name));
  volumeReport: View["volumeReport"] = (id) => this.#all.volumeReport(id);
  servicesMounting: View["servicesMounting"] = (source) =>
    [...this.#all.servicesMounting(source)].flatMap((row) => listed(this.#service(row)));
  *alerts(): Generator<Alert> {
    if (this.#rights.role === "admin") yield* this.#all.alerts();
  }
  *grants(): Generator<Grant> {
    if (this.#rights.role === "admin") yield* this.#all.grants();
  }
  *auditBatches(): Generator<AuditBatch> {
    if (this.#rights.role === "admin") yield* this.#all.auditBatches();
  }
  keyedChange(id: string): IdempotencyRecord | undefined {
    return this.#all.keyedChange(id);
  }

  #service(row: Service | undefined): Service | undefined {
    if (row === undefined || !isVisible(this.#rights, "service", row)) return undefined;
    const shown = this.#rights.role === "view" ? withoutValues(row) : row;
    return this.#rights.stacks === undefined ? shown : withVisibleAuthors(this.#rights, shown);
  }

  #task(row: Task | undefined): Task | undefined {
    if (row === undefined || !isVisible(this.#rights, "task", row)) return undefined;
    if (this.#rights.role === "view") return withoutValuesInTask(row);
    const { LogDriver } = row.spec;
    if (LogDriver?.Options === undefined) return row;
    // A log driver that the service did not set is the swarm's default, whose options only admins may see.
    const own = this.#all.service(row.serviceId)?.spec.TaskTemplate.LogDriver;
    return isSame(LogDriver, own) ? row : withoutLogOptions(row);
  }

  *#tasks(rows: Iterable<Task>): Generator<Task> {
    for (const row of rows) yield* listed(this.#task(row));
  }

  /** A volume without a stack label belongs to the stack that it is named after, as in the engine's list. */
  #volumes(rows: Iterable<Volume>): readonly Volume[] {
    const { stacks } = this.#rights;
    if (stacks === undefined) return [...rows];
    const allStacks = stacksOf(this.#all);
    return [...rows].filter(({ stack, name }) =>
      stack === undefined ? stacks.some((own) => isNamedAfter(own, name, allStacks)) : stacks.includes(stack),
    );
  }

  #network(row: Network | undefined): Network | undefined {
    return row !== undefined && isVisible(this.#rights, "network", row) ? row : undefined;
  }

  #payload<Row extends Secret | Config>(table: "secret" | "config", row: Row | undefined): Row | undefined {
    if (row === undefined || !isVisible(this.#rights, table, row)) return undefined;
    return this.#rights.role === "view" ? withoutContent(row) : row;
  }
}

function listed<Row>(row: Row | undefined): readonly Row[] {
  return row === undefined ? [] : [row];
}

function withVisibleAuthors(rights: Permissions, service: Service): Service {
  const { revision, revisions } = service;
  if (revision?.by === undefined && revisions === undefined) return service;
  const shown = <Made extends { readonly by?: string | undefined }>(made: Made): Made =>
    made.by === undefined ? made : { ...made, by: visibleAuthor(rights, made.by) };
  return {
    ...service,
    ...(revision && { revision: shown(revision) }),
    ...(revisions && { revisions: revisions.map(shown) }),
  };
}
