import type { CoreOptions } from "../core/types.ts";
import { OptionInvalidError } from "./errors.ts";
import { realFiles } from "./files.ts";
import { keyBytes } from "./keys.ts";
import type { RaftOptions } from "./types.ts";

type DefaultedOption =
  | "tickMs"
  | "electionTicks"
  | "heartbeatTicks"
  | "leaseReads"
  | "snapshotEntries"
  | "keepEntries"
  | "keepBytes"
  | "maxProposalBytes"
  | "maxUncommittedBytes"
  | "segmentBytes"
  | "files"
  | "log";

/** The options with every default filled in. */
export type Settings = RaftOptions & Required<Pick<RaftOptions, DefaultedOption>>;

/** Each driver iteration applies committed entries until their payloads reach this size. */
export const applyBytesPerIteration = 4 * 1024 * 1024;

/**
 * The maximum factor by which timeouts are extended when heartbeats and responses arrive seconds late, as on
 * CPU-starved hosts.
 */
export const slownessMax = 10;

const mebibyte = 1024 * 1024;

/** Throws OptionInvalidError if an option is invalid. */
export function withDefaults(options: RaftOptions): Settings {
  const settings = applyDefaults(options);
  const check = (option: keyof RaftOptions, isValid: boolean, reason: string): void => {
    if (!isValid) throw new OptionInvalidError({ option, why: reason });
  };
  const checkInteger = (option: keyof typeof minimums): void => {
    const minimum = minimums[option];
    const isValid = Number.isSafeInteger(settings[option]) && settings[option] >= minimum;
    check(option, isValid, `must be an integer of at least ${minimum}, got ${settings[option]}`);
  };
  check("id", isMemberId(options.id), `must be an integer from 1 to 2^48 - 1, got ${options.id}`);
  check("address", options.address !== "", "must not be empty");
  check("directory", options.directory !== "", "must not be empty");
  const key = options.encryptionKey;
  check("encryptionKey", key === undefined || key.byteLength === keyBytes, `must be ${keyBytes} bytes long`);
  const olderKeys = options.olderKeys ?? [];
  const areOlderKeysValid = olderKeys.every((olderKey) => olderKey === "plain" || olderKey.byteLength === keyBytes);
  check("olderKeys", areOlderKeysValid, `each key must be ${keyBytes} bytes long, or "plain"`);
  check(
    "tickMs",
    settings.tickMs > 0 && settings.tickMs < 2 ** 31,
    `must be greater than 0 and less than 2^31, got ${settings.tickMs}`,
  );
  // The cast is safe because the keys of `minimums` are exactly these options.
  for (const option of Object.keys(minimums) as (keyof typeof minimums)[]) checkInteger(option);
  const { electionTicks, heartbeatTicks, leaseReads, segmentBytes } = settings;
  check("electionTicks", electionTicks > heartbeatTicks, "must be greater than heartbeatTicks");
  check("leaseReads", !leaseReads || getLeaseTicks(electionTicks) > 0, "requires electionTicks to be at least 4");
  check("segmentBytes", segmentBytes <= maxSegmentBytes, `must be at most ${maxSegmentBytes}`);
  return settings;
}

const minimums = {
  electionTicks: 2,
  heartbeatTicks: 1,
  snapshotEntries: 1,
  keepEntries: 0,
  keepBytes: 0,
  maxProposalBytes: 1,
  maxUncommittedBytes: 1,
  segmentBytes: 4 * 1024,
} as const;

/**
 * The maximum segment size. A limit is needed because preallocation writes a whole segment at once, and startup reads a
 * whole segment into memory.
 */
const maxSegmentBytes = 1024 * mebibyte;

function applyDefaults(options: RaftOptions): Settings {
  return {
    ...options,
    tickMs: options.tickMs ?? 100,
    electionTicks: options.electionTicks ?? 10,
    heartbeatTicks: options.heartbeatTicks ?? 1,
    leaseReads: options.leaseReads ?? false,
    snapshotEntries: options.snapshotEntries ?? 10_000,
    keepEntries: options.keepEntries ?? 500,
    keepBytes: options.keepBytes ?? 16 * mebibyte,
    maxProposalBytes: options.maxProposalBytes ?? 2 * mebibyte,
    maxUncommittedBytes: options.maxUncommittedBytes ?? 64 * mebibyte,
    segmentBytes: options.segmentBytes ?? 8 * mebibyte,
    files: options.files ?? realFiles,
    log: options.log ?? (() => undefined),
  };
}

/** IDs have at most 48 bits, and 0 means "no member". */
export function isMemberId(id: number): boolean {
  return Number.isSafeInteger(id) && id >= 1 && id < 2 ** 48;
}

export function buildCoreOptions(settings: Settings): CoreOptions {
  return {
    id: settings.id,
    electionTicks: settings.electionTicks,
    heartbeatTicks: settings.heartbeatTicks,
    slownessMax,
    preVote: true,
    checkQuorum: true,
    usesFastestReadQuorum: true,
    leaseTicks: settings.leaseReads ? getLeaseTicks(settings.electionTicks) : 0,
    stepDownOnRemoval: "after-handover",
    checkChanges: true,
    applyUnsaved: false,
    maxMessageBytes: mebibyte,
    maxInflight: 256,
    maxInflightBytes: 16 * mebibyte,
    maxUncommittedBytes: settings.maxUncommittedBytes,
    maxProposalBytes: settings.maxProposalBytes,
    maxApplyBytes: applyBytesPerIteration,
  };
}

/**
 * Returns the lease duration in ticks: 90% of the election timeout, minus two ticks. The 10% margin covers clock drift.
 * The two-tick margin covers a follower whose timer fires early or runs two ticks in a row.
 */
function getLeaseTicks(electionTicks: number): number {
  return Math.max(0, Math.floor(electionTicks * 0.9) - 2);
}

/**
 * Returns a randomized election timeout in ticks, so that one member campaigns before the other members. The result is
 * at least `electionTicks` + 1, because members deny votes until `electionTicks` have passed.
 */
export function pickElectionTimeout({ electionTicks }: Settings): number {
  return electionTicks + 1 + Math.floor(Math.random() * (electionTicks / 2));
}
