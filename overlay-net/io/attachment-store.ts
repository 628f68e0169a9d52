import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import type { NetworkId } from "../../base/id.ts";
import { CoalescedJob } from "../../base/io/coalesced-job.ts";
import { replaceFile } from "../../base/io/replace-file.ts";
import { withoutSecret } from "../../model/network/encryption.ts";
import type { SelfItem } from "../../model/task/assignment.ts";

/** Which swarm network, or which node's gateway network, a network of the engine stands for. */
export type NetworkRecord =
  | { readonly kind: "gateway"; readonly slice: number; readonly gateway: string }
  | OverlayRecord;

export interface OverlayRecord {
  readonly kind: "overlay";
  readonly network: NetworkId;
  readonly vni: number;
  readonly isEncrypted?: boolean;
  readonly mtu?: number;
  /** The gateway's address with its prefix length. Former versions did not store it. */
  readonly gateway?: string;
  /** The gateways of further IPv4 subnets, and that of IPv6, with their prefix lengths. */
  readonly moreGateways?: readonly string[];
  readonly ipv6?: { readonly gateway: string };
}

/** One container's attachment to one network. */
export interface EndpointRecord {
  /** The engine's id of that network. */
  readonly network: string;
  /** Without prefix length. */
  readonly address: string;
  readonly ipv6Address?: string;
  /** Set on the overlay that leads outside: the address under which the host knows the container. */
  readonly mesh?: string;
  /** Set for a gateway endpoint of a container whose default route is on another network: it leads only to Skein's resolver. */
  readonly isAside?: boolean;
  /** Set for a gateway endpoint that takes the place of the container's way outside over the engine's bridge. */
  readonly isOverride?: boolean;
  /** Set if the container got this endpoint after its creation. */
  readonly isConnected?: boolean;
  /** Set if the endpoint replaces one that a running task has lost. */
  readonly isReconnected?: boolean;
  /** What the interface's name in the container begins with; "eth" if absent. */
  readonly prefix?: string;
  /** The path of the container's network namespace; set while the container runs. */
  readonly sandbox?: string;
}

type Table<Value> = Readonly<Record<string, Value>>;

interface Content {
  readonly self?: SelfItem;
  readonly networks?: Table<NetworkRecord>;
  readonly endpoints?: Table<EndpointRecord>;
}

/**
 * Stores on disk what the engine told its network driver, because the engine says it only once and expects the driver to remember it across
 * restarts. Files are replaced atomically. attachments.json has everything, but is not synced, because endpoints change and end with their
 * containers. After a crash it may also have endpoints that have ended since its last change: their interfaces are gone, by which they are
 * recognised. The engine's networks survive a power loss, so they are also in networks.json, which is synced. Former versions know only
 * attachments.json, and may have written it last.
 */
export class AttachmentStore {
  readonly #folder: string;
  readonly #networksWriter = new CoalescedJob(() => this.#writeNetworks());
  #self: SelfItem | undefined;
  #networks: Table<NetworkRecord>;
  readonly #endpoints: Map<string, EndpointRecord>;
  /** Endpoints have ended that the file still has. */
  #isBehind = false;

