import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { attach, attempt, type Output } from "../tools/command.ts";
import { type Steps, silentSteps } from "../tools/steps.ts";
import { until } from "../tools/until.ts";
import { removeCgroups } from "./cgroups.ts";
import { formCluster } from "./cluster.ts";
import { startDaemons } from "./daemons.ts";
import { ensureImage, type ImageFile, loadImage } from "./engine-images.ts";
import { stopGateway } from "./gateway/control.ts";
import { findLeftovers, listNetns, removeDirectories } from "./leftovers.ts";
import { withLock } from "./lock.ts";
import { getLabPaths, type HostPlan, type LabSize, planHosts, runRoot, stateRoot } from "./plan.ts";
import { buildHostCommand, powerOff, powerOn } from "./power.ts";
import { findHostProcesses, findInitProcesses, readProcesses, sendSignal } from "./processes.ts";
import { type HostStatus, readHostStatus } from "./status.ts";
import { removeNetns, setLinkState, setPacketLoss } from "./underlay.ts";

export interface UpOptions {
  readonly managers: number;
  readonly workers: number;
  /** If false, the lab runs only engines, without skeind or a cluster. */
  readonly agents: boolean;
  /**
   * A directory with dockerd and containerd. By default, an existing lab keeps its engine and a new lab uses the
   * directory in SKEIN_LAB_ENGINE, or else the installed engine.
   */
  readonly engine?: string | undefined;
  /** If true, the hosts have no IPv4 address. This option applies only to a new lab, and cannot be changed later. */
  readonly ipv6Only?: boolean | undefined;
  /** The memory limit of each host. This option applies only to a new lab. */
  readonly memoryMb?: number | undefined;
  /** Images that are loaded into every engine. */
  readonly images: readonly ImageFile[];
  readonly steps?: Steps;
}

/**
 * A cluster on a single machine. Each host is a set of namespaces with its own Docker Engine and skeind. This class
 * always reads the lab's state from the kernel, so every command still works after a crash. Requires root.
 */
export class Lab {
  readonly name: string;

  constructor(name: string) {
    getLabPaths(name); // Validate the lab name. This call throws if the name is invalid.
    this.name = name;
  }

  /** All hosts of the lab; empty if the lab does not exist. */
  get hosts(): readonly HostPlan[] {
    const size = this.#readSize();
    return size === undefined ? [] : planHosts(this.name, size);
  }

  /** All hosts except for the client. */
  get nodes(): readonly HostPlan[] {
    return this.hosts.filter((host) => host.role !== "client");
  }

  /** Returns the named host. Throws if it does not exist. */
  host(name: string): HostPlan {
    const hosts = this.hosts;
    const host = hosts.find((host) => host.name === name);
    if (host !== undefined) return host;
    const names = hosts.map((host) => host.name).join(", ");
    throw new Error(`lab ${this.name} has no host ${name}${names === "" ? " (it is not up)" : `; it has ${names}`}`);
  }

