import { limits } from "../../base/limit.ts";
import { parseDuration } from "../text/duration.ts";
import type { FileObject } from "./file-object.ts";
import { failWith, type Loaded } from "./load.ts";
import { allVolumes } from "./memory-mount.ts";
import { attempt, fail, type Path, type Place, placeOf, refuse } from "./place.ts";
import { objectName, planStack, type StackPlan } from "./plan.ts";
import { distinctPorts } from "./port.ts";
import { refusalOf } from "./refusal.ts";
import type { Compose, Service } from "./schema.ts";
import { serviceSpec, wantedFiles } from "./service-spec.ts";
import { isExternal } from "./shape.ts";

/*
 * Cross-field validation of a stack. Both `stack config` and `stack deploy` run it, so `stack config` reports every
 * error that would stop a deploy before its first change.
 */

/** Returns a file's content as base64. Throws CliError if the file does not exist. */
type ReadData = (path: string) => string;

interface Stack {
  readonly name: string;
  readonly compose: Compose;
  /**
   * Returns the source location of `part` if it is a list item or mapping value, and otherwise the location of the
   * path.
   */
  readonly placeIn: (path: Path, part?: unknown) => Place;
}

/**
 * Validates the stack and returns its networks, secrets and configs. Throws a CliError that lists all errors with their
 * locations.
 */
export function checkStack({ compose, notes }: Loaded, name: string, readData: ReadData): StackPlan {
  const stack: Stack = { name, compose, placeIn: (path, part) => placeOf(notes.files, path, part) };
  const data = new Map<string, string>();
  const read = (path: string): string => {
    const content = data.get(path) ?? readData(path);
    data.set(path, content);
    return content;
  };
  for (const key of Object.keys(compose.services ?? {})) checkService(key, stack);
  for (const kind of ["secret", "config"] as const) checkFiles(kind, stack, read);
  failWith(notes);
  for (const key of Object.keys(compose.services ?? {})) checkSpec(key, stack);
  const plan = planStack(name, compose, read);
  for (const { Name } of plan.networks) {
    const problem = problemOfName(Name);
    const isIt = (key: string): boolean => objectName(name, key, compose.networks?.[key]) === Name;
    const key = problem === undefined ? undefined : Object.keys(compose.networks ?? {}).find(isIt);
    if (problem !== undefined) refuse(stack.placeIn(["networks", key ?? "default"]), problem);
  }
  failWith(notes);
  return plan;
}

/**
 * Returns the reason why managers would reject the name, if any. A name must be one DNS label, but may contain
 * underscores.
 */
function problemOfName(name: string): string | undefined {
  if (!/^[a-zA-Z0-9](?:[-_A-Za-z0-9]*[A-Za-z0-9])?$/.test(name)) {
    return `invalid name "${name}": use only letters, digits, - and _, and start and end with a letter or digit`;
  }
  const isShort = name.length <= limits.nameLengthMax;
  return isShort ? undefined : `name "${name}" is longer than ${limits.nameLengthMax} characters`;
}

/** Records an error at a path within the service. */
type Refuse = (path: Path, what: string, part?: unknown) => void;

function checkService(key: string, stack: Stack): void {
  const { [key]: service = {} } = stack.compose.services ?? {};
  const placeIn = (path: Path, part?: unknown): Place => stack.placeIn(["services", key, ...path], part);
  const wrong: Refuse = (path, what, part) => refuse(placeIn(path, part), what);
  const problem = problemOfName(`${stack.name}_${key}`);
  if (problem !== undefined) wrong([], problem);
  if ((service.image ?? "") === "")
    wrong(["image"], "an image is required: build the image, push it to a registry and specify it here");
  checkVolumes(service, stack, wrong);
  checkNetworks(service, stack, wrong);
  for (const kind of ["secrets", "configs"] as const) checkUses(kind, service, stack, wrong);
  checkPorts(service, wrong);
  checkMode(service, wrong);
  checkMachine(service, wrong);
}

/** Runs the managers' validators on the remaining fields, such as images, templates and labels. */
function checkSpec(key: string, { name, compose, placeIn }: Stack): void {
  const wanted = wantedFiles(name, compose.services?.[key] ?? {}, compose);
  // Use placeholder IDs, because the secrets and configs do not exist yet.
  const secrets = wanted.secrets.map((use) => ({ ...use.reference, SecretID: "id", SecretName: use.source }));
  const configs = wanted.configs.map((use) => ({ ...use.reference, ConfigID: "id", ConfigName: use.source }));
  const refusal = refusalOf(serviceSpec(name, key, compose, { secrets, configs }));
  if (refusal !== undefined) refuse(placeIn(["services", key, ...refusal.path]), refusal.reason);
}

function checkVolumes(service: Service, { compose }: Stack, wrong: Refuse): void {
  const targets = new Set<string>();
  for (const volume of allVolumes(service)) {
    const { type, source = "", target = "" } = volume;
    if (type === "volume" && source !== "" && !Object.hasOwn(compose.volumes ?? {}, source)) {
      wrong(["volumes"], `undefined volume "${source}": declare it in the top-level volumes section`, volume);
    }
    if (targets.has(target)) wrong(["volumes"], `duplicate mount target ${target}: remove one of the mounts`, volume);
    targets.add(target);
  }
}

/** Predefined engine networks that cannot be combined with any other network. */
const ofEngine = ["host", "none"];

