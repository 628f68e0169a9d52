import { isInRange, parseIpRange } from "../../base/ip/range.ts";

/** The parts of a Docker Engine's configuration that determine how it reaches registries. */
export interface RegistrySettings {
  /** The hosts and CIDR ranges of `insecure-registries`. */
  readonly insecure: readonly string[];
  readonly hasMirrors: boolean;
  readonly hasProxy: boolean;
}

/** The fields of the engine's response to `GET /info` that describe registries. */
export interface RegistryInfo {
  readonly HttpProxy?: string;
  readonly HttpsProxy?: string;
  readonly RegistryConfig?: {
    readonly InsecureRegistryCIDRs?: readonly string[] | null;
    readonly IndexConfigs?: Readonly<Record<string, { readonly Secure?: boolean }>> | null;
    readonly Mirrors?: readonly string[] | null;
  } | null;
}

/** Returns undefined if the engine does not report its registry configuration. */
export function toRegistrySettings(info: RegistryInfo): RegistrySettings | undefined {
  const { RegistryConfig: config, HttpProxy, HttpsProxy } = info;
  if (config === undefined || config === null) return undefined;
  const hosts = Object.entries(config.IndexConfigs ?? {}).flatMap(([host, { Secure }]) =>
    Secure === false ? [host] : [],
  );
  return {
    insecure: [...hosts, ...(config.InsecureRegistryCIDRs ?? [])],
    hasMirrors: (config.Mirrors ?? []).length > 0,
    hasProxy: Boolean(HttpProxy || HttpsProxy),
  };
}

/**
 * Returns the origins to try when Skein contacts the registry, in order. The list is empty if a direct request would
 * bypass the Docker Engine's mirror or proxy. In that case, only the engine may contact the registry.
 */
export function listRegistryOrigins(
  registry: string,
  settings: RegistrySettings | undefined,
  hasHttpsProxyConfigured: boolean,
): readonly string[] {
  if (settings === undefined || (settings.hasProxy && !hasHttpsProxyConfigured)) return [];
  if (registry === "docker.io") return settings.hasMirrors ? [] : ["https://registry-1.docker.io"];
  return isInsecure(registry, settings) ? [`https://${registry}`, `http://${registry}`] : [`https://${registry}`];
}

function isInsecure(registry: string, { insecure }: RegistrySettings): boolean {
  const host = registry.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
  return insecure.some((entry) => {
    const range = entry.includes("/") ? parseIpRange(entry) : undefined;
    return range === undefined ? entry === registry : isInRange(host === "localhost" ? "127.0.0.1" : host, range);
  });
}
