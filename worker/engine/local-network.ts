import { EngineError } from "../../base/docker/error.ts";
import type { EngineNetwork } from "../../model/network/container-networking.ts";
import { localDrivers } from "../../model/network/local.ts";
import type { NetworkAnswer } from "./docker-shapes.ts";

/**
 * The request for a network with the settings of its config-only network, if it names one. They are copied, because
 * the engine takes no labels beside `ConfigFrom`, and Skein knows its networks by labels.
 */
export async function withConfig(
  body: Readonly<Record<string, unknown>>,
  { name, configFrom }: EngineNetwork,
  inspect: (name: string) => Promise<NetworkAnswer | undefined>,
): Promise<Readonly<Record<string, unknown>>> {
  if (configFrom === undefined) return body;
  const config = await inspect(configFrom);
  if (config?.ConfigOnly === true)
    return { ...body, IPAM: config.IPAM, Options: config.Options, EnableIPv6: config.EnableIPv6 };
  const remedy = `run "docker network create --config-only … ${configFrom}" there`;
  throw new EngineError("refused", `network ${name}: this node has no configuration network ${configFrom}; ${remedy}`);
}

/** The engine's refusal of a network of its own drivers, with the network's name, which the engine leaves out. */
export function explained(error: unknown, { name, driver }: EngineNetwork): unknown {
  if (!(error instanceof EngineError) || error.kind === "away" || !localDrivers.includes(driver)) return error;
  // The engine takes a parent that it does not find for a VLAN that it is to create.
  const reason = error.message.replace(/invalid subinterface vlan name ([^\s,]+),.*/, "it has no interface $1");
  return new EngineError(error.kind, `this node cannot make the ${driver} network ${name}: ${reason}`, error);
}