  constructor(folder: string) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    this.#folder = folder;
    const synced = read(`${folder}/networks.json`) ?? {};
    const { self = synced.self, networks, endpoints = {} } = read(`${folder}/attachments.json`) ?? {};
    this.#self = self;
    // This may restore a network that the engine has removed, which is harmless: the engine never mentions it again.
    this.#networks = { ...synced.networks, ...networks };
    this.#endpoints = new Map(Object.entries(endpoints));
  }

  /** This node's own item as last assigned, which is enough to connect containers before a manager was reached. */
  get self(): SelfItem | undefined {
    return this.#self;
  }

  get endpoints(): ReadonlyMap<string, EndpointRecord> {
    return this.#endpoints;
  }

  /** Whether a container is on an encrypted network. */
  get hasEncrypted(): boolean {
    const networks = [...this.#endpoints.values()].map(({ network }) => this.network(network));
    return networks.some((network) => network?.kind === "overlay" && network.isEncrypted === true);
  }

  network(id: string): NetworkRecord | undefined {
    return this.#networks[id];
  }

  /** The overlay that a network of the engine stands for. */
  overlayIdOf(id: string): NetworkId | undefined {
    const network = this.network(id);
    return network?.kind === "overlay" ? network.network : undefined;
  }

  /** The network namespaces of all running containers. */
  get sandboxes(): readonly string[] {
    return [...new Set([...this.#endpoints.values()].flatMap(({ sandbox }) => sandbox ?? []))];
  }

  /** The network namespace of the running container that has this mesh address. */
  sandboxAt(meshAddress: string): string | undefined {
    for (const { address, mesh = address, sandbox } of this.#endpoints.values())
      if (mesh === meshAddress && sandbox !== undefined) return sandbox;
    return undefined;
  }

  endpoint(id: string): EndpointRecord | undefined {
    return this.#endpoints.get(id);
  }

  /** An endpoint's record together with that of its network. */
  endpointWithNetwork(id: string): { readonly endpoint: EndpointRecord; readonly network: NetworkRecord } | undefined {
    const endpoint = this.endpoint(id);
    const network = endpoint === undefined ? undefined : this.network(endpoint.network);
    return endpoint === undefined || network === undefined ? undefined : { endpoint, network };
  }

  /** Resolves when the change is synced to disk. */
  async setSelf(assigned: SelfItem): Promise<void> {
    const self = withoutSecret(assigned);
    if (JSON.stringify(self) === JSON.stringify(this.#self)) return;
    this.#self = self;
    this.#write();
    await this.#networksWriter.request();
  }

  /** Stores a network's record, or deletes it if `record` is undefined. Resolves when the change is synced to disk. */
  async setNetwork(id: string, record: NetworkRecord | undefined): Promise<void> {
    this.#networks = changed(this.#networks, id, record);
    this.#write();
    await this.#networksWriter.request();
  }

  /** Stores an endpoint's record. */
  setEndpoint(id: string, record: EndpointRecord): void {
    this.#endpoints.set(id, record);
    this.#write();
  }

  /** The container has left its network, and its namespace may be gone. The file follows with the next change. */
  leaveSandbox(id: string): void {
    const endpoint = this.#endpoints.get(id);
    if (endpoint?.sandbox === undefined) return;
    const { sandbox: _, ...rest } = endpoint;
    this.#endpoints.set(id, rest);
    this.#isBehind = true;
  }

  /** Deletes the record of an endpoint that has ended. The file follows with the next change. */
  dropEndpoint(id: string): void {
    if (this.#endpoints.delete(id)) this.#isBehind = true;
  }

  /** To be called when this process ends. */
  close(): void {
    try {
      if (this.#isBehind) this.#write();
    } catch {
      // The disk is full, perhaps. What the file has too much is recognised as after a crash.
    }
  }

  #write(): void {
    const path = `${this.#folder}/attachments.json`;
    const endpoints = Object.fromEntries(this.#endpoints);
    writeFileSync(`${path}.new`, JSON.stringify({ self: this.#self, networks: this.#networks, endpoints }), {
      mode: 0o600,
    });
    renameSync(`${path}.new`, path);
    this.#isBehind = false;
  }

  #writeNetworks(): Promise<void> {
    return replaceFile(`${this.#folder}/networks.json`, JSON.stringify({ self: this.#self, networks: this.#networks }));
  }
}

function changed<Value>(table: Table<Value>, key: string, value: Value | undefined): Table<Value> {
  const { [key]: _, ...rest } = table;
  return value === undefined ? rest : { ...rest, [key]: value };
}

/** Undefined if the file does not exist, or if a power loss left it empty. */
function read(path: string): Content | undefined {
  try {
    return JSON.parse(readFileSync(path, "utf8")) as Content; // Only this class writes the files.
  } catch {
    return undefined;
  }
}
