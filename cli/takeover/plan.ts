import { isIpv4 } from "../../base/ip/address.ts";
import { findSpecError } from "../../client/compose/convert/validate-spec.ts";
import type { Network, SecretOrConfig, Service, Task } from "../../model/api/responses.ts";
import { isAnonymousVolumeName } from "../../model/cluster/volume.ts";
import { parseNetworkSpec, validateNetworkSpec } from "../../model/parse/network-spec.ts";
import { parseSecretOrConfigSpec } from "../../model/parse/secret-spec.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { contains, parseAddress } from "../../model/shared/ipv4.ts";
import { prefixProblemsWithHostName as withName } from "../machine/checks.ts";
import { describeHealthProblem, getNodeName } from "../machine/cluster.ts";
import { formatStoppedServerAdvice, isLikelyStoppedServer, listFinishedTasks } from "./history.ts";
import { listVolumeNames } from "./moved-data.ts";
import { describeLostNode } from "./nodes.ts";
import { getScalingSteps } from "./scaling.ts";
import { getOrchestrator, getServiceName, getUserNetworks, listIpv4Subnets, type Snapshot } from "./snapshot.ts";
import {
  hasRestartLimit,
  isActive,
  isEngineSocket,
  isJob,
  type ServiceRecord,
  toNetworkRequest,
  toServiceRecord,
} from "./specs.ts";

/** Skein uses these ports because Docker Swarm occupies the default ports until Swarm is removed. */
export const ports = { cluster: 2378, dataPath: 4791, encryption: 4792 } as const;

