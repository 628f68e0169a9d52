import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { getNodeName } from "../../model/node/description.ts";
import { getServingService, isReplica } from "../../model/release/hold.ts";
import { getMajority, keepsMajority } from "../../model/service/members.ts";
import type { Service } from "../../model/service/service.ts";
import { precondition, SkeinError } from "../../model/shared/error.ts";
import { passesPrimaryCheck } from "../../model/task/checks.ts";
import { isAvailable, isDesiredAlive, type Task } from "../../model/task/task.ts";
import { getReservation } from "../../model/volume/copy-state.ts";
import { getDecisionTime } from "../../model/volume/mark.ts";
import type { Draft } from "../store/draft.ts";
import { createUserLookup, findMountingTasks, getAvailability } from "../volume/copies.ts";
import { applyCopyEvent } from "../volume/transitions.ts";
import type { Context } from "./context.ts";

/**
 * Stops one member, and turns its volume into an old copy, which no task mounts. The member starts with an empty volume
 * once the client has removed that copy, or at once on another node. The command can be repeated.
 */
export function resetMember(
  draft: Draft,
  { name, nodeId }: Command & { kind: "resetVolume" },
  { now }: Context,
): CommandResult {
  const copy = draft.volume(volumeId(nodeId, name));
  if (copy === undefined) throw new SkeinError("NOT_FOUND", { kind: "volume", name });
  const tasks = findMountingTasks(draft, copy);
  const { nodeId: sourceId = nodeId } = requireIntactMember(draft, copy, tasks);
  for (const task of tasks.filter(isDesiredAlive)) {
    const neverStarted = task.desiredState === "ready" && { neverStarted: true };
    draft.put("task", { ...task, ...neverStarted, desiredState: "shutdown", stoppingSince: now });
  }
  const decidedAt = getDecisionTime([copy], now);
  applyCopyEvent(draft, copy, { kind: "replace", decidedAt, successor: getNodeName(draft, sourceId), now });
  return { id: copy.id, warnings: [] };
}

export function hasMembers(service: Service): boolean {
  return keepsMajority(getServingService(service).spec);
}

/** Returns a member that has all the data. Throws unless the other members can do without this copy. */
function requireIntactMember(draft: Draft, copy: Volume, own: readonly Task[]): Task {
  const { name, hostname } = copy;
  const fail = (cause: string): SkeinError => precondition(`failed to reset volume ${name} on ${hostname}: ${cause}`);
  const [service, ...otherUsers] = createUserLookup(draft)(copy);
  if (service === undefined || otherUsers.length > 0 || !hasMembers(service))
    throw fail('it does not belong to one of three or more members that replicate their data; see "skein volume ls"');
  if (name.startsWith("/") || copy.content === "remote") throw fail("only a local volume can be reset");
  if (getAvailability(draft, copy) !== "available")
    throw fail(`it is not available: if it is lost, run "skein volume forget ${name} --node ${hostname}"`);
  if (draft.switches().some(({ serviceId }) => serviceId === service.id) || getReservation(copy) !== undefined)
    throw fail("a move, a restore or a failover of the service is in progress: retry when it has ended");
  const { spec } = getServingService(service);
  const check = `check them with "skein service ps ${spec.Name}"`;
  const others = [...draft.tasksOfService(service.id)].filter(
    (task) => isReplica(task) && isAvailable(task) && !own.some(({ slot }) => slot === task.slot),
  );
  const [count, majority] = [new Set(others.map(({ slot }) => slot)).size, getMajority(spec)];
  if (count < majority)
    throw fail(`${majority} other members must be ready, but ${count} ${count === 1 ? "is" : "are"}: ${check}`);
  const hasPrimaryCheck = getServiceSettings(spec).checks.primary !== undefined;
  const source = hasPrimaryCheck ? others.find(passesPrimaryCheck) : others[0];
  if (source === undefined)
    throw fail(`no other member is the primary, so this member may have writes that the others lack: ${check}`);
  return source;
}
