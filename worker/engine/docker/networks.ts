import { EngineError, isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import { getPools } from "../../../model/network/addressing.ts";
import type { EngineNetwork } from "../../../model/network/container-networking.ts";
import { localDrivers } from "../../../model/network/local.ts";
import { withConfigOnlyNetworkSettings, withNetworkName } from "./local-network.ts";
import { removeIfAttachable } from "./migration.ts";
import type { NetworkResponse } from "./responses.ts";

/**
 * Creates the network unless the engine already has a matching one. An outdated network is replaced if Skein owns it
 * and no container uses it.
 */
export async function ensureDockerNetwork(http: DockerHttp, network: EngineNetwork, ownerLabel: string): Promise<void> {
  if (isBuiltInNetwork(network)) return;
  const found = await inspect(http, network.name);
  if (found !== undefined && matchesDesiredNetwork(found, network)) {
    if (!(await removeIfAttachable(http, found, ownerLabel, () => removeDockerNetwork(http, found.Name)))) return;
  } else if (found !== undefined) await removeOutdatedNetwork(http, found, ownerLabel);
  const body = await withConfigOnlyNetworkSettings(createBody(network, ownerLabel), network, (name) =>
    readConfigOnlyNetwork(http, name, network),
  );
  try {
    await http.call({ method: "POST", path: "/networks/create", body });
  } catch (error) {
    // A conflict can mean that an earlier request created the network, but its response was lost.
    const now = isEngineError(error, "conflict") ? await inspect(http, network.name) : undefined;
    if (now === undefined || !matchesDesiredNetwork(now, network)) throw withNetworkName(error, network);
  }
}

/** Whether the network is one of the engine's built-in networks. */
function isBuiltInNetwork({ name, driver }: EngineNetwork): boolean {
  return name === driver && ["host", "none", "bridge"].includes(name);
}

/**
 * Inspects the network with exactly this name. The name in the response must be checked, because the engine falls back
 * to matching ID prefixes. A request for "db" could therefore return a network whose ID starts with "db".
 */
async function inspect(http: DockerHttp, name: string): Promise<NetworkResponse | undefined> {
  try {
    const found = (await http.call({ path: `/networks/${encodeURIComponent(name)}` })) as NetworkResponse; // The cast matches the Docker API.
    return found.Name === name ? found : undefined;
  } catch (error) {
    if (isEngineError(error, "absent") || /based on ID prefix/.test(getErrorMessage(error))) return undefined;
    throw error;
  }
}

/**
 * Reads the settings of a config-only network. Docker Engine 29 does not show the subnets of such a network directly,
 * so this function creates a temporary network from it and inspects that network.
 */
async function readConfigOnlyNetwork(
  http: DockerHttp,
  name: string,
  network: EngineNetwork,
): Promise<NetworkResponse | undefined> {
  const config = await inspect(http, name);
  if (config?.ConfigOnly !== true || (config.IPAM.Config ?? []).length > 0) return config;
  const body = { Name: `skein_config_${network.name}`, Driver: network.driver, ConfigFrom: { Network: name } };
  await removeDockerNetwork(http, body.Name); // A crash may have left the temporary network behind.
  try {
    await http.call({ method: "POST", path: "/networks/create", body });
    const created = await inspect(http, body.Name);
    return created && { ...config, IPAM: created.IPAM };
  } catch (error) {
    throw withNetworkName(error, network);
  } finally {
    await removeDockerNetwork(http, body.Name);
  }
}

async function removeOutdatedNetwork(http: DockerHttp, found: NetworkResponse, ownerLabel: string): Promise<void> {
  if (found.Labels?.[ownerLabel] === undefined) {
    throw new EngineError(
      "conflict",
      `network ${found.Name} already exists on this engine and is not managed by Skein: remove the network on that node, for example with "docker compose down" (without -v)`,
    );
  }
  await removeDockerNetwork(http, found.Name);
}

/** Removes the network if it exists. Throws "conflict" while containers use it. */
export async function removeDockerNetwork(http: DockerHttp, name: string): Promise<void> {
  try {
    const found = await inspect(http, name);
    if (found !== undefined) await http.call({ method: "DELETE", path: `/networks/${found.Id}` });
  } catch (error) {
    // The engine responds with 403 if containers use the network.
    if (error instanceof EngineError && /active endpoints/.test(error.message)) {
      throw new EngineError("conflict", error.message, error);
    }
    if (!isEngineError(error, "absent")) throw error;
  }
}

function matchesDesiredNetwork(found: NetworkResponse, desired: EngineNetwork): boolean {
  // If the network uses a built-in driver, compare only its network ID label, because the engine modifies the other
  // settings.
  const id = localDrivers.includes(desired.driver) ? desired.labels["skein.network"] : undefined;
  if (id !== undefined) return found.Labels?.["skein.network"] === id;
  const subnets = (found.IPAM.Config ?? []).map(({ Subnet }) => Subnet);
  return (
    found.Driver === desired.driver &&
    found.Internal === desired.internal &&
    getPools(desired).every(({ subnet }) => subnets.includes(subnet)) &&
    Object.entries(desired.options).every(([key, value]) => found.Options?.[key] === value)
  );
}

function createBody(network: EngineNetwork, ownerLabel: string): Readonly<Record<string, unknown>> {
  const { name, driver, ipamDriver, internal, options, labels } = network;
  const pools = getPools(network).map(({ subnet, gateway }) => ({
    Subnet: subnet,
    ...(gateway !== "" && { Gateway: gateway }),
  }));
  return {
    Name: name,
    CheckDuplicate: true,
    Driver: driver,
    Internal: internal,
    // The network must not be attachable. When the engine leaves its built-in swarm mode, it disconnects all containers
    // from attachable networks, including local networks.
    Attachable: false,
    IPAM: { Driver: ipamDriver, Config: pools },
    ...(network.ipv6 !== undefined && { EnableIPv6: true }),
    Options: options,
    Labels: { ...labels, [ownerLabel]: "" },
  };
}

export async function hasDockerNetwork(http: DockerHttp, name: string): Promise<boolean> {
  return (await inspect(http, name)) !== undefined;
}
