import type { Service } from "../service/service.ts";
import { listOperations, type Operation, type OperationKind, type OperationView } from "./operation.ts";

/*
 * Decides which operations on a service may overlap. Every operation calls `admit` when it is requested, and again
 * before each step that stops a task or replaces data. docs/internals/tasks.md has the same table.
 */

export type RequestKind =
  /** Replacing a replica's task, in a rolling update or a rollback. */
  | "update"
  /** Starting a release command. */
  | "release"
  | "automaticUpdate"
  | "rebalance"
  /** Scaling, stopping or starting the service. */
  | "scale"
  | "remove"
  | "move"
  | "backup"
  | "restore"
  /** Refreshing a standby copy. Other operations interrupt a refresh, so they never have to wait for it. */
  | "refresh"
  /** A recovery from a backup, or a failover without the source node. */
  | "recover"
  /** Starting a one-off task. */
  | "run"
  /** A step of a stack's deploy or rollback. */
  | "deploy"
  /** A stop, start or restart of the stack. A restart then replaces tasks like an update. */
  | "stackAction";

/**
 * - `run`: both operations continue.
 * - `cancel`: the request proceeds, and the other operation ends without losing data.
 * - `wait`: the request is accepted, and takes effect after the other operation.
 * - `reject`: the request fails and changes nothing.
 */
export type Decision = "run" | "cancel" | "wait" | "reject";

// biome-ignore format: a table
export const overlap: Readonly<Record<RequestKind, Readonly<Record<OperationKind, Decision>>>> = {
  update:          { update: "cancel", release: "wait",   canary: "cancel", pausedUpdate: "cancel", move: "run",    backup: "wait",   restore: "wait",   run: "run",    deploy: "cancel", stackAction: "run",    takeover: "cancel" },
  release:         { update: "cancel", release: "wait",   canary: "cancel", pausedUpdate: "cancel", move: "run",    backup: "wait",   restore: "wait",   run: "run",    deploy: "cancel", stackAction: "run",    takeover: "cancel" },
  automaticUpdate: { update: "wait",   release: "wait",   canary: "wait",   pausedUpdate: "cancel", move: "wait",   backup: "wait",   restore: "wait",   run: "run",    deploy: "wait",   stackAction: "wait",   takeover: "wait" },
  rebalance:       { update: "reject", release: "reject", canary: "reject", pausedUpdate: "reject", move: "reject", backup: "reject", restore: "reject", run: "run",    deploy: "run",    stackAction: "run",    takeover: "run" },
  scale:           { update: "run",    release: "run",    canary: "run",    pausedUpdate: "run",    move: "run",    backup: "run",    restore: "run",    run: "run",    deploy: "run",    stackAction: "run",    takeover: "run" },
  remove:          { update: "cancel", release: "cancel", canary: "cancel", pausedUpdate: "cancel", move: "cancel", backup: "cancel", restore: "cancel", run: "cancel", deploy: "cancel", stackAction: "run",    takeover: "cancel" },
  move:            { update: "run",    release: "wait",   canary: "run",    pausedUpdate: "run",    move: "reject", backup: "wait",   restore: "reject", run: "wait",   deploy: "run",    stackAction: "run",    takeover: "reject" },
  backup:          { update: "run",    release: "wait",   canary: "run",    pausedUpdate: "run",    move: "run",    backup: "reject", restore: "wait",   run: "wait",   deploy: "run",    stackAction: "run",    takeover: "run" },
  restore:         { update: "run",    release: "wait",   canary: "run",    pausedUpdate: "run",    move: "reject", backup: "wait",   restore: "reject", run: "wait",   deploy: "run",    stackAction: "run",    takeover: "reject" },
  recover:         { update: "run",    release: "wait",   canary: "run",    pausedUpdate: "run",    move: "reject", backup: "wait",   restore: "reject", run: "wait",   deploy: "run",    stackAction: "run",    takeover: "reject" },
  refresh:         { update: "run",    release: "run",    canary: "run",    pausedUpdate: "run",    move: "wait",   backup: "run",    restore: "wait",   run: "run",    deploy: "run",    stackAction: "run",    takeover: "run" },
  run:             { update: "run",    release: "run",    canary: "run",    pausedUpdate: "run",    move: "reject", backup: "wait",   restore: "reject", run: "run",    deploy: "run",    stackAction: "run",    takeover: "run" },
  deploy:          { update: "cancel", release: "wait",   canary: "cancel", pausedUpdate: "cancel", move: "run",    backup: "wait",   restore: "wait",   run: "run",    deploy: "cancel", stackAction: "cancel", takeover: "reject" },
  stackAction:     { update: "run",    release: "cancel", canary: "run",    pausedUpdate: "run",    move: "run",    backup: "run",    restore: "run",    run: "run",    deploy: "run",    stackAction: "cancel", takeover: "run" },
};

