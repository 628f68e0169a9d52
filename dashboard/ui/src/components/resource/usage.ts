import type { LiveNetwork, LiveSecretOrConfig, LiveService } from "../../../../../model/api/live.ts";
import { compare } from "../../data/derive.ts";
import type { Cluster } from "../../data/live.ts";

/* Derives the versions of secrets and configs, and the services that use an object, from the live cluster state. */

export type FileKind = "secret" | "config";
export type ResourceKind = FileKind | "network";

export function usesNetwork(service: LiveService, network: LiveNetwork): boolean {
  return network.isIngress ? service.ports.length > 0 : service.networks.includes(network.id);
}

export function usesFile(service: LiveService, kind: FileKind, { id, name }: LiveSecretOrConfig): boolean {
  return (
    service[`${kind}s`].includes(id) ||
    service.routeReferences?.some((reference) => reference.kind === kind && reference.name === name) === true
  );
}

export function listServices({ tables }: Cluster, isMatch: (service: LiveService) => boolean): readonly LiveService[] {
  return [...tables.service.values()].filter(isMatch).sort(compareByName);
}

export function getBaseName({ versionOf, name }: LiveSecretOrConfig): string {
  return versionOf ?? name;
}

/** Groups secrets or configs by the name of their first version. Each group starts with its newest version. */
export function groupVersions({ tables }: Cluster, kind: FileKind): ReadonlyMap<string, readonly LiveSecretOrConfig[]> {
  const newestFirst = [...tables[kind].values()].sort((left, right) => compareByName(right, left));
  return Map.groupBy(newestFirst, getBaseName);
}

export function getOwnerStack({ stack, owner = "" }: LiveSecretOrConfig): string {
  return stack || owner;
}

/**
 * Whether the name has the stack's prefix. The managers require this prefix from users who are limited to certain
 * stacks.
 */
export function hasStackPrefix(name: string, stack: string): boolean {
  return name === stack || ["-", "_", "."].some((separator) => name.startsWith(stack + separator));
}

export function compareByName(left: { readonly name: string }, right: { readonly name: string }): number {
  return compare(left.name, right.name);
}