  /**
   * Makes the lab fully healthy: all hosts are powered on, unfrozen and connected, their daemons respond, the images
   * are loaded, and all nodes are in one cluster. This method is idempotent. An existing lab can grow but never
   * shrinks.
   */
  async up(options: UpOptions): Promise<void> {
    await withLock(`lab ${this.name}`, async () => {
      const { step } = options.steps ?? silentSteps;
      const size = this.#writeSize(options);
      const count = `${pluralize(size.managers, "manager")}, ${pluralize(size.workers, "worker")}, 1 client`;
      await step("hosts", async (reportProgress) => {
        // The first host starts alone, because it creates the underlay network that all hosts connect to.
        const [first, ...rest] = this.hosts;
        if (first !== undefined) await this.#restoreHost(first);
        await Promise.all(rest.map((host) => this.#restoreHost(host)));
        reportProgress(count);
      });
      await step(size.agents ? "engines and agents" : "engines", async (reportProgress) => {
        await this.#startAll(size.agents, reportProgress);
        reportProgress("");
      });
      if (options.images.length > 0)
        await step("loading images", (reportProgress) => this.#loadImages(options.images, reportProgress));
      if (size.agents) await step("cluster", (reportProgress) => formCluster(this.nodes, reportProgress));
    });
  }

  /** Removes the lab and all its resources, regardless of its state. Throws if anything is left over. */
  async down(): Promise<void> {
    await withLock(`lab ${this.name}`, async () => {
      await stopGateway(this.name);
      for (const init of findInitProcesses(readProcesses(), this.name)) process.kill(init.pid, "SIGKILL");
      const description = `the processes of lab ${this.name} to exit`;
      await until(
        { what: description, timeoutMs: 20_000, everyMs: 10 },
        async () => findInitProcesses(readProcesses(), this.name).length === 0,
      );
      await Promise.all(listNetns(this.name).map(removeNetns));
      await removeCgroups(getLabPaths(this.name).cgroup);
      removeDirectories(this.name);
      const leftovers = findLeftovers(this.name);
      if (leftovers.length > 0)
        throw new Error(`failed to remove lab ${this.name} completely; left over:\n${leftovers.join("\n")}`);
    });
  }

  status(): Promise<readonly HostStatus[]> {
    return Promise.all(this.hosts.map(readHostStatus));
  }

  /** Runs a command on the host and returns its output and exit code. */
  exec(host: string, argv: readonly string[], input = ""): Promise<Output> {
    return attempt(this.wrapCommand(host, argv), { input });
  }

  /** Runs a command on the host, attached to this process's terminal, and returns its exit code. */
  execAttached(host: string, argv: readonly string[]): Promise<number> {
    return attach(this.wrapCommand(host, argv));
  }

  /** Returns the host's DOCKER_HOST value: the skeind socket, or the engine socket in a lab without skeind. */
  endpoint(host: string): string {
    const plan = this.host(host);
    if (plan.role === "client") throw new Error(`${host} is not a node and has no Docker API endpoint`);
    return `unix://${this.#readSize()?.agents === true ? plan.skeinSocket : plan.engineSocket}`;
  }

  /** Returns the command line that runs `argv` on the host, for callers that spawn the process themselves. */
  wrapCommand(host: string, argv: readonly string[]): readonly string[] {
    const plan = this.host(host);
    const endpoint = plan.role === "client" ? [] : ["env", `DOCKER_HOST=${this.endpoint(host)}`];
    return buildHostCommand(plan, [...endpoint, ...argv]);
  }

  /**
   * Simulates a power failure. The host's processes, containers and network disappear immediately. The data on the
   * host's disk is kept.
   */
  kill(host: string): Promise<void> {
    return powerOff(this.host(host));
  }

  /** Sends SIGKILL to the host's skeind. The engine and containers keep running. */
  killAgent(host: string): Promise<void> {
    return signalAgent(this.host(host), "SIGKILL");
  }

  /** Stops the host's skeind with SIGTERM, as systemd does. The engine and containers keep running. */
  stopAgent(host: string): Promise<void> {
    return signalAgent(this.host(host), "SIGTERM");
  }

  /** Powers the host on and starts any daemon that is not running. Resolves when the daemons respond. */
  async start(host: string): Promise<void> {
    const plan = this.host(host);
    await powerOn(plan, this.hosts);
    if (plan.role !== "client") await startDaemons(plan, this.#readSize()?.agents === true);
  }

  /** Sends SIGSTOP to all processes of the host. The host hangs, but its kernel still responds to packets. */
  async freeze(host: string): Promise<void> {
    this.#signal(this.host(host), "SIGSTOP");
  }

  /** Resumes the processes that `freeze` stopped. */
  async thaw(host: string): Promise<void> {
    this.#signal(this.host(host), "SIGCONT");
  }

  /** Disconnects the host's network cable. */
  cut(host: string): Promise<void> {
    return setLinkState(this.host(host), "cut");
  }

  /** Reconnects the host's network cable. */
  heal(host: string): Promise<void> {
    return setLinkState(this.host(host), "healed");
  }

  /** Drops the given percentage of the host's packets in each direction. Pass 0 to stop dropping. */
  async drop(host: string, percent: number): Promise<void> {
    if (!Number.isInteger(percent) || percent < 0 || percent > 100)
      throw new Error("percent must be an integer from 0 to 100");
    await setPacketLoss(this.host(host), percent);
  }

  /** Loads an image archive into the engine of every running node. */
  async load(file: string): Promise<void> {
    const table = readProcesses();
    const running = this.nodes.filter((host) => findHostProcesses(table, host).engine !== undefined);
    await Promise.all(running.map((host) => loadImage(host, file)));
  }

  async #restoreHost(host: HostPlan): Promise<void> {
    this.#signal(host, "SIGCONT");
    await powerOn(host, this.hosts);
    await setLinkState(host, "healed");
    await setPacketLoss(host, 0);
  }

  async #startAll(agents: boolean, reportProgress: (message: string) => void): Promise<void> {
    await Promise.all(this.nodes.map((host) => startDaemons(host, agents, reportProgress)));
  }

  async #loadImages(images: readonly ImageFile[], reportProgress: (message: string) => void): Promise<void> {
    let loaded = 0;
    const loadImagesIntoHost = async (host: HostPlan): Promise<void> => {
      // Load the images into each engine sequentially, because they all share the same base layer.
      for (const image of images) if ((await ensureImage(host, image)) === "loaded") loaded += 1;
    };
    await Promise.all(this.nodes.map(loadImagesIntoHost));
    reportProgress(loaded === 0 ? "already loaded" : images.map((image) => image.name).join(", "));
  }

  #signal(host: HostPlan, signal: "SIGSTOP" | "SIGCONT"): void {
    const signalledPids = new Set<number>();
    // Repeats until no new process is found, because a process may fork during the scan.
    for (let before = -1; before !== signalledPids.size; ) {
      before = signalledPids.size;
      for (const row of findHostProcesses(readProcesses(), host).all) {
        if (signalledPids.has(row.pid)) continue;
        signalledPids.add(row.pid);
        sendSignal(row.pid, signal);
      }
    }
  }

