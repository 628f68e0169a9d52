import { isIP } from "node:net";
import { cut } from "../text/words.ts";
import { shortKeys, withoutShortKeys } from "./counterpart.ts";
import { dependsOn } from "./depends-on.ts";
import { environment, environmentFiles, labelFiles } from "./environment.ts";
import { configObject, secretObject } from "./file-object.ts";
import { explainServiceKey, explainTopKey, ignoredKeys, uselessValue, warnIgnored } from "./keys.ts";
import { cards, devices, gpus, ipc, pid } from "./machine.ts";
import { tmpfs } from "./memory-mount.ts";
import { network, networkMode, serviceNetworks } from "./network.ts";
import { fail, inside, warn } from "./place.ts";
import { ports } from "./port.ts";
import { cpus, memory, pids } from "./quantity.ts";
import { securityOptions } from "./security.ts";
import {
  between,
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
  oneOfTexts,
  options,
  pairs,
  record,
  type Shape,
  type Shaped,
  size,
  text,
  textOrNumber,
  texts,
  truth,
  whole,
  wordOf,
  words,
} from "./shape.ts";
import { skeinKeys } from "./skein-keys.ts";
import { volume } from "./volume.ts";

type FileUse = Shaped<typeof longFile>;
export type Deploy = Shaped<typeof deploy>;
export type UpdateSettings = Shaped<typeof updateSettings>;
export type Service = ReturnType<typeof honouredRecord>;
export type VolumeObject = Shaped<typeof volumeObject>;
export type Compose = Shaped<typeof compose>;

const owner: Shape<string> = (value, place) => {
  const id = textOrNumber(value, place);
  return /^\d*$/.test(id)
    ? id
    : fail(place, `must be a numeric ID, not "${id}": names can only be resolved inside the image`);
};

const longFile = record({ source: text, target: objectName, uid: owner, gid: owner, mode: fileMode });
const fileUse: Shape<FileUse> = (value, place) => {
  const use = typeof value === "string" ? { source: value } : longFile(value, place);
  return use.source === undefined ? fail(place, "source is required") : use;
};

const healthcheck = record({
  disable: truth,
  interval: duration,
  timeout: duration,
  start_period: duration,
  start_interval: duration,
  retries: count,
  test: (value, place) => {
    const words = typeof value === "string" ? ["CMD-SHELL", value] : listOf(text)(value, place);
    const [first = "NONE"] = words;
    if (["NONE", "CMD", "CMD-SHELL"].includes(first)) return words;
    return fail(place, `the list must start with CMD, CMD-SHELL or NONE, not "${first}"`);
  },
});

const updateSettings = record({
  parallelism: count,
  delay: duration,
  failure_action: wordOf("pause", "continue", "rollback"),
  monitor: duration,
  max_failure_ratio: (value, place) => {
    const ratio = decimal(value, place);
    return ratio >= 0 && ratio <= 1 ? ratio : fail(place, `must be between 0 and 1, not ${ratio}`);
  },
  order: oneOfTexts("start-first", "stop-first"),
});

const discrete = record({ kind: text, value: count });
const longGeneric = record({ discrete_resource_spec: discrete });
const generic = listOf((value, place) => {
  const { discrete_resource_spec: spec } = longGeneric(value, place);
  return (spec?.kind ?? "") === ""
    ? fail(place, "requires a discrete_resource_spec with a kind")
    : { discrete_resource_spec: spec };
});

const constraint: Shape<string> = (value, place) => {
  const given = text(value, place);
  if (/[=!]=/.test(given)) return given;
  return fail(place, `invalid constraint "${given}": must contain == or !=, as in "node.role == worker"`);
};

const swarmCondition = wordOf("none", "on-failure", "any");
/** docker compose passes the condition to the engine, so it also accepts the engine's restart policies. */
const conditionAliases: ReadonlyMap<string, string> = new Map([
  ["always", "any"],
  ["unless-stopped", "any"],
  ["no", "none"],
]);
const restartCondition: typeof swarmCondition = (value, place) =>
  swarmCondition(conditionAliases.get(String(value).toLowerCase()) ?? value, place);

