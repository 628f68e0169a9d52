import type { MemberChange } from "../core/types.ts";
import {
  CatchUpTimeoutError,
  ChangeInvalidError,
  MemberExistsError,
  MemberUnknownError,
  OutcomeUnknownError,
} from "./errors.ts";
import { catchUp, change, known, type MembershipPort, removeMember, requireValid } from "./membership.ts";
import type { MembershipChange, MembershipOptions } from "./types.ts";

type Newcomer = Extract<MembershipChange, { kind: "add" }>;

/**
 * Applies several membership changes atomically. New members first catch up as learners. A single joint change then
 * promotes them and removes the departing members, so that no quorum ever operates with only some of the changes.
 */
export async function changeMembers(
  port: MembershipPort,
  changes: readonly MembershipChange[],
  options: MembershipOptions = {},
): Promise<void> {
  requireSense(changes);
  const { signal } = options;
  let newcomers: readonly Newcomer[] = [];
  const broughtIn: Newcomer[] = [];
  await port.exclusive(async () => {
    newcomers = newcomersOf(port, changes);
    for (const { id, address } of newcomers) {
      if (known(port, id) !== undefined) continue;
      await change(port, [{ kind: "add-learner", id, address }], signal);
      broughtIn.push({ kind: "add", id, address });
    }
  });
  try {
    await Promise.all(newcomers.map(({ id }) => catchUp(port, id, options)));
  } catch (error) {
    // If any new member fails to catch up, roll back by removing the learners that were added for this change.
    const failed = error instanceof CatchUpTimeoutError || error instanceof MemberUnknownError;
    for (const { id } of failed ? broughtIn : []) await removeMember(port, id, signal);
    throw error;
  }
  await port.exclusive(() => decide(port, changes, signal));
}

/** Proposes the joint change and waits until the cluster has left the joint configuration. */
async function decide(
  port: MembershipPort,
  changes: readonly MembershipChange[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const needed = changes.flatMap((single): readonly MemberChange[] => {
    const existing = known(port, single.id);
    if (single.kind === "remove") return existing ? [{ kind: "remove", id: single.id, address: "" }] : [];
    if (existing === undefined) throw new MemberUnknownError(single.id);
    return existing.learner ? [{ kind: "add-voter", id: single.id, address: single.address }] : [];
  });
  if (needed.length === 0) return;
  await change(port, needed, signal);
  const { core } = port;
  const joint = (): boolean => core.config.outgoing.length > 0;
  await port.until(() => !joint() || core.soft.role !== "leader", signal);
  if (joint()) throw new OutcomeUnknownError("leadership was lost; the next leader will complete the change");
  // A leader that removes itself must keep running until it has transferred leadership.
  const leaves = needed.some(({ kind, id }) => kind === "remove" && id === port.self);
  if (leaves) await port.until(() => core.soft.role !== "leader", signal);
}

function requireSense(changes: readonly MembershipChange[]): void {
  const ids = new Set(changes.map(({ id }) => id));
  if (ids.size !== changes.length) throw new ChangeInvalidError("a member is listed more than once");
  for (const single of changes) if (single.kind === "add") requireValid(single);
}

/** The members to add that are not voters yet. */
function newcomersOf(port: MembershipPort, changes: readonly MembershipChange[]): readonly Newcomer[] {
  return changes
    .filter((single) => single.kind === "add")
    .filter(({ id, address }) => {
      const existing = known(port, id);
      if (existing !== undefined && existing.address !== address) throw new MemberExistsError(existing);
      return existing?.learner !== false;
    });
}
