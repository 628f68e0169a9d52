import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import { checkEngineSupport, formatEngineTooOldMessage } from "../../../model/service/engine-api.ts";
import type { Mount } from "../../../model/service/spec.ts";
import { badRequest } from "../../../model/shared/error.ts";
import { splitUrl } from "../http/api-version.ts";
import { type Document, type Endpoint, getRequestedEndpoints } from "./container-endpoints.ts";

/*
 * Clients negotiate the API version with Skein, so they may use a newer version than the local engine supports. An
 * older engine would silently ignore the newer parameters, so Skein rejects them, as the docker CLI would.
 */

interface VersionedParameter {
  readonly path: RegExp;
  readonly name: string;
  readonly minor: number;
  /**
   * Whether these parameter values require API version `minor`. If this function is absent, every value requires that
   * version.
   */
  isNew?(values: readonly string[]): boolean;
}

const parameters: readonly VersionedParameter[] = [
  { path: /^\/containers\/[^/]+\/(stop|restart)$/, name: "signal", minor: 42 },
  { path: /^\/images\/.+\/push$/, name: "platform", minor: 46 },
  { path: /^\/images\/(.+\/)?(get|load|history)$/, name: "platform", minor: 48 },
  { path: /^\/images\/.+\/json$/, name: "platform", minor: 49 },
  { path: /^\/images\/.+$/, name: "platforms", minor: 50 },
  { path: /^\/build\/prune$/, name: "max-used-space", minor: 48 },
  { path: /^\/build\/prune$/, name: "min-free-space", minor: 48 },
  { path: /^\/images\/(.+\/)?(get|load)$/, name: "platform", minor: 52, isNew: (values) => values.length > 1 },
  {
    path: /^\/images\/json$/,
    name: "identity",
    minor: 54,
    isNew: ([value = ""]) => !/^(|0|no|false|none)$/i.test(value),
  },
  { path: /^\/containers\/[^/]+\/logs$/, name: "format", minor: 54, isNew: ([value]) => value !== "" },
];

/**
 * Translates a URL (without version prefix) for an engine with an older API version. Throws BAD_REQUEST for features
 * that the engine lacks.
 */
export function translateForOlderEngine(url: string, engineMinor: number): string {
  const { path, query } = splitUrl(url);
  if (engineMinor < 55 && /^\/images\/.+\/attestations$/.test(path))
    throw badRequest(formatEngineTooOldMessage("GET /images/{name}/attestations", { minor: 55, engineMinor }));
  if (query === "") return url;
  const params = new URLSearchParams(query);
  const unsupportedParameter = parameters.find(
    (parameter) =>
      engineMinor < parameter.minor &&
      parameter.path.test(path) &&
      params.has(parameter.name) &&
      (parameter.isNew?.(params.getAll(parameter.name)) ?? true),
  );
  if (unsupportedParameter !== undefined)
    throw badRequest(
      formatEngineTooOldMessage(unsupportedParameter.name, {
        minor: unsupportedParameter.minor,
        engineMinor,
      }),
    );
  const needsLegacyParameterName = path === "/build/prune" && engineMinor < 48;
  return needsLegacyParameterName ? `${path}?${query.replace(/(^|&)reserved-space=/, "$1keep-storage=")}` : url;
}

/** Whether the engine accepts more than one network at container creation. */
export function supportsMultipleNetworks(engineMinor: number): boolean {
  return engineMinor >= perEndpointSettingsApiMinor;
}

/**
 * From this API version on, a container can be created on several networks and has a separate MAC address on each
 * network.
 */
const perEndpointSettingsApiMinor = 44;

/** Copies the MAC address to the container-level field, where older engines expect it. */
export function withLegacyMacAddress(body: Document, engineMinor: number): Document {
  const [first] = engineMinor >= perEndpointSettingsApiMinor ? [] : getRequestedEndpoints(body);
  const MacAddress = asString(first?.endpoint["MacAddress"]);
  return MacAddress === "" ? body : { ...body, MacAddress };
}

/** Throws BAD_REQUEST if the engine's API version is too old for a field in the container create request. */
export function rejectUnsupportedFields(body: Document, engineMinor: number): void {
  const host = asObject(body["HostConfig"]);
  const Mounts = asArray(host["Mounts"]).map(asObject) as unknown as readonly Mount[]; // The cast follows Docker's API schema.
  const reason = checkEngineSupport({ Healthcheck: asObject(body["Healthcheck"]), Mounts }, engineMinor);
  if (reason !== undefined) throw badRequest(reason);
  const field = fields.find(({ minor, isSet }) => engineMinor < minor && isSet(host, getRequestedEndpoints(body)));
  if (field !== undefined) throw badRequest(formatEngineTooOldMessage(field.name, { minor: field.minor, engineMinor }));
}

const deviceLimits = [
  "BlkioWeightDevice",
  "BlkioDeviceReadBps",
  "BlkioDeviceWriteBps",
  "BlkioDeviceReadIOps",
  "BlkioDeviceWriteIOps",
];

/** Throws BAD_REQUEST for a container update with per-device I/O limits, which engines before API 1.55 ignore. */
export function rejectUnsupportedUpdateFields(body: Document, engineMinor: number): void {
  // Empty lists are accepted, because many clients send them for limits that the user did not set.
  const field = deviceLimits.find((name) => engineMinor < 55 && asArray(body[name]).length > 0);
  if (field !== undefined) throw badRequest(formatEngineTooOldMessage(field, { minor: 55, engineMinor }));
}

/** Throws BAD_REQUEST for a `network connect` with a MAC address, which engines before API 1.54 ignore. */
export function rejectUnsupportedConnectFields(body: Document, engineMinor: number): void {
  if (engineMinor < 54 && asString(getField(body["EndpointConfig"], "MacAddress")) !== "")
    throw badRequest(formatEngineTooOldMessage("EndpointConfig.MacAddress", { minor: 54, engineMinor }));
}

interface VersionedField {
  readonly name: string;
  readonly minor: number;
  isSet(host: Document, endpoints: readonly Endpoint[]): boolean;
}

const fields: readonly VersionedField[] = [
  { name: "HostConfig.Annotations", minor: 43, isSet: (host) => Object.keys(asObject(host["Annotations"])).length > 0 },
  {
    name: "Mounts.TmpfsOptions.Options",
    minor: 46,
    isSet: (host) =>
      asArray(host["Mounts"]).some((mount) => asArray(getField(getField(mount, "TmpfsOptions"), "Options")).length > 0),
  },
  {
    name: "EndpointsConfig.GwPriority",
    minor: 48,
    isSet: (_, endpoints) => endpoints.some(({ endpoint }) => (endpoint["GwPriority"] ?? 0) !== 0),
  },
  {
    name: "a MAC address on a network other than the first",
    minor: perEndpointSettingsApiMinor,
    isSet: (_, endpoints) => endpoints.slice(1).some(({ endpoint }) => asString(endpoint["MacAddress"]) !== ""),
  },
];
