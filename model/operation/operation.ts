import { type BackupRun, isRestoreOrRecovery } from "../backup/run.ts";
import type { Change, Rows, View } from "../cluster/view.ts";
import { stackLabel } from "../labels/affinity.ts";
import { getHostname } from "../node/description.ts";
import { getRequestedService, isCanaryPhase } from "../release/hold.ts";
import { releaseLabels } from "../release/release-command.ts";
import type { Service } from "../service/service.ts";
import { findSlotLock } from "../service/slot-lock.ts";
import type { ServiceSpec } from "../service/spec.ts";
import type { NodeId, ServiceId } from "../shared/id.ts";
import { isSwitching } from "../stack/compose-takeover.ts";
import { findUnfinishedRevision } from "../stack/stack.ts";
import { isCommand } from "../task/role.ts";
import { isAssigned, isDesiredAlive, isTerminal, type Task } from "../task/task.ts";
import { listSpecMounts } from "../volume/data-mount.ts";
import type { DataSwitch } from "../volume/switch.ts";

export type OperationKind =
  /** A rolling update or a rollback. */
  | "update"
  | "release"
  | "canary"
  /** An update that has failed, and waits for a user. */
  | "pausedUpdate"
  | "move"
  | "backup"
  /** A restore, a recovery, or a failover without the source node. */
  | "restore"
  /** A one-off task. */
  | "run"
  /** An unfinished revision of the service's stack. */
  | "deploy"
  /** A stop, start or restart of the service's stack. */
  | "stackAction"
  /** A deploy that starts the containers of a Compose project again if it fails. These need the data on their node. */
  | "takeover";

/**
 * Work on a service that takes time. Operations are derived from the stored service, tasks, switches and runs. They are
 * not stored themselves, so they cannot become outdated.
 */
export interface Operation {
  readonly kind: OperationKind;
  /** A noun phrase for messages, such as "backup 4f2k". */
  readonly name: string;
  /** The ID of the move, backup run or one-off task. */
  readonly id?: string;
  /** The replica whose data the operation uses. Absent if the operation concerns the whole service. */
  readonly slot?: number;
  /** The node on which a backup run works, or on which a moved task is starting. */
  readonly nodeId?: NodeId;
  /** Set until the operation begins to use the service's tasks or data. */
  readonly isQueued?: true;
  /** Set while a backup waits for a repository lock, which can take half an hour. */
  readonly isLocked?: true;
  /** Set on the backup before a new image, which no step of the update may overtake. */
  readonly precedesUpdate?: true;
  /** The backup that a restore waits for. */
  readonly previousBackupId?: string;
  /** The reason why the operation makes no progress, other than another operation. */
  readonly waitingFor?: string;
  /** Set while the operation keeps its replica stopped. */
  readonly stopsReplica?: true;
  /** The command that ends the operation early. */
  readonly cancelCommand?: string;
}

/** The stored objects from which operations are derived. */
export type OperationView = Pick<View, "node" | "stack" | "switches" | "tasksOfService" | "unfinishedBackupRuns">;

/** Returns the service whose operations the change affects, other than through the service's own row and tasks. */
export function findOperatedService(
  change: Change,
  draft: { before<Table extends "backupRun" | "replica">(table: Table, id: string): Rows[Table] | undefined },
): ServiceId | undefined {
  if (change.table === "replica") {
    const [before, after] = [draft.before("replica", change.id)?.switch, change.row?.switch];
    return before?.phase === after?.phase ? undefined : (after ?? before)?.serviceId;
  }
  const run = change.table === "backupRun" ? change.row : undefined;
  if (run === undefined) return undefined;
  const before = draft.before("backupRun", run.id);
  return run.state !== before?.state || run.isLocked !== before.isLocked ? run.service?.id : undefined;
}

export function listOperations(view: OperationView, service: Service): readonly Operation[] {
  // A one-off task mounts the replica's volumes and host paths, but not its anonymous volumes.
  const sharesData = hasEverHad(service, ({ TaskTemplate }) => listSpecMounts(TaskTemplate).length > 0);
  const runs = [...view.unfinishedBackupRuns()]
    .filter((run) => run.service?.id === service.id && (run.kind === "backup" || isRestoreOrRecovery(run)))
    .sort((left, right) => left.number - right.number);
  const switches = view.switches().filter(({ serviceId }) => serviceId === service.id);
  const dataOperations = [...switches.flatMap((each) => fromSwitch(view, service, each)), ...runs.map(fromRun)].map(
    (operation) =>
      findSlotLock(service, operation.slot)?.owner === operation.id
        ? { ...operation, stopsReplica: true as const }
        : operation,
  );
  return [
    ...listUpdateOperations(view, service),
    ...dataOperations,
    ...(sharesData ? listOneOffTasks(view, service) : []),
    ...listDeploys(view, service),
    ...listStackActions(view, service),
  ];
}

function listDeploys(view: OperationView, { spec }: Service): readonly Operation[] {
  const stack = spec.Labels[stackLabel];
  const revision = stack === undefined ? undefined : findUnfinishedRevision(view.stack(stack));
  if (stack === undefined || revision === undefined) return [];
  if (isSwitching(view.stack(stack)?.takeover))
    return [
      {
        kind: "takeover",
        name: `the takeover of a Compose project by stack ${stack}`,
        cancelCommand: `skein stack rm ${stack}`,
      },
    ];
  const name = `the ${revision.kind} of stack ${stack} (revision ${revision.number})`;
  return [{ kind: "deploy", name, ...(revision.state === "paused" && { waitingFor: "a canary needs promotion" }) }];
}

