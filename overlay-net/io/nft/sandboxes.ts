import { mkdirSync, watch } from "node:fs";
import { basename, dirname } from "node:path";
import { AdaptiveDebounce } from "../../../base/adaptive-debounce.ts";
import { runInParallel } from "../../../base/io/parallel.ts";
import { wait } from "../../../base/io/wait.ts";
import { buildRetryRules } from "../../nft/retry-rules.ts";
import { createStaleContainerFlowFilter, onlyAddsBackends, removesBackend } from "../../nft/udp-flow.ts";
import { getFamilies, type VirtualService, vipTable6, vipTable6DeletionScript } from "../../nft/vip-rules.ts";
import { isNamespace } from "../host/namespace.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { SerialQueue } from "../serial-queue.ts";
import { applyIfSupported } from "./optional-table.ts";
import { detectVipTableSupport, VipScripts } from "./vip-scripts.ts";

/** The maximum number of namespaces updated concurrently. */
const maxConcurrency = 4;
/** The debounce delay for adding new tasks to the rules. */
const debounceMs = { firstMs: 250, maxMs: 2_000 } as const;
/**
 * The minimum debounce delay per local container. The delay grows with the number of containers, because each
 * container's rules are written separately. It never exceeds the maximum delay.
 */
const debounceMsPerSandbox = 200;
/** How long to wait for the Docker Engine to create a container's network namespace after the driver's Join call. */
const namespaceTimeoutMs = 60_000;

/** The services that were last written to a namespace. */
interface AppliedRules {
  readonly services: readonly VirtualService[];
  /** Set if the namespace has no nftables table yet. */
  readonly isNew?: true;
}

interface ServiceListComparison {
  readonly before: readonly VirtualService[];
  readonly after: readonly VirtualService[];
  readonly onlyGains: boolean;
  readonly losesBackend: boolean;
}

export interface SandboxesOptions {
  /**
   * Returns the services that the container in this namespace can reach, or undefined if they are not known yet.
   * Containers with the same services get the same array.
   */
  readonly getServices: (sandbox: string) => readonly VirtualService[] | undefined;
  readonly log: (message: string, error?: unknown) => void;
}

/** Maintains the nftables rules in the network namespaces of this node's containers. */
export class Sandboxes {
  readonly #options: SandboxesOptions;
  readonly #appliedRules = new Map<string, AppliedRules>();
  readonly #queues = new Map<string, SerialQueue>();
  /**
   * The nftables connection to each container's namespace. A connection stays open while its container runs, because
   * closing it is slow after rules have been deleted.
   */
  readonly #stacks = new Map<string, NetworkStack>();
  readonly #pendingStartups = new Map<string, Promise<void>>();
  readonly #stopController = new AbortController();
  #debounceTimer: NodeJS.Timeout | undefined;
  readonly #debounce = new AdaptiveDebounce(debounceMs);
  #lastComparison: ServiceListComparison | undefined;
  #scripts = new VipScripts(false);
  #supportsRetries = true;

  constructor(options: SandboxesOptions) {
    this.#options = options;
  }

  /**
   * Chooses the nftables table layout that the installed version supports. Must resolve before any rules are written.
   */
  async start(): Promise<void> {
    this.#scripts = new VipScripts(await detectVipTableSupport());
  }