function checkNetworks(service: Service, { name: stack, compose }: Stack, wrong: Refuse): void {
  const names = Object.keys(service.networks ?? {});
  for (const name of names) {
    if (name === "default" || Object.hasOwn(compose.networks ?? {}, name)) continue;
    wrong(["networks", name], `undefined network "${name}": declare it in the top-level networks section`);
  }
  const { network_mode: mode } = service;
  if (mode !== undefined && names.length > 0) wrong(["network_mode"], "network_mode cannot be combined with networks");
  const targets = mode === undefined ? names.map((name) => objectName(stack, name, compose.networks?.[name])) : [mode];
  const own = targets.find((target) => ofEngine.includes(target));
  if (own === undefined) return;
  if (targets.length > 1) wrong(["networks"], `the ${own} network cannot be combined with other networks`);
  if (own !== "host" && (service.ports ?? []).length > 0)
    wrong(["ports"], `ports cannot be published on the ${own} network`);
}

function checkUses(kind: "secrets" | "configs", service: Service, { compose }: Stack, wrong: Refuse): void {
  const targets = new Map<string, string>();
  for (const use of service[kind] ?? []) {
    const { source = "", target = source } = use;
    const noun = kind.slice(0, -1);
    if (!Object.hasOwn(compose[kind] ?? {}, source)) {
      wrong([kind], `undefined ${noun} "${source}": declare it in the top-level ${kind} section`, use);
    }
    const other = targets.get(target);
    if (other !== undefined)
      wrong([kind], `target ${target} is already used by ${noun} ${other}: choose a different target`, use);
    targets.set(target, source);
  }
}

function checkPorts({ ports = [], deploy }: Service, wrong: Refuse): void {
  const published = new Set<string>();
  for (const port of distinctPorts(ports)) {
    const name = `${port.published}/${port.protocol ?? "tcp"}`;
    if (deploy?.endpoint_mode === "dnsrr" && port.mode !== "host") {
      wrong(
        ["ports"],
        "ingress ports cannot be used with endpoint_mode: dnsrr. Remove endpoint_mode, or publish the port with mode: host",
        port,
      );
    }
    if (port.published === undefined) continue;
    if (published.has(name)) wrong(["ports"], `port ${name} is published twice with different target ports`, port);
    published.add(name);
  }
}

function checkMode({ deploy }: Service, wrong: Refuse): void {
  const { mode = "replicated", replicas } = deploy ?? {};
  if (mode.startsWith("global") && replicas !== undefined) {
    wrong(["deploy", "replicas"], `replicas cannot be used with mode: ${mode}, which runs one task on every node`);
  }
  if (mode.endsWith("-job") && deploy?.update_config !== undefined) {
    wrong(
      ["deploy", "update_config"],
      "not supported for jobs, which run again instead of being updated: remove this key",
    );
  }
}

const millisecond = 1e6;

function checkMachine(service: Service, wrong: Refuse): void {
  const { memswap_limit: total = 0, deploy, gpus, healthcheck } = service;
  const { limits: bounds, reservations } = deploy?.resources ?? {};
  if (total !== 0 && (bounds?.memory ?? 0) === 0) wrong(["memswap_limit"], "requires mem_limit");
  if (total > 0 && total < (bounds?.memory ?? 0)) {
    wrong(["memswap_limit"], "cannot be less than mem_limit, because it includes both memory and swap");
  }
  if (gpus !== undefined && reservations?.devices !== undefined && gpus !== reservations.devices) {
    wrong(["gpus"], "conflicts with deploy.resources.reservations.devices: specify only one of them");
  }
  for (const key of ["interval", "timeout", "start_period", "start_interval"] as const) {
    const nanos = parseDuration(healthcheck?.[key] ?? "0");
    if (nanos > 0 && nanos < millisecond) wrong(["healthcheck", key], "must be at least 1ms");
  }
}

function checkFiles(kind: "secret" | "config", stack: Stack, read: ReadData): void {
  const section = `${kind}s` as const;
  for (const [key, object] of Object.entries(stack.compose[section] ?? {})) {
    if (isExternal(object)) continue;
    const place = stack.placeIn([section, key], object);
    const name = objectName(stack.name, key, object);
    if (!/^(?=.{1,64}$)[a-zA-Z0-9](?:[-_.a-zA-Z0-9]*[a-zA-Z0-9])?$/.test(name)) {
      refuse(place, `invalid name "${name}": use at most 64 letters, digits, -, _ and .`);
    }
    attempt(place, () => checkContent(kind, object, { place, read }));
  }
}

interface Content {
  readonly place: Place;
  readonly read: ReadData;
}

function checkContent(kind: "secret" | "config", object: FileObject, { place, read }: Content): void {
  const { file, content, environment, value } = object;
  const origins = (["file", "content", "environment"] as const).filter((at) => object[at] !== undefined);
  if (origins.length === 0) fail(place, "requires either file or external: true");
  if (origins.length > 1) fail(place, `${origins.join(" and ")} cannot be combined: specify only one of them`);
  if (environment !== undefined && value === undefined) {
    fail(place, `environment variable ${environment} is not set`);
  }
  const bytes = file === undefined ? new TextEncoder().encode(content ?? value ?? "").length : atob(read(file)).length;
  const bytesMax = kind === "secret" ? limits.secretBytesMax : limits.configBytesMax;
  if (bytes === 0) refuse(place, `a ${kind} cannot be empty`);
  if (bytes >= bytesMax) refuse(place, `too large (${bytes} bytes): a ${kind} must be smaller than ${bytesMax} bytes`);
}
