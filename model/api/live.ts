import type { Instant } from "../../base/clock.ts";
import type { Caller } from "../cluster/access.ts";
import type { Availability, NodeStatus, Role } from "../node/node.ts";
import type { HoldPhase } from "../release/hold.ts";
import type { Mode, UpdateStatus } from "../service/service.ts";
import type { DesiredState, TaskState } from "../task/task.ts";

/*
 * Types for the `GET /skein/v1/live` stream: compact summaries of cluster objects for the dashboard's lists and maps.
 * The dashboard keeps all of them in memory.
 */

export interface LiveNode {
  readonly id: string;
  readonly name: string;
  /** The desired role. `isManager` indicates whether the node is currently a manager. */
  readonly role: Role;
  readonly isManager: boolean;
  readonly isNonVoter?: true;
  readonly availability: Availability;
  readonly state: NodeStatus["state"];
  readonly message: string;
  readonly address: string;
  readonly downSince?: Instant | undefined;
  readonly cpus: number;
  readonly memory: number;
  readonly engine: string;
  readonly skein: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface LiveNetwork {
  readonly id: string;
  readonly name: string;
  readonly stack: string;
  readonly subnet: string;
  readonly isInternal: boolean;
  readonly isIngress: boolean;
}

/** A secret or a config. */
export interface LiveSecretOrConfig {
  readonly id: string;
  readonly name: string;
  readonly stack: string;
  readonly createdAt: Instant;
  /** The name of the first version, if this object is a later version. */
  readonly versionOf?: string | undefined;
  /**
   * The stack that this object is shared with. Users of that stack may use the object, although the stack did not
   * create it.
   */
  readonly owner?: string | undefined;
}

export interface LiveService {
  readonly id: string;
  readonly name: string;
  /** Empty if the service is not part of a stack. */
  readonly stack: string;
  readonly image: string;
  readonly mode: Mode["kind"];
  readonly replicas?: number | undefined;
  readonly isStopped: boolean;
  readonly isScheduled: boolean;
  /** The value of the `skein.schedule` label. */
  readonly schedule?: string | undefined;
  /** The next run time of a scheduled job. */
  readonly nextRun?: Instant | undefined;
  readonly update?: LiveUpdate | undefined;
  /** Formatted like "8080→80/tcp". */
  readonly ports: readonly string[];
  readonly hasRoutes?: true;
  /** The hosts of the service's HTTP routes. */
  readonly hosts?: readonly string[];
  /** The secrets and configs that the service's HTTP routes use. */
  readonly routeReferences?: readonly { readonly kind: "secret" | "config"; readonly name: string }[];
  readonly networks: readonly string[];
  readonly secrets: readonly string[];
  readonly configs: readonly string[];
  readonly volumes: readonly string[];
  readonly revision: number;
  /** Like `updatedAt`, except that the runs of a scheduled job do not count. */
  readonly changedAt: Instant;
  readonly updatedAt: Instant;
}

export interface LiveUpdate {
  /**
   * The update state that Docker clients see. It is also `paused` while a canary update waits for promotion, so check
   * `hold` first.
   */
  readonly state: UpdateStatus["state"];
  readonly message: string;
  readonly at: Instant;
  /** Set while the update waits for its release command or for the promotion of its canary tasks. */
  readonly hold?: HoldPhase | undefined;
}

export interface LiveTask {
  readonly id: string;
  readonly service: string;
  readonly slot: number;
  readonly node?: string | undefined;
  readonly state: TaskState;
  readonly desired: DesiredState;
  readonly at: Instant;
  readonly error?: string | undefined;
  /** True if the task's node is down, in which case the task's state is unknown. */
  readonly isAway: boolean;
  /** Absent if the task has no result of that check. */
  readonly isReady?: boolean | undefined;
  readonly isPrimary?: boolean | undefined;
}

export interface LiveRows {
  readonly node: LiveNode;
  readonly network: LiveNetwork;
  readonly secret: LiveSecretOrConfig;
  readonly config: LiveSecretOrConfig;
  readonly service: LiveService;
  readonly task: LiveTask;
}

export type LiveRow = LiveRows[keyof LiveRows];

/** A current problem, with its cause and a suggested command. */
export interface Problem {
  /** Stays the same for as long as the problem lasts. */
  readonly id: string;
  readonly level: "error" | "warning";
  /** The ID of a stack is its name. */
  readonly about: { readonly kind: "service" | "stack" | "node" | "swarm"; readonly id: string; readonly name: string };
  /** The volumes that have the problem too, by name or by the template in their mount. */
  readonly volumes?: readonly string[] | undefined;
  /** The page that repairs the problem, if it is not the page of the object. */
  readonly topic?: "alerts" | "backups" | "routes" | "volumes" | undefined;
  /** The object's state in a few words, such as "not running". Absent if the object itself works. */
  readonly state?: string | undefined;
  readonly title: string;
  readonly cause: string;
  readonly since: Instant;
  readonly command: string;
  /** Set if the problem has lasted without a break from `since`. The delay before an alert then starts at that time. */
  readonly isContinuous?: true;
  /** The node whose reports show the problem, if the problem is not about that node itself. */
  readonly reporter?: string;
  /** The failed task whose log may explain the problem. Log lines are fetched separately, with the caller's permissions. */
  readonly task?: string | undefined;
  /** The most useful next step. If no action is set, the dashboard links to the affected object. */
  readonly action?: ProblemAction | undefined;
}

export type ProblemAction =
  | { readonly kind: "rollback" | "promote" | "dismiss" | "edit" | "logs" | "requests" | "explain" }
  | { readonly kind: "activate"; readonly node: string }
  /** `name` is the newest version of the secret or config. */
  | { readonly kind: "rotation"; readonly of: "secret" | "config"; readonly name: string }
  | { readonly kind: "revision"; readonly number: number };

export interface LiveManager {
  readonly NodeID: string;
  readonly Leader: boolean;
  readonly Reachable: boolean;
}

export type LiveLine =
  /** The dashboard encrypts the unsent input of this caller with `draftKey`. */
  | {
      readonly kind: "caller";
      readonly caller: Caller;
      readonly version: string;
      readonly draftKey?: string | undefined;
    }
  /**
   * The client must discard all stored objects. The server then sends the full state, followed by a `complete` line.
   */
  | { readonly kind: "reset" }
  | { readonly kind: "complete" }
  | {
      readonly kind: "rows";
      readonly table: keyof LiveRows;
      readonly put: readonly LiveRow[];
      readonly drop: readonly string[];
    }
  /** The swarm label `skein.name`. Sent if the label is set, and again when it changes. */
  | { readonly kind: "cluster"; readonly name: string }
  | { readonly kind: "problems"; readonly problems: readonly Problem[] }
  /**
   * A heartbeat, sent every ten seconds so that the client can detect stale data. If the cluster has no leader,
   * `leaderless` gives the reason.
   */
  | {
      readonly kind: "alive";
      readonly now: Instant;
      readonly managers?: readonly LiveManager[];
      readonly leaderless?: string;
    };