const deploy = record({
  mode: oneOfTexts("replicated", "global", "replicated-job", "global-job"),
  endpoint_mode: wordOf("vip", "dnsrr"),
  replicas: count,
  labels: pairs,
  update_config: updateSettings,
  rollback_config: updateSettings,
  resources: record({
    limits: record({ cpus, memory, pids }),
    reservations: record({ cpus, memory, generic_resources: generic, devices: cards }),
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

const extraHosts: Shape<readonly string[]> = (value, place) => {
  const entries = Array.isArray(value)
    ? listOf(text)(value, place).map((line) => cut(line, line.includes("=") ? "=" : ":"))
    : Object.entries(mapOf(texts, /./)(value, place))
        .flatMap(([key, addresses]) => addresses.map((address) => ({ key, value: address })))
        .toSorted((left, right) => (left.key < right.key ? -1 : 1));
  return entries.map(({ key, value: address = "" }) => {
    if (key.trim() === "" || address.trim() === "") fail(place, `"${key}" has no address: expected name:address`);
    return `${key}:${address.replace(/^\[(.+)\]$/, "$1")}`;
  });
};

const ulimit: Shape<{ readonly soft: number; readonly hard: number }> = (value, place) => {
  if (typeof value !== "object") return { soft: whole(value, place), hard: whole(value, place) };
  const { soft, hard } = record({ soft: whole, hard: whole })(value, place);
  return soft === undefined || hard === undefined ? fail(place, "both soft and hard are required") : { soft, hard };
};

const pullPolicy: Shape<string | undefined> = (value, place) => {
  const policy = text(value, place);
  if (["always", "missing", "if_not_present"].includes(policy)) return policy;
  if (!/^(?:|never|build|refresh|daily|weekly|every_(?:\d+[wdhms])+)$/.test(policy)) {
    fail(place, `must be always or missing, not "${policy}"`);
  }
  const usual = 'nodes resolve an image tag once per service version, or on every start with "always"';
  return (policy === "" ? undefined : warn(place, `"${policy}" is ignored: ${usual}`)) as undefined; // `warn` returns nothing.
};

const restart: Shape<string> = (value, place) => {
  const policy = value === false ? "no" : text(value, place); // YAML 1.1 parsers read `no` as false.
  if (/^(?:|no|always|unless-stopped|on-failure(?::\d+)?)$/.test(policy)) return policy;
  return fail(place, `must be no, always, on-failure, on-failure:5 or unless-stopped, not "${policy}"`);
};

const address: Shape<string> = (value, place) => {
  const given = text(value, place);
  return isIP(given) === 0 ? fail(place, `must be an IP address, not "${given}"`) : given;
};

const addresses: Shape<readonly string[]> = (value, place) =>
  Array.isArray(value) ? listOf(address)(value, place) : [address(value, place)];

/** The combined limit for memory and swap. -1 means no limit. */
const swapLimit: Shape<number> = (value, place) => (Number(value) === -1 ? -1 : size(value, place));

const longExtends = record({ service: text, file: text });

const honoured = {
  cap_add: listOf(text),
  cap_drop: listOf(text),
  command: nullable(words),
  configs: listOf(fileUse),
  depends_on: dependsOn,
  deploy: nullable(deploy),
  devices,
  dns: addresses,
  dns_opt: listOf(text),
  dns_search: texts,
  entrypoint: nullable(words),
  env_file: environmentFiles,
  environment,
  extends: ((value, place) =>
    typeof value === "string" ? { service: value } : longExtends(value, place)) satisfies Shape<
    Shaped<typeof longExtends>
  >,
  extra_hosts: extraHosts,
  gpus,
  group_add: listOf(textOrNumber),
  healthcheck,
  hostname: text,
  image: text,
  init: truth,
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
  privileged: truth,
  pull_policy: pullPolicy,
  profiles: listOf(text),
  read_only: truth,
  restart,
  security_opt: securityOptions,
  shm_size: size,
  secrets: listOf(fileUse),
  stdin_open: truth,
  stop_grace_period: duration,
  stop_signal: text,
  sysctls: pairs,
  tmpfs,
  tty: truth,
  ulimits: mapOf(ulimit),
  user: textOrNumber,
  volumes: listOf(volume),
  working_dir: text,
  "x-skein": skeinKeys,
};

const honouredRecord = record(honoured);
const withIgnored = record(
  { ...honoured, ...shortKeys, ...Object.fromEntries(ignoredKeys.map((key) => [key, uselessValue(key)])) },
  { explain: explainServiceKey, seen: warnIgnored },
);

const service: Shape<Service> = (value, place) => withoutShortKeys(withIgnored(value, place), place) as Service; // Ignored keys produce no value, so the remaining fields match this type.

const volumeRecord = record({ name: objectName, driver: text, driver_opts: options, external, labels: pairs });
const volumeObject: Shape<Shaped<typeof volumeRecord>> = (value, place) => {
  if (value === null) return {};
  const object = volumeRecord(value, place);
  const name = object.name ?? (typeof object.external === "object" ? object.external.name : undefined);
  if (name?.startsWith("/") === true) fail(place, `invalid volume name "${name}": use type: bind to mount a path`);
  const extra = (["driver", "driver_opts", "labels"] as const).find((key) => object[key] !== undefined);
  if (extra !== undefined && isExternal(object)) {
    fail(inside(place, extra), "cannot be combined with external, because an external volume already exists");
  }
  return object;
};

const longInclude = record({ path: texts, project_directory: text, env_file: texts });
const include: Shape<Shaped<typeof longInclude> & { readonly path: readonly string[] }> = (value, place) => {
  const { path, ...rest } = typeof value === "string" ? { path: [value] } : longInclude(value, place);
  return path === undefined || path.length === 0 ? fail(place, "path is required") : { ...rest, path };
};

/** Parses a whole compose file into long syntax. */
export const compose = record(
  {
    version: textOrNumber,
    name: text,
    include: listOf(include),
    services: mapOf(service),
    networks: mapOf(network),
    volumes: mapOf(volumeObject),
    secrets: mapOf(secretObject),
    configs: mapOf(configObject),
  },
  { explain: explainTopKey },
);
