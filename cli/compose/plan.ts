import type { SecretOrConfigSpec } from "../../model/service/secret.ts";
import { omitEmpty } from "../api/service-spec.ts";
import { base64Of } from "../text/base64.ts";
import { withKey } from "../text/words.ts";
import type { FileObject } from "./file-object.ts";
import type { Network } from "./network.ts";
import type { Compose } from "./schema.ts";
import { isExternal } from "./shape.ts";

export const namespaceLabel = "com.docker.stack.namespace";
export const imageLabel = "com.docker.stack.image";

/** A stack's networks, secrets and configs, in creation order. */
export interface StackPlan {
  /** The names of networks that must already exist. */
  readonly externalNetworks: readonly string[];
  readonly networks: readonly NetworkRequest[];
  readonly secrets: readonly SecretOrConfigSpec[];
  readonly configs: readonly SecretOrConfigSpec[];
}

interface Pool {
  readonly Subnet: string;
  readonly Gateway?: string;
  readonly IPRange?: string;
  readonly AuxiliaryAddresses?: Readonly<Record<string, string>>;
}

export interface NetworkRequest {
  readonly Name: string;
  readonly Driver: string;
  readonly Scope: string;
  readonly IPAM?: {
    readonly Driver: string;
    readonly Options: Readonly<Record<string, string>> | null;
    readonly Config: readonly Pool[];
  };
  readonly EnableIPv6?: true;
  readonly Internal: boolean;
  readonly Attachable: boolean;
  readonly Ingress: boolean;
  readonly ConfigOnly: boolean;
  readonly ConfigFrom: null;
  readonly Options: Readonly<Record<string, string>> | null;
  readonly Labels: Readonly<Record<string, string>>;
}

/** Builds the requests for a stack's networks, secrets and configs. `readData` returns a file's content as base64. */
export function planStack(stack: string, compose: Compose, readData: (file: string) => string): StackPlan {
  const used = usedNetworks(compose);
  const declared = compose.networks ?? {};
  const isOwn = (key: string): boolean => !isExternal(declared[key] ?? {});
  return {
    externalNetworks: used.filter((key) => !isOwn(key)).map((key) => objectName(stack, key, declared[key])),
    networks: used.filter(isOwn).map((key) => networkRequest(stack, key, declared[key] ?? {})),
    secrets: fileSpecs(stack, compose.secrets ?? {}, readData),
    configs: fileSpecs(stack, compose.configs ?? {}, readData),
  };
}

/** Returns the swarm name of the object that the file calls `key`. */
export function objectName(
  stack: string,
  key: string,
  object: { readonly name?: string; readonly external?: Network["external"] } | undefined,
): string {
  if (object?.name !== undefined) return object.name;
  if (typeof object?.external === "object") return object.external.name ?? key;
  return object?.external === true ? key : `${stack}_${key}`;
}

/** Adds the stack namespace label. */
export function stackLabels(stack: string, labels: Readonly<Record<string, string>> | undefined) {
  return { ...labels, [namespaceLabel]: stack };
}

/** Returns the sorted keys of the networks that services use. A service without networks uses "default". */
function usedNetworks(compose: Compose): readonly string[] {
  const keys = Object.values(compose.services ?? {}).flatMap((service) => {
    if (service.network_mode !== undefined) return [];
    const named = Object.keys(service.networks ?? {});
    return named.length === 0 ? ["default"] : named;
  });
  return [...new Set(keys)].toSorted();
}

function networkRequest(stack: string, key: string, network: Network): NetworkRequest {
  const pools = (network.ipam?.config ?? []).flatMap(({ subnet, gateway, ip_range: range, aux_addresses: taken }) =>
    subnet === undefined
      ? []
      : [
          {
            Subnet: subnet,
            ...withKey("Gateway", gateway),
            ...withKey("IPRange", range),
            ...withKey("AuxiliaryAddresses", taken),
          },
        ],
  );
  const hasIpam = network.ipam?.driver !== undefined || pools.length > 0;
  return {
    Name: objectName(stack, key, network),
    Driver: network.driver ?? "overlay",
    Scope: (network.driver ?? "overlay") === "overlay" ? "" : "swarm",
    ...(hasIpam ? { IPAM: { Driver: network.ipam?.driver ?? "", Options: null, Config: pools } } : {}),
    ...(network.enable_ipv6 === true && { EnableIPv6: true }),
    Internal: network.internal ?? false,
    Attachable: network.attachable ?? false,
    Ingress: false,
    ConfigOnly: false,
    ConfigFrom: null,
    Options: network.driver_opts ?? null,
    Labels: stackLabels(stack, network.labels),
  };
}

function fileSpecs(
  stack: string,
  objects: Readonly<Record<string, FileObject>>,
  readData: (file: string) => string,
): readonly SecretOrConfigSpec[] {
  const own = Object.entries(objects).filter(([, object]) => !isExternal(object));
  return own.map(([key, object]) => {
    const { content, file, value } = object;
    const data = file === undefined ? base64Of(content ?? value ?? "") : readData(file);
    return {
      Name: objectName(stack, key, object),
      Labels: stackLabels(stack, object.labels),
      ...omitEmpty<Pick<SecretOrConfigSpec, "Data">>({ Data: data }),
      ...withKey("Templating", object.template_driver === undefined ? undefined : { Name: object.template_driver }),
    };
  });
}
