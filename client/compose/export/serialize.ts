import { stringify } from "yaml";
import { optionalField } from "../../text/strings.ts";
import { formatRelativePath } from "../convert/uploads.ts";
import type { Compose, Deploy, Service } from "../schema/compose-file.ts";
import { serializeGpus } from "../schema/host-access.ts";
import { omitEnvironmentValues } from "../schema/secret-config.ts";
import { serializeSecurityOptions } from "../schema/security.ts";
import { serializeTmpfs } from "../schema/tmpfs.ts";
import type { Volume } from "../schema/volume.ts";
import { isMapping } from "../tree.ts";

/**
 * Serializes a stack as a portable compose file. If `hasVariables` is set, dollar signs are left as variable
 * references. Otherwise they are escaped as `$$`. Local mounts stay relative, to `directory`, because an absolute source
 * would be a path on the nodes.
 */
export function serializeCompose(compose: Compose, hasVariables: boolean, directory: string): string {
  const services = Object.entries(compose.services ?? {}).map(([name, service]) => [
    name,
    serializeService(service, directory),
  ]);
  const document = {
    version: "3.13",
    ...compose,
    services: Object.fromEntries(services) as unknown,
    secrets: omitEnvironmentValues(compose.secrets),
    configs: omitEnvironmentValues(compose.configs),
  };
  // Do not use YAML anchors, because they would make the output hard to read.
  const options = { sortMapEntries: true, lineWidth: 0, aliasDuplicateObjects: false };
  return stringify(hasVariables ? document : escapeDollars(document), options);
}

function serializeService(
  { tmpfs, security_opt: security, gpus, deploy, expose: _, ...service }: Service,
  directory: string,
): object {
  return {
    ...service,
    ...optionalField(
      "volumes",
      service.volumes?.map((volume) => serializeVolume(volume, directory)),
    ),
    ...optionalField(
      "deploy",
      deploy?.resources?.reservations?.devices === undefined ? deploy : serializeDeploy(deploy),
    ),
    ...optionalField("gpus", gpus === undefined || gpus === "all" ? gpus : serializeGpus(gpus)),
    ...optionalField("security_opt", security === undefined ? undefined : serializeSecurityOptions(security)),
    ...optionalField("tmpfs", tmpfs === undefined ? undefined : serializeTmpfs(tmpfs)),
  };
}

function serializeVolume({ localSource, ...volume }: Volume, directory: string): object {
  if (localSource === undefined) return volume;
  const isRelative = !/^[~$]/.test(localSource);
  return { ...volume, source: isRelative ? formatRelativePath(directory, volume.source ?? "") : localSource };
}

function serializeDeploy({ resources, ...deploy }: Deploy): object {
  const { devices, ...reservations } = resources?.reservations ?? {};
  const serializedResources = {
    ...reservations,
    ...optionalField("devices", devices === undefined ? undefined : serializeGpus(devices)),
  };
  return { ...deploy, resources: { ...resources, reservations: serializedResources } };
}

/** Escapes dollar signs in values. Keys are never interpolated. */
export function escapeDollars(value: unknown): unknown {
  if (typeof value === "string") return value.replaceAll("$", "$$$$");
  if (Array.isArray(value)) return value.map(escapeDollars);
  if (!isMapping(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, escapeDollars(item)]));
}
