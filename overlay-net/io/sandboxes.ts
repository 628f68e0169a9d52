import { mkdirSync, watch } from "node:fs";
import { basename, dirname } from "node:path";
import { wait } from "../../base/io/wait.ts";
import { RisingPause } from "../../base/rising-pause.ts";
import type { Script } from "../script.ts";
import { isStaleInContainer, losesBackend, onlyGains } from "../udp-flow.ts";
import { deleteVipTable6, familiesOf, type VirtualService, vipRules, vipTable6 } from "../vip-rules.ts";
import { NetworkStack } from "./kernel/network-stack.ts";
import { isNamespace } from "./namespace.ts";
import { inParallel } from "./parallel.ts";
import { SerialQueue } from "./serial-queue.ts";
import { forgetFlows } from "./udp-flows.ts";

/** How many namespaces are changed at the same time. */
const parallelMax = 4;
/** How long the rules may lack tasks that have been added to a service. */
const followMs = { firstMs: 250, mostMs: 2_000 } as const;
/** The same for each container of this node, up to `mostMs`: the rules are written once for each. */
const followMsPerSandbox = 200;
/** How long the engine may take from the driver's "Join" to the container's namespace. */
const namespaceMs = 60_000;

/** The services and rules that were last written to a namespace. */
interface Applied {
  readonly services: readonly VirtualService[];
  readonly rules: string;
}

export interface SandboxesOptions {
  /**
   * The services that the container with this namespace can connect to; undefined while that is unknown. The same array as for others whose
   * services are the same.
   */
  readonly servicesFor: (sandbox: string) => readonly VirtualService[] | undefined;
  readonly log: (message: string, error?: unknown) => void;
}

/** Maintains the packet rules in the network namespaces of this node's containers. */
export class Sandboxes {
  readonly #options: SandboxesOptions;
  readonly #applied = new Map<string, Applied>();
  readonly #serials = new Map<string, SerialQueue>();
  /** Kept open while the container runs, because the kernel takes its time to close one after rules were deleted. */
  readonly #stacks = new Map<string, NetworkStack>();
  readonly #starting = new Map<string, Promise<void>>();
  readonly #stopped = new AbortController();
  #following: NodeJS.Timeout | undefined;
  readonly #pause = new RisingPause(followMs);
  readonly #rules = new WeakMap<readonly VirtualService[], Script>();

  constructor(options: SandboxesOptions) {
    this.#options = options;
  }

