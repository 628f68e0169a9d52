import { stringify } from "yaml";
import { withKey } from "../text/words.ts";
import { withoutValues } from "./file-object.ts";
import { writtenCards } from "./machine.ts";
import { writtenTmpfs } from "./memory-mount.ts";
import type { Compose, Deploy, Service } from "./schema.ts";
import { writtenSecurity } from "./security.ts";
import { isMapping } from "./tree.ts";

/**
 * Serializes a stack as a portable compose file. If `hasVariables` is set, $ still starts a variable. Otherwise it is
 * escaped as a literal dollar sign.
 */
export function written(compose: Compose, hasVariables: boolean): string {
  const services = Object.entries(compose.services ?? {}).map(([name, service]) => [name, writtenService(service)]);
  const whole = {
    version: "3.13",
    ...compose,
    services: Object.fromEntries(services) as unknown,
    secrets: withoutValues(compose.secrets),
    configs: withoutValues(compose.configs),
  };
  // Anchors would be valid but would make the output hard to read.
  const options = { sortMapEntries: true, lineWidth: 0, aliasDuplicateObjects: false };
  return stringify(hasVariables ? whole : withDollars(whole), options);
}

function writtenService({ tmpfs, security_opt: security, gpus, deploy, ...service }: Service): object {
  return {
    ...service,
    ...withKey("deploy", deploy?.resources?.reservations?.devices === undefined ? deploy : writtenDeploy(deploy)),
    ...withKey("gpus", gpus === undefined || gpus === "all" ? gpus : writtenCards(gpus)),
    ...withKey("security_opt", security === undefined ? undefined : writtenSecurity(security)),
    ...withKey("tmpfs", tmpfs === undefined ? undefined : writtenTmpfs(tmpfs)),
  };
}

function writtenDeploy({ resources, ...deploy }: Deploy): object {
  const { devices, ...reservations } = resources?.reservations ?? {};
  const written = { ...reservations, ...withKey("devices", devices === undefined ? undefined : writtenCards(devices)) };
  return { ...deploy, resources: { ...resources, reservations: written } };
}

/** Escapes dollar signs in values. Keys are never interpolated. */
export function withDollars(value: unknown): unknown {
  if (typeof value === "string") return value.replaceAll("$", "$$$$");
  if (Array.isArray(value)) return value.map(withDollars);
  if (!isMapping(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, withDollars(item)]));
}
