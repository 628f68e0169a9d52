import { EngineError } from "../../../base/docker/error.ts";
import type { EngineNetwork } from "../../../model/network/container-networking.ts";
import { localDrivers } from "../../../model/network/local.ts";
import type { NetworkResponse } from "./responses.ts";

/**
 * If the network refers to a config-only network, copies that network's settings into the create request. The API's
 * `ConfigFrom` field cannot be used, because the engine rejects it in combination with labels, and Skein needs labels
 * to identify its networks.
 */
export async function withConfigOnlyNetworkSettings(
  body: Readonly<Record<string, unknown>>,
  { name, configFrom }: EngineNetwork,
  inspect: (name: string) => Promise<NetworkResponse | undefined>,
): Promise<Readonly<Record<string, unknown>>> {
  if (configFrom === undefined) return body;
  const config = await inspect(configFrom);
  if (config?.ConfigOnly === true)
    return { ...body, IPAM: config.IPAM, Options: config.Options, EnableIPv6: config.EnableIPv6 };
  const hint = `run "docker network create --config-only … ${configFrom}" on that node`;
  throw new EngineError(
    "refused",
    `network ${name}: config-only network ${configFrom} does not exist on this node; ${hint}`,
  );
}

/**
 * Adds the network's name to an error message. The engine's built-in network drivers do not include the name in their
 * errors.
 */
export function withNetworkName(error: unknown, { name, driver }: EngineNetwork): unknown {
  if (!(error instanceof EngineError) || error.kind === "away" || !localDrivers.includes(driver)) return error;
  // If the parent interface does not exist, the engine tries to create it as a VLAN and reports a misleading error.
  const reason = error.message.replace(/invalid subinterface vlan name ([^\s,]+),.*/, "interface $1 does not exist");
  return new EngineError(error.kind, `failed to create ${driver} network ${name} on this node: ${reason}`, error);
}
