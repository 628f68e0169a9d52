import { asArray, asObject, getField } from "../../../base/json.ts";
import { requestOption } from "../../../model/task/standalone.ts";
import type { Document } from "../engine/container-endpoints.ts";
import { parseLabel } from "./port-bindings.ts";

/**
 * Extends the inspect response of a standalone container with the aliases and static addresses that the user requested.
 * Tools such as Watchtower recreate containers from these fields. Skein never passes the aliases to the engine, because
 * the engine's DNS resolver would resolve them to local containers only.
 */
export function withRequestedEndpoints(container: Document): Document {
  const settings = asObject(container["NetworkSettings"]);
  const endpoints = Object.entries(asObject(settings["Networks"]));
  if (endpoints.length === 0) return container;
  const isRunning = getField(container["State"], "Running") === true;
  const shownEndpoints = endpoints.map(([name, endpoint]) => [
    name,
    withRequestedSettings(asObject(endpoint), isRunning),
  ]);
  return { ...container, NetworkSettings: { ...settings, Networks: Object.fromEntries(shownEndpoints) } };
}

function withRequestedSettings(endpoint: Document, isRunning: boolean): Document {
  const request = parseLabel(getField(endpoint["DriverOpts"], requestOption));
  if (request === undefined) return endpoint;
  const aliases = asArray(request["Aliases"]);
  const withAliases = (field: string, index: number): Document =>
    aliases.length > 0 && field in endpoint
      ? { [field]: [...new Set(asArray(endpoint[field]).toSpliced(index, 0, ...aliases))] }
      : {};
  return {
    ...endpoint,
    ...withAliases("Aliases", 0),
    // The engine lists the container's name first, because that name is used for PTR records.
    ...(isRunning && withAliases("DNSNames", 1)),
    // Show the address only if the user requested it as a static address. A stopped container may lose an automatically
    // allocated address.
    ...(!isRunning && { IPAMConfig: { IPv4Address: request["Address"], IPv6Address: request["IPv6Address"] } }),
  };
}
