import type { Network } from "../../model/network/network.ts";
import type { Config, Secret } from "../../model/service/secret.ts";
import type { Service } from "../../model/service/service.ts";
import type { NetworkAttachmentConfig, ServiceSpec } from "../../model/service/spec.ts";
import { invalid, SkeinError } from "../../model/shared/error.ts";
import { withKeptOpenLabels } from "./kept-open.ts";
import { requireFreePorts } from "./published-ports.ts";
import type { IndexedView } from "./reads.ts";
import { requireUsableRoutes } from "./routes.ts";

/**
 * Replaces network names in the spec with IDs. Throws Docker's error if a referenced secret, config or network does not
 * exist, or if a port or host name is in use. `service` is the service being updated, if any.
 */
export function resolveSpec(view: IndexedView, spec: ServiceSpec, service: Service | undefined): ServiceSpec {
  requireSecretsAndConfigs(view, spec);
  requireFreePorts(view, spec, service);
  requireUsableRoutes(view, spec, service);
  const { Networks, TaskTemplate } = spec;
  return {
    ...withKeptOpenLabels(spec, service),
    TaskTemplate: {
      ...TaskTemplate,
      ...(TaskTemplate.Networks === undefined ? {} : { Networks: resolveNetworks(view, TaskTemplate.Networks) }),
    },
    ...(Networks === undefined ? {} : { Networks: resolveNetworks(view, Networks) }),
  };
}

function resolveNetworks(
  view: IndexedView,
  networks: readonly NetworkAttachmentConfig[],
): readonly NetworkAttachmentConfig[] {
  return networks.map((network) => ({ ...network, Target: resolveNetwork(view, network.Target).id }));
}

/**
 * Looks up a network by ID or name. Throws Docker's error if the network does not exist, or if services cannot attach
 * to it.
 */
export function resolveNetwork(view: IndexedView, target: string): Network {
  // Only full IDs match, so a name that is also an ID prefix is treated as a name.
  const networkById = view.get("network", target);
  const network = networkById?.removedAt === undefined ? (networkById ?? view.networkByName(target)) : undefined;
  if (network === undefined) throw new SkeinError("UNKNOWN", { reason: `network ${target} not found` });
  if (network.kind === "ingress") {
    throw invalid(`Service cannot be explicitly attached to the ingress network "${network.spec.Name}"`);
  }
  return network;
}

/** Throws if a secret or config does not exist, or if its name differs from the name in the spec. */
function requireSecretsAndConfigs(view: IndexedView, spec: ServiceSpec): void {
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  const secrets = Secrets.filter(({ SecretID, SecretName }) => !hasName(view.get("secret", SecretID), SecretName));
  const configs = Configs.filter(({ ConfigID, ConfigName }) => !hasName(view.get("config", ConfigID), ConfigName));
  // Only a rollback can still have the ID of a removed secret. An admin must decide whether that secret is safe to use.
  const removed = secrets.find(({ SecretID }) => view.get("removedSecret", SecretID) !== undefined);
  if (removed !== undefined)
    throw invalid(`secret not found: ${removed.SecretName}: first run "skein secret restore ${removed.SecretID}"`);
  rejectMissing(
    "secret",
    secrets.map(({ SecretName }) => SecretName),
  );
  rejectMissing(
    "config",
    configs.map(({ ConfigName }) => ConfigName),
  );
}

function hasName(row: Secret | Config | undefined, name: string): boolean {
  return row?.spec.Name === name;
}

function rejectMissing(kind: "secret" | "config", names: readonly string[]): void {
  if (names.length === 0) return;
  throw invalid(`${names.length === 1 ? kind : `${kind}s`} not found: ${names.join(", ")}`);
}
