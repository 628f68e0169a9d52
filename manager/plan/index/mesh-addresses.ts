import { holdsAddresses, type Task } from "../../../model/task/task.ts";
import { findFreeMeshHost, getNodeGateway } from "../../../overlay-net/ipam/node-index.ts";

/** Tracks the mesh addresses of one node's tasks. Each address is identified by its last byte. */
export class MeshAddresses {
  /**
   * Holds two adjacent counters for each possible value of the last address byte. The first counter counts the live
   * tasks with that address. The second counts all tasks with that address, including terminated tasks.
   */
  readonly #counts = new Uint16Array(2 * 256);

  /** The cached address prefix. The pool and the node index rarely change. */
  #prefixCache = { meshPool: "", slice: 0, text: "" };
  /**
   * Caches the most recently allocated address and its last byte, because `count` is usually called with that address
   * next.
   */
  #lastAllocated = { address: "", host: 0 };

  constructor(tasks: Iterable<Task>) {
    for (const task of tasks) this.count(task, 1);
  }

  count(task: Task, by: 1 | -1): void {
    const { gatewayAddress } = task;
    if (gatewayAddress === undefined) return;
    const host =
      gatewayAddress === this.#lastAllocated.address ? this.#lastAllocated.host : getLastByte(gatewayAddress);
    const liveIndex = 2 * host;
    const totalIndex = liveIndex + 1;
    this.#counts[totalIndex] = (this.#counts[totalIndex] ?? 0) + by;
    if (holdsAddresses(task)) this.#counts[liveIndex] = (this.#counts[liveIndex] ?? 0) + by;
  }

  /**
   * Returns a free address for the task. The address of a terminated task is chosen only if no other address is free.
   * This delays the reuse of addresses.
   */
  free(meshPool: string, nodeIndex: number, taskId: string): string | undefined {
    // Start the search at a position derived from a hash of the task ID. If the search always started at the lowest
    // address, an address would be reused as soon as its last task is deleted.
    const start = 2 + (hashString(taskId) % 253);
    const host =
      findFreeMeshHost((candidate) => this.#counts[2 * candidate + 1] !== 0, start) ??
      findFreeMeshHost((candidate) => this.#counts[2 * candidate] !== 0, start);
    if (host === undefined) return undefined;
    const address = `${this.#getAddressPrefix(meshPool, nodeIndex)}${host}`;
    this.#lastAllocated = { address, host };
    return address;
  }

  #getAddressPrefix(meshPool: string, nodeIndex: number): string {
    if (this.#prefixCache.meshPool !== meshPool || this.#prefixCache.slice !== nodeIndex) {
      this.#prefixCache = {
        meshPool,
        slice: nodeIndex,
        text: getNodeGateway(meshPool, nodeIndex).replace(/[^.]*$/, ""),
      };
    }
    return this.#prefixCache.text;
  }
}

function getLastByte(address: string): number {
  let byte = 0;
  for (let position = 0; position < address.length; position += 1) {
    const digit = address.charCodeAt(position) - 48;
    // "." has a lower character code than "0", so a negative `digit` means that the character is a dot. A dot starts a
    // new byte.
    byte = digit < 0 ? 0 : byte * 10 + digit;
  }
  return byte;
}

function hashString(text: string): number {
  let sum = 0;
  for (let position = 0; position < text.length; position += 1)
    sum = (sum * 31 + text.charCodeAt(position)) % 1_000_003;
  return sum;
}
