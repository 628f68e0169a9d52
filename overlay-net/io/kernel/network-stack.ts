import { getSystemErrorName } from "node:util";
import { concatBytes } from "../../../base/bytes.ts";
import type { IpFamily } from "../../../base/ip/address.ts";
import type { ObservedPeers } from "../../links/peer-table.ts";
import { kernelFamily } from "../../netlink/address.ts";
import { encodeChange, getRequiredLinks, type KernelChange } from "../../netlink/change.ts";
import {
  buildDeleteFlowRequest,
  buildFlowCountRequest,
  buildFlowsRequest,
  parseFlow,
  parseFlowCount,
  type TrackedFlow,
} from "../../netlink/flow.ts";
import {
  buildRulesetVersionRequest,
  buildTablesRequest,
  parseRulesetVersion,
  parseTableName,
} from "../../netlink/nft-table.ts";
import {
  dumpRequests,
  type Link,
  type NeighbourEntry,
  parseLink,
  parseNeighbour,
  parseRoute,
  parseRule,
  type RouteEntry,
  type RuleEntry,
} from "../../netlink/observed.ts";
import { SequenceNumbers } from "../../netlink/sequence-numbers.ts";
import { type Message, parseError, parseMessages } from "../../netlink/wire.ts";
import type { Script } from "../../nft/script.ts";
import { SerialQueue } from "../serial-queue.ts";
import {
  closeAsync,
  createNft,
  freeNft,
  type NftContext,
  openNamespace,
  openNetlinkSocket,
  queryLinkName,
  receive,
  receiveNext,
  runInNamespace,
  runNft,
  send,
} from "./ffi.ts";
import { requestSync } from "./sync-request.ts";

/** The kernel rejected a change. `code` is an errno name such as "EEXIST". */
class KernelError extends Error {
  override readonly name = "KernelError";
  readonly code: string;
  constructor(operation: string, code: string, explanation = "") {
    super(`${operation}: ${code}${explanation === "" ? "" : `: ${explanation}`}`);
    this.code = code;
  }
}

/**
 * Serializes all interface changes in this process. The kernel uses a single lock for these changes, so each concurrent
 * change would block a worker thread while it waits for that lock.
 */
const linkChangeQueue = new SerialQueue();
/** Serializes nftables calls, because libnftables is not documented as thread-safe. */
const nftablesQueue = new SerialQueue();
/** The error codes that indicate a missing object. */
const notFoundCodes: ReadonlySet<string> = new Set(["ENODEV", "ENOENT", "ESRCH"]);
const maxPacketBytes = 1 << 17;
/**
 * The maximum number of cached interface indexes. The limit is needed because container interfaces are constantly
 * created and removed.
 */
const maxCachedLinkIndices = 100;
/** A shared receive buffer for non-blocking reads. Each packet is copied out immediately. */
const receiveBuffer = new Uint8Array(maxPacketBytes);
/**
 * The maximum number of changes per netlink packet. The limit is needed because each change may produce an error
 * response that takes up space in the socket buffer.
 */
const maxChangesPerBatch = 100;
const [errorType, doneType] = [2, 3];

/** A netlink and nftables connection to one network namespace. The class spawns no external commands. */
export class NetworkStack {
  readonly #namespace: string | undefined;
  #route: number | undefined;
  #rules: number | undefined;
  #nft: NftContext | undefined;
  readonly #sequences = new SequenceNumbers();
  #port: number | undefined;
  #skeinRuleChangeCount = 0;
  /** Cached interface indexes by name. */
  readonly #linkIndices = new Map<string, number>();

  /** `namespace` is the path of a network namespace. Defaults to this process's namespace. */
  constructor(namespace?: string) {
    this.#namespace = namespace;
  }

  /** Applies the changes in order and throws the first failure. */
  async change(changes: readonly KernelChange[]): Promise<void> {
    if (changes.length === 0) return;
    await linkChangeQueue.run(async () => {
      for (const group of batchChanges(changes)) {
        const [failure] = await this.#applyBatch(group);
        if (failure !== undefined) throw failure;
      }
    });
  }

  /** Applies the changes and ignores errors about objects that no longer exist. */
  async applyIgnoringMissing(changes: readonly KernelChange[]): Promise<void> {
    await linkChangeQueue.run(async () => {
      for (const group of batchByLink(changes)) {
        const failures = await this.#applyBatch(group).catch((error: unknown) => [error]);
        const failure = failures.find((error) => !(error instanceof KernelError && notFoundCodes.has(error.code)));
        if (failure !== undefined) throw failure;
      }
    });
  }

  /** Returns the interfaces, neighbour entries and forwarding entries, as input for `observePeerTable`. */
  async peers(): Promise<ObservedPeers> {
    return { links: await this.links(), neighbours: await this.neighbours(), forwarding: await this.forwarding() };
  }

