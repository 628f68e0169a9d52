import type { Cluster, Info, Network, Node, SecretOrConfig, Service, Task } from "../../model/api/responses.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import { isSubnet } from "../../model/parse/network-spec.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { parseSubnet, type Subnet } from "../../model/shared/ipv4.ts";
import { lockName } from "../machine/lock.ts";
import type { NodeApi } from "../machine/node-api.ts";
import { stateConfigPrefix } from "./state.ts";

/** An entry of Docker Engine's container list. */
export interface Container {
  readonly Names: readonly string[];
  readonly Labels: Labels | null;
  readonly Mounts: readonly { readonly Type: string; readonly Name?: string; readonly Destination: string }[] | null;
  readonly NetworkSettings?: { readonly Networks: Readonly<Record<string, unknown>> | null } | null;
}

/** The state of a Docker Swarm, without the content of its secrets. */
export interface Snapshot {
  readonly cluster: Pick<Cluster, "Spec" | "DefaultAddrPool" | "SubnetSize" | "DataPathPort">;
  readonly nodes: readonly Node[];
  readonly networks: readonly Network[];
  readonly secrets: readonly SecretOrConfig[];
  readonly configs: readonly SecretOrConfig[];
  readonly services: readonly Service[];
  readonly tasks: readonly Task[];
  /** The manager's time, for comparison with the timestamps of the tasks. */
  readonly now: number;
  /** The running containers by node ID. */
  readonly containers: ReadonlyMap<string, readonly Container[]>;
}

/** The name of the temporary service that mounts the secrets. The service's image has the same name. */
export const secretReaderName = "skein-takeover-secrets";

export async function readSnapshot(swarm: NodeApi, engines: ReadonlyMap<string, NodeApi>): Promise<Snapshot> {
  const [cluster, nodes, networks, secrets, configs, services, tasks, info] = await Promise.all([
    swarm.get<Cluster>("/swarm"),
    swarm.get<readonly Node[]>("/nodes"),
    swarm.get<readonly Network[]>("/networks"),
    swarm.get<readonly SecretOrConfig[]>("/secrets"),
    swarm.get<readonly SecretOrConfig[]>("/configs"),
    swarm.get<readonly Service[]>("/services"),
    swarm.get<readonly Task[]>("/tasks"),
    swarm.get<Info & { SystemTime: string }>("/info"),
  ]);
  const containers = await Promise.all(
    [...engines].map(async ([id, engine]) => [id, await listContainers(engine)] as const),
  );
  // Services refer to the predefined networks by IDs that do not appear in the network list.
  const listedNetworkIds = new Set(networks.map(({ Id }) => Id));
  const unlistedNetworkIds = new Set(
    services.flatMap(({ Spec }) => getNetworkIds(Spec)).filter((id) => !listedNetworkIds.has(id)),
  );
  const predefinedNetworks: Network[] = [];
  for (const id of unlistedNetworkIds)
    predefinedNetworks.push({ ...(await swarm.get<Network>(`/networks/${id}`)), Id: id });
  return {
    cluster,
    nodes,
    networks: [...networks.filter(({ Scope }) => Scope === "swarm"), ...predefinedNetworks],
    secrets,
    configs: configs.filter(({ Spec }) => Spec.Name !== lockName && !Spec.Name.startsWith(stateConfigPrefix)),
    services: services.filter(({ Spec }) => Spec.Name !== secretReaderName),
    tasks,
    now: Date.parse(info.SystemTime),
    containers: new Map(containers),
  };
}

/** Lists the containers that have a process, including paused and restarting containers. */
export function listContainers(engine: NodeApi): Promise<readonly Container[]> {
  return engine.get<readonly Container[]>("/containers/json");
}

export function getServiceName({ Labels }: Container): string | undefined {
  return Labels?.["com.docker.swarm.service.name"];
}

/** Returns the orchestrator that manages the container, or undefined for a standalone container. */
export function getOrchestrator(container: Container): "Swarm" | "Skein" | undefined {
  if (getServiceName(container) === undefined) return undefined;
  return container.Labels?.["skein.managed"] === undefined ? "Swarm" : "Skein";
}

/**
 * Returns the networks that must be created in Skein. Excludes the ingress network and the predefined networks, because
 * Skein has its own.
 */
export function getUserNetworks({ networks }: Pick<Snapshot, "networks">): readonly Network[] {
  return networks.filter(({ Name, Ingress }) => !Ingress && !["host", "bridge", "none"].includes(Name));
}

export function listIpv4Subnets({ IPAM }: Network): readonly Subnet[] {
  return (IPAM.Config ?? []).flatMap(({ Subnet = "" }) => (isSubnet(Subnet) ? parseSubnet(Subnet) : []));
}

export function getNetworkIds({ TaskTemplate, Networks }: ServiceSpec): readonly string[] {
  return (TaskTemplate.Networks ?? Networks ?? []).map(({ Target }) => Target);
}