  #readSize(): LabSize | undefined {
    const { sizeFile } = getLabPaths(this.name);
    if (!existsSync(sizeFile)) return undefined;
    return JSON.parse(readFileSync(sizeFile, "utf8")) as LabSize; // The cast is safe because #writeSize writes this file.
  }

  #writeSize(requested: Pick<UpOptions, keyof LabSize>): LabSize {
    const existing = this.#readSize();
    const before: LabSize = existing ?? { managers: 0, workers: 0, agents: false };
    const directory = requested.engine ?? (existing === undefined ? process.env["SKEIN_LAB_ENGINE"] : undefined);
    const engine = directory === undefined ? before.engine : resolveEngineDirectory(directory);
    if (requested.ipv6Only === true && before.ipv6Only !== true && this.hosts.length > 0) {
      throw new Error(
        `--ipv6-only: lab ${this.name} already has IPv4 addresses; run "down" first, or choose another --name`,
      );
    }
    const { memoryMb } = existing ?? requested;
    const size = {
      ...((requested.ipv6Only === true || before.ipv6Only === true) && { ipv6Only: true }),
      managers: Math.max(requested.managers, before.managers),
      workers: Math.max(requested.workers, before.workers),
      agents: requested.agents || before.agents,
      ...(engine !== undefined && { engine }),
      ...(memoryMb !== undefined && { memoryMb }),
    };
    planHosts(this.name, size); // Validate the lab size. This call throws if the size is invalid.
    const { sizeFile, stateDirectory } = getLabPaths(this.name);
    mkdirSync(stateDirectory, { recursive: true });
    mkdirSync(runRoot, { recursive: true });
    chmodSync(stateRoot, 0o700); // Restrict access, because the directory contains certificates and container data.
    writeFileSync(sizeFile, `${JSON.stringify(size)}\n`);
    return size;
  }
}

/**
 * Starts a lab for the contract tests of the engine adapter. The hosts (w1, w2, …) run Docker Engine, but not skeind.
 */
export async function startEngines(
  name: string,
  count: number,
  images: readonly ImageFile[],
  engine?: string,
): Promise<Lab> {
  const lab = new Lab(name);
  await lab.up({ managers: 0, workers: count, agents: false, images, engine });
  return lab;
}

async function signalAgent(host: HostPlan, signal: "SIGKILL" | "SIGTERM"): Promise<void> {
  const { agent } = findHostProcesses(readProcesses(), host);
  if (agent === undefined) return;
  process.kill(agent.pid, signal);
  await until({ what: `skeind on ${host.name} to exit`, timeoutMs: 30_000, everyMs: 10 }, async () => {
    return findHostProcesses(readProcesses(), host).agent?.pid !== agent.pid;
  });
}

/** Checks that the directory contains the engine binaries and returns its absolute path. */
function resolveEngineDirectory(directory: string): string {
  const path = resolve(directory);
  const missingBinaries = ["dockerd", "containerd"].filter((program) => !existsSync(`${path}/${program}`));
  if (missingBinaries.length === 0) return path;
  throw new Error(`--engine ${directory}: the directory does not contain ${missingBinaries.join(" or ")}`);
}

function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