  /**
   * Updates the rules in these namespaces, and skips namespaces that do not exist. Updates that only add backends are
   * debounced. Otherwise every starting task would trigger an update in every other container.
   */
  async apply(sandboxes: readonly string[]): Promise<void> {
    this.keepOnly(sandboxes);
    const outdatedSandboxes = sandboxes.filter((sandbox) => !this.#skipIfUnchanged(sandbox));
    const urgentSandboxes = outdatedSandboxes.filter((sandbox) => !this.#canDeferUpdate(sandbox));
    if (urgentSandboxes.length < outdatedSandboxes.length) this.#scheduleUpdate();
    await runInParallel(urgentSandboxes, maxConcurrency, (sandbox) => this.#refresh(sandbox));
  }

  /**
   * Closes the connections to all namespaces that are not listed, because an open connection keeps a namespace alive.
   */
  keepOnly(sandboxes: readonly string[]): void {
    const keptSandboxes = new Set(sandboxes);
    for (const known of this.#appliedRules.keys()) if (!keptSandboxes.has(known)) this.#release(known);
  }

  /**
   * Returns true if the container's rules need no change. In that case, the method still records the new services array
   * as applied. Scripts are cached by array identity, so the container's next update can then reuse a script that was
   * built for another container.
   */
  #skipIfUnchanged(sandbox: string): boolean {
    const [before, services] = [this.#appliedRules.get(sandbox), this.#options.getServices(sandbox)];
    // Do not skip if an update is in progress, because that update may be about to write an older list of services.
    if (before === undefined || before.isNew || this.#queues.get(sandbox)?.isIdle === false) return false;
    if (services === undefined || this.#scripts.change(before.services, services) !== "") return false;
    this.#appliedRules.set(sandbox, { services });
    return true;
  }

  #canDeferUpdate(sandbox: string): boolean {
    const before = this.#appliedRules.get(sandbox);
    const services = this.#options.getServices(sandbox);
    if (before === undefined || before.isNew || this.#queues.get(sandbox)?.isIdle === false) return false;
    return services !== undefined && this.#compareServiceLists(before.services, services).onlyGains;
  }

  /**
   * Caches the last result. Containers on the same networks are processed one after another, and they all need the same
   * comparison.
   */
  #compareServiceLists(before: readonly VirtualService[], after: readonly VirtualService[]): ServiceListComparison {
    if (this.#lastComparison?.before !== before || this.#lastComparison.after !== after)
      this.#lastComparison = {
        before,
        after,
        onlyGains: onlyAddsBackends(before, after),
        losesBackend: removesBackend(before, after),
      };
    return this.#lastComparison;
  }

  #scheduleUpdate(): void {
    this.#debounceTimer ??= setTimeout(() => {
      this.#debounceTimer = undefined;
      runInParallel([...this.#appliedRules.keys()], maxConcurrency, (sandbox) => this.#refresh(sandbox)).catch(
        (error: unknown) => {
          this.#options.log("failed to add new tasks to the load balancing rules of some containers; retrying", error);
          if (!this.#stopController.signal.aborted) this.#scheduleUpdate();
        },
      );
    }, this.#getDebounceMs());
  }

  #getDebounceMs(): number {
    const minimumMs = Math.min(this.#appliedRules.size * debounceMsPerSandbox, debounceMs.maxMs);
    return Math.max(this.#debounce.begin(performance.now()), minimumMs);
  }

  /**
   * Writes the rules as soon as the container's network namespace exists. The engine creates the namespace after the
   * driver's Join call, and does not notify the driver. The rules are normally in place before the container's process
   * starts: writing them takes about 10 ms, and starting the process takes about 100 ms.
   */
  expect(sandbox: string, mayHaveRules = false): void {
    if (!mayHaveRules && !this.#appliedRules.has(sandbox))
      this.#appliedRules.set(sandbox, { services: [], isNew: true });
    const before = this.#pendingStartups.get(sandbox) ?? Promise.resolve();
    const rulesWritten: Promise<void> = before
      .then(() =>
        waitForNamespace(
          sandbox,
          AbortSignal.any([this.#stopController.signal, AbortSignal.timeout(namespaceTimeoutMs)]),
        ),
      )
      .then(() => this.#refresh(sandbox))
      .catch((error: unknown) => {
        if (!this.#stopController.signal.aborted)
          this.#options.log(`failed to write load balancing rules for the container at ${sandbox}`, error);
      })
      .finally(() => {
        if (this.#pendingStartups.get(sandbox) === rulesWritten) this.#pendingStartups.delete(sandbox);
      });
    this.#pendingStartups.set(sandbox, rulesWritten);
  }

  /** Resolves when the rules of a starting container are in place. Resolves immediately for other containers. */
  async ready(sandbox: string): Promise<void> {
    await this.#pendingStartups.get(sandbox);
  }

  async stop(): Promise<void> {
    this.#stopController.abort();
    clearTimeout(this.#debounceTimer);
    await Promise.all(this.#pendingStartups.values());
    await Promise.all([...this.#stacks.values()].map((stack) => stack.close()));
  }

  #refresh(sandbox: string): Promise<void> {
    const queue = this.#queues.get(sandbox) ?? new SerialQueue();
    this.#queues.set(sandbox, queue);
    return queue.run(async () => {
      const services = this.#options.getServices(sandbox);
      if (services === undefined || !isNamespace(sandbox)) return;
      const before = this.#appliedRules.get(sandbox);
      const stack = this.#stacks.get(sandbox) ?? new NetworkStack(sandbox);
      this.#stacks.set(sandbox, stack);
      try {
        await this.#writeRules(stack, before, services);
        if (this.#supportsRetries && (before === undefined || before.isNew))
          this.#supportsRetries = await applyIfSupported(stack, buildRetryRules("container"));
        // After a restart, the previous services are unknown, so assume that a backend has been removed.
        if (before === undefined || this.#compareServiceLists(before.services, services).losesBackend)
          await deleteStaleFlows(stack, services);
        this.#appliedRules.set(sandbox, { services });
      } catch (error) {
        this.#appliedRules.delete(sandbox);
        this.#close(sandbox);
        // If the namespace is gone, the container exited before the rules were written.
        if (isNamespace(sandbox)) throw error;
      }
    });
  }

  async #writeRules(
    stack: NetworkStack,
    before: AppliedRules | undefined,
    services: readonly VirtualService[],
  ): Promise<void> {
    const change =
      before?.isNew === true
        ? this.#scripts.write(services, true)
        : before && this.#scripts.change(before.services, services);
    if (change === "" && before?.isNew !== true) return;
    try {
      if (change !== undefined) return await stack.nft(change);
    } catch {
      // A process in the container changed the table, or a container that seemed new has one. It is rewritten as a whole.
    }
    await stack.nft(this.#scripts.write(services, false));
    const hadIpv6 =
      before === undefined ? await stack.hasTables([vipTable6]) : getFamilies(before.services).includes(6);
    if (hadIpv6 && !getFamilies(services).includes(6)) await stack.nft(vipTable6DeletionScript);
  }

  #release(sandbox: string): void {
    this.#appliedRules.delete(sandbox);
    this.#queues.delete(sandbox);
    this.#close(sandbox);
  }

  #close(sandbox: string): void {
    void this.#stacks.get(sandbox)?.close(); // Close in the background, because no caller needs to wait for it.
    this.#stacks.delete(sandbox);
  }
}

async function deleteStaleFlows(stack: NetworkStack, services: readonly VirtualService[]): Promise<void> {
  for (const family of getFamilies(services)) {
    const flows = await stack.udpFlows(family);
    if (flows.length > 0)
      for (const flow of flows.filter(createStaleContainerFlowFilter(services))) await stack.deleteFlow(flow);
  }
}

/** Resolves when a network namespace is mounted at the path; rejects with the signal's reason. */
async function waitForNamespace(path: string, signal: AbortSignal): Promise<void> {
  const directory = dirname(path);
  // The engine does not create this directory until its first container starts.
  mkdirSync(directory, { recursive: true });
  const events = watch(directory);
  try {
    const fileCreated = new Promise<void>((resolve, reject) => {
      events.on("change", (_, name) => {
        if (name === basename(path)) resolve();
      });
      events.on("error", reject);
      signal.addEventListener("abort", () => reject(signal.reason), { once: true });
    });
    // Avoid an unhandled rejection, because this promise is never awaited if the namespace already exists.
    fileCreated.catch(() => {});
    if (!isNamespace(path)) await fileCreated;
    // Poll until the namespace is mounted. The engine creates the file first and mounts the namespace later, and a
    // mount does not trigger a file system event.
    while (!isNamespace(path)) await wait(1, signal);
  } finally {
    events.close();
  }
}
