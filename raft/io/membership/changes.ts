import type { RaftCore } from "../../core/raft-core.ts";
import type { ConfigChange, MemberChange } from "../../core/types.ts";
import {
  CatchUpTimeoutError,
  ChangeInvalidError,
  MemberExistsError,
  MemberUnknownError,
  RaftError,
  TransferFailedError,
} from "../errors.ts";
import { isMemberId } from "../settings.ts";
import type { Member, MembershipOptions } from "../types.ts";

/** The driver operations that membership changes depend on. */
export interface MembershipDriver {
  readonly core: RaftCore;
  readonly self: number;
  members(): readonly Member[];
  propose(proposeChanges: ConfigChange, signal: AbortSignal | undefined): Promise<number>;
  /**
   * Waits for a condition, which is checked after every driver iteration. Rejects if the member stops or the signal
   * aborts.
   */
  until(condition: () => boolean, signal: AbortSignal | undefined): Promise<void>;
  /** Serializes membership changes, so that each change sees the result of the previous change. */
  exclusive(work: () => Promise<void>): Promise<void>;
  /** Creates the error that explains why this member cannot accept membership changes. */
  createRejection(): RaftError;
  isReachable(id: number): boolean;
}

/**
 * A learner is promoted once it is at most this many entries behind the leader. It must also have every entry that
 * existed when it started catching up, because even a few large entries can take minutes to send over a slow link.
 */
const maxPromotionLag = 64;
const defaultCatchUpMs = 60_000;
const retryableCodes = new Set(["CHANGE_PENDING"]);

export interface MemberAddress {
  readonly id: number;
  readonly address: string;
}

/**
 * Adds a member as a learner, and promotes it to a voter once it has caught up. Adding it as a voter right away would
 * make a quorum harder to reach, because its log is still empty.
 */
export async function addMember(
  port: MembershipDriver,
  member: MemberAddress,
  options: MembershipOptions = {},
): Promise<void> {
  validateMember(member);
  const { signal } = options;
  let isComplete = false;
  await port.exclusive(async () => {
    const existingMember = findMember(port, member.id);
    if (existingMember !== undefined && existingMember.address !== member.address)
      throw new MemberExistsError(existingMember);
    isComplete = existingMember?.learner === false;
    if (existingMember === undefined) await change(port, [{ kind: "add-learner", ...member }], signal);
  });
  if (isComplete) return;
  try {
    // This runs outside `exclusive`, because catching up can be slow and should not block other membership changes.
    await catchUp(port, member.id, options);
  } catch (error) {
    if (error instanceof CatchUpTimeoutError) await removeMember(port, member.id, signal);
    throw error;
  }
  await port.exclusive(async () => {
    const existingMember = findMember(port, member.id);
    if (existingMember === undefined) throw new MemberUnknownError(member.id);
    if (existingMember.learner) await change(port, [{ kind: "add-voter", ...member }], signal);
  });
}

export function removeMember(port: MembershipDriver, id: number, signal?: AbortSignal): Promise<void> {
  return port.exclusive(async () => {
    const existingMember = findMember(port, id);
    if (existingMember === undefined) return;
    const voters = port.members().filter((member) => !member.learner);
    if (!existingMember.learner && voters.length === 1)
      throw new ChangeInvalidError("the last voter cannot be removed");
    await change(port, [{ kind: "remove", id, address: "" }], signal);
    // A leader that removes itself must keep running until it has transferred leadership.
    if (id === port.self) await port.until(() => port.core.soft.role !== "leader", signal);
  });
}

export function updateMember(port: MembershipDriver, member: MemberAddress, signal?: AbortSignal): Promise<void> {
  return port.exclusive(async () => {
    validateMember(member);
    const existingMember = findMember(port, member.id);
    if (existingMember === undefined) throw new MemberUnknownError(member.id);
    if (existingMember.address !== member.address) await change(port, [{ kind: "update", ...member }], signal);
  });
}

/**
 * Transfers leadership to the member `to`, and resolves once that member is the leader. The default target is the most
 * up-to-date reachable voter.
 */
export async function transferLeadership(port: MembershipDriver, to?: number, signal?: AbortSignal): Promise<void> {
  requireLeader(port);
  const { core } = port;
  const successor = to ?? pickSuccessor(port);
  if (successor === undefined) throw new TransferFailedError("no other voter is reachable");
  if (successor === port.self) return;
  if (!core.config.voters.includes(successor)) throw new TransferFailedError(`member ${successor} is not a voter`);
  const { term } = core.hard;
  core.transferLeadership(successor);
  await port.until(() => {
    const { role, leader } = core.soft;
    const isAborted = role === "leader" && core.transferee !== successor;
    return isAborted || core.hard.term > term + 1 || (role !== "leader" && leader !== 0);
  }, signal);
  if (core.soft.leader !== successor)
    throw new TransferFailedError(`member ${successor} did not become leader in time`);
}

/** Waits up to `catchUpMs` for a learner to catch up. */
export async function catchUp(port: MembershipDriver, id: number, options: MembershipOptions): Promise<void> {
  const { signal, catchUpMs = defaultCatchUpMs } = options;
  const timeout = AbortSignal.timeout(catchUpMs);
  const combinedSignal = signal === undefined ? timeout : AbortSignal.any([timeout, signal]);
  const { core } = port;
  const { lastIndex } = core;
  try {
    await port.until(() => {
      const progress = core.progress.get(id);
      const isCaughtUp =
        progress !== undefined && progress.match >= Math.max(lastIndex, core.lastIndex - maxPromotionLag);
      return isCaughtUp || progress === undefined || core.soft.role !== "leader";
    }, combinedSignal);
  } catch (error) {
    if (error === timeout.reason) throw new CatchUpTimeoutError({ id, seconds: catchUpMs / 1_000 });
    throw error;
  }
  requireLeader(port);
  if (!core.progress.has(id)) throw new MemberUnknownError(id);
}

/**
 * Proposes the changes as one entry and waits until this member has applied it. Retries if an earlier change is still
 * pending.
 */
export async function change(
  port: MembershipDriver,
  changes: readonly MemberChange[],
  signal: AbortSignal | undefined,
): Promise<void> {
  for (;;) {
    requireLeader(port);
    const { appliedIndex } = port.core;
    try {
      await port.propose({ transition: "auto", changes }, signal);
      return;
    } catch (error) {
      if (!(error instanceof RaftError && retryableCodes.has(error.code))) throw error;
    }
    await port.until(() => port.core.appliedIndex > appliedIndex || port.core.soft.role !== "leader", signal);
  }
}

function pickSuccessor(port: MembershipDriver): number | undefined {
  const { core } = port;
  return core.config.voters
    .filter((id) => id !== port.self && port.isReachable(id))
    .sort((left, right) => getMatchIndex(core, right) - getMatchIndex(core, left) || left - right)[0];
}

function getMatchIndex(core: RaftCore, id: number): number {
  return core.progress.get(id)?.match ?? 0;
}

/** Finds a member by ID. Throws unless this member is the leader, because only the leader's view is authoritative. */
export function findMember(port: MembershipDriver, id: number): Member | undefined {
  requireLeader(port);
  return port.members().find((member) => member.id === id);
}

export function validateMember({ id, address }: MemberAddress): void {
  if (!isMemberId(id)) throw new ChangeInvalidError(`${id} is not a valid member ID`);
  if (address === "") throw new ChangeInvalidError(`member ${id} has no address`);
}

function requireLeader(port: MembershipDriver): void {
  if (port.core.soft.role !== "leader") throw port.createRejection();
}
