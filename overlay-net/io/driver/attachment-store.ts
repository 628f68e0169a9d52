import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { getErrorMessage } from "../../../base/error.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import { withoutEncryptionSecret } from "../../../model/network/encryption.ts";
import { isDiskFullError } from "../../../model/node/full-disk.ts";
import type { NetworkId } from "../../../model/shared/id.ts";
import type { Assignments, SelfItem } from "../../../model/task/assignment.ts";
import { migrateNetworkRecord } from "./migration.ts";

/** Maps an engine network to a swarm network or to the node's gateway network. */
export type NetworkRecord =
  | { readonly kind: "gateway"; readonly slice: number; readonly gateway: string }
  | OverlayRecord;

export interface OverlayRecord {
  readonly kind: "overlay";
  readonly network: NetworkId;
  readonly vni: number;
  readonly isEncrypted?: boolean;
  readonly mtu?: number;
  /** The gateway address with its prefix length. */
  readonly gateway: string;
  /** The gateways of the additional IPv4 subnets and the IPv6 subnet, with prefix lengths. */
  readonly moreGateways?: readonly string[];
  readonly ipv6?: { readonly gateway: string };
}

/** One container's attachment to one network. */
export interface EndpointRecord {
  /** The id of the network in the Docker Engine. */
  readonly network: string;
  /** The IPv4 address, without a prefix length. */
  readonly address: string;
  readonly ipv6Address?: string;
  /** The container's mesh address. Set only on the overlay that provides the default route. */
  readonly mesh?: string;
  /**
   * Set if the container's default route is on another network. This endpoint is then used only to reach Skein's
   * resolver.
   */
  readonly isAside?: boolean;
  /** Set for a gateway endpoint that takes over the container's default route from Docker's default bridge. */
  readonly isOverride?: boolean;
  /** Set if the endpoint was added after the container was created. */
  readonly isConnected?: boolean;
  /** Set if the endpoint was created because a running task lost its original endpoint. */
  readonly isReconnected?: boolean;
  /** The interface name prefix inside the container. Defaults to "eth". */
  readonly prefix?: string;
  /** The path of the container's network namespace; set while the container runs. */
  readonly sandbox?: string;
}

const retryMs = 5_000;

type Table<Value> = Readonly<Record<string, Value>>;

interface StateFileContent {
  readonly self?: SelfItem;
  readonly networks?: Table<NetworkRecord>;
  readonly endpoints?: Table<EndpointRecord>;
}

/**
 * Persists the networks and endpoints that the Docker Engine announces to the network driver. The engine announces them
 * only once, and expects the driver to remember them across restarts. Files are replaced atomically.
 *
 * attachments.json contains all records. It is not fsynced, because endpoints change often and disappear with their
 * containers. After a crash, the file may list stale endpoints. A stale endpoint is easy to detect, because its
 * interface is missing.
 *
 * The engine keeps its networks after a power loss, so the network records are also written to networks.json, which is
 * fsynced. That write comes second, so attachments.json may be newer than networks.json.
 */
export class AttachmentStore {
  readonly #directory: string;
  readonly #networksWriter = new CoalescedJob(() => this.#writeNetworks());
  #self: SelfItem | undefined;
  #networks: Table<NetworkRecord>;
  readonly #endpoints: Map<string, EndpointRecord>;
  /** Set while the file's endpoints are outdated. */
  #isDirty = false;
  #retryTimer: NodeJS.Timeout | undefined;

  constructor(directory: string) {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    this.#directory = directory;
    const syncedContent = readStateFile(`${directory}/networks.json`) ?? {};
    const {
      self = syncedContent.self,
      networks,
      endpoints = {},
    } = readStateFile(`${directory}/attachments.json`) ?? {};
    this.#self = self;
    // Merging the two files may bring back a network that the engine has removed. That is harmless, because the engine
    // never refers to that network again.
    this.#networks = { ...syncedContent.networks, ...networks };
    this.#endpoints = new Map(Object.entries(endpoints));
    this.migrate(new Map());
  }

  /**
   * The node's own settings from the most recent assignments. They are stored so that containers can be connected
   * before a manager is reachable.
   */
  get self(): SelfItem | undefined {
    return this.#self;
  }

  get endpoints(): ReadonlyMap<string, EndpointRecord> {
    return this.#endpoints;
  }

