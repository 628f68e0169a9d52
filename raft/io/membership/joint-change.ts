import type { MemberChange } from "../../core/types.ts";
import {
  CatchUpTimeoutError,
  ChangeInvalidError,
  MemberExistsError,
  MemberUnknownError,
  OutcomeUnknownError,
} from "../errors.ts";
import type { MembershipChange, MembershipOptions } from "../types.ts";
import { catchUp, change, findMember, type MembershipDriver, removeMember, validateMember } from "./changes.ts";

type AddMemberChange = Exclude<MembershipChange, { kind: "remove" }>;

/**
 * Applies several membership changes atomically. New members first catch up as learners. A single joint change then
 * promotes them and removes the departing members. The cluster therefore never runs with only some of the changes
 * applied.
 */
export async function changeMembers(
  port: MembershipDriver,
  changes: readonly MembershipChange[],
  options: MembershipOptions = {},
): Promise<void> {
  validateChanges(changes);
  const { signal } = options;
  let newMembers: readonly AddMemberChange[] = [];
  const addedLearners: AddMemberChange[] = [];
  await port.exclusive(async () => {
    newMembers = listNewMembers(port, changes);
    for (const { id, address } of newMembers) {
      if (findMember(port, id) !== undefined) continue;
      await change(port, [{ kind: "add-learner", id, address }], signal);
      addedLearners.push({ kind: "add", id, address });
    }
  });
  try {
    await Promise.all(newMembers.map(({ id }) => catchUp(port, id, options)));
  } catch (error) {
    // If any new member fails to catch up, roll back by removing the learners that were added for this change.
    const hasCatchUpFailed = error instanceof CatchUpTimeoutError || error instanceof MemberUnknownError;
    for (const { id } of hasCatchUpFailed ? addedLearners : []) await removeMember(port, id, signal);
    throw error;
  }
  await port.exclusive(() => commitJointChange(port, changes, signal));
}

/** Proposes the joint change and waits until the cluster has left the joint configuration. */
async function commitJointChange(
  port: MembershipDriver,
  changes: readonly MembershipChange[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const requiredChanges = changes.flatMap((item): readonly MemberChange[] => {
    const existing = findMember(port, item.id);
    if (item.kind === "remove") return existing ? [{ kind: "remove", id: item.id, address: "" }] : [];
    if (existing === undefined) throw new MemberUnknownError(item.id);
    if (item.kind === "add-learner") return existing.learner ? [] : [item];
    return existing.learner ? [{ kind: "add-voter", id: item.id, address: item.address }] : [];
  });
  if (requiredChanges.length === 0) return;
  await change(port, requiredChanges, signal);
  const { core } = port;
  const isJoint = (): boolean => core.config.outgoing.length > 0;
  await port.until(() => !isJoint() || core.soft.role !== "leader", signal);
  if (isJoint()) throw new OutcomeUnknownError("leadership was lost; the next leader will complete the change");
  // A leader that gives up its vote must keep running until it has transferred leadership.
  const losesVote = requiredChanges.some(({ kind, id }) => kind !== "add-voter" && id === port.self);
  if (losesVote) await port.until(() => core.soft.role !== "leader", signal);
}

function validateChanges(changes: readonly MembershipChange[]): void {
  const ids = new Set(changes.map(({ id }) => id));
  if (ids.size !== changes.length) throw new ChangeInvalidError("a member is listed more than once");
  for (const item of changes) if (item.kind !== "remove") validateMember(item);
}

/** Returns the members to be added, except for members that are already voters. */
function listNewMembers(port: MembershipDriver, changes: readonly MembershipChange[]): readonly AddMemberChange[] {
  return changes
    .filter((item) => item.kind !== "remove")
    .filter(({ id, address }) => {
      const existing = findMember(port, id);
      if (existing !== undefined && existing.address !== address) throw new MemberExistsError(existing);
      return existing?.learner !== false;
    });
}
