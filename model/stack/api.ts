import type { Loss } from "../cluster/loss.ts";
import type { NetworkSpec } from "../network/network.ts";
import type { SecretOrConfigSpec } from "../service/secret.ts";
import type { ServiceSpec } from "../service/spec.ts";
import type { KeptService } from "../shared/kept-services.ts";
import type { TakeoverPhase } from "./compose-takeover.ts";
import type { PreviewOptions } from "./preview.ts";

/*
 * The routes under /skein/v1/stacks/{name}:
 *
 *   POST /deploy               StackDeployRequest   -> StackDeployResponse
 *   POST /parts                StackContent         -> StackPartResponse
 *   POST /rollback             StackRollbackRequest -> StackDeployResponse
 *   POST /stop, /start, /restart                    -> warnings
 *   POST /cleanup
 *   GET  /compose                                   -> StackComposeStatus
 *   GET  /status                                    -> StackStatus
 *   GET  /revisions                                 -> StackRevisionSummary[], oldest first
 *   GET  /revisions/{number}                        -> StackRevisionDetails
 *   GET  /revisions/{number}/specs                  -> StackRevisionSpecs
 */

/** The type parameters are the bodies of `POST /services/create` and `POST /networks/create`. */
export interface StackContent<Spec = unknown, Network = unknown> {
  readonly Services?: readonly StackServiceRequest<Spec>[];
  readonly Networks?: readonly Network[];
  /** Named as in the compose file. The leader chooses or creates the version that has this content. */
  readonly Secrets?: readonly SecretOrConfigSpec[];
  readonly Configs?: readonly SecretOrConfigSpec[];
}

export interface StackServiceRequest<Spec = unknown> {
  /** Refers to networks, secrets and configs by name. The leader replaces `SecretID` and `ConfigID`, which may be empty. */
  readonly Spec: Spec;
  /** The full names of other services in the request. */
  readonly DependsOn?: readonly string[];
  /** The same value as in an X-Registry-Auth header. */
  readonly RegistryAuth?: string;
  /** The `skein.*` labels that the file sets under `deploy.labels` instead of `x-skein`. */
  readonly DeployLabels?: readonly string[];
  /** If the deploy is accepted, points the stack's tag at the pushed image, which the spec names as NAME:TAG@DIGEST. */
  readonly TagImage?: boolean;
  /** Set if the client has built the image. A dry run then assumes that the image is pushed. */
  readonly Built?: boolean;
}

export const messageLengthMax = 1_000;

interface StackOptions {
  readonly Message?: string;
  readonly DryRun?: boolean;
  /** The limit for each wait, or 0 for no limit. Without this field, it is 10 minutes, and a crash loop fails earlier. */
  readonly TimeoutMs?: number;
}

export interface StackDeployRequest<Spec = unknown, Network = unknown>
  extends StackContent<Spec, Network>,
    StackOptions {
  /**
   * The IDs of further content, for a stack that exceeds the size limit of one request. Only the leader's memory holds
   * the parts, so the status is 409 after a leader change, and the client must send them again.
   */
  readonly Parts?: readonly string[];
  /** Whether a failure starts a rollback. Without this field it does, unless the service has an explicit failure action. */
  readonly Atomic?: boolean;
  readonly Prune?: boolean;
  /** The names of objects that `Prune` must keep: services of inactive profiles, and external objects. */
  readonly Keep?: { readonly [Kind in "Services" | "Networks" | "Secrets" | "Configs"]?: readonly string[] };
  /** The DNS names to reserve for the stack. */
  readonly StackNames?: readonly string[];
  /** Creates the stack as a preview. Every deploy of an existing preview renews it, even without this field. */
  readonly Preview?: PreviewOptions;
  /** The project of Docker Compose that a new stack replaces. `IsInferred` means that the user has not named it. */
  readonly Takeover?: { readonly Project: string; readonly NodeID: string; readonly IsInferred?: boolean };
}

export interface StackPartResponse {
  readonly ID: string;
}

export interface StackRollbackRequest extends StackOptions {
  /** The default is the revision with `IsRollbackTarget`. */
  readonly To?: number;
  /**
   * The services that keep their spec, with or without the stack's prefix. If unsuccessful rollbacks have just changed
   * such a service, it gets its spec from before these rollbacks.
   */
  readonly Keep?: readonly string[];
  /** Also restores the target's volumes, database images, secrets, access restrictions, backups and replica counts. */
  readonly Exact?: boolean;
}

