import { fileURLToPath } from "node:url";
import type { DoctorStep, ProbeResult } from "../../../model/network/doctor.ts";
import { asId } from "../../../model/shared/id.ts";
import type { AssignmentItem, PeerItem } from "../../../model/task/assignment.ts";
import { Agent } from "./agent-process.ts";
import { EngineClient } from "./engine-client.ts";
import { Namespace } from "./namespace.ts";

/*
 * A test cluster of two nodes and a client, which are connected by a router. The nodes run the real data plane. Each
 * host is a network namespace, and the test acts as the Docker Engine and the leader.
 *
 * Node N has the addresses 10.99.N.2 and fd99:N::2, and a task at 10.0.1.1N on a dual-stack overlay. Both tasks belong
 * to the service `web`. TCP port 808N is published to the task on node N. Ports 8080 and 8090 (sticky) are published to
 * both tasks. Node 1 also has a task on the gateway network.
 */

export type NodeIndex = TaskIndex | 3;
type Edit = (item: AssignmentItem) => AssignmentItem | readonly AssignmentItem[];
type TaskIndex = 1 | 2;
const indices = [1, 2] as const;
export const clientAddress = { 4: "10.99.9.2", 6: "fd99:9::2" } as const;
export const virtualIp = "10.0.1.100";
const networkId = asId<"network">("n-app");
const gatewayTaskAddress = "10.200.1.20";

/** Responds to each TCP connection on port 80 with the client's address. */
const echoServer = `
  require("net").createServer((socket) => socket.on("error", () => {}).end(socket.remoteAddress.replace("::ffff:", "")))
    .listen(80, "::", () => console.log("listening"))`;

export interface ClusterOptions {
  /** Environment variables of the nodes' processes. */
  readonly env?: Readonly<Record<string, string>>;
  /** Runs before the nodes start. */
  readonly prepare?: (cluster: NamespaceCluster) => Promise<void>;
  /** Overrides for the fields of each node's peer assignment. */
  readonly peers?: Partial<Record<NodeIndex, Partial<PeerItem>>>;
  /** The path of agent.ts. Set this to run a different version of Skein. */
  readonly agent?: string;
  /** The Node.js script that the tasks run. */
  readonly server?: string;
  /** Adds node 3, which runs no task. */
  readonly hasThirdNode?: boolean;
}

type Namespaces = Record<"router" | "client" | "gatewayTask" | `node${NodeIndex}` | `task${TaskIndex}`, Namespace>;

export class NamespaceCluster {
  readonly at: Namespaces;
  readonly #options: ClusterOptions;
  readonly #nodes: readonly NodeIndex[];
  readonly #agents = new Map<NodeIndex, Agent>();

  private constructor(at: Namespaces, options: ClusterOptions) {
    this.at = at;
    this.#options = options;
    this.#nodes = options.hasThirdNode === true ? [...indices, 3] : indices;
  }

