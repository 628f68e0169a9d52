import { limits } from "../../../model/shared/limit.ts";
import { parseDuration } from "../../text/duration.ts";
import { type LoadResult, throwIfErrors } from "../load/loader.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import { isExternal } from "../schema/parsers.ts";
import { deduplicatePorts } from "../schema/port.ts";
import type { FileObject } from "../schema/secret-config.ts";
import { getAllVolumes } from "../schema/tmpfs.ts";
import {
  addError,
  attempt,
  fail,
  findLocation,
  formatLocation,
  type Path,
  type SourceLocation,
} from "../source-location.ts";
import { getImageName, withoutBuildSecrets } from "./build-rules.ts";
import { getRequestedFiles, toServiceSpec } from "./service-spec.ts";
import { getObjectName, planStack, type StackPlan } from "./stack-plan.ts";
import { checkAuthRoutes, checkRouteConflicts, checkRoutes } from "./validate-routes.ts";
import { findSpecError } from "./validate-spec.ts";

/*
 * Validates the rules that involve several keys of a stack. Both `stack config` and `stack deploy` run these checks, so
 * both commands report the same errors. A deploy runs the checks before it changes anything.
 */

/** Returns a file's content as base64. Throws CliError if the file does not exist. */
type FileDataReader = (path: string) => string;

interface StackCheckContext {
  readonly name: string;
  readonly compose: Compose;
  /**
   * Returns the source location of `part` if it is a list item or a mapping value, and the location of `path`
   * otherwise.
   */
  readonly locate: (path: Path, part?: unknown) => SourceLocation;
}

/**
 * Validates the stack and returns its networks, secrets and configs. Throws a CliError that lists all errors with their
 * locations.
 */
export function checkStack(loaded: LoadResult, name: string, readData: FileDataReader): StackPlan {
  const { diagnostics } = loaded;
  const compose = withoutBuildSecrets(loaded.compose);
  const stack: StackCheckContext = {
    name,
    compose,
    locate: (path, part) => findLocation(diagnostics.files, path, part),
  };
  const data = new Map<string, string>();
  const read = (path: string): string => {
    const content = data.get(path) ?? readData(path);
    data.set(path, content);
    return content;
  };
  for (const key of Object.keys(compose.services ?? {})) {
    const errorCount = diagnostics.errors.length;
    checkService(key, stack);
    // The managers' validators would repeat an error in other words.
    if (diagnostics.errors.length === errorCount) checkSpec(key, stack);
  }
  for (const kind of ["secret", "config"] as const) checkFiles(kind, stack, read);
  throwIfErrors(diagnostics);
  checkRouteConflicts(name, compose, stack.locate);
  checkAuthRoutes(name, compose, stack.locate);
  const plan = planStack(name, compose, read);
  for (const { Name } of plan.networks) {
    const problem = getNameError(Name);
    const matchesName = (key: string): boolean => getObjectName(name, key, compose.networks?.[key]) === Name;
    const key = problem === undefined ? undefined : Object.keys(compose.networks ?? {}).find(matchesName);
    if (problem !== undefined) addError(stack.locate(["networks", key ?? "default"]), problem);
  }
  throwIfErrors(diagnostics);
  const networkLocations = Object.entries(compose.networks ?? {})
    .filter(([, network]) => isExternal(network))
    .map(
      ([key, network]) => [getObjectName(name, key, network), formatLocation(stack.locate(["networks", key]))] as const,
    );
  return { ...plan, networkLocations: Object.fromEntries(networkLocations) };
}

/**
 * Returns the reason why the managers would reject the name, or undefined if it is valid. A name must be a single DNS
 * label, except that underscores are allowed.
 */
function getNameError(name: string): string | undefined {
  if (!/^[a-zA-Z0-9](?:[-_A-Za-z0-9]*[A-Za-z0-9])?$/.test(name)) {
    return `invalid name "${name}": use only letters, digits, - and _, and start and end with a letter or digit`;
  }
  const isWithinLengthLimit = name.length <= limits.nameLengthMax;
  return isWithinLengthLimit ? undefined : `name "${name}" is longer than ${limits.nameLengthMax} characters`;
}

/** Records an error at a path within the service. */
type ErrorReporter = (path: Path, message: string, part?: unknown) => void;

