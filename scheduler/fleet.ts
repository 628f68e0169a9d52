import { Heap } from "../base/heap.ts";
import type { Node } from "../model/node/node.ts";
import type { NodeId } from "../model/shared/id.ts";
import type { Task } from "../model/task/task.ts";
import { Host } from "./host.ts";
import { Load } from "./load.ts";

/**
 * The cluster's nodes and their loads, indexed by ID and ordered by load. Loads are also tracked for nodes that have
 * tasks but are not in the swarm, so that the load is already correct when one of those nodes joins or returns.
 */
export class Fleet {
  readonly #hosts = new Map<NodeId, Host>();
  readonly #records = new Map<NodeId, NodeRecord>();
  readonly #ranking = new HostHeap();
  /** Caches the eligible hosts for each set of requirements. Cleared whenever a node changes. */
  readonly #eligibleCache = new Map<string, readonly Host[]>();
  #nextHostNumber = 0;

  get(id: NodeId): Host | undefined {
    return this.#hosts.get(id);
  }

  all(): Iterable<Host> {
    return this.#hosts.values();
  }

  *nodes(): Iterable<Node> {
    for (const { node } of this.#hosts.values()) yield node;
  }

  get size(): number {
    return this.#hosts.size;
  }

  /** An exclusive upper bound on `Host.number`, used to size per-host arrays. */
  get hostNumberLimit(): number {
    return this.#nextHostNumber;
  }

  /**
   * Returns the hosts that pass the predicate. The result is cached under `key`, so `key` must include every input of
   * the predicate.
   */
  getEligibleHosts(key: string, isEligible: (host: Host) => boolean): readonly Host[] {
    const cached = this.#eligibleCache.get(key);
    if (cached !== undefined) return cached;
    if (this.#eligibleCache.size === maxEligibleCacheEntries) this.#eligibleCache.clear();
    const hosts = [...this.#hosts.values()].filter(isEligible);
    this.#eligibleCache.set(key, hosts);
    return hosts;
  }

  /** Updates a host's node, or removes the host if `node` is undefined. Returns whether the set of hosts changed. */
  setNode(id: NodeId, node: Node | undefined): boolean {
    this.#eligibleCache.clear();
    const host = this.#hosts.get(id);
    if (node !== undefined && host !== undefined) {
      host.node = node;
      return false;
    }
    if (node !== undefined) this.#addHost(node);
    if (node === undefined) this.#removeHost(id);
    return true;
  }

  /** Adds a task to its node's load. Returns the host, or undefined if the node is not in the swarm. */
  add(id: NodeId, task: Task): Host | undefined {
    const record = this.#getRecord(id);
    record.load.add(task);
    return this.#moved(id, record);
  }

  remove(id: NodeId, task: Task): Host | undefined {
    const record = this.#getRecord(id);
    record.load.remove(task);
    return this.#moved(id, record);
  }

  /**
   * Counts a task and its waiting replacement as one task (see Load.pair). If the replacement is on the same node, pass
   * it as `colocated`.
   */
  pair(id: NodeId, predecessor: Task, colocated: Task | undefined, by: 1 | -1): Host | undefined {
    const record = this.#getRecord(id);
    record.load.pair(predecessor, colocated, by);
    return this.#moved(id, record);
  }

  /**
   * Iterates over hosts in ascending order of desired task count, then by ID. During iteration, the caller may add
   * tasks only to hosts that the iterator has already returned.
   */
  hostsByTaskCount(): IterableIterator<Host> {
    return this.#ranking.hostsByTaskCount();
  }

  #addHost(node: Node): void {
    const record = this.#getRecord(node.id);
    const host = new Host(node, record.load, this.#nextHostNumber);
    this.#nextHostNumber += 1;
    this.#hosts.set(node.id, host);
    record.entry = this.#ranking.add(host);
  }

  #removeHost(id: NodeId): void {
    const record = this.#getRecord(id);
    this.#hosts.delete(id);
    if (record.entry !== undefined) this.#ranking.remove(record.entry);
    record.entry = undefined;
    this.#moved(id, record);
  }

  #getRecord(id: NodeId): NodeRecord {
    const cached = this.#records.get(id);
    if (cached !== undefined) return cached;
    const record: NodeRecord = { load: new Load(), entry: undefined };
    this.#records.set(id, record);
    return record;
  }

  #moved(id: NodeId, { load, entry }: NodeRecord): Host | undefined {
    if (entry !== undefined) this.#ranking.moved(entry);
    else if (load.held === 0 && load.wanted === 0) this.#records.delete(id);
    return entry?.host;
  }
}

