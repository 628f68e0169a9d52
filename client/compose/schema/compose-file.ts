import { childLocation, fail, noteHarmless } from "../source-location.ts";
import { build } from "./build.ts";
import { extraHosts, ulimit } from "./container-values.ts";
import { dependsOn } from "./depends-on.ts";
import { envFileFormat, envFileFormatKey, environment, environmentFiles, labelFiles } from "./environment.ts";
import { devices, gpuReservations, gpus, ipc, pid } from "./host-access.ts";
import { findIpFamily } from "./ip.ts";
import { createIgnoredKeyParser, explainServiceKey, explainTopLevelKey, ignoredKeys, noteIgnoredKey } from "./keys.ts";
import { network, networkMode, serviceNetworks } from "./network.ts";
import {
  between,
  bool,
  commandLine,
  count,
  decimal,
  duration,
  external,
  fileMode,
  isExternal,
  listOf,
  mapOf,
  nullable,
  objectName,
  oneOfIgnoringCase,
  oneOfStrings,
  options,
  type Parser,
  type ParserOutput,
  pairs,
  record,
  size,
  stringOrList,
  stringOrNumber,
  text,
} from "./parsers.ts";
import { ports } from "./port.ts";
import { cpus, memory, pids } from "./quantity.ts";
import { configObject, secretObject } from "./secret-config.ts";
import { securityOptions } from "./security.ts";
import { expandShorthandKeys, shorthandKeys } from "./shorthand-keys.ts";
import { skeinKeys } from "./skein-keys.ts";
import { tmpfs } from "./tmpfs.ts";
import { volume } from "./volume.ts";

type FileReference = ParserOutput<typeof fileReferenceLongSyntax>;
export type Deploy = ParserOutput<typeof deploy>;
export type UpdateSettings = ParserOutput<typeof updateSettings>;
export type Service = ReturnType<typeof supportedServiceKeysParser>;
export type VolumeObject = ParserOutput<typeof volumeObject>;
export type Compose = ParserOutput<typeof compose>;

const numericOwnerId: Parser<string> = (value, location) => {
  const id = stringOrNumber(value, location);
  return /^\d*$/.test(id)
    ? id
    : fail(location, `must be a numeric ID, not "${id}": names can only be resolved inside the image`);
};

const fileReferenceLongSyntax = record({
  source: text,
  target: objectName,
  uid: numericOwnerId,
  gid: numericOwnerId,
  mode: fileMode,
});
const fileReference: Parser<FileReference> = (value, location) => {
  const use = typeof value === "string" ? { source: value } : fileReferenceLongSyntax(value, location);
  return use.source === undefined ? fail(location, "source is required") : use;
};

const healthcheck = record({
  disable: bool,
  interval: duration,
  timeout: duration,
  start_period: duration,
  start_interval: duration,
  retries: count,
  test: (value, location) => {
    const args = typeof value === "string" ? ["CMD-SHELL", value] : listOf(text)(value, location);
    const [first = "NONE"] = args;
    if (["NONE", "CMD", "CMD-SHELL"].includes(first)) return args;
    return fail(location, `the list must start with CMD, CMD-SHELL or NONE, not "${first}"`);
  },
});

const updateSettings = record({
  parallelism: count,
  delay: duration,
  failure_action: oneOfIgnoringCase("pause", "continue", "rollback"),
  monitor: duration,
  max_failure_ratio: (value, location) => {
    const ratio = decimal(value, location);
    return ratio >= 0 && ratio <= 1 ? ratio : fail(location, `must be between 0 and 1, not ${ratio}`);
  },
  order: oneOfStrings("start-first", "stop-first"),
});

const discreteResource = record({ kind: text, value: count });
const genericResourceLongSyntax = record({ discrete_resource_spec: discreteResource });
const genericResources = listOf((value, location) => {
  const { discrete_resource_spec: spec } = genericResourceLongSyntax(value, location);
  return (spec?.kind ?? "") === ""
    ? fail(location, "requires a discrete_resource_spec with a kind")
    : { discrete_resource_spec: spec };
});