  static async start(options: ClusterOptions = {}): Promise<NamespaceCluster> {
    const names = ["router", "client", "gatewayTask", "node1", "node2", "node3", "task1", "task2"] as const;
    const entries = await Promise.all(names.map(async (name) => [name, await Namespace.create()] as const));
    // The cast is safe because there is an entry for every name.
    const cluster = new NamespaceCluster(Object.fromEntries(entries) as Namespaces, options);
    await cluster.#connect();
    await options.prepare?.(cluster);
    await Promise.all(cluster.#nodes.map((index) => cluster.startNode(index, options.agent)));
    await Promise.all([...indices.map((index) => cluster.#startTask(index)), cluster.#startGatewayTask()]);
    await Promise.all(indices.map((index) => cluster.#apply(index)));
    return cluster;
  }

  /** Starts the node's process, after killing the previous process. */
  async startNode(index: NodeIndex, script = fileURLToPath(new URL("agent.ts", import.meta.url))): Promise<void> {
    await this.killNode(index);
    const env = Object.entries(this.#options.env ?? {}).map(([name, value]) => `${name}=${value}`);
    const agent = new Agent(this.at[`node${index}`].inside(["env", ...env, process.execPath, script, "/run/skein"]));
    this.#agents.set(index, agent);
    await agent.readResponse();
    await this.#apply(index);
  }

  /** Applies the standard assignments on the nodes, with `edit` applied to each item. */
  async assign(edit?: Edit, nodes = this.#nodes): Promise<void> {
    await Promise.all(nodes.map((index) => this.#apply(index, edit)));
  }

  async killNode(index: NodeIndex): Promise<void> {
    await this.#agents.get(index)?.kill();
    this.#agents.delete(index);
  }

  /** Runs `skein doctor` on both nodes, and returns the failed probes between the nodes. */
  async diagnose(): Promise<readonly (ProbeResult & { readonly node: NodeIndex })[]> {
    const probe: DoctorStep = { step: "probe", nodes: ["n1", "n2"], managers: [] };
    const results = [];
    for (const step of [{ step: "prepare" }, probe, { step: "finish" }] as const) {
      const replies = indices.map(async (node) => {
        const { error, results: nodeResults = [] } =
          (await this.#agents.get(node)?.send({ kind: "diagnose", step })) ?? {};
        if (error !== undefined) throw new Error(error);
        return nodeResults.map((result) => ({ ...result, node }));
      });
      results.push(...(await Promise.all(replies)).flat());
    }
    return results.filter(({ kind, failure }) => failure !== undefined && kind !== "nameserver");
  }

  /** Connects to a task, and returns the client address that the task saw. Returns "" if there is no response. */
  request(from: keyof Namespaces, host: string, port: number): Promise<string> {
    return this.at[from].sh(`timeout 3 bash --norc -c 'cat </dev/tcp/${host}/${port}' 2>/dev/null || :`);
  }

  /**
   * Queries node 1's DNS server for the service `web`, and returns the service's address. Returns "" if there is no
   * response.
   */
  resolve(from: "task1" | "gatewayTask", protocol: "udp" | "tcp"): Promise<string> {
    const query = "\\0\\1\\1\\0\\0\\1\\0\\0\\0\\0\\0\\0\\3web\\0\\0\\1\\0\\1";
    const send = `printf "${protocol === "tcp" ? "\\0\\25" : ""}${query}" >&3`;
    const receive = `dd bs=512 count=1 <&3 | tail -c 4 | od -An -tu1 | xargs | tr " " .`;
    return this.at[from].sh(
      `timeout 3 bash --norc -c 'exec 3<>/dev/${protocol}/10.200.1.1/53; ${send}; ${receive}' 2>/dev/null || :`,
    );
  }

  async close(): Promise<void> {
    await Promise.all(this.#nodes.map((index) => this.killNode(index)));
    for (const namespace of Object.values(this.at)) namespace.close();
  }

  async #connect(): Promise<void> {
    const { router, node1, node2, node3, client } = this.at;
    await router.sh("echo 1 | tee /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv6/conf/all/forwarding");
    const links = Object.entries({ 1: node1, 2: node2, 3: node3, 9: client }).map(async ([number, host]) => {
      await router.sh(`
        ip link add to${number} up type veth peer name eth0 netns ${host.pid}
        ip address add 10.99.${number}.1/24 dev to${number}; ip address add fd99:${number}::1/64 dev to${number} nodad`);
      await host.sh(`
        ip link set eth0 up; ip address add 10.99.${number}.2/24 dev eth0; ip address add fd99:${number}::2/64 dev eth0 nodad
        ip route add default via 10.99.${number}.1; ip route add default via fd99:${number}::1`);
    });
    await Promise.all(links);
  }

  async #apply(index: NodeIndex, edit: Edit = (item) => item): Promise<void> {
    const peers = this.#nodes.map((slice): PeerItem => {
      const standard = { nodeId: asId<"node">(`n${slice}`), slice, dataPathAddress: `10.99.${slice}.2` };
      return { kind: "peer", ...standard, ...this.#options.peers?.[slice] };
    });
    const { error } =
      (await this.#agents.get(index)?.send({ kind: "apply", items: buildAssignments(index, peers).flatMap(edit) })) ??
      {};
    if (error !== undefined) throw new Error(`node ${index}: ${error}`);
  }

  async #startTask(index: TaskIndex): Promise<void> {
    const task = this.at[`task${index}`];
    await this.attach(index, task, 10 + index, { "skein.mesh-address": getMeshAddress(index) });
    await task.sh("ip route add default via 10.0.1.1; ip route add default via fd60::1");
    await task.serve([process.execPath, "-e", this.#options.server ?? echoServer]);
  }

  /** Connects a namespace to the overlay at 10.0.1.`host`. Without options it has no egress, as on an internal network. */
  async attach(index: NodeIndex, task: Namespace, host: number, options: object = {}): Promise<void> {
    const [address, address6] = [`10.0.1.${host}/24`, `fd60::${host.toString(16)}/64`];
    const network = {
      Options: { "com.docker.network.generic": { "skein.network": networkId, "skein.vni": "4097" } },
      IPv4Data: [{ Pool: "10.0.1.0/24", Gateway: "10.0.1.1/24" }],
      IPv6Data: [{ Pool: "fd60::/64", Gateway: "fd60::1/64" }],
    };
    const endpoint = {
      Interface: { Address: address, AddressIPv6: address6 },
      Options: options,
    };
    await this.#join(index, task, { id: host === 10 + index ? "app" : `app${host}`, network, endpoint });
    await task.sh(`
      ip address add ${address} dev eth0; ip address add ${address6} dev eth0 nodad`);
  }

  async #startGatewayTask(): Promise<void> {
    const network = {
      Options: { "com.docker.network.generic": { "skein.slice": "1" } },
      IPv4Data: [{ Pool: "10.200.1.0/24", Gateway: "10.200.1.1/24" }],
    };
    const endpoint = { Interface: { Address: `${gatewayTaskAddress}/32` } };
    await this.#join(1, this.at.gatewayTask, { id: "gateway", network, endpoint });
    await this.at.gatewayTask.sh(`
      ip address add ${gatewayTaskAddress}/32 dev eth0; ip route add 10.200.1.1 dev eth0; ip route add default via 10.200.1.1`);
  }

  /** Calls the network driver as the Docker Engine would, and moves the interface into the task's namespace. */
  async #join(index: NodeIndex, task: Namespace, { id, network, endpoint }: Attachment): Promise<void> {
    const node = this.at[`node${index}`];
    const driver = new EngineClient(`/proc/${node.pid}/root/run/docker/plugins/skein.sock`);
    const calls = {
      CreateNetwork: network,
      CreateEndpoint: endpoint,
      Join: { SandboxKey: `/proc/${task.pid}/ns/net` },
    };
    for (const [method, body] of Object.entries(calls)) {
      const response = await driver.call(`/NetworkDriver.${method}`, { NetworkID: id, EndpointID: id, ...body });
      if (response.status !== 200) throw new Error(`${method}: ${JSON.stringify(response.body)}`);
    }
    await node.sh(`ip link set skc${id} netns ${task.pid} name eth0 up`);
  }
}

interface Attachment {
  readonly id: string;
  readonly network: object;
  readonly endpoint: object;
}

function getMeshAddress(index: number): string {
  return `10.200.${index}.10`;
}

function buildAssignments(index: NodeIndex, peers: readonly PeerItem[]): readonly AssignmentItem[] {
  const serviceId = asId<"service">("web");
  const task = (id: string, gatewayAddress: string, address: string): AssignmentItem => ({
    ...{ kind: "task", id: asId(id), serviceId, serviceName: "web", slot: 1, serviceLabels: {}, ports: [] },
    spec: { ContainerSpec: { Image: "busybox" }, ForceUpdate: 0, Runtime: "container" },
    ...{ desiredState: "running", attachments: [{ networkId, address, aliases: [] }], gatewayAddress },
  });
  const nodeItems = peers.flatMap((peer): readonly AssignmentItem[] => {
    const { nodeId, slice, dataPathAddress } = peer;
    const taskId = asId<"task">(`t${slice}`);
    const mesh = { meshPool: "10.200.0.0/16", dataPathPort: 4_789 };
    const backends = [{ taskId, address: getMeshAddress(slice), port: 80, hasIpv6: true as const }];
    return [
      slice === index
        ? { kind: "self", nodeId, hostname: nodeId, wantedRole: "worker", slice, dataPathAddress, ...mesh }
        : peer,
      { kind: "endpoint", networkId, taskId, nodeId, address: `10.0.1.1${slice}`, dataPathAddress },
      {
        kind: "port",
        mode: "ingress",
        protocol: "tcp",
        publishedPort: 8_080 + slice,
        serviceId,
        ipv6: "direct",
        backends,
      },
    ];
  });
  const subnets = {
    subnet: "10.0.1.0/24",
    gateway: "10.0.1.1",
    ipv6: { subnet: "fd60::/64", gateway: "fd60::1", first: "fd60::" },
  };
  const backends = indices.map((slice) => ({
    taskId: asId<"task">(`t${slice}`),
    address: `10.0.1.1${slice}`,
    names: [],
  }));
  const balanced = indices.map((slice) => ({
    taskId: asId<"task">(`t${slice}`),
    address: getMeshAddress(slice),
    port: 80,
    hasIpv6: true as const,
  }));
  return [
    ...nodeItems,
    { kind: "network", id: networkId, name: "app", vni: 4_097, ...subnets, internal: false, labels: {}, options: {} },
    { kind: "service", networkId, serviceId, names: ["web"], virtualIp, backends },
    {
      kind: "port",
      mode: "ingress",
      protocol: "tcp",
      publishedPort: 8_080,
      serviceId,
      ipv6: "direct",
      backends: balanced,
    },
    {
      kind: "port",
      mode: "ingress",
      protocol: "tcp",
      publishedPort: 8_090,
      serviceId,
      ipv6: "direct",
      isSticky: true,
      backends: balanced,
    },
    ...(index === 3 ? [] : [task(`t${index}`, getMeshAddress(index), `10.0.1.1${index}/24`)]),
    ...(index === 1 ? [task("t3", gatewayTaskAddress, "10.0.1.13/24")] : []),
  ];
}