export interface Plan {
  readonly services: readonly ServiceRecord[];
  /** Maps each named volume to the nodes on which tasks mount it. */
  readonly volumes: ReadonlyMap<string, ReadonlySet<string>>;
  /** The problems that prevent the takeover. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

export function createPlan(snapshot: Snapshot, options: { readonly discardsAnonymousVolumes: boolean }): Plan {
  // Plugin services have no container spec.
  const supportedServices = snapshot.services.filter(({ Spec }) => Spec.TaskTemplate.ContainerSpec !== undefined);
  const services = supportedServices.map((service) => toServiceRecord(service, snapshot.tasks, snapshot.now));
  const mounts = listVolumeMounts(snapshot);
  const anonymousVolumeMessages = mounts
    .filter(({ name }) => isAnonymousVolumeName(name))
    .map(
      ({ service, target }) =>
        `service ${service}: ${target} is an anonymous volume, whose files are lost when the task is replaced`,
    );
  const anonymousVolumeHint = "Move the files to a named volume, or pass --discard-anonymous-volumes";
  const problems = [
    ...checkNodes(snapshot),
    ...checkNetworks(snapshot),
    ...snapshot.secrets.flatMap(checkSecret),
    ...snapshot.configs.flatMap(({ Spec }) =>
      withName(`config ${Spec.Name}`, [getValidationError(() => parseSecretOrConfigSpec(Spec))]),
    ),
    ...snapshot.services.flatMap((service) =>
      withName(
        `service ${service.Spec.Name}`,
        supportedServices.includes(service)
          ? checkService(service, snapshot)
          : ["plugin services are not supported. Remove the service"],
      ),
    ),
    ...(options.discardsAnonymousVolumes
      ? []
      : anonymousVolumeMessages.map((text) => `${text}. ${anonymousVolumeHint}`)),
  ];
  const warnings = [
    ...listWarnings(snapshot, services),
    ...(options.discardsAnonymousVolumes ? anonymousVolumeMessages : []),
  ];
  return {
    services,
    volumes: listUsedCopies(snapshot, services),
    problems: [...new Set(problems)],
    warnings: [...new Set(warnings)],
  };
}

/**
 * Omits the volumes of a service in which every task fails, because Swarm may have moved such a task away from its
 * data. If only some replicas fail, their copies count as used, although no container may mount them right now.
 */
function listUsedCopies(snapshot: Snapshot, services: readonly ServiceRecord[]): Plan["volumes"] {
  const failing = services.filter(({ failing = 0 }) => failing > 0);
  const copies = [
    ...listVolumeMounts(snapshot).filter(
      ({ name, service }) =>
        !isAnonymousVolumeName(name) && !failing.some(({ spec, running }) => spec.Name === service && running === 0),
    ),
    ...failing
      .filter(({ running }) => running > 0)
      .flatMap(({ spec, slots }) =>
        Object.entries(slots).flatMap(([slot, nodeId]) => {
          const hostname = snapshot.nodes.find(({ ID }) => ID === nodeId)?.Description?.Hostname ?? "";
          return listVolumeNames(spec, Number(slot) || 0, { hostname }).map((name) => ({ name, nodeId }));
        }),
      ),
  ];
  return new Map(
    [...Map.groupBy(copies, ({ name }) => name)].map(([name, users]) => [
      name,
      new Set(users.map(({ nodeId }) => nodeId)),
    ]),
  );
}

function listVolumeMounts({ containers }: Snapshot) {
  return [...containers].flatMap(([nodeId, list]) =>
    list
      .filter((container) => getOrchestrator(container) === "Swarm")
      .flatMap((container) =>
        (container.Mounts ?? [])
          .filter(({ Type }) => Type === "volume")
          .map(({ Name = "", Destination }) => ({
            nodeId,
            name: Name,
            target: Destination,
            service: getServiceName(container),
          })),
      ),
  );
}

function checkNodes({ nodes, tasks, cluster }: Snapshot): readonly string[] {
  const isPortTaken = cluster.DataPathPort === ports.dataPath || cluster.DataPathPort === ports.encryption;
  return [
    ...(isPortTaken
      ? [`Swarm uses ${cluster.DataPathPort}/udp as its data path port, but Skein needs that port. Migrate manually`]
      : []),
    ...nodes.flatMap((node) => {
      const state = describeHealthProblem(node);
      const hasTasks = tasks.some((task) => task.NodeID === node.ID && isActive(task));
      return withName(`node ${getNodeName(node)}`, [
        state !== undefined && describeLostNode(node, `the node is ${state}`),
        node.Spec.Availability !== "active" &&
          hasTasks &&
          `its tasks would not be able to restart, because its availability is ${node.Spec.Availability}. Make the node active, or drain it and wait`,
      ]);
    }),
  ];
}

function checkNetworks(snapshot: Snapshot): readonly string[] {
  return getUserNetworks(snapshot).flatMap((network) =>
    withName(`network ${network.Name}`, [
      network.Driver === "overlay"
        ? (getValidationError(() => validateNetworkSpec(parseNetworkSpec(toNetworkRequest(network)))) ??
          describeNodeOverlap(network, snapshot))
        : `only overlay networks can be taken over, but the driver is ${network.Driver}. Remove the network, and create it in Skein afterwards`,
    ]),
  );
}

/**
 * Describes an overlap between the network's subnet and a node's address. Swarm allocates subnets from 10.0.0.0/8 even
 * if the hosts use those addresses, but Skein rejects such a subnet.
 */
function describeNodeOverlap(network: Network, { nodes }: Snapshot): string | undefined {
  const subnets = listIpv4Subnets(network);
  const node = nodes.find(
    ({ Status: { Addr = "" } }) => isIpv4(Addr) && subnets.some((subnet) => contains(subnet, parseAddress(Addr))),
  );
  return (
    node &&
    `its subnet contains the address ${node.Status.Addr} of node ${getNodeName(node)}. Recreate the network with another --subnet`
  );
}

function checkSecret({ Spec }: SecretOrConfig): readonly string[] {
  return withName(`secret ${Spec.Name}`, [
    Spec.Driver !== undefined && "secret drivers are not supported. Replace this secret with an ordinary secret",
    Spec.Templating !== undefined &&
      "templated secrets cannot be read from Swarm. Replace this secret with an ordinary secret",
  ]);
}

function checkService(service: Service, { tasks, now }: Snapshot): readonly (string | false | undefined)[] {
  const record = toServiceRecord(service, tasks, now);
  const { spec } = record;
  const unstableIdPattern =
    spec.Mode.Global === undefined ? /\.(Node\.ID|Service\.ID|Task\.(ID|Name))/ : /\.(Node\.ID|Service\.ID|Task\.)/;
  const renamedMount = spec.TaskTemplate.ContainerSpec.Mounts?.find(
    ({ Source = "" }) => Source.includes("{{") && unstableIdPattern.test(Source),
  );
  const port = spec.EndpointSpec?.Ports?.find(({ Protocol, PublishedPort }) =>
    Protocol === "tcp"
      ? PublishedPort === ports.cluster
      : PublishedPort === ports.dataPath || PublishedPort === ports.encryption,
  );
  return [
    findSpecError(spec)?.reason,
    ["updating", "rollback_started"].includes(service.UpdateStatus?.State ?? "") &&
      "an update is in progress. Wait until it has finished",
    isJob(spec) &&
      tasks.some((task) => task.ServiceID === service.ID && isActive(task)) &&
      "the job is running. Wait until it has completed",
    renamedMount !== undefined &&
      `the mount source ${renamedMount.Source} contains an ID that is different in Skein. Use a fixed name or {{.Node.Hostname}}`,
    port !== undefined &&
      `the published port ${port.PublishedPort}/${port.Protocol} is reserved for Skein. Publish a different port`,
    describePlacementProblem(record),
    hasStoppedServer(service, tasks) &&
      `a task has exited, and its restart policy does not restart it. ${formatStoppedServerAdvice(spec, "docker")}`,
  ];
}

function listFinished({ ID, Spec }: Service, tasks: readonly Task[]): readonly Task[] {
  const own = tasks.filter(({ ServiceID }) => ServiceID === ID);
  return isJob(Spec) || Spec.Mode.Replicated?.Replicas === 0 ? [] : listFinishedTasks(Spec, own);
}

function hasStoppedServer(service: Service, tasks: readonly Task[]): boolean {
  const { Spec } = service;
  // A task that a forced update has not replaced is on a node that the service no longer uses.
  return listFinished(service, tasks).some(
    (task) => isLikelyStoppedServer(Spec, task) && (task.Spec.ForceUpdate ?? 0) === Spec.TaskTemplate.ForceUpdate,
  );
}

function describeFinishedTasks(service: Service, tasks: readonly Task[]): string | undefined {
  if (listFinished(service, tasks).length === 0 || hasStoppedServer(service, tasks)) return undefined;
  const { Name, Mode } = service.Spec;
  const change = Mode.Global === undefined ? "scales the service down" : "excludes its node with a constraint";
  return `a one-off task has finished. The takeover ${change}, so that the task does not run again. If it is a stopped server, run \`docker service update --force ${Name}\` first`;
}

export function describePlacementProblem(record: ServiceRecord): string | undefined {
  if (getScalingSteps(record) !== undefined) return undefined;
  const [found, replicas] = [Object.keys(record.slots).length, record.spec.Mode.Replicated?.Replicas];
  return found === replicas
    ? "volumes with {{.Task.Slot}} need consecutive slot numbers, and the replicas must either all run on one node or each run on a different node"
    : `${found} of ${replicas} replicas are running, so Skein cannot determine which nodes store the data. Repair the service, or scale it to 0`;
}

function listWarnings(snapshot: Snapshot, services: readonly ServiceRecord[]): readonly string[] {
  const { cluster, containers, nodes } = snapshot;
  const overlays = new Set(getUserNetworks(snapshot).map(({ Name }) => Name));
  const standaloneContainerWarnings = nodes.flatMap((node) =>
    (containers.get(node.ID) ?? [])
      .filter((container) => getOrchestrator(container) === undefined)
      .filter(({ NetworkSettings }) => Object.keys(NetworkSettings?.Networks ?? {}).some((name) => overlays.has(name)))
      .map(
        ({ Names }) =>
          `container ${Names[0]?.slice(1)} on ${getNodeName(node)}: it stays on Swarm's network, and cannot reach the services. After \`skein takeover start\`, recreate the container through Skein's socket`,
      ),
  );
  return [
    ...(cluster.Spec.EncryptionConfig.AutoLockManagers
      ? ["autolock is not copied. Turn it on with `skein swarm update --autolock`"]
      : []),
    ...standaloneContainerWarnings,
    ...snapshot.services.flatMap((service) =>
      withName(`service ${service.Spec.Name}`, [
        service.UpdateStatus?.State.endsWith("paused") &&
          "its update is paused. All tasks will start with the newest spec",
        describeFinishedTasks(service, snapshot.tasks),
      ]),
    ),
    ...services.flatMap(({ spec, running, failing = 0 }) =>
      withName(`service ${spec.Name}`, [
        isJob(spec) && "the job is imported as a stopped service, so that it does not run again",
        failing > 0 &&
          `its tasks keep exiting in Swarm (${failing} of ${failing + running}). The takeover starts those tasks, but does not wait for them`,
        failing === 0 &&
          running < (spec.Mode.Replicated?.Replicas ?? 0) &&
          `only ${running} of ${spec.Mode.Replicated?.Replicas} replicas are running`,
        running > 0 &&
          hasRestartLimit(spec) &&
          "if it reaches its restart limit while the other services start, the takeover restarts it",
        spec.TaskTemplate.ContainerSpec.Mounts?.some(({ Source }) => isEngineSocket(Source)) &&
          "it mounts the Docker socket, and will get Skein's socket instead",
      ]),
    ),
  ];
}

function getValidationError(validate: () => unknown): string | undefined {
  try {
    validate();
    return undefined;
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return error.message;
  }
}