const constraint: Parser<string> = (value, location) => {
  const input = text(value, location);
  if (/[=!]=/.test(input)) return input;
  return fail(location, `invalid constraint "${input}": must contain == or !=, as in "node.role == worker"`);
};

const swarmRestartCondition = oneOfIgnoringCase("none", "on-failure", "any");
/**
 * Aliases for `restart_policy.condition`. docker compose passes the condition directly to Docker Engine, so some
 * compose files use the engine's restart policy names here.
 */
const conditionAliases: ReadonlyMap<string, string> = new Map([
  ["always", "any"],
  ["unless-stopped", "any"],
  ["no", "none"],
]);
const restartCondition: typeof swarmRestartCondition = (value, location) =>
  swarmRestartCondition(conditionAliases.get(String(value).toLowerCase()) ?? value, location);

const deploy = record({
  mode: oneOfStrings("replicated", "global", "replicated-job", "global-job"),
  endpoint_mode: oneOfIgnoringCase("vip", "dnsrr"),
  replicas: count,
  labels: pairs,
  update_config: updateSettings,
  rollback_config: updateSettings,
  resources: record({
    limits: record({ cpus, memory, pids }),
    reservations: record({ cpus, memory, generic_resources: genericResources, devices: gpuReservations }),
  }),
  restart_policy: record({
    condition: restartCondition,
    delay: duration,
    max_attempts: count,
    window: duration,
  }),
  placement: record({
    constraints: listOf(constraint),
    preferences: listOf(record({ spread: text })),
    max_replicas_per_node: count,
  }),
});

const pullPolicy: Parser<string | undefined> = (value, location) => {
  const policy = text(value, location);
  if (["always", "missing", "if_not_present"].includes(policy)) return policy;
  // Accept "build" without a warning, because a service with a build section is built on every deploy anyway.
  if (policy === "build") return undefined;
  if (!/^(?:|never|refresh|daily|weekly|every_(?:\d+[wdhms])+)$/.test(policy)) {
    fail(location, `must be "always" or "missing", not "${policy}"`);
  }
  if (policy === "never") noteHarmless(location, "pull_policy: never");
  else if (policy !== "") noteHarmless(location, `pull_policy: ${policy}`);
  return undefined;
};

/** Only the hint for Traefik labels reads these ports, so no value is an error. */
const exposedPorts: Parser<readonly string[]> = (value) => (Array.isArray(value) ? value.map(String) : []);

const containerName: Parser<string | undefined> = (value, location) =>
  stringOrNumber(value ?? "", location) || undefined;

const restart: Parser<string> = (value, location) => {
  const policy = value === false ? "no" : text(value, location); // YAML 1.1 parsers read `no` as false.
  if (/^(?:|no|always|unless-stopped|on-failure(?::\d+)?)$/.test(policy)) return policy;
  return fail(location, `must be no, always, on-failure, on-failure:5 or unless-stopped, not "${policy}"`);
};

/** An empty address, as from an unset variable, is skipped. */
const address: Parser<readonly string[]> = (value, location) => {
  const input = text(value, location);
  if (input === "") return [];
  return findIpFamily(input) === 0 ? fail(location, `must be an IP address, not "${input}"`) : [input];
};

const addresses: Parser<readonly string[]> = (value, location) =>
  Array.isArray(value) ? listOf(address)(value, location).flat() : address(value, location);

/** The combined limit for memory and swap. -1 means no limit. */
const swapLimit: Parser<number> = (value, location) => (Number(value) === -1 ? -1 : size(value, location));

const extendsLongSyntax = record({ service: text, file: text });