  /** Whether any container is attached to an encrypted network. */
  get hasEncryptedAttachments(): boolean {
    const networks = [...this.#endpoints.values()].map(({ network }) => this.network(network));
    return networks.some((network) => network?.kind === "overlay" && network.isEncrypted === true);
  }

  network(id: string): NetworkRecord | undefined {
    return this.#networks[id];
  }

  /** Returns the id of the overlay that an engine network represents. */
  getOverlayId(id: string): NetworkId | undefined {
    const network = this.network(id);
    return network?.kind === "overlay" ? network.network : undefined;
  }

  /** The network namespaces of all running containers. */
  get sandboxes(): readonly string[] {
    return [...new Set([...this.#endpoints.values()].flatMap(({ sandbox }) => sandbox ?? []))];
  }

  /** Returns the network namespace of the running container that has this mesh address. */
  findSandbox(meshAddress: string): string | undefined {
    for (const { address, mesh = address, sandbox } of this.#endpoints.values())
      if (mesh === meshAddress && sandbox !== undefined) return sandbox;
    return undefined;
  }

  /** Whether the container with this mesh address uses a non-Skein network for its default route. */
  hasOtherEgress(meshAddress: string): boolean {
    return [...this.#endpoints.values()].some(
      ({ address, mesh = address, isAside = false }) => isAside && mesh === meshAddress,
    );
  }

  endpoint(id: string): EndpointRecord | undefined {
    return this.#endpoints.get(id);
  }

  /** Returns an endpoint's record together with its network's record. */
  getEndpointWithNetwork(
    id: string,
  ): { readonly endpoint: EndpointRecord; readonly network: NetworkRecord } | undefined {
    const endpoint = this.endpoint(id);
    const network = endpoint === undefined ? undefined : this.network(endpoint.network);
    return endpoint === undefined || network === undefined ? undefined : { endpoint, network };
  }

  /** Resolves when the change is synced to disk. */
  async setSelf(assigned: SelfItem): Promise<void> {
    const self = withoutEncryptionSecret(assigned);
    if (JSON.stringify(self) === JSON.stringify(this.#self)) return;
    this.#self = self;
    this.#write();
    await this.#networksWriter.request();
  }

  /** Stores a network's record, or deletes it if `record` is undefined. Resolves when the change is synced to disk. */
  async setNetwork(id: string, record: NetworkRecord | undefined): Promise<void> {
    this.#networks = withEntry(this.#networks, id, record);
    this.#write();
    await this.#networksWriter.request();
  }

  /** Call this before the records are used with new assignments. The next write stores the result. */
  migrate(assignments: Assignments): void {
    const entries = Object.entries(this.#networks);
    this.#networks = Object.fromEntries(entries.map(([id, record]) => [id, migrateNetworkRecord(record, assignments)]));
  }

  /** Stores an endpoint's record. A full disk only delays the write, because the container must start anyway. */
  setEndpoint(id: string, record: EndpointRecord): void {
    this.#endpoints.set(id, record);
    this.#isDirty = true;
    try {
      this.#write();
    } catch (error) {
      if (!isDiskFullError(getErrorMessage(error))) throw error;
      this.#retryTimer ??= setInterval(() => this.#flush(), retryMs).unref();
    }
  }

  /** Records that the container left the network. The file is updated with the next write. */
  leaveSandbox(id: string): void {
    const endpoint = this.#endpoints.get(id);
    if (endpoint?.sandbox === undefined) return;
    const { sandbox: _, ...rest } = endpoint;
    this.#endpoints.set(id, rest);
    this.#isDirty = true;
  }

  /** Deletes an endpoint's record. The file is updated with the next write. */
  dropEndpoint(id: string): void {
    if (this.#endpoints.delete(id)) this.#isDirty = true;
  }

  /** Flushes pending changes. Call this on shutdown. */
  close(): void {
    this.#flush();
    clearInterval(this.#retryTimer);
  }

  #flush(): void {
    try {
      if (this.#isDirty) this.#write();
    } catch {
      // Ignore the error, because the disk may be full. The next start detects stale endpoints in the file, as it does
      // after a crash.
    }
  }

  #write(): void {
    const path = `${this.#directory}/attachments.json`;
    const endpoints = Object.fromEntries(this.#endpoints);
    writeFileSync(`${path}.new`, JSON.stringify({ self: this.#self, networks: this.#networks, endpoints }), {
      mode: 0o600,
    });
    renameSync(`${path}.new`, path);
    this.#isDirty = false;
    clearInterval(this.#retryTimer);
    this.#retryTimer = undefined;
  }

  #writeNetworks(): Promise<void> {
    return replaceFile(
      `${this.#directory}/networks.json`,
      JSON.stringify({ self: this.#self, networks: this.#networks }),
    );
  }
}

function withEntry<Value>(table: Table<Value>, key: string, value: Value | undefined): Table<Value> {
  const { [key]: _, ...rest } = table;
  return value === undefined ? rest : { ...rest, [key]: value };
}

/** Returns undefined if the file does not exist, or if a power loss left it empty. */
function readStateFile(path: string): StateFileContent | undefined {
  try {
    return JSON.parse(readFileSync(path, "utf8")) as StateFileContent; // The cast is safe because only this class writes these files.
  } catch {
    return undefined;
  }
}