export interface StackDeployResponse {
  /** The revision to watch. Absent for a dry run, and if the stack is unchanged. Identical deploys share a revision. */
  readonly Revision?: number;
  /** The services are healthy, and already have the requested specs. */
  readonly Unchanged: boolean;
  /** The revision that a rollback restores. */
  readonly RollbackTo?: number;
  /** The unfinished revision that this request replaces. */
  readonly Supersedes?: number;
  readonly Changes: readonly StackObjectChange[];
  readonly Warnings: readonly string[];
  /** The entries of `Warnings` that only state the limits of a rollback, or a measured cost. `--strict` accepts them. */
  readonly Notes?: readonly string[];
  /** The entries of `Warnings` that describe a loss, such as a switch to another volume. */
  readonly Confirmations?: readonly string[];
  /** In a dry run, the losses for which the leader would refuse the deploy. */
  readonly Losses?: readonly Loss[];
  /** For a rollback, one sentence for each setting that it does not restore. */
  readonly KeptDetails?: readonly string[];
  /** Set if a rollback cannot restore a service, or keeps everything that differs from its target. */
  readonly IsIncomplete?: true;
}

export interface StackObjectChange {
  readonly Kind: "service" | "network" | "secret" | "config";
  readonly Name: string;
  /** `restart` replaces tasks, and `change` does not. */
  readonly Effect: "create" | "restart" | "change" | "keep" | "remove";
  /** Remarks such as "resumes the paused update". They do not list the differences between the specs. */
  readonly Details: readonly string[];
  /** For a service in a dry run, the spec that would be stored. A network that does not exist yet keeps its name. */
  readonly Spec?: ServiceSpec;
  /** Set if the request has only a tag, and the service keeps this pinned image. */
  readonly KeptImage?: string;
}

export type StackRevisionState =
  | "deploying"
  /** Only the promotion of canary tasks is missing. */
  | "paused"
  | "succeeded"
  | "failed"
  | "superseded"
  /** A user removed a service, or the cluster was restored from an older state. */
  | "cancelled";

export interface StackRevisionSummary {
  readonly Number: number;
  /** `import` records what was running before a revision, if no other revision has that state. */
  readonly Kind: "deploy" | "rollback" | "import";
  readonly State: StackRevisionState;
  readonly CreatedAt: string;
  readonly FinishedAt?: string;
  readonly By?: string;
  readonly Message?: string;
  readonly Atomic: boolean;
  /** The names of the services that the revision creates, changes or removes. After its end, only those that it reached. */
  readonly Changed: readonly string[];
  readonly Error?: string;
  readonly RollbackTo?: number;
  /** Set if a rollback has left services on other specs than `RollbackTo` has. */
  readonly Kept?: readonly KeptService[];
  readonly SupersededBy?: number;
  /** The rollback that `Atomic` has started. It is set together with the state `failed`. */
  readonly RolledBackBy?: number;
  /** Whether a rollback without `To` restores this revision. Any revision that has succeeded is valid for `To`. */
  readonly IsRollbackTarget: boolean;
  /** For a rollback or an import, the deploy that its specs are based on. */
  readonly Origin?: { readonly Number: number; readonly Message?: string };
  /** The services whose tasks run this revision now, apart from manual changes. */
  readonly Running?: readonly string[];
  /** By service name. */
  readonly Images?: Readonly<Record<string, string>>;
}

export interface StackRevisionDetails extends StackRevisionSummary {
  readonly WaitingFor?: string;
  /** Set if one service has caused the failure. */
  readonly Failure?: StackFailure;
  /** For the latest revision, if it is paused or has failed: the rollback that leads to a working stack. */
  readonly Recovery?: StackRecovery;
  /** See `StackDeployResponse`. */
  readonly KeptDetails?: readonly string[];
  /** In the order of the deploy. */
  readonly Services: readonly StackServiceStatus[];
  /** The stack's services that the revision does not deploy. */
  readonly OtherServices?: readonly Pick<StackServiceStatus, "Name" | "Runs" | "Tasks">[];
  /** The steps that the revision has taken so far. See `DeployStep`. */
  readonly Steps: readonly { readonly Kind: "write" | "reserve" | "stop" | "remove"; readonly Name: string }[];
  /** The networks, secrets and configs that were removed when the revision ended. */
  readonly Removed: readonly Pick<StackObjectChange, "Kind" | "Name">[];
  /** The warnings in the response to the request. */
  readonly InitialWarnings?: readonly string[];
  /** The warnings that arose after the response to the request. */
  readonly Warnings: readonly string[];
}

