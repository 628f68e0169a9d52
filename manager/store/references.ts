import { invalid, SkeinError } from "../../base/error.ts";
import type { Network } from "../../model/network/network.ts";
import type { Config, Secret } from "../../model/service/secret.ts";
import type { Service } from "../../model/service/service.ts";
import type { NetworkAttachmentConfig, ServiceSpec } from "../../model/service/spec.ts";
import { refuseTakenPorts } from "./published-ports.ts";
import type { IndexedView } from "./reads.ts";

/**
 * The spec with ids instead of names for its networks. Throws Docker's error if a secret, config or network in the spec
 * does not exist, or a port is taken. `service` is the service that is changed, if there is one.
 */
export function resolvedSpec(view: IndexedView, spec: ServiceSpec, service: Service | undefined): ServiceSpec {
  requirePayloads(view, spec);
  refuseTakenPorts(view, spec, service);
  const { Networks, TaskTemplate } = spec;
  return {
    ...spec,
    TaskTemplate: {
      ...TaskTemplate,
      ...(TaskTemplate.Networks === undefined ? {} : { Networks: resolve(view, TaskTemplate.Networks) }),
    },
    ...(Networks === undefined ? {} : { Networks: resolve(view, Networks) }),
  };
}

function resolve(view: IndexedView, networks: readonly NetworkAttachmentConfig[]): readonly NetworkAttachmentConfig[] {
  return networks.map((network) => ({ ...network, Target: resolveNetwork(view, network.Target).id }));
}

/**
 * The network that a spec names, by id or name. Throws Docker's error if it does not exist or services may not use it.
 */
export function resolveNetwork(view: IndexedView, target: string): Network {
  // A name that is also the start of an id still means the name: only whole ids are looked up.
  const byId = view.get("network", target);
  const network = byId?.removedAt === undefined ? (byId ?? view.networkByName(target)) : undefined;
  if (network === undefined) throw new SkeinError("UNKNOWN", { reason: `network ${target} not found` });
  if (network.kind === "ingress") {
    throw invalid(`Service cannot be explicitly attached to the ingress network "${network.spec.Name}"`);
  }
  return network;
}

/** Throws if a secret or config does not exist, or has another name than the spec says. */
function requirePayloads(view: IndexedView, spec: ServiceSpec): void {
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  const secrets = Secrets.filter(({ SecretID, SecretName }) => !isNamed(view.get("secret", SecretID), SecretName));
  const configs = Configs.filter(({ ConfigID, ConfigName }) => !isNamed(view.get("config", ConfigID), ConfigName));
  refuseMissing(
    "secret",
    secrets.map(({ SecretName }) => SecretName),
  );
  refuseMissing(
    "config",
    configs.map(({ ConfigName }) => ConfigName),
  );
}

function isNamed(row: Secret | Config | undefined, name: string): boolean {
  return row?.spec.Name === name;
}

function refuseMissing(kind: "secret" | "config", names: readonly string[]): void {
  if (names.length === 0) return;
  throw invalid(`${names.length === 1 ? kind : `${kind}s`} not found: ${names.join(", ")}`);
}