const supportedKeys = {
  build,
  cap_add: listOf(text),
  cap_drop: listOf(text),
  command: nullable(commandLine),
  configs: listOf(fileReference),
  container_name: containerName,
  depends_on: dependsOn,
  deploy: nullable(deploy),
  devices,
  dns: addresses,
  dns_opt: listOf(text),
  dns_search: stringOrList,
  entrypoint: nullable(commandLine),
  env_file: environmentFiles,
  environment,
  expose: exposedPorts,
  extends: ((value, location) =>
    typeof value === "string" ? { service: value } : extendsLongSyntax(value, location)) satisfies Parser<
    ParserOutput<typeof extendsLongSyntax>
  >,
  extra_hosts: extraHosts,
  gpus,
  group_add: listOf(stringOrNumber),
  healthcheck,
  hostname: text,
  image: text,
  init: bool,
  ipc,
  label_file: labelFiles,
  labels: pairs,
  links: listOf(text),
  logging: record({ driver: text, options }),
  mem_swappiness: between(-1, 100),
  memswap_limit: swapLimit,
  network_mode: networkMode,
  networks: serviceNetworks,
  oom_score_adj: between(-1000, 1000),
  pid,
  platform: text,
  ports,
  privileged: bool,
  pull_policy: pullPolicy,
  profiles: listOf(text),
  read_only: bool,
  restart,
  security_opt: securityOptions,
  shm_size: size,
  secrets: listOf(fileReference),
  stdin_open: bool,
  stop_grace_period: duration,
  stop_signal: text,
  sysctls: pairs,
  tmpfs,
  tty: bool,
  ulimits: mapOf(ulimit),
  user: stringOrNumber,
  volumes: listOf(volume),
  working_dir: text,
  "x-skein": skeinKeys,
};

const supportedServiceKeysParser = record(supportedKeys);
const serviceRecord = record(
  {
    ...Object.fromEntries(ignoredKeys.map((key) => [key, createIgnoredKeyParser(key)])),
    ...supportedKeys,
    ...shorthandKeys,
  },
  { explain: explainServiceKey, onKey: noteIgnoredKey },
);

const service: Parser<Service> = (value, location) =>
  expandShorthandKeys(serviceRecord(value, location), location) as Service; // Ignored keys produce no value, so the remaining fields match this type.

const volumeRecord = record({ name: objectName, driver: text, driver_opts: options, external, labels: pairs });
const volumeObject: Parser<ParserOutput<typeof volumeRecord>> = (value, location) => {
  if (value === null) return {};
  const object = volumeRecord(value, location);
  const name = object.name ?? (typeof object.external === "object" ? object.external.name : undefined);
  if (name?.startsWith("/") === true) fail(location, `invalid volume name "${name}": use type: bind to mount a path`);
  const { device, o: mountOptions = "" } = object.driver_opts ?? {};
  if (device !== undefined && /(^|,)r?bind(,|$)/.test(mountOptions) && !/^(\/|\{\{)/.test(device))
    fail(
      childLocation(childLocation(location, "driver_opts"), "device"),
      `"${device}" is a path on this computer, but the nodes mount it: write the absolute path on the nodes`,
    );
  const conflictingKey = (["driver", "driver_opts", "labels"] as const).find((key) => object[key] !== undefined);
  if (conflictingKey !== undefined && isExternal(object)) {
    fail(
      childLocation(location, conflictingKey),
      "cannot be combined with external, because an external volume already exists",
    );
  }
  return object;
};

const includeLongSyntax = record({ path: stringOrList, project_directory: text, env_file: stringOrList });
const include: Parser<ParserOutput<typeof includeLongSyntax> & { readonly path: readonly string[] }> = (
  value,
  location,
) => {
  const { path, ...rest } = typeof value === "string" ? { path: [value] } : includeLongSyntax(value, location);
  return path === undefined || path.length === 0 ? fail(location, "path is required") : { ...rest, path };
};

/** Parses a whole compose file into long syntax. */
export const compose = record(
  {
    version: stringOrNumber,
    name: text,
    include: listOf(include),
    services: mapOf(service),
    networks: mapOf(network),
    volumes: mapOf(volumeObject),
    secrets: mapOf(secretObject),
    configs: mapOf(configObject),
    [envFileFormatKey]: envFileFormat,
  },
  { explain: explainTopLevelKey },
);