/** The state that a rollback to the revision restores. The specs refer to networks by name. */
export interface StackRevisionSpecs {
  readonly Services: readonly { readonly Spec: ServiceSpec; readonly DependsOn: readonly string[] }[];
  readonly Networks: readonly NetworkSpec[];
}

export interface StackRecovery {
  readonly To: number;
  readonly Keep: readonly string[];
  /** Set if this is the rollback that has just failed, so that it can succeed only after a fix. */
  readonly IsRepeat?: true;
}

export interface StackFailure {
  readonly Service: string;
  /** Set if the revision has timed out only because these nodes are down, which says nothing about its specs. */
  readonly DownNodes?: readonly string[];
  readonly Cause: "update" | "release" | "task" | "crash-loop" | "timeout" | "modified" | "rejected";
  /** The task whose log explains the failure. */
  readonly TaskID?: string;
}

export interface StackServiceStatus {
  readonly Name: string;
  /** Absent if the service does not exist. */
  readonly ID?: string;
  readonly Image: string;
  readonly Effect: StackObjectChange["Effect"];
  /** `pending`: the revision has not reached the service. `held`: its canary tasks are waiting for promotion. */
  readonly State: "pending" | "updating" | "monitoring" | "held" | "converged" | "failed";
  readonly Message?: string;
  /** The number of stored tasks that have failed since the revision has changed the service. Absent if there are none. */
  readonly FailedTasks?: number;
  /** The stack revisions that the service runs now: none if its tasks have failed, several during an update, and 0 for a spec from no kept revision. */
  readonly Runs: readonly number[];
  /** Absent if the service does not exist. */
  readonly Tasks?: {
    /** Excludes the tasks that are stopping, and the tasks on nodes that are down. */
    readonly Running: number;
    /** The names of the nodes that are down, and have a task of the service or the data that a task is waiting for. */
    readonly DownNodes: readonly string[];
  };
}

/** The response of `GET /skein/v1/services/{id}/rollback`. */
export interface ServiceRollbackPreview {
  readonly Warnings: readonly string[];
  /** Always empty, because a rollback needs no confirmation. */
  readonly Confirmations: readonly string[];
}

export interface StackStatus {
  /** The rows of the table that ends a deploy, sorted by name. */
  readonly Services: readonly StackStatusRow[];
  /** The latest stop, start or restart. */
  readonly Action?: StackActionStatus;
}

export interface StackStatusRow extends Pick<StackServiceStatus, "Name" | "Runs"> {
  /** Such as "1/2" or "1 completed". */
  readonly Tasks: string;
  /** `not running`: the service needs a task, and has none. */
  readonly State:
    | "running"
    | "degraded"
    | "not running"
    | "stopped"
    | "scaled to 0"
    | "no eligible node"
    | "completed"
    | "suspended"
    | "scheduled"
    | "job";
  readonly DownNodes: readonly string[];
}

export interface StackActionStatus {
  readonly Kind: "stop" | "start" | "restart";
  readonly State: "running" | "succeeded" | "failed" | "cancelled";
  readonly StartedAt: string;
  /** One line for each service that the action has reached. */
  readonly Steps: readonly string[];
  /** One line for each service that the action is waiting for. */
  readonly Progress: readonly string[];
  /** The services that the action has not reached. */
  readonly Remaining: readonly string[];
  readonly Warnings: readonly string[];
  readonly Error?: string;
  readonly Failure?: StackFailure;
}

export interface StackComposeStatus {
  /** The hostnames of the ready nodes whose projects are missing, because they have not answered the search. */
  readonly UnsearchedNodes?: readonly string[];
  /** With the query parameter `search=true`, the projects that a new stack could take over. */
  readonly Projects: readonly ComposeProjectSummary[];
  readonly Takeover?: ComposeProjectSummary & { readonly Phase: TakeoverPhase; readonly Error?: string };
}

export interface ComposeProjectSummary {
  readonly Name: string;
  readonly NodeID: string;
  readonly Hostname: string;
  readonly Directory: string;
  /** For a takeover, whether the project was running when the deploy was accepted. */
  readonly IsRunning: boolean;
  readonly Containers: readonly {
    readonly Service: string;
    readonly Image: string;
    readonly Digest?: string;
    /** `Source` is the name of a volume, or a host path. */
    readonly Mounts: readonly { readonly Source: string; readonly Target: string; readonly RW: boolean }[];
  }[];
}
