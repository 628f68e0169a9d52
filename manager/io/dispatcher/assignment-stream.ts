import { digestJson } from "../../../base/io/digest.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { AssignmentItem, Assignments, SecretOrConfigItem } from "../../../model/task/assignment.ts";
import { type AssignmentBucket, hasDedicatedBucket } from "../../../model/task/assignment-bucket.ts";
import type { DesiredAssignments } from "../../assign/assigner.ts";
import type { SharedPart } from "../../assign/shared-part.ts";
import { getBuckets } from "./buckets.ts";
import { getSharedDelta, maxGroupBytes, type SharedGroup } from "./shared-groups.ts";

/** An AssignmentSet with all its fields set. */
export interface AssignmentPart extends AssignmentChanges {
  readonly complete: boolean;
  readonly last: boolean;
  readonly kept: string[];
  readonly payloadsFollow: boolean;
}

/** The lists are mutable, because the generated code requires mutable arrays. */
interface AssignmentChanges {
  readonly put: Put[];
  readonly drop: string[];
  readonly shared: Uint8Array[];
}

interface Put {
  readonly key: string;
  readonly item: Uint8Array;
}

interface Delta {
  readonly groups: readonly SharedGroup[];
  /**
   * The keys of the items that are sent individually to this worker. These are the worker's node-specific items, and
   * the shared items that the worker no longer needs and must remove.
   */
  readonly keys: ReadonlySet<string>;
  /**
   * Buckets that are already up to date on the worker. A bucket is a group of shared items, or a single task, secret or
   * config.
   */
  readonly kept: readonly string[];
}

/**
 * The maximum total size of new secrets and configs in one assignment set. A single secret or config above this size is
 * still sent.
 */
const maxPayloadBytes = 512 * 1024;

/** Tracks the assignments sent to a worker and computes its next messages: a full set first, then deltas. */
export class AssignmentStream {
  /** The bucket digests that the worker reported. They are cleared after the first assignment set is sent. */
  #workerDigests: ReadonlyMap<string, string>;
  #sentNodeAssignments: Assignments | undefined;
  /** For each set of shared assignments, the version that was last sent to the worker. */
  #sentSharedVersions = new Map<SharedPart, number>();
  #hasDeferredPayloads = false;

  constructor(workerBuckets: readonly AssignmentBucket[] = []) {
    this.#workerDigests = new Map(workerBuckets.map(({ name, digest }) => [name, digest]));
  }

  /**
   * Whether some secrets or configs were left out of the last assignment set to limit its size. In that case, `next`
   * returns more messages even if the assignments have not changed.
   */
  get payloadsFollow(): boolean {
    return this.#hasDeferredPayloads;
  }

