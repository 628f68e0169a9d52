import { EngineError } from "../../../base/docker/error.ts";
import type { EngineNetwork } from "../../../model/network/container-networking.ts";
import { localDrivers } from "../../../model/network/local.ts";
import type { NetworkResponse } from "./responses.ts";

/**
 * Adds the settings of the network's config-only network, if it has one, to the create request. They are copied,
 * because the engine accepts no labels together with `ConfigFrom`, and Skein identifies its networks by label.
 */
export async function withConfig(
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

/** Adds the network's name to an error from one of the engine's built-in drivers, which omit it. */
export function withNetworkName(error: unknown, { name, driver }: EngineNetwork): unknown {
  if (!(error instanceof EngineError) || error.kind === "away" || !localDrivers.includes(driver)) return error;
  // The engine interprets an unknown parent interface as a VLAN to create.
  const reason = error.message.replace(/invalid subinterface vlan name ([^\s,]+),.*/, "interface $1 does not exist");
  return new EngineError(error.kind, `failed to create ${driver} network ${name} on this node: ${reason}`, error);
}
