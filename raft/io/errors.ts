/** The base class of all errors that a caller can handle. `code` is stable, but the message may change. */
export class RaftError extends Error {
  readonly code: string;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = new.target.name;
    this.code = code;
  }
}

/** An option of `startRaft`, or the key given to `rotateKey`, is not valid. No entry or vote was changed. */
export class OptionInvalidError extends RaftError {
  readonly option: string;

  constructor({ option, why }: { readonly option: string; readonly why: string }) {
    super("OPTION_INVALID", `invalid option ${option}: ${why}`);
    this.option = option;
  }
}

/** This member is not the leader. Nothing was written, so send the request to the leader instead. */
export class NotLeaderError extends RaftError {
  readonly leaderId: number;
  readonly leaderAddress: string | undefined;

  constructor(leader: { readonly id: number; readonly address: string | undefined }) {
    super(
      "NOT_LEADER",
      leader.id === 0
        ? "this member is not the leader, and no leader is known"
        : `this member is not the leader: the leader is member ${leader.id}`,
    );
    this.leaderId = leader.id;
    this.leaderAddress = leader.address;
  }
}

/** This member's disk has no space for the log. Nothing was written. Another member may be the leader. */
export class DiskFullError extends RaftError {
  readonly directory: string;
  readonly leaderId: number;
  readonly leaderAddress: string | undefined;

  constructor(directory: string, leader: { readonly leaderId: number; readonly leaderAddress: string | undefined }) {
    super("DISK_FULL", `no space left in ${directory}: free up disk space, and this member will resume automatically`);
    this.directory = directory;
    this.leaderId = leader.leaderId;
    this.leaderAddress = leader.leaderAddress;
  }
}

/**
 * Leadership was lost, or this member stopped, after the proposal was appended. The proposal may or may not take
 * effect.
 */
export class OutcomeUnknownError extends RaftError {
  constructor(why: string) {
    super("OUTCOME_UNKNOWN", `the outcome is unknown: ${why}`);
  }
}

/** The proposal is larger than `maxProposalBytes`. Nothing was written. */
export class ProposalTooLargeError extends RaftError {
  constructor(size: { readonly bytes: number; readonly limit: number }) {
    super("PROPOSAL_TOO_LARGE", `proposal is too large: ${size.bytes} bytes (limit: ${size.limit})`);
  }
}

/** The proposal queue is full. Nothing was written, so retry later. */
export class QueueFullError extends RaftError {
  constructor(detail: string) {
    super("QUEUE_FULL", `the proposal queue is full: ${detail}`);
  }
}

/** Another membership change is in progress. Nothing was written, so retry later. */
export class ChangePendingError extends RaftError {
  constructor(detail: string) {
    super("CHANGE_PENDING", `another membership change is in progress: ${detail}`);
  }
}

/** The membership change is invalid, for example because it would leave no voters. Nothing was written. */
export class ChangeInvalidError extends RaftError {
  constructor(detail: string) {
    super("CHANGE_INVALID", `invalid membership change: ${detail}`);
  }
}

/** A member with this ID already exists at a different address. Nothing was written. */
export class MemberExistsError extends RaftError {
  constructor(member: { readonly id: number; readonly address: string }) {
    super(
      "MEMBER_EXISTS",
      `member ${member.id} already exists at ${member.address}; use updateMember to change its address`,
    );
  }
}

/** No member has this ID, or the member was removed while the call was waiting for it to catch up. */
export class MemberUnknownError extends RaftError {
  constructor(id: number) {
    super("MEMBER_UNKNOWN", `member ${id} not found`);
  }
}

/** The new member did not catch up in time, so it was removed from the cluster. */
export class CatchUpTimeoutError extends RaftError {
  constructor(member: { readonly id: number; readonly seconds: number }) {
    super("CATCH_UP_TIMEOUT", `member ${member.id} did not catch up within ${member.seconds} s`);
  }
}

/**
 * Throw this error from `authorize` to reject a call from a removed member. The caller is then notified that it was
 * removed.
 */
export class PeerRemovedError extends RaftError {
  constructor(id: number) {
    super("PEER_REMOVED", `member ${id} was removed from the cluster`);
  }
}

/**
 * The transfer target did not become leader: either the old leader remained or another member was elected. No data is
 * lost.
 */
export class TransferFailedError extends RaftError {
  constructor(detail: string) {
    super("TRANSFER_FAILED", `failed to transfer leadership: ${detail}`);
  }
}

/** The member has stopped, because `stop` was called or a fatal error occurred. */
export class StoppedError extends RaftError {
  constructor() {
    super("STOPPED", "this member has stopped");
  }
}

/** The log or a snapshot on disk is corrupt or incomplete. A member that detects this at startup does not start. */
export class DamagedError extends RaftError {
  readonly file: string;
  readonly offset: number;

  constructor(place: { readonly file: string; readonly offset: number; readonly why: string }) {
    super("DAMAGED", `${place.file} is damaged at byte ${place.offset}: ${place.why}. ${recoveryAdvice}`);
    this.file = place.file;
    this.offset = place.offset;
  }
}

/**
 * The recovery advice in a DamagedError. It warns against restoring an older copy of the data directory. Such a copy
 * lacks votes and entries that this member has already acknowledged, which could lead to two leaders.
 */
const recoveryAdvice =
  "Do not repair the file or replace it with an older copy. Remove this member from the cluster, empty its " +
  "directory and rejoin it with a new ID; the other members store every acknowledged entry. If those members are permanently " +
  "lost, use the state machine content of a backup to bootstrap a new cluster, in a new directory and with new IDs.";

/** This member has lost entries that it had acknowledged, because its directory was restored from an older copy. */
export class LogOutdatedError extends RaftError {
  constructor(directory: string) {
    super(
      "LOG_OUTDATED",
      `the log in ${directory} is older than what this member has acknowledged, so it was probably restored from a ` +
        "copy. Remove this member from the cluster, and rejoin it with a new ID and an empty directory.",
    );
  }
}

/** A file is encrypted with a key that the caller did not provide. The file itself may be intact. */
export class KeyMissingError extends RaftError {
  readonly file: string;
  readonly keyName: string;

  constructor(found: { readonly file: string; readonly keyName: string; readonly given: readonly string[] }) {
    const { file, keyName, given } = found;
    const encryptionState = keyName === "plain" ? "is not encrypted" : `is encrypted with the key ${keyName}`;
    super(
      "KEY_MISSING",
      `${file} ${encryptionState}, which does not match any of the provided keys (${given.join(", ")}). The file may be ` +
        `intact: pass the missing key${keyName === "plain" ? ' ("plain")' : ""} in olderKeys or as encryptionKey.`,
    );
    this.file = file;
    this.keyName = keyName;
  }
}

/** A disk read or write failed. The durable state is now unknown, so the member must stop. */
export class DiskError extends RaftError {
  constructor(what: string, cause: unknown) {
    super("DISK_FAILED", `${what} failed: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
  }
}