  /**
   * Returns the messages that bring the worker up to date with the desired assignments (`all`). Returns an empty list
   * if the worker is already up to date.
   */
  next(all: DesiredAssignments): readonly AssignmentPart[] {
    const desired = { ...all, own: this.#applyPayloadLimit(all.own) };
    const { own, shared } = desired;
    const payloadsFollow = own !== all.own;
    const difference =
      this.#sentNodeAssignments === undefined ? undefined : this.#computeDelta(this.#sentNodeAssignments, desired);
    const { groups, keys, kept } = difference ?? this.#buildFullSet(desired);
    const isPayloadFlagUnchanged = payloadsFollow === this.#hasDeferredPayloads;
    this.#sentNodeAssignments = own;
    this.#sentSharedVersions = new Map(shared.map((part) => [part, part.version]));
    this.#hasDeferredPayloads = payloadsFollow;
    const put: Put[] = [];
    const drop: string[] = [];
    for (const key of keys) {
      const item = getEncodedItem(desired, key);
      if (item === undefined) drop.push(key);
      else put.push({ key, item });
    }
    const isEmpty =
      difference !== undefined && isPayloadFlagUnchanged && groups.length + put.length + drop.length === 0;
    if (isEmpty) return [];
    const messages = splitIntoMessages(groups, { put, drop });
    const last = messages.length - 1;
    return messages.map((message, at) => ({
      complete: difference === undefined,
      last: at === last,
      kept: at === 0 ? [...kept] : [],
      payloadsFollow,
      ...message,
    }));
  }

  /**
   * Limits the size of the new secrets and configs in one assignment set. The smallest are sent first, and the rest are
   * deferred to later sets. The worker applies a set atomically. Without this limit, large configs on a slow link would
   * delay every other change for this node.
   */
  #applyPayloadLimit(own: Assignments): Assignments {
    if (own === this.#sentNodeAssignments) return own;
    const missingPayloads: (readonly [string, SecretOrConfigItem])[] = [];
    for (const [key, item] of own) {
      if (item.kind !== "secret" && item.kind !== "config") continue;
      if (!(this.#sentNodeAssignments?.has(key) ?? this.#isOnWorker(key, item))) missingPayloads.push([key, item]);
    }
    let bytes = 0;
    const deferredPayloads = missingPayloads
      .sort(([, left], [, right]) => left.data.length - right.data.length)
      .filter(([, { data }], at) => {
        bytes += data.length;
        return at > 0 && bytes > maxPayloadBytes;
      });
    if (deferredPayloads.length === 0) return own;
    const now = new Map(own);
    for (const [key] of deferredPayloads) now.delete(key);
    return now;
  }

  /**
   * Whether the worker already has this task, secret or config, either from an earlier session or from an earlier
   * assignment set in this session.
   */
  #isOnWorker(key: string, item: AssignmentItem): boolean {
    if (!hasDedicatedBucket(item)) return false;
    if (this.#sentNodeAssignments !== undefined) return !hasItemChanged(this.#sentNodeAssignments.get(key), item);
    return this.#workerDigests.has(key) && this.#workerDigests.get(key) === digestJson(item);
  }

  #buildFullSet({ own, shared }: DesiredAssignments): Delta {
    const groups: SharedGroup[] = [];
    const kept: string[] = [];
    for (const bucket of shared.flatMap((part) => [...getBuckets(part)])) {
      if (this.#workerDigests.get(bucket.name) === bucket.digest) kept.push(bucket.name);
      else groups.push(...bucket.groups);
    }
    const keys = new Set<string>();
    for (const [key, item] of own) {
      if (this.#isOnWorker(key, item)) kept.push(key);
      else keys.add(key);
    }
    this.#workerDigests = new Map();
    return { groups, kept, keys };
  }

  /**
   * Computes the delta to send. Returns undefined if no delta can be computed because the worker's copy of the shared
   * assignments is too old.
   */
  #computeDelta(before: Assignments, { own, shared }: DesiredAssignments): Delta | undefined {
    const groups: SharedGroup[] = [];
    const keys = new Set<string>();
    for (const part of shared) {
      const version = this.#sentSharedVersions.get(part);
      if (version === part.version) continue;
      const delta = version === undefined ? undefined : getSharedDelta(part, version);
      if (delta === undefined && version !== undefined) return undefined;
      groups.push(...(delta?.groups ?? [...getBuckets(part)].flatMap((bucket) => bucket.groups)));
      // A node-specific item takes precedence over a shared item with the same key.
      for (const key of own.keys()) if (delta?.keys.has(key) ?? part.get(key) !== undefined) keys.add(key);
    }
    for (const [part, version] of this.#sentSharedVersions) {
      if (shared.includes(part)) continue;
      const changed = part.changedSince(version);
      if (changed === undefined) return undefined;
      // The worker no longer needs this set of shared assignments. Remove every key that the worker may have received
      // from the set, including keys that are no longer in the set.
      for (const key of [...part.keys(), ...changed]) keys.add(key);
    }
    if (own === before) return { groups, keys, kept: [] };
    for (const [key, item] of own) if (hasItemChanged(before.get(key), item)) keys.add(key);
    for (const key of before.keys()) if (!own.has(key)) keys.add(key);
    return { groups, keys, kept: [] };
  }
}

function hasItemChanged(before: AssignmentItem | undefined, after: AssignmentItem): boolean {
  if (before === undefined) return true;
  return before !== after && !isShallowCopy(before, after) && JSON.stringify(before) !== JSON.stringify(after);
}

/** A cheap equality check. It detects most cases in which an item was rebuilt without changes. */
function isShallowCopy(before: AssignmentItem, after: AssignmentItem): boolean {
  // The cast is safe because an item has no other fields.
  const fields = Object.keys({ ...before, ...after }) as (keyof AssignmentItem)[];
  return fields.every((field) => before[field] === after[field]);
}

function getEncodedItem({ own, shared }: DesiredAssignments, key: string): Uint8Array | undefined {
  const item = own.get(key);
  if (item !== undefined) return Buffer.from(JSON.stringify(item));
  for (const part of shared) {
    const found = part.get(key);
    if (found !== undefined) return found.bytes;
  }
  return undefined;
}

/** Splits an assignment set into messages. Returns at least one message, even if the set is empty. */
function splitIntoMessages(
  groups: readonly SharedGroup[],
  { put, drop }: { readonly put: readonly Put[]; readonly drop: readonly string[] },
): readonly AssignmentChanges[] {
  const empty = (): AssignmentChanges => ({ shared: [], put: [], drop: [] });
  let last = empty();
  const all = [last];
  let [count, bytes] = [0, 0];
  /** Returns a message with enough space, starting a new message if necessary. */
  const reserveSpace = (more: { readonly count: number; readonly bytes: number }): AssignmentChanges => {
    const isFull = count + more.count > limits.assignmentsPerMessageMax || bytes + more.bytes > maxGroupBytes;
    if (isFull && bytes > 0) {
      last = empty();
      all.push(last);
      [count, bytes] = [0, 0];
    }
    [count, bytes] = [count + more.count, bytes + more.bytes];
    return last;
  };
  for (const group of groups) reserveSpace({ count: group.count, bytes: group.bytes.length }).shared.push(group.bytes);
  for (const key of drop) reserveSpace({ count: 0, bytes: key.length }).drop.push(key);
  for (const entry of put) reserveSpace({ count: 1, bytes: entry.item.length }).put.push(entry);
  return all;
}
