import type { Instant } from "../../base/clock.ts";
import type { Caller } from "../cluster/access.ts";
import type { Meta } from "../cluster/meta.ts";
import type { NetworkSpec } from "../network/network.ts";
import { getFailureAction } from "../service/failure-action.ts";
import type { ServiceSpec } from "../service/spec.ts";
import type { GrantId, ServiceId } from "../shared/id.ts";
import type { StackAction } from "./action.ts";
import type {
  StackDeployRequest,
  StackDeployResponse,
  StackFailure,
  StackObjectChange,
  StackRevisionDetails,
  StackRevisionState,
  StackRevisionSummary,
} from "./api.ts";
import type { ComposeTakeover } from "./compose-takeover.ts";
import type { DeployStep } from "./deploy-step.ts";
import type { Preview } from "./preview.ts";

/** The history of a stack, whose name is the ID. Every step of a deploy writes this row, so it holds no specs. */
export interface Stack {
  readonly id: string;
  readonly meta: Meta;
  /** Oldest first. Only the last revision can be unfinished. Empty while the first revision is being stored. */
  readonly revisions: readonly StackRevision[];
  /** The row of a preview outlives its services and revisions, until its volumes are deleted. */
  readonly preview?: Preview;
  readonly action?: StackAction;
  readonly takeover?: ComposeTakeover;
}

export interface StackRevision {
  readonly number: number;
  readonly kind: StackRevisionSummary["Kind"];
  readonly state: StackRevisionState;
  readonly createdAt: Instant;
  readonly finishedAt?: Instant;
  readonly by?: string;
  readonly message?: string;
  /** `default` rolls back too, unless the service that has failed has an explicit failure action. */
  readonly onFailure: "rollback" | "default" | "stay";
  /** The record of what was running before this revision. Absent if nothing was running. */
  readonly previous?: number;
  /** The index of the next step in the plan. */
  readonly step: number;
  /** The start of the current wait. */
  readonly stepAt: Instant;
  readonly error?: string;
  readonly failure?: StackFailure;
  readonly rollbackTo?: number;
  /** For a rollback or an import, the deploy that its specs are based on. The history keeps that deploy. */
  readonly origin?: number;
  readonly supersededBy?: number;
  readonly rolledBackBy?: number;
  /** When a later deploy has failed without creating a revision. */
  readonly failedAttemptAt?: Instant;
  /** The idempotency keys of the requests that this revision serves. */
  readonly requestKeys?: readonly string[];
}

/** The contents of a revision. The row is written when the revision starts and when it ends. */
export interface StackPlan {
  readonly id: string;
  readonly meta: Meta;
  readonly services: readonly PlannedService[];
  /** The stack's services that the revision neither deploys nor removes, as of the last successful revision. */
  readonly others: readonly OtherService[];
  readonly reservations: readonly PlannedService[];
  readonly steps: readonly DeployStep[];
  /** A rollback creates these networks again if they were pruned. */
  readonly networks: readonly NetworkSpec[];
  /** Never shown to clients. */
  readonly registryAuths: readonly string[];
  readonly dnsNames?: readonly string[];
  /** Set if the stack's unused objects are pruned after a success. Lists the exceptions. */
  readonly pruneExcept?: NonNullable<StackDeployRequest["Keep"]>;
  readonly timeoutMs?: number;
  /** Each step is authorized with these permissions. Absent for an admin. */
  readonly caller?: Caller;
  /** The grant of a remote author, including an admin. The revision is cancelled if that access is revoked or reduced. */
  readonly grantId?: GrantId;
  readonly askedFrom?: string;
  /** The response to a retry of the request. */
  readonly response: StackDeployResponse;
  readonly removed?: StackRevisionDetails["Removed"];
  readonly laterWarnings?: readonly string[];
}

export interface PlannedService {
  readonly name: string;
  readonly specId: string;
  readonly effect: StackObjectChange["Effect"];
  readonly dependsOn: readonly string[];
  /** See `DeployOrder.laterReleases`. */
  readonly laterReleases?: readonly string[];
  /** An index into `StackPlan.registryAuths`. */
  readonly auth?: number;
  readonly extensionLabels?: readonly string[];
  /** Set if only the cluster's image store has the image. */
  readonly isPushed?: true;
  /** Set if a revision has created the service. A rollback removes no other service. */
  readonly isOwned?: true;
  readonly before?: ServiceBefore;
}

/** A service when a revision was accepted. */
export interface ServiceBefore {
  readonly id: ServiceId;
  /** `revision` and `specVersion` are the highest numbers that the service had used. */
  readonly revision: number;
  readonly specVersion: number;
  readonly state: "working" | "broken" | "stopped";
  /** Absent unless the service is replicated. */
  readonly replicas?: number;
}

export type OtherService = PlannedService | Pick<PlannedService, "name" | "isOwned">;

/** A service spec, which revisions share. It refers to networks by name, because a rollback may recreate them. */
export interface StackSpec {
  readonly id: string;
  readonly meta: Meta;
  readonly stack: string;
  readonly spec: ServiceSpec;
}

export interface StackView {
  stack(name: string): Stack | undefined;
  stacks(): Iterable<Stack>;
  stackPlan(id: string): StackPlan | undefined;
  stackSpec(id: string): StackSpec | undefined;
  stackSpecs(): Iterable<StackSpec>;
}

export function getPlanId(stack: string, revision: number): string {
  return `${stack}/${revision}`;
}

export function findUnfinishedRevision(stack: Stack | undefined): StackRevision | undefined {
  const last = stack?.revisions.at(-1);
  return last?.state === "deploying" || last?.state === "paused" ? last : undefined;
}

/** Returns the plan of the stack's unfinished revision, which includes the services that do not exist yet. */
export function findPendingPlan(view: StackView, stack: string): StackPlan | undefined {
  const revision = findUnfinishedRevision(view.stack(stack));
  return revision && view.stackPlan(getPlanId(stack, revision.number));
}

/** Whether the revision is rolled back if a service with this spec fails. */
export function rollsBackOnFailure({ onFailure }: StackRevision, spec: ServiceSpec): boolean {
  return onFailure === "rollback" || (onFailure === "default" && getFailureAction(spec) === "rollback");
}