function checkService(key: string, stack: StackCheckContext): void {
  const { [key]: service = {} } = stack.compose.services ?? {};
  const locate = (path: Path, part?: unknown): SourceLocation => stack.locate(["services", key, ...path], part);
  const reportError: ErrorReporter = (path, message, part) => addError(locate(path, part), message);
  const problem = getNameError(`${stack.name}_${key}`);
  if (problem !== undefined) reportError([], problem);
  if (getImageName(stack.name, key, service) === "")
    reportError(
      ["image"],
      "an image is required: specify an image, or add a build section and run 'skein stack deploy'",
    );
  checkVolumes(service, stack, reportError);
  checkNetworks(service, stack, reportError);
  for (const kind of ["secrets", "configs"] as const) checkFileReferences(kind, service, stack, reportError);
  checkPorts(service, reportError);
  checkMode(service, reportError);
  checkHostResources(service, reportError);
  checkRoutes(service, stack.compose, locate);
}

/** Runs the managers' validators on the remaining fields, such as images, templates and labels. */
function checkSpec(key: string, { name, compose, locate }: StackCheckContext): void {
  const requestedFiles = getRequestedFiles(name, compose.services?.[key] ?? {}, compose);
  // Use placeholder IDs, because the secrets and configs do not exist yet.
  const secrets = requestedFiles.secrets.map((usage) => ({
    ...usage.reference,
    SecretID: "id",
    SecretName: usage.source,
  }));
  const configs = requestedFiles.configs.map((usage) => ({
    ...usage.reference,
    ConfigID: "id",
    ConfigName: usage.source,
  }));
  const specError = findSpecError(toServiceSpec(name, key, compose, { secrets, configs }));
  if (specError === undefined) return;
  // The spec does not record whether a label came from `deploy.labels` or from `x-skein`. To report the correct
  // location, check whether the file sets the label under `x-skein`.
  const [, skeinKey = ""] = /^label skein\.([\w.-]*\w)/.exec(specError.reason) ?? [];
  const isSkeinKey = compose.services?.[key]?.["x-skein"]?.[skeinKey] !== undefined;
  addError(locate(["services", key, ...(isSkeinKey ? ["x-skein"] : specError.path)]), specError.reason);
}

function checkVolumes(service: Service, { compose }: StackCheckContext, reportError: ErrorReporter): void {
  const targets = new Set<string>();
  for (const volume of getAllVolumes(service)) {
    const { type, source = "", target = "" } = volume;
    if (type === "volume" && source !== "" && !Object.hasOwn(compose.volumes ?? {}, source)) {
      reportError(["volumes"], `undefined volume "${source}": declare it in the top-level volumes section`, volume);
    }
    if (targets.has(target))
      reportError(["volumes"], `duplicate mount target ${target}: remove one of the mounts`, volume);
    targets.add(target);
  }
}

/** Predefined engine networks that cannot be combined with any other network. */
const exclusiveNetworks = ["host", "none"];

function checkNetworks(
  service: Service,
  { name: stack, compose }: StackCheckContext,
  reportError: ErrorReporter,
): void {
  const names = Object.keys(service.networks ?? {});
  for (const name of names) {
    if (name === "default" || Object.hasOwn(compose.networks ?? {}, name)) continue;
    reportError(["networks", name], `undefined network "${name}": declare it in the top-level networks section`);
  }
  const { network_mode: mode } = service;
  if (mode !== undefined && names.length > 0)
    reportError(["network_mode"], "network_mode cannot be combined with networks");
  const targets =
    mode === undefined ? names.map((name) => getObjectName(stack, name, compose.networks?.[name])) : [mode];
  const exclusiveNetwork = targets.find((target) => exclusiveNetworks.includes(target));
  if (exclusiveNetwork === undefined) return;
  if (targets.length > 1)
    reportError(["networks"], `the ${exclusiveNetwork} network cannot be combined with other networks`);
  if (exclusiveNetwork !== "host" && (service.ports ?? []).length > 0)
    reportError(["ports"], `ports cannot be published on the ${exclusiveNetwork} network`);
}

function checkFileReferences(
  kind: "secrets" | "configs",
  service: Service,
  { compose }: StackCheckContext,
  reportError: ErrorReporter,
): void {
  const targets = new Map<string, string>();
  for (const usage of service[kind] ?? []) {
    const { source = "", target = source } = usage;
    const noun = kind.slice(0, -1);
    if (!Object.hasOwn(compose[kind] ?? {}, source)) {
      reportError([kind], `undefined ${noun} "${source}": declare it in the top-level ${kind} section`, usage);
    }
    const other = targets.get(target);
    if (other !== undefined)
      reportError([kind], `target ${target} is already used by ${noun} ${other}: choose a different target`, usage);
    targets.set(target, source);
  }
}

