import { fileURLToPath } from "node:url";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { getPriorityPrefix } from "../../../deploy/lab/daemons.ts";
import { type Lab, startEngines } from "../../../deploy/lab/lab.ts";
import { run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { EngineNetwork } from "../../../model/network/container-networking.ts";
import type { PortConfig } from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";
import {
  type AssignmentItem,
  type Assignments,
  getItemKey,
  type PeerItem,
  type TaskItem,
} from "../../../model/task/assignment.ts";
import { getContainerNetworking } from "../../container-networking.ts";
import { Agent } from "./agent-process.ts";

/*
 * A test cluster of three lab hosts, each with a Docker Engine and a data plane process. There are no managers or
 * workers. Instead, each node's assignments are computed from a list of tasks that the test provides.
 */

export const hosts = ["w1", "w2", "w3"] as const;
export type HostName = (typeof hosts)[number];

export interface PlannedTask {
  readonly name: string;
  readonly service: string;
  readonly host: HostName;
  readonly networks: readonly string[];
  readonly ready: boolean;
  /** Custom DNS servers, as set by a service's `--dns` flag. */
  readonly nameservers?: readonly string[];
}

interface PlannedService {
  readonly name: string;
  readonly virtual: boolean;
  readonly isSticky?: true;
  readonly ports: readonly PortConfig[];
}

interface PlannedNetwork {
  readonly name: string;
  readonly internal: boolean;
}

export interface Plan {
  readonly networks: readonly PlannedNetwork[];
  readonly services: readonly PlannedService[];
  readonly tasks: readonly PlannedTask[];
  /** Additional nodes that appear in the assignments but do not exist as lab hosts. */
  readonly others?: readonly PeerItem[];
}

/**
 * Derives the address of each network, service and task from its position in the test plan, so that tests can predict
 * the addresses.
 */
const addresses = {
  subnet: (network: number): string => `10.0.${network + 1}.0/24`,
  gateway: (network: number): string => `10.0.${network + 1}.1`,
  virtual: (network: number, service: number): string => `10.0.${network + 1}.${100 + service}`,
  task: (network: number, task: number): string => `10.0.${network + 1}.${10 + task}`,
  mesh: (host: HostName, task: number): string => `10.200.${hosts.indexOf(host) + 1}.${10 + task}`,
} as const;

/** Returns the assignments that a leader would send to the given host. */
function buildAssignments(lab: Lab, plan: Plan, host: HostName): Assignments {
  const items = [
    selfItem(lab, host),
    ...hosts.filter((name) => name !== host).map((name) => peerItem(lab, name)),
    ...(plan.others ?? []),
    ...plan.tasks.filter((task) => task.host === host).map((task) => taskItem(plan, task)),
    ...plan.networks.flatMap((network) => networkItems(lab, plan, { network, host })),
    ...plan.services.flatMap((service) => portItems(plan, service, host)),
  ];
  return new Map(items.map((item) => [getItemKey(item), item]));
}

function selfItem(lab: Lab, host: HostName): AssignmentItem {
  const slice = hosts.indexOf(host) + 1;
  const mesh = { slice, meshPool: "10.200.0.0/16", dataPathPort: 4_789, dataPathAddress: lab.host(host).address };
  return { kind: "self", nodeId: asId(host), hostname: host, wantedRole: "worker", ...mesh };
}

function peerItem(lab: Lab, host: HostName): AssignmentItem {
  const dataPathAddress = lab.host(host).address;
  return { kind: "peer", nodeId: asId(host), slice: hosts.indexOf(host) + 1, dataPathAddress };
}

function taskItem(plan: Plan, task: PlannedTask): TaskItem {
  const number = plan.tasks.indexOf(task);
  const attachments = task.networks.map((name) => {
    const network = plan.networks.findIndex((candidate) => candidate.name === name);
    return { networkId: asId<"network">(`n-${name}`), address: `${addresses.task(network, number)}/24`, aliases: [] };
  });
  return {
    kind: "task",
    id: asId(task.name),
    serviceId: asId(task.service),
    serviceName: task.service,
    slot: 1,
    ...{
      serviceLabels: {},
      spec: {
        ContainerSpec: { Image: "busybox", DNSConfig: { Nameservers: task.nameservers ?? [] } },
        ForceUpdate: 0,
        Runtime: "container",
      },
      desiredState: "running",
      ports: [],
    },
    attachments,
    gatewayAddress: addresses.mesh(task.host, number),
  };
}

interface NetworkOnHost {
  readonly network: PlannedNetwork;
  readonly host: HostName;
}

function networkItems(lab: Lab, plan: Plan, { network, host }: NetworkOnHost): readonly AssignmentItem[] {
  const number = plan.networks.indexOf(network);
  const tasks = plan.tasks.filter((task) => task.networks.includes(network.name));
  if (!tasks.some((task) => task.host === host)) return [];
  const networkId = asId<"network">(`n-${network.name}`);
  const getAddress = (task: PlannedTask): string => addresses.task(number, plan.tasks.indexOf(task));
  const range = { subnet: addresses.subnet(number), gateway: addresses.gateway(number), internal: network.internal };
  const services = plan.services.filter((service) => tasks.some((task) => task.service === service.name));
  return [
    { kind: "network", id: networkId, name: network.name, vni: 4_097 + number, ...range, labels: {}, options: {} },
    ...tasks.map((task): AssignmentItem => {
      const location = { nodeId: asId<"node">(task.host), dataPathAddress: lab.host(task.host).address };
      return { kind: "endpoint", networkId, taskId: asId(task.name), address: getAddress(task), ...location };
    }),
    ...services.map((service): AssignmentItem => {
      const ready = tasks.filter((task) => task.service === service.name && task.ready);
      const virtualIp = addresses.virtual(number, plan.services.indexOf(service));
      return {
        kind: "service",
        networkId,
        serviceId: asId(service.name),
        names: [service.name],
        ...(service.virtual ? { virtualIp } : {}),
        ...(service.isSticky && { isSticky: true }),
        backends: ready.map((task) => ({ taskId: asId(task.name), address: getAddress(task), names: [task.name] })),
      };
    }),
  ];
}

function portItems(plan: Plan, service: PlannedService, host: HostName): readonly AssignmentItem[] {
  const tasks = plan.tasks.filter((task) => task.service === service.name);
  return service.ports.flatMap((port): AssignmentItem[] => {
    const eligible = port.PublishMode === "ingress" ? tasks : tasks.filter((task) => task.host === host);
    if (eligible.length === 0) return [];
    const ready = eligible.filter((task) => task.ready);
    return [
      {
        kind: "port",
        protocol: port.Protocol,
        publishedPort: port.PublishedPort ?? 0,
        mode: port.PublishMode,
        serviceId: asId(service.name),
        ...(service.isSticky && { isSticky: true }),
        backends: ready.map((task) => ({
          taskId: asId(task.name),
          address: addresses.mesh(task.host, plan.tasks.indexOf(task)),
          port: port.TargetPort,
        })),
      },
    ];
  });
}

/** Environment variables of the data plane's process on each host. */
type Environments = Partial<Record<HostName, Readonly<Record<string, string>>>>;

export class LabCluster {
  readonly lab: Lab;
  readonly #agents = new Map<HostName, Agent>();
  readonly #networks = new Map<HostName, Promise<void>>();
  plan: Plan = { networks: [], services: [], tasks: [] };

  readonly #environments: Environments;

  private constructor(lab: Lab, environments: Environments) {
    this.lab = lab;
    this.#environments = environments;
  }

  static async open(name: string, environments: Environments = {}): Promise<LabCluster> {
    const images = await buildDemoImages(() => {});
    const start = (): Promise<Lab> => startEngines(name, hosts.length, images);
    const lab = await start().catch(start); // Retry once. The lab looks up daemons by process name, and a daemon that has just started may not have set its name yet.
    const cluster = new LabCluster(lab, environments);
    for (const host of hosts) await cluster.startAgent(host);
    return cluster;
  }

  async startAgent(host: HostName): Promise<void> {
    const { stateDirectory, engineSocket } = this.lab.host(host);
    const script = fileURLToPath(new URL("agent.ts", import.meta.url));
    const env = Object.entries(this.#environments[host] ?? {}).map(([name, value]) => `${name}=${value}`);
    const command = ["env", ...env, process.execPath, script, `${stateDirectory}/skein/network`, engineSocket];
    // Run the agent in a new session, with the same priority as skeind in a lab, so that load from another lab does not
    // slow down an agent restart.
    const agent = new Agent(["setsid", ...getPriorityPrefix(), ...this.lab.wrapCommand(host, command)]);
    this.#agents.set(host, agent);
    await agent.readResponse();
  }

  /** Powers a host on. The engine and the agent start concurrently, as they do at boot. */
  async boot(host: HostName): Promise<void> {
    const start = (): Promise<void> => this.lab.start(host);
    const booted = start().catch(start); // Retry once. The lab looks up daemons by process name, and a daemon that has just started may not have set its name yet.
    await until({ what: `${host} to power on`, timeoutMs: 60_000, everyMs: 10 }, async () => {
      try {
        return (await this.lab.exec(host, ["test", "-d", "/run/docker/plugins"])).code === 0;
      } catch {
        return false; // The host is still powered off.
      }
    });
    await Promise.all([booted, this.startAgent(host)]);
  }

  agent(host: HostName): Agent {
    const agent = this.#agents.get(host);
    if (agent === undefined) throw new Error(`no agent on ${host}`);
    return agent;
  }

  /** Sends each node its assignments and waits until they are applied. Returns the milliseconds that each node took. */
  async apply(plan: Plan, on: readonly HostName[] = hosts): Promise<readonly number[]> {
    this.plan = plan;
    return Promise.all(
      on.map(async (host) => {
        const items = [...buildAssignments(this.lab, plan, host).values()];
        const { error, elapsedMs } = await this.agent(host).send({ kind: "apply", items });
        if (error !== undefined) throw new Error(`${host}: ${error}`);
        return elapsedMs;
      }),
    );
  }

  docker(host: HostName, ...args: readonly string[]): Promise<string> {
    return run(["docker", "-H", `unix://${this.lab.host(host).engineSocket}`, ...args]).then(({ stdout }) =>
      stdout.trim(),
    );
  }

  /**
   * Starts a container as a worker would. Creates the networks, creates the container on its first network, connects
   * the remaining networks, and starts the container.
   */
  async startContainer(name: string, command: string): Promise<void> {
    const task = this.task(name);
    const { host } = task;
    const {
      attachments,
      dns,
      dnsOptions = [],
    } = getContainerNetworking(taskItem(this.plan, task), buildAssignments(this.lab, this.plan, host));
    for (const { network } of attachments) await this.#ensureNetwork(host, network);
    const [first, ...otherAttachments] = attachments;
    if (first === undefined) throw new Error("a container needs at least one network attachment");
    const options = dnsOptions.flatMap((option) => ["--dns-opt", option]);
    const nameservers = [...dns, ...(task.nameservers ?? [])];
    const resolvers = [...nameservers.flatMap((address) => ["--dns", address]), ...options];
    const { driverOptions = {}, address: ip, network } = first;
    const driverFlags = Object.entries(driverOptions).map(([key, value]) => `,driver-opt=${key}=${value}`);
    const mesh = ["--network", `name=${network.name}${ip === "" ? "" : `,ip=${ip}`}${driverFlags.join("")}`];
    await this.docker(
      host,
      "create",
      "--name",
      name,
      "--hostname",
      name,
      ...mesh,
      ...resolvers,
      "busybox",
      "sh",
      "-c",
      command,
    );
    for (const other of otherAttachments) {
      const driverOptionFlags = Object.entries(other.driverOptions ?? {}).flatMap(([key, value]) => [
        "--driver-opt",
        `${key}=${value}`,
      ]);
      await this.docker(
        host,
        "network",
        "connect",
        "--ip",
        other.address,
        ...driverOptionFlags,
        other.network.name,
        name,
      );
    }
    await this.docker(host, "start", name);
  }

  /** Runs a shell command in a task's container. */
  inTask(name: string, line: string): Promise<string> {
    return this.docker(this.task(name).host, "exec", name, "sh", "-c", line);
  }

  task(name: string): PlannedTask {
    const task = this.plan.tasks.find((candidate) => candidate.name === name);
    if (task === undefined) throw new Error(`no task ${name} in the plan`);
    return task;
  }

  /** Runs a shell command on a host or the client. Returns its output, regardless of the exit code. */
  async onHost(host: string, line: string): Promise<string> {
    return (await this.lab.exec(host, ["sh", "-c", line])).stdout.trim();
  }

  /**
   * Calls are serialized per host, because the Docker Engine rejects concurrent requests to create the same network.
   */
  #ensureNetwork(host: HostName, network: EngineNetwork): Promise<void> {
    const before = this.#networks.get(host) ?? Promise.resolve();
    const after = before.then(() => this.#createNetwork(host, network));
    this.#networks.set(host, after);
    return after;
  }

  async #createNetwork(host: HostName, network: EngineNetwork): Promise<void> {
    const present = await this.docker(host, "network", "ls", "--format", "{{.Name}}");
    if (present.split("\n").includes(network.name)) return;
    const options = Object.entries(network.options).flatMap(([key, value]) => ["-o", `${key}=${value}`]);
    const range = ["--subnet", network.subnet, "--gateway", network.gateway, "--ipam-driver", network.ipamDriver];
    const internal = network.internal ? ["--internal"] : [];
    await this.docker(host, "network", "create", "-d", network.driver, ...range, ...options, ...internal, network.name);
  }
}
