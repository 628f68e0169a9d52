import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { asId } from "../../../model/shared/id.ts";
import { type DnsAnswer, resolveClusterName } from "../../dns/answer.ts";
import type { DnsQuery } from "../../dns/message.ts";
import type { Zone } from "../../dns/zone.ts";
import type { AttachmentStore, EndpointRecord } from "../driver/attachment-store.ts";
import { isNamespace } from "../host/namespace.ts";
import type { Resolver } from "./resolver.ts";
import type { DnsFallback, SandboxResolver } from "./sandbox-resolver.ts";

interface SandboxResolversOptions {
  readonly store: AttachmentStore;
  readonly zone: () => Promise<Zone>;
  readonly handleQuery: Resolver["handleQuery"];
  readonly log: (message: string, error?: unknown) => void;
}

/**
 * Runs a resolver in each running container that was attached to an overlay with `docker network connect`. While the
 * engine is unavailable, all other containers get a resolver too, because their DNS server is a part of the engine.
 */
export class SandboxResolvers {
  readonly #options: SandboxResolversOptions;
  readonly #resolversBySandbox = new Map<string, SandboxResolver>();
  readonly #job = new CoalescedJob(() => this.#reconcile());
  #isClosed = false;
  #isEngineAvailable = true;

  constructor(options: SandboxResolversOptions) {
    this.#options = options;
  }

  isNeededIn(sandbox: string): boolean {
    return this.#getEndpoints(sandbox).some(({ isConnected }) => isConnected);
  }

  /**
   * Starts the container's resolver after `ready` resolves. If the container's network namespace already exists, the
   * call waits until the resolver has started. For a starting container the call does not wait, because the Docker
   * Engine creates the namespace later.
   */
  async expect(sandbox: string, ready: Promise<void>): Promise<void> {
    const resolversApplied = ready.then(() => this.apply());
    if (isNamespace(sandbox)) await resolversApplied;
  }

  /**
   * Never rejects, because a problem in one container must not fail the whole node's data plane. The next call retries.
   */
  apply(): Promise<void> {
    return this.#job.request();
  }

  setEngineAvailable(isAvailable: boolean): void {
    if (isAvailable === this.#isEngineAvailable) return;
    this.#isEngineAvailable = isAvailable;
    void this.apply();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.apply();
  }

  async #reconcile(): Promise<void> {
    const { store, log } = this.#options;
    const endpoints = this.#isClosed ? [] : [...store.endpoints.values()];
    const neededSandboxes = new Set(
      endpoints.flatMap(({ isConnected, sandbox }) => ((isConnected || !this.#isEngineAvailable) && sandbox) || []),
    );
    for (const sandbox of new Set([...this.#resolversBySandbox.keys(), ...neededSandboxes])) {
      try {
        if (!neededSandboxes.has(sandbox)) await this.#stopResolver(sandbox);
        else if (!this.#resolversBySandbox.has(sandbox) && isNamespace(sandbox)) await this.#startResolver(sandbox);
      } catch (error) {
        if (isNamespace(sandbox)) log(`failed to configure DNS in the container at ${sandbox}`, error);
      }
    }
  }

  async #startResolver(sandbox: string): Promise<void> {
    const { SandboxResolver } = await import("./sandbox-resolver.ts");
    const resolver = this.isNeededIn(sandbox)
      ? await SandboxResolver.start(sandbox, (query) => this.#resolve(sandbox, query))
      : await SandboxResolver.start(
          sandbox,
          (query) => this.#resolveForTask(sandbox, query),
          this.#createFallback(sandbox),
        );
    this.#resolversBySandbox.set(sandbox, resolver);
  }

  async #resolveForTask(sandbox: string, query: DnsQuery): Promise<DnsAnswer | undefined> {
    const zone = await this.#options.zone();
    return resolveClusterName(zone, this.#findClient(sandbox, zone), query);
  }

  #createFallback(sandbox: string): DnsFallback {
    return async (message, protocol) => {
      const zone = await this.#options.zone();
      const client = this.#findClient(sandbox, zone);
      // Only the engine has the addresses of a service's own nameservers.
      const usesHostNameservers = zone.tasks.get(client)?.hasNameservers === false;
      return usesHostNameservers ? await this.#options.handleQuery(message, client, protocol) : undefined;
    };
  }

  /** Returns the mesh address of the container's task, or an empty string. */
  #findClient(sandbox: string, { tasks }: Zone): string {
    const addresses = this.#getEndpoints(sandbox).map(({ address, mesh = address }) => mesh);
    return addresses.find((address) => tasks.has(address)) ?? "";
  }

  async #stopResolver(sandbox: string): Promise<void> {
    const resolver = this.#resolversBySandbox.get(sandbox);
    this.#resolversBySandbox.delete(sandbox);
    await resolver?.close({ hasLeft: this.#getEndpoints(sandbox).length === 0 });
  }

  async #resolve(sandbox: string, query: DnsQuery): Promise<DnsAnswer | undefined> {
    const { store, zone } = this.#options;
    const records = this.#getEndpoints(sandbox).map(({ network }) => store.network(network));
    const networks = records.flatMap((record) => (record?.kind === "overlay" ? [record.network] : []));
    const client = { id: asId<"task">(""), gatewayAddress: "", networks, confined: false, hasNameservers: false };
    return resolveClusterName({ ...(await zone()), tasks: new Map([[sandbox, client]]) }, sandbox, query);
  }

  #getEndpoints(sandbox: string): readonly EndpointRecord[] {
    return [...this.#options.store.endpoints.values()].filter((endpoint) => endpoint.sandbox === sandbox);
  }
}
