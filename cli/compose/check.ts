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
 * Finds the errors in a stack that no single value shows. `stack config` and `stack deploy` both use this, so that the
 * former finds whatever the latter would refuse before it makes anything.
 */

/** Returns a file's content as base64. Throws CliFailure if there is no such file. */
type ReadData = (path: string) => string;

interface Stack {
  readonly name: string;
  readonly compose: Compose;
  /** The place where `part` was written, if it is a member of a list or a mapping; otherwise the place of the path. */
  readonly placeIn: (path: Path, part?: unknown) => Place;
}

/** What the stack needs besides its services. Throws CliFailure with all errors, each with its place. */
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

/** Why managers would refuse the name: they want one DNS label, but allow underscores in it. */
function problemOfName(name: string): string | undefined {
  if (!/^[a-zA-Z0-9](?:[-_A-Za-z0-9]*[A-Za-z0-9])?$/.test(name)) {
    return `"${name}" cannot be a name: letters, digits, - and _ are allowed, the latter not at its ends`;
  }
  const isShort = name.length <= limits.nameLengthMax;
  return isShort ? undefined : `"${name}" has more than ${limits.nameLengthMax} characters: take a shorter name`;
}

/** Notes an error at a path inside the service. */
type Refuse = (path: Path, what: string, part?: unknown) => void;

function checkService(key: string, stack: Stack): void {
  const { [key]: service = {} } = stack.compose.services ?? {};
  const placeIn = (path: Path, part?: unknown): Place => stack.placeIn(["services", key, ...path], part);
  const wrong: Refuse = (path, what, part) => refuse(placeIn(path, part), what);
  const problem = problemOfName(`${stack.name}_${key}`);
  if (problem !== undefined) wrong([], problem);
  if ((service.image ?? "") === "") wrong(["image"], "no image: build it, push it to a registry and name it here");
  checkVolumes(service, stack, wrong);
  checkNetworks(service, stack, wrong);
  for (const kind of ["secrets", "configs"] as const) checkUses(kind, service, stack, wrong);
  checkPorts(service, wrong);
  checkMode(service, wrong);
  checkMachine(service, wrong);
}

/** Checks what is left, such as images, templates and labels, with the managers' own checks. */
function checkSpec(key: string, { name, compose, placeIn }: Stack): void {
  const wanted = wantedFiles(name, compose.services?.[key] ?? {}, compose);
  // Real ids are known only when the secrets and configs are made.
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
      wrong(["volumes"], `undefined volume "${source}": name it under volumes`, volume);
    }
    if (targets.has(target))
      wrong(["volumes"], `another volume is mounted at ${target}, too: keep one of the two`, volume);
    targets.add(target);
  }
}

/** Every engine has these networks. A service that is on one of them cannot be on any other. */
const ofEngine = ["host", "none"];

function checkNetworks(service: Service, { name: stack, compose }: Stack, wrong: Refuse): void {
  const names = Object.keys(service.networks ?? {});
  for (const name of names) {
    if (name === "default" || Object.hasOwn(compose.networks ?? {}, name)) continue;
    wrong(["networks", name], `undefined network "${name}": name it under networks`);
  }
  const { network_mode: mode } = service;
  if (mode !== undefined && names.length > 0) wrong(["network_mode"], "network_mode and networks: keep one of the two");
  const targets = mode === undefined ? names.map((name) => objectName(stack, name, compose.networks?.[name])) : [mode];
  const own = targets.find((target) => ofEngine.includes(target));
  if (own === undefined) return;
  if (targets.length > 1) wrong(["networks"], `the network ${own} cannot be combined with others`);
  if (own !== "host" && (service.ports ?? []).length > 0)
    wrong(["ports"], `nothing is published from the network ${own}`);
}

function checkUses(kind: "secrets" | "configs", service: Service, { compose }: Stack, wrong: Refuse): void {
  const targets = new Map<string, string>();
  for (const use of service[kind] ?? []) {
    const { source = "", target = source } = use;
    const noun = kind.slice(0, -1);
    if (!Object.hasOwn(compose[kind] ?? {}, source)) {
      wrong([kind], `undefined ${noun} "${source}": name it under ${kind}`, use);
    }
    const other = targets.get(target);
    if (other !== undefined)
      wrong([kind], `${noun} ${other} has the target ${target}, too: give one of them another`, use);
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
        "endpoint_mode: dnsrr has no address for published ports: leave it out, or take mode: host",
        port,
      );
    }
    if (port.published === undefined) continue;
    if (published.has(name))
      wrong(["ports"], `port ${name} is published twice, for different ports of the container`, port);
    published.add(name);
  }
}

function checkMode({ deploy }: Service, wrong: Refuse): void {
  const { mode = "replicated", replicas } = deploy ?? {};
  if (mode.startsWith("global") && replicas !== undefined) {
    wrong(["deploy", "replicas"], `mode: ${mode} has one task on every node, and no replicas: keep one of the two`);
  }
  if (mode.endsWith("-job") && deploy?.update_config !== undefined) {
    wrong(["deploy", "update_config"], "a job is not updated, it runs again: leave this out");
  }
}

const millisecond = 1e6;

function checkMachine(service: Service, wrong: Refuse): void {
  const { memswap_limit: total = 0, deploy, gpus, healthcheck } = service;
  const { limits: bounds, reservations } = deploy?.resources ?? {};
  if (total !== 0 && (bounds?.memory ?? 0) === 0) wrong(["memswap_limit"], "needs mem_limit beside it");
  if (total > 0 && total < (bounds?.memory ?? 0)) {
    wrong(["memswap_limit"], "is memory and swap together, and cannot be less than mem_limit");
  }
  if (gpus !== undefined && reservations?.devices !== undefined && gpus !== reservations.devices) {
    wrong(["gpus"], "gpus and deploy.resources.reservations.devices are not the same: keep one of the two");
  }
  for (const key of ["interval", "timeout", "start_period", "start_interval"] as const) {
    const nanos = parseDuration(healthcheck?.[key] ?? "0");
    if (nanos > 0 && nanos < millisecond) wrong(["healthcheck", key], "must be 1ms or more");
  }
}

function checkFiles(kind: "secret" | "config", stack: Stack, read: ReadData): void {
  const section = `${kind}s` as const;
  for (const [key, object] of Object.entries(stack.compose[section] ?? {})) {
    if (isExternal(object)) continue;
    const place = stack.placeIn([section, key], object);
    const name = objectName(stack.name, key, object);
    if (!/^(?=.{1,64}$)[a-zA-Z0-9](?:[-_.a-zA-Z0-9]*[a-zA-Z0-9])?$/.test(name)) {
      refuse(place, `"${name}" cannot be a name: at most 64 letters, digits, -, _ and . are allowed`);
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
  if (origins.length === 0) fail(place, "needs a file, or external: true");
  if (origins.length > 1) fail(place, `keep one of ${origins.join(" and ")}`);
  if (environment !== undefined && value === undefined) {
    fail(place, `the variable ${environment} is not set`);
  }
  const bytes = file === undefined ? new TextEncoder().encode(content ?? value ?? "").length : atob(read(file)).length;
  const bytesMax = kind === "secret" ? limits.secretBytesMax : limits.configBytesMax;
  if (bytes === 0) refuse(place, `is empty: a ${kind} needs a content`);
  if (bytes >= bytesMax) refuse(place, `has ${bytes} bytes, and a ${kind} less than ${bytesMax}`);
}