  async links(): Promise<readonly Link[]> {
    return (await this.#list(dumpRequests.links)).map(parseLink);
  }

  async routes(family: IpFamily = 4): Promise<readonly RouteEntry[]> {
    const rows = await this.#list((sequence) => dumpRequests.routes(family, sequence));
    // Filter by IP family, because a kernel without IPv6 support responds to an IPv6 request with the routes of all
    // other families.
    return rows.filter((body) => body[0] === kernelFamily[family]).map(parseRoute);
  }

  async rules(family: IpFamily = 4): Promise<readonly RuleEntry[]> {
    return (await this.#list((sequence) => dumpRequests.rules(family, sequence))).map(parseRule);
  }

  async neighbours(): Promise<readonly NeighbourEntry[]> {
    return (await this.#list(dumpRequests.neighbours)).map(parseNeighbour);
  }

  /** The forwarding tables of bridges and VXLANs. */
  async forwarding(): Promise<readonly NeighbourEntry[]> {
    return (await this.#list(dumpRequests.forwarding)).map(parseNeighbour);
  }

  /**
   * The netlink port id that identifies this connection in link and route notifications. Undefined before the first
   * change.
   */
  get port(): number | undefined {
    return this.#port;
  }

  /**
   * Returns two counters of nftables changes: `all` counts changes by any process, and `foreign` counts changes by
   * processes other than Skein.
   */
  async ruleChanges(): Promise<{ readonly all: number; readonly foreign: number }> {
    const socket = this.#getRulesSocket();
    return nftablesQueue.run(async () => {
      const [body = new Uint8Array()] = requestSync(socket, buildRulesetVersionRequest(this.#sequences.take()));
      const all = parseRulesetVersion(body);
      return { all, foreign: all - this.#skeinRuleChangeCount };
    });
  }

  udpFlows(family: IpFamily = 4): Promise<readonly TrackedFlow[]> {
    return this.#listFlows("udp", family);
  }

  tcpFlows(family: IpFamily): Promise<readonly TrackedFlow[]> {
    return this.#listFlows("tcp", family);
  }

  async #listFlows(protocol: "tcp" | "udp", family: IpFamily): Promise<readonly TrackedFlow[]> {
    const socket = this.#getRulesSocket();
    return nftablesQueue.run(async () => {
      // Check the number of conntrack entries first, and skip the dump if there are none. Most of Skein's namespaces
      // have no entries, and a dump would scan the connections of all namespaces.
      const [count = new Uint8Array()] = await this.#request(socket, buildFlowCountRequest);
      if (parseFlowCount(count) === 0) return [];
      const rows = await this.#request(socket, (sequence) => buildFlowsRequest(family, sequence), { isList: true });
      return rows.flatMap((body) => parseFlow(body, protocol) ?? []);
    });
  }

  /** Deletes the flow's conntrack entry. Does nothing if the entry is already gone. */
  async deleteFlow(flow: TrackedFlow): Promise<void> {
    const socket = this.#getRulesSocket();
    const deletion = nftablesQueue.run(() =>
      this.#request(socket, (sequence) => buildDeleteFlowRequest(flow, sequence)),
    );
    await deletion.catch((error: unknown) => {
      if (!(error instanceof KernelError && error.code === "ENOENT")) throw error;
    });
  }

  /** Runs an nft script as one transaction. */
  async nft(script: Script): Promise<void> {
    await nftablesQueue.run(async () => {
      this.#nft ??= runInNamespace(this.#namespace, createNft);
      const errors = await runNft(this.#nft, script);
      if (errors !== "") throw new KernelError("nft", "refused", errors.trim().slice(0, 2_000));
      this.#skeinRuleChangeCount += 1;
    });
  }

  /** Returns whether all of the given nftables tables exist. Each name includes the family, such as "ip skein". */
  async hasTables(names: readonly string[]): Promise<boolean> {
    const socket = this.#getRulesSocket();
    const rows = await nftablesQueue.run(() => this.#request(socket, buildTablesRequest, { isList: true }));
    const found = new Set(rows.map(parseTableName));
    return names.every((name) => found.has(name));
  }

  /** Closes the connection. An open connection would keep the namespace alive after its last process exits. */
  async close(): Promise<void> {
    const [nft, sockets] = [this.#nft, [this.#route, this.#rules]];
    this.#nft = undefined;
    this.#route = undefined;
    this.#rules = undefined;
    await nftablesQueue.run(async () => {
      if (nft !== undefined) await freeNft(nft);
      for (const socket of sockets) if (socket !== undefined) await closeAsync(socket);
    });
  }

  /**
   * Applies a batch of changes, and returns an error for each failed change, in order. A failed change does not prevent
   * the other changes.
   */
  async #applyBatch(changes: readonly KernelChange[]): Promise<readonly KernelError[]> {
    const indices = new Map<string, number>();
    for (const name of new Set(changes.flatMap(getRequiredLinks))) indices.set(name, await this.#getLinkIndex(name));
    const namespaceFiles: { close(): void }[] = [];
    const handles = {
      indexOf: (name: string): number => indices.get(name) ?? 0,
      getDescriptor: (path: string): number => {
        const file = openNamespace(path);
        namespaceFiles.push(file);
        return file.descriptor;
      },
    };
    try {
      const from = this.#sequences.take(changes.length);
      const messages = changes.map((change, at) => encodeChange(change, from + at, handles));
      const socket = this.#getRouteSocket();
      await send(socket, concatBytes(messages));
      // The kernel acknowledges each change separately.
      const failures: KernelError[] = [];
      for (let pending = changes.length; pending > 0; ) {
        for (const message of parseMessages(await this.#receiveResponse(socket))) {
          const change = changes[message.sequence - from];
          // Skip responses that are left over from an earlier call that failed halfway.
          if (message.type !== errorType || change === undefined) continue;
          pending -= 1;
          this.#port = message.port;
          const error = parseError(message);
          if (error.number !== 0) failures.push(toKernelError(describeChange(change), error));
        }
      }
      return failures;
    } finally {
      for (const file of namespaceFiles) file.close();
    }
  }

  /**
   * Returns an interface's index. A cached index is verified instead of being looked up again, because the verification
   * takes no kernel locks.
   */
  async #getLinkIndex(name: string): Promise<number> {
    const socket = this.#getRouteSocket();
    const cachedIndex = this.#linkIndices.get(name);
    if (cachedIndex !== undefined && queryLinkName(socket, cachedIndex) === name) return cachedIndex;
    if (this.#linkIndices.size >= maxCachedLinkIndices) this.#linkIndices.clear();
    this.#linkIndices.delete(name);
    const [found] = await this.#request(socket, (sequence) => dumpRequests.link(name, sequence), {
      what: `link ${name}`,
    });
    if (found === undefined) return 0;
    const { index } = parseLink(found);
    this.#linkIndices.set(name, index);
    return index;
  }

  /** Reads the response to a netlink request. The kernel has already queued the response when `send` resolves. */
  async #receiveResponse(socket: number): Promise<Uint8Array> {
    const packet = receive(socket, receiveBuffer);
    if (packet === "lost") throw new Error("netlink: the kernel's response was lost");
    return packet?.slice() ?? (await receiveNext(socket, new Uint8Array(maxPacketBytes)));
  }

  #list(request: (sequence: number) => Uint8Array): Promise<readonly Uint8Array[]> {
    return linkChangeQueue.run(() => this.#request(this.#getRouteSocket(), request, { isList: true }));
  }

  /** Sends the request and returns the bodies of all response messages. */
  async #request(
    socket: number,
    request: (sequence: number) => Uint8Array,
    { what: operation = "netlink", isList = false }: { readonly what?: string; readonly isList?: boolean } = {},
  ): Promise<readonly Uint8Array[]> {
    const sequence = this.#sequences.take();
    await send(socket, request(sequence));
    const bodies: Uint8Array[] = [];
    for (;;) {
      // Read a dump in a worker thread, because the kernel generates the dump during the read.
      const packet = await (isList
        ? receiveNext(socket, new Uint8Array(maxPacketBytes))
        : this.#receiveResponse(socket));
      const messages = parseMessages(packet);
      for (const message of messages.filter((candidate) => candidate.sequence === sequence)) {
        if (message.type === doneType) return bodies;
        if (message.type === errorType) {
          const error = parseError(message);
          if (error.number !== 0) throw toKernelError(operation, error);
          return bodies;
        }
        bodies.push(message.body);
        if (!isMultipart(message)) return bodies;
      }
    }
  }

  #getRouteSocket(): number {
    this.#route ??= runInNamespace(this.#namespace, () => openNetlinkSocket(0));
    return this.#route;
  }

  #getRulesSocket(): number {
    this.#rules ??= runInNamespace(this.#namespace, () => openNetlinkSocket(12));
    return this.#rules;
  }
}

/** Returns whether the message is part of a multipart response. */
function isMultipart({ flags }: Message): boolean {
  return (flags & 2) !== 0;
}

function toKernelError(
  operation: string,
  { number, text }: { readonly number: number; readonly text: string },
): KernelError {
  return new KernelError(operation, getSystemErrorName(number), text);
}

function describeChange({ do: action, ...values }: KernelChange): string {
  return `${action} ${JSON.stringify(values)}`;
}

/**
 * Groups changes into batches. A change that creates or deletes an interface gets its own batch, because later changes
 * need the interface's index.
 */
function batchChanges(changes: readonly KernelChange[]): readonly (readonly KernelChange[])[] {
  const groups: KernelChange[][] = [];
  let last: KernelChange[] | undefined;
  for (const change of changes) {
    const needsOwnBatch = /^(add(Bridge|Veth|Vxlan)|deleteLink)$/.test(change.do);
    if (last === undefined || needsOwnBatch || last.length >= maxChangesPerBatch) {
      last = [];
      groups.push(last);
    }
    last.push(change);
    if (needsOwnBatch) last = undefined;
  }
  return groups;
}

/** Groups changes by interface, so that a missing interface does not block changes to other interfaces. */
function batchByLink(changes: readonly KernelChange[]): readonly (readonly KernelChange[])[] {
  return batchChanges(changes).flatMap((group) => [
    ...Map.groupBy(group, (change) => getRequiredLinks(change).join()).values(),
  ]);
}