  /**
   * Updates the rules in these namespaces. Namespaces that do not exist yet, or any more, are skipped. Where services only get more tasks, the
   * update follows a moment later: while many tasks start, each of them would change the rules of all others.
   */
  async apply(sandboxes: readonly string[]): Promise<void> {
    this.keepOnly(sandboxes);
    const outdated = sandboxes.filter((sandbox) => !this.#isUpToDate(sandbox));
    const now = outdated.filter((sandbox) => !this.#canWait(sandbox));
    if (now.length < outdated.length) this.#follow();
    await inParallel(now, parallelMax, (sandbox) => this.#refresh(sandbox));
  }

  /** Lets go of the namespaces of all other containers: they live on for as long as somebody has them open. */
  keepOnly(sandboxes: readonly string[]): void {
    for (const known of this.#applied.keys()) if (!sandboxes.includes(known)) this.#forget(known);
  }

  #isUpToDate(sandbox: string): boolean {
    const services = this.#options.servicesFor(sandbox);
    return services !== undefined && this.#applied.get(sandbox)?.rules === this.#rulesOf(services);
  }

  /** Most containers have the same services as others, and then this is the same array. */
  #rulesOf(services: readonly VirtualService[]): Script {
    const rules = this.#rules.get(services) ?? vipRules(services);
    this.#rules.set(services, rules);
    return rules;
  }

  #canWait(sandbox: string): boolean {
    const before = this.#applied.get(sandbox);
    const services = this.#options.servicesFor(sandbox);
    return (
      before !== undefined && before.rules !== "" && services !== undefined && onlyGains(before.services, services)
    );
  }

  #follow(): void {
    this.#following ??= setTimeout(() => {
      this.#following = undefined;
      inParallel([...this.#applied.keys()], parallelMax, (sandbox) => this.#refresh(sandbox)).catch(
        (error: unknown) => {
          this.#options.log("the rules of some containers lack new tasks; trying again", error);
          if (!this.#stopped.signal.aborted) this.#follow();
        },
      );
    }, this.#pauseMs());
  }

  #pauseMs(): number {
    const leastMs = Math.min(this.#applied.size * followMsPerSandbox, followMs.mostMs);
    return Math.max(this.#pause.begin(performance.now()), leastMs);
  }

  /**
   * Writes the rules as soon as the namespace exists. The engine creates it between the driver's "Join" and the start of the container's
   * process, without telling the driver. The process starts a tenth of a second after that, and the rules take a tenth of that time.
   */
  expect(sandbox: string, mayHaveRules = false): void {
    if (!mayHaveRules && !this.#applied.has(sandbox)) this.#applied.set(sandbox, { services: [], rules: "" });
    const before = this.#starting.get(sandbox) ?? Promise.resolve();
    const born: Promise<void> = before
      .then(() => untilNamespace(sandbox, AbortSignal.any([this.#stopped.signal, AbortSignal.timeout(namespaceMs)])))
      .then(() => this.#refresh(sandbox))
      .catch((error: unknown) => {
        if (!this.#stopped.signal.aborted) this.#options.log(`no rules for the container at ${sandbox}`, error);
      })
      .finally(() => {
        if (this.#starting.get(sandbox) === born) this.#starting.delete(sandbox);
      });
    this.#starting.set(sandbox, born);
  }

  /** Resolves when the rules of a namespace that is being created are in place; at once for all others. */
  async ready(sandbox: string): Promise<void> {
    await this.#starting.get(sandbox);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    clearTimeout(this.#following);
    await Promise.all(this.#starting.values());
    await Promise.all([...this.#stacks.values()].map((stack) => stack.close()));
  }

  #refresh(sandbox: string): Promise<void> {
    const serial = this.#serials.get(sandbox) ?? new SerialQueue();
    this.#serials.set(sandbox, serial);
    return serial.run(async () => {
      const services = this.#options.servicesFor(sandbox);
      if (services === undefined || !isNamespace(sandbox)) return;
      const rules = this.#rulesOf(services);
      const before = this.#applied.get(sandbox);
      if (before?.rules === rules) return;
      const stack = this.#stacks.get(sandbox) ?? new NetworkStack(sandbox);
      this.#stacks.set(sandbox, stack);
      try {
        await stack.nft(before?.rules === "" ? vipRules(services, true) : rules);
        await removeOutdated(stack, before?.services, services);
        this.#applied.set(sandbox, { services, rules });
      } catch (error) {
        this.#applied.delete(sandbox);
        this.#close(sandbox);
        // Otherwise the container ended before the rules were written.
        if (isNamespace(sandbox)) throw error;
      }
    });
  }

  #forget(sandbox: string): void {
    this.#applied.delete(sandbox);
    this.#serials.delete(sandbox);
    this.#close(sandbox);
  }

  #close(sandbox: string): void {
    void this.#stacks.get(sandbox)?.close(); // Nobody has to wait for that.
    this.#stacks.delete(sandbox);
  }
}

/** Removes what new rules leave behind. After a restart the former services are unknown, so anything may have gone. */
async function removeOutdated(
  stack: NetworkStack,
  before: readonly VirtualService[] | undefined,
  services: readonly VirtualService[],
): Promise<void> {
  const families = familiesOf(services);
  const hadIpv6 = before === undefined ? await stack.hasTables([vipTable6]) : familiesOf(before).includes(6);
  if (hadIpv6 && !families.includes(6)) await stack.nft(deleteVipTable6);
  if (before !== undefined && !losesBackend(before, services)) return;
  for (const family of families) await forgetFlows(stack, isStaleInContainer(services), family);
}

/** Resolves when a network namespace is mounted at the path; rejects with the signal's reason. */
async function untilNamespace(path: string, signal: AbortSignal): Promise<void> {
  const folder = dirname(path);
  mkdirSync(folder, { recursive: true }); // The engine creates this folder with its first container.
  const events = watch(folder);
  try {
    const created = new Promise<void>((resolve, reject) => {
      events.on("change", (_, name) => {
        if (name === basename(path)) resolve();
      });
      events.on("error", reject);
      signal.addEventListener("abort", () => reject(signal.reason), { once: true });
    });
    created.catch(() => {}); // Nobody awaits this promise if the namespace already exists.
    if (!isNamespace(path)) await created;
    // The file appears first and the mount a moment later, and a mount raises no event.
    while (!isNamespace(path)) await wait(1, signal);
  } finally {
    events.close();
  }
}
