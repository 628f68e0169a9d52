import { asId } from "../../../base/id.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { type DnsAnswer, resolveClusterName } from "../../dns/answer.ts";
import type { DnsQuery } from "../../dns/message.ts";
import type { Zone } from "../../dns/zone.ts";
import type { AttachmentStore, EndpointRecord } from "../driver/attachment-store.ts";
import { isNamespace } from "../host/namespace.ts";
import type { SandboxResolver } from "./sandbox-resolver.ts";

interface SandboxResolversOptions {
  readonly store: AttachmentStore;
  readonly zone: () => Promise<Zone>;
  readonly log: (message: string, error?: unknown) => void;
}

/** Runs a resolver in each running container that was attached to an overlay with `docker network connect`. */
export class SandboxResolvers {
  readonly #options: SandboxResolversOptions;
  readonly #resolversBySandbox = new Map<string, SandboxResolver>();
  readonly #job = new CoalescedJob(() => this.#reconcile());
  #isClosed = false;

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

  close(): Promise<void> {
    this.#isClosed = true;
    return this.apply();
  }

  async #reconcile(): Promise<void> {
    const { store, log } = this.#options;
    const endpoints = this.#isClosed ? [] : [...store.endpoints.values()];
    const neededSandboxes = new Set(endpoints.flatMap(({ isConnected, sandbox }) => (isConnected && sandbox) || []));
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
    this.#resolversBySandbox.set(
      sandbox,
      await SandboxResolver.start(sandbox, (query) => this.#resolve(sandbox, query)),
    );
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