export interface Request {
  readonly kind: RequestKind;
  /** The replica that the request concerns. Absent if it concerns the whole service. */
  readonly slot?: number;
  /** The ID of the move or backup run that makes the request, once it has been stored. */
  readonly id?: string;
}

/** An operation that a request cannot simply run alongside. */
export interface Conflict {
  readonly decision: Exclude<Decision, "run">;
  readonly operation: Operation;
}

const precedence: readonly Conflict["decision"][] = ["reject", "wait", "cancel"];

/** Returns the most restrictive conflict between the request and the service's operations, if there is one. */
export function admit(view: OperationView, service: Service, request: Request): Conflict | undefined {
  return findConflict(view, listOperations(view, service), request);
}

/** Returns the operation that the request must wait for, or because of which it is rejected. */
export function findBlocker(view: OperationView, service: Service, request: Request): Operation | undefined {
  return getBlocker(admit(view, service, request));
}

export function getBlocker(conflict: Conflict | undefined): Operation | undefined {
  return conflict?.decision === "cancel" ? undefined : conflict?.operation;
}

/** The same as `admit`, for callers that check many requests against the same operations. */
export function findConflict(
  view: OperationView,
  operations: readonly Operation[],
  request: Request,
): Conflict | undefined {
  const decisions = operations.map((operation) => decide(view, request, operation));
  const decision = precedence.find((candidate) => decisions.includes(candidate));
  const operation = decision && operations[decisions.indexOf(decision)];
  return decision && operation && { decision, operation };
}

function decide(view: OperationView, request: Request, operation: Operation): Decision {
  if (request.id !== undefined && [operation.id, operation.previousBackupId].includes(request.id)) return "run";
  // This backup has a short deadline, and a dump may come from any replica.
  if (operation.precedesUpdate === true && (request.kind === "update" || request.kind === "release")) return "wait";
  // Operations on the data of different replicas are independent. The exception is that a service stores only one move.
  const isOtherSlot = request.slot !== undefined && operation.slot !== undefined && request.slot !== operation.slot;
  if (isOtherSlot && !(request.kind === "move" && operation.kind === "move")) return "run";
  const isOnLostNode =
    operation.nodeId !== undefined && (view.node(operation.nodeId)?.status.state ?? "down") === "down";
  if (request.kind === "recover" && isOnLostNode) return "cancel";
  const decision = overlap[request.kind][operation.kind];
  if (decision === "run" && operation.stopsReplica === true && request.kind !== "scale") return "wait";
  // Nothing waits for an operation that is itself waiting, so waits cannot form a cycle. A restore is the exception,
  // because it would undo whatever runs before it. It waits only for operations that have started. An automatic update
  // can always wait, because nothing waits for it.
  const isWaiting = operation.isQueued === true || (operation.isLocked === true && operation.stopsReplica !== true);
  const isOvertaken = isWaiting && operation.kind !== "restore" && request.kind !== "automaticUpdate";
  return decision === "wait" && isOvertaken ? "run" : decision;
}

/** Names the operation that is in the way, and says what the user can do. */
export function describeConflict({ name, cancelCommand, isQueued, waitingFor }: Operation): string {
  const fix = cancelCommand === undefined ? "" : `, or cancel it with "${cancelCommand}"`;
  return `${name} ${describeProgress(isQueued === true, waitingFor)}: wait for it${fix}`;
}

export function describeProgress(isQueued: boolean, waitingFor: string | undefined): string {
  if (waitingFor === undefined) return "is in progress";
  return isQueued ? `has not started, because ${waitingFor}` : `is in progress (${waitingFor})`;
}