function listStackActions(view: OperationView, { spec }: Service): readonly Operation[] {
  const stack = spec.Labels[stackLabel];
  const action = stack === undefined ? undefined : view.stack(stack)?.action;
  return action?.state === "running" ? [{ kind: "stackAction", name: `the ${action.kind} of stack ${stack}` }] : [];
}

/** A one-off task delays only operations on volumes, so it need not be listed for a service without volumes. */
function listOneOffTasks(view: OperationView, service: Service): readonly Operation[] {
  const isQueued = (task: Task): boolean => task.desiredState === "ready" && !isTerminal(task);
  return [...view.tasksOfService(service.id)]
    .filter((task) => task.role.kind === "run" && (isQueued(task) || runsCommand(view, task)))
    .map((task) => ({
      kind: "run",
      name: `one-off task ${task.id}`,
      id: task.id,
      slot: task.slot,
      ...(isQueued(task) && { isQueued: true }),
      ...(isDesiredAlive(task) && { cancelCommand: `skein service run --cancel ${task.id}` }),
    }));
}

type DataOperation = Operation & { readonly id: string; readonly slot: number };

function listUpdateOperations(view: OperationView, service: Service): readonly Operation[] {
  const update = getUpdateOperation(service);
  // A release command outlives its update, because a rollback or another update never interrupts the command.
  const mayHaveReleaseTask = hasEverHad(service, ({ Labels }) => Labels[releaseLabels.command] !== undefined);
  const tasks = mayHaveReleaseTask ? [...view.tasksOfService(service.id)] : [];
  const running = tasks.filter((task) => task.role.kind !== "run" && runsCommand(view, task));
  const isCurrent = running.some(({ id }) => id === service.updateStatus?.hold?.releaseTaskId);
  if (isCurrent) return [{ kind: "release", name: "the release command" }];
  const earlier: readonly Operation[] =
    running.length === 0 ? [] : [{ kind: "release", name: "the previous release command" }];
  return update === undefined ? earlier : [...earlier, update];
}

/** Checks the current and the earlier specs. This spares the planner from reading tasks and runs for most services. */
function hasEverHad(service: Service, matches: (spec: ServiceSpec) => boolean): boolean {
  const { spec, previousSpec = spec, revisions = [] } = getRequestedService(service);
  return matches(spec) || matches(previousSpec) || revisions.some((revision) => matches(revision.spec));
}

/** Returns the service's unfinished update. Without the tasks, a release command counts as not started. */
export function getUpdateOperation({ spec, updateStatus }: Service): Operation | undefined {
  const { hold, state } = updateStatus ?? {};
  const cancelCommand = `skein service rollback ${spec.Name}`;
  if (hold?.phase === "release_pending" || hold?.phase === "release_running")
    return { kind: "release", name: "the release command", isQueued: true };
  if (hold?.phase === "release_unknown")
    return { kind: "release", name: "the release command", isQueued: true, waitingFor: "its node is down" };
  if (hold !== undefined && isCanaryPhase(hold) && hold.phase !== "canary_failed")
    return { kind: "canary", name: "the canary update", cancelCommand };
  if (state === "paused" || state === "rollback_paused") return { kind: "pausedUpdate", name: "the paused update" };
  if (state === "updating") return { kind: "update", name: "the rolling update", cancelCommand };
  return state === "rollback_started" ? { kind: "update", name: "the rollback" } : undefined;
}

/**
 * Whether a release or one-off command may be running. A command on a node that is down, or one that cannot be killed, is
 * left out: it may never end, and other operations must not wait for it forever.
 */
function runsCommand(view: OperationView, task: Task): boolean {
  if (!isCommand(task) || !isAssigned(task) || isTerminal(task)) return false;
  if (task.desiredState === "ready" || task.neverStarted === true) return false;
  const isUnkillable = !isDesiredAlive(task) && task.status.error !== undefined;
  return !isUnkillable && task.nodeId !== undefined && view.node(task.nodeId)?.status.state !== "down";
}

/** A restore is listed through its run, which also exists before the switch. */
function fromSwitch(view: OperationView, { spec }: Service, each: DataSwitch): readonly DataOperation[] {
  if (each.source === "backup" || each.phase === "undoing") return [];
  const { id, slot, to } = each;
  const target = view.node(to);
  const hostname = target === undefined ? to : getHostname(target);
  if (each.source === "standby")
    return [{ kind: "restore", name: `the failover to ${hostname}`, id, slot, nodeId: to }];
  const name = `the ${each.returnOf === undefined ? "move" : "return"} to ${hostname}`;
  const cancelCommand = `skein service move --cancel ${spec.Name}`;
  // Once the move is committed, the data is on the target, and a recovery must be possible if that node fails.
  return [{ kind: "move", name, id, slot, cancelCommand, ...(each.phase === "starting" && { nodeId: to }) }];
}

function fromRun(run: BackupRun): DataOperation {
  const { id, kind, slot, state, step, nodeId, waitingFor, isLocked, precedes, previousBackupId } = run;
  return {
    kind: kind === "backup" ? "backup" : "restore",
    name: `${kind === "recover" ? "recovery" : kind} ${id}`,
    id,
    slot,
    ...(nodeId !== undefined && { nodeId }),
    ...(waitingFor !== undefined && { waitingFor: waitingFor.replace(/^waiting: /, "") }),
    ...(isLocked && { isLocked }),
    ...(precedes?.kind === "update" && { precedesUpdate: true }),
    ...(previousBackupId !== undefined && { previousBackupId }),
    ...(state === "queued" && { isQueued: true }),
    ...(step !== "install" && { cancelCommand: `skein backup cancel ${id}` }),
  };
}
