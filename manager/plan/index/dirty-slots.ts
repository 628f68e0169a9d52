import { omit } from "../../../base/collections.ts";
import type { Node } from "../../../model/node/node.ts";
import { getMode, type Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isDesiredAlive, type Task } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";
import type { ClusterIndex } from "./cluster-index.ts";
import type { SlotKey } from "./slot-index.ts";

/** The replica slots of a service that must be reconciled, with their tasks. */
export interface DirtySlots {
  readonly tasks: readonly Task[];
  /** For a global service, the nodes to reconcile. */
  readonly nodes: Iterable<Node>;
  /** All other replica slots. They already have a task and need no action. */
  readonly cleanSlots: CleanSlots;
}

export interface CleanSlots {
  readonly count: number;
  has(slot: number): boolean;
}

const noCleanSlots: CleanSlots = { count: 0, has: () => false };

/**
 * Returns the slots that changed since the last full reconciliation. Returns all slots if the changes were not tracked.
 */
export function getDirtySlots(draft: Draft, clusterIndex: ClusterIndex, service: Service): DirtySlots {
  const changedSlots = getChangedSlots(draft, clusterIndex, service);
  if (changedSlots !== undefined) return changedSlots;
  const nodes = getMode(service.spec.Mode).kind === "global" ? draft.nodes() : [];
  return { tasks: draft.tasksOfService(service.id), nodes, cleanSlots: noCleanSlots };
}

/** Records that these slots were reconciled, so that only changed slots are reconciled from now on. */
export function markReconciled(
  draft: Draft,
  clusterIndex: ClusterIndex,
  service: Service,
  { tasks, cleanSlots }: DirtySlots,
): void {
  const { kind } = getMode(service.spec.Mode);
  if (kind !== "replicated" && kind !== "global") return;
  if (tasks.length > clusterIndex.fullReconcileMaxTasks || cleanSlots !== noCleanSlots)
    clusterIndex.slotIndex(draft, service.id).reconciledFingerprint = getServiceFingerprint(service);
}

function getChangedSlots(draft: Draft, clusterIndex: ClusterIndex, service: Service): DirtySlots | undefined {
  const slotIndex = clusterIndex.knownSlotIndex(service.id);
  if (slotIndex === undefined) return undefined;
  if (slotIndex.reconciledFingerprint !== getServiceFingerprint(service) || isRollingOut(service)) {
    slotIndex.touchAll();
    return undefined;
  }
  const slots = slotIndex.getDirtySlots();
  const tasks = slotIndex.tasksIn(slots).flatMap((id) => draft.task(id) ?? []);
  if (tasks.some((task) => task.specVersion !== service.specVersion && isDesiredAlive(task))) return undefined;
  const dirtyCount = [...slots].filter((slot) => slotIndex.has(slot)).length;
  const cleanSlots = {
    count: slotIndex.size - dirtyCount,
    has: (slot: number) => slotIndex.has(slot) && !slots.has(slot),
  };
  const mode = getMode(service.spec.Mode);
  // When scaling down, the reconciler needs to see every slot in order to choose the slots to remove.
  if (mode.kind === "replicated" && slotIndex.size > mode.replicas) return undefined;
  return { tasks, nodes: mode.kind === "global" ? getNodes(draft, slots) : [], cleanSlots };
}

const ignoredFields = [
  "spec",
  "meta",
  "previousSpec",
  "previousSpecVersion",
  "previousRegistryAuth",
  "revision",
  "revisions",
  "rebalance",
] as const satisfies readonly (keyof Service)[];

/** A fingerprint of the service fields that tasks may depend on. If it changes, all slots must be reconciled. */
function getServiceFingerprint(service: Service): string {
  const { spec } = service;
  const rest = omit(service, ignoredFields);
  return JSON.stringify([{ ...spec, Mode: undefined }, getMode(spec.Mode).kind, rest]);
}

function isRollingOut({ updateStatus, removedAt }: Service): boolean {
  // A service that is being removed needs action only in slots whose tasks have terminated.
  if (removedAt !== undefined) return false;
  return (
    updateStatus?.hold !== undefined || updateStatus?.state === "updating" || updateStatus?.state === "rollback_started"
  );
}

function getNodes(draft: Draft, slots: Iterable<SlotKey>): readonly Node[] {
  return [...slots].flatMap((slot) => draft.node(slot as NodeId) ?? []); // A global service's slots are its nodes.
}