function checkPorts({ ports = [], deploy }: Service, reportError: ErrorReporter): void {
  const seenPublishedPorts = new Set<string>();
  for (const port of deduplicatePorts(ports)) {
    const name = `${port.published}/${port.protocol ?? "tcp"}`;
    if (deploy?.endpoint_mode === "dnsrr" && port.mode !== "host") {
      reportError(
        ["ports"],
        "ingress ports cannot be used with endpoint_mode: dnsrr. Remove endpoint_mode, or publish the port with mode: host",
        port,
      );
    }
    if (port.published === undefined) continue;
    if (seenPublishedPorts.has(name))
      reportError(["ports"], `port ${name} is published twice with different target ports`, port);
    seenPublishedPorts.add(name);
  }
}

function checkMode({ deploy }: Service, reportError: ErrorReporter): void {
  const { mode = "replicated", replicas } = deploy ?? {};
  if (mode.startsWith("global") && replicas !== undefined) {
    reportError(
      ["deploy", "replicas"],
      `replicas cannot be used with mode: ${mode}, which runs one task on every node`,
    );
  }
  if (mode.endsWith("-job") && deploy?.update_config !== undefined) {
    reportError(
      ["deploy", "update_config"],
      "not supported for jobs, because updating a job runs it again instead of starting a rolling update: remove this key",
    );
  }
}

const nanosPerMillisecond = 1e6;

function checkHostResources(service: Service, reportError: ErrorReporter): void {
  const { memswap_limit: total = 0, deploy, gpus, healthcheck } = service;
  const { limits: resourceLimits, reservations } = deploy?.resources ?? {};
  if (total > 0 && (resourceLimits?.memory ?? 0) === 0) reportError(["memswap_limit"], "requires mem_limit");
  if (total > 0 && total < (resourceLimits?.memory ?? 0)) {
    reportError(["memswap_limit"], "cannot be less than mem_limit, because it includes both memory and swap");
  }
  if (gpus !== undefined && reservations?.devices !== undefined && gpus !== reservations.devices) {
    reportError(["gpus"], "conflicts with deploy.resources.reservations.devices: specify only one of them");
  }
  for (const key of ["interval", "timeout", "start_period", "start_interval"] as const) {
    const nanos = parseDuration(healthcheck?.[key] ?? "0");
    if (nanos > 0 && nanos < nanosPerMillisecond) reportError(["healthcheck", key], "must be at least 1ms");
  }
}

function checkFiles(kind: "secret" | "config", stack: StackCheckContext, read: FileDataReader): void {
  const section = `${kind}s` as const;
  for (const [key, object] of Object.entries(stack.compose[section] ?? {})) {
    if (isExternal(object)) continue;
    const location = stack.locate([section, key], object);
    const name = getObjectName(stack.name, key, object);
    if (!/^(?=.{1,64}$)[a-zA-Z0-9](?:[-_.a-zA-Z0-9]*[a-zA-Z0-9])?$/.test(name)) {
      addError(location, `invalid name "${name}": use at most 64 letters, digits, -, _ and .`);
    }
    attempt(location, () => checkContent(kind, object, { location, read }));
  }
}

interface ContentCheckContext {
  readonly location: SourceLocation;
  readonly read: FileDataReader;
}

function checkContent(kind: "secret" | "config", object: FileObject, { location, read }: ContentCheckContext): void {
  const { file, content, environment, value } = object;
  const contentSourceKeys = (["file", "content", "environment"] as const).filter((at) => object[at] !== undefined);
  if (contentSourceKeys.length === 0) fail(location, "requires either file or external: true");
  if (contentSourceKeys.length > 1)
    fail(location, `${contentSourceKeys.join(" and ")} cannot be combined: specify only one of them`);
  if (environment !== undefined && value === undefined) {
    fail(location, `environment variable ${environment} is not set`);
  }
  const bytes = file === undefined ? new TextEncoder().encode(content ?? value ?? "").length : atob(read(file)).length;
  const maxBytes = kind === "secret" ? limits.secretBytesMax : limits.configBytesMax;
  if (bytes === 0) addError(location, `a ${kind} cannot be empty`);
  if (bytes >= maxBytes)
    addError(location, `too large (${bytes} bytes): a ${kind} must be smaller than ${maxBytes} bytes`);
}