/** The cache is small because each entry may list all hosts. */
const maxEligibleCacheEntries = 50;

/** A node's load. While the node is in the swarm, the record also holds the node's heap entry. */
interface NodeRecord {
  readonly load: Load;
  entry: HeapEntry | undefined;
}

interface HeapEntry {
  readonly host: Host;
  readonly id: NodeId;
  /**
   * The heap key. This is a copy of the host's desired task count from the last time the entry was sorted. A copy is
   * needed because the key must not change while the entry is in the heap.
   */
  wanted: number;
  at: number;
  /** True if the load has changed, so the entry must be re-sorted before the heap is read. */
  hasMoved: boolean;
}

/**
 * A binary heap of hosts, ordered by desired task count. Each entry stores its position in the heap, so that the entry
 * can be moved when the host's load changes.
 */
class HostHeap {
  readonly #entries: HeapEntry[] = [];
  #moved: HeapEntry[] = [];

  add(host: Host): HeapEntry {
    const at = this.#entries.length;
    const entry: HeapEntry = { host, id: host.node.id, wanted: host.load.wanted, at, hasMoved: false };
    this.#entries.push(entry);
    this.#siftUp(entry);
    return entry;
  }

  remove(entry: HeapEntry): void {
    const last = this.#entries.pop();
    if (entry.hasMoved) this.#moved = this.#moved.filter((moved) => moved !== entry);
    if (last === undefined || last === entry) return;
    this.#setPosition(last, entry.at);
    this.#siftUp(last);
    this.#siftDown(last);
  }

  moved(entry: HeapEntry): void {
    if (entry.hasMoved) return;
    entry.hasMoved = true;
    this.#moved.push(entry);
  }

  *hostsByTaskCount(): Generator<Host> {
    this.#reorder();
    const entries = this.#entries;
    const frontier = new Heap<HeapEntry>(isBefore, entries.slice(0, 1));
    for (let entry = frontier.pop(); entry !== undefined; entry = frontier.pop()) {
      const left = entries[2 * entry.at + 1];
      const right = entries[2 * entry.at + 2];
      if (left !== undefined) frontier.push(left);
      if (right !== undefined) frontier.push(right);
      yield entry.host;
    }
  }

  /**
   * Re-sorts the changed entries one at a time, because sifting is correct only while all other entries are in order.
   */
  #reorder(): void {
    for (const entry of this.#moved) {
      entry.hasMoved = false;
      const { wanted } = entry.host.load;
      if (entry.wanted === wanted) continue;
      entry.wanted = wanted;
      this.#siftUp(entry);
      this.#siftDown(entry);
    }
    this.#moved = [];
  }

  #siftUp(entry: HeapEntry): void {
    while (entry.at > 0) {
      const parent = this.#entries[(entry.at - 1) >> 1];
      if (parent === undefined || !isBefore(entry, parent)) return;
      this.#swap(entry, parent);
    }
  }

  #siftDown(entry: HeapEntry): void {
    for (;;) {
      const left = this.#entries[2 * entry.at + 1];
      const right = this.#entries[2 * entry.at + 2];
      const child = left !== undefined && right !== undefined && isBefore(right, left) ? right : left;
      if (child === undefined || !isBefore(child, entry)) return;
      this.#swap(entry, child);
    }
  }

  #swap(entry: HeapEntry, other: HeapEntry): void {
    const { at } = entry;
    this.#setPosition(entry, other.at);
    this.#setPosition(other, at);
  }

  #setPosition(entry: HeapEntry, at: number): void {
    this.#entries[at] = entry;
    entry.at = at;
  }
}

function isBefore(left: HeapEntry, right: HeapEntry): boolean {
  return left.wanted === right.wanted ? left.id < right.id : left.wanted < right.wanted;
}
