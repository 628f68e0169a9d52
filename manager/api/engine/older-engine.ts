import { SkeinError } from "../../../base/error.ts";
import { checkEngineSupport, formatEngineTooOld } from "../../../model/service/engine-api.ts";
import type { Mount } from "../../../model/service/spec.ts";
import { splitUrl } from "../http/api-version.ts";
import { listOf, memberOf, objectOf, textOf } from "../json.ts";
import { type Document, type Leg, legsOf } from "./container-legs.ts";

/*
 * Clients use the newest API version with Skein, regardless of the local engine's version. Parameters that an older
 * engine would silently ignore are rejected here, just as the docker CLI would reject them.
 */

interface Parameter {
  readonly path: RegExp;
  readonly name: string;
  readonly minor: number;
  /** Whether these values need that version. By default, any value does. */
  isNew?(values: readonly string[]): boolean;
}

const parameters: readonly Parameter[] = [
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
export function inOlderWords(url: string, spoken: number): string {
  const { path, query } = splitUrl(url);
  if (spoken < 55 && /^\/images\/.+\/attestations$/.test(path))
    throw refuse(formatEngineTooOld("GET /images/{name}/attestations", { minor: 55, spoken }));
  if (query === "") return url;
  const asked = new URLSearchParams(query);
  const unknown = parameters.find(
    (one) =>
      spoken < one.minor && one.path.test(path) && asked.has(one.name) && (one.isNew?.(asked.getAll(one.name)) ?? true),
  );
  if (unknown !== undefined) throw refuse(formatEngineTooOld(unknown.name, { minor: unknown.minor, spoken }));
  const isRenamed = path === "/build/prune" && spoken < 48;
  return isRenamed ? `${path}?${query.replace(/(^|&)reserved-space=/, "$1keep-storage=")}` : url;
}

/** Whether the engine accepts more than one network at container creation. */
export function takesManyNetworks(spoken: number): boolean {
  return spoken >= perEndpointMinor;
}

/** From this version on, a container can be created on several networks, and has a MAC address on each of them. */
const perEndpointMinor = 44;

/** Copies the MAC address to the container-level field, where older engines expect it. */
export function withOldMac(body: Document, spoken: number): Document {
  const [first] = spoken >= perEndpointMinor ? [] : legsOf(body);
  const MacAddress = textOf(first?.endpoint["MacAddress"]);
  return MacAddress === "" ? body : { ...body, MacAddress };
}

/** Throws BAD_REQUEST if the engine's API version is too old for a field in the container create request. */
export function refuseUnknownFields(body: Document, spoken: number): void {
  const host = objectOf(body["HostConfig"]);
  const Mounts = listOf(host["Mounts"]).map(objectOf) as unknown as readonly Mount[]; // The cast follows Docker's API schema.
  const reason = checkEngineSupport({ Healthcheck: objectOf(body["Healthcheck"]), Mounts }, spoken);
  if (reason !== undefined) throw refuse(reason);
  const field = fields.find(({ minor, isSet }) => spoken < minor && isSet(host, legsOf(body)));
  if (field !== undefined) throw refuse(formatEngineTooOld(field.name, { minor: field.minor, spoken }));
}

const deviceLimits = [
  "BlkioWeightDevice",
  "BlkioDeviceReadBps",
  "BlkioDeviceWriteBps",
  "BlkioDeviceReadIOps",
  "BlkioDeviceWriteIOps",
];

/** Throws BAD_REQUEST for a container update with per-device I/O limits, which engines before API 1.55 ignore. */
export function refuseUnknownUpdateFields(body: Document, spoken: number): void {
  // Many clients send empty lists for limits that the user did not mention.
  const field = deviceLimits.find((name) => spoken < 55 && listOf(body[name]).length > 0);
  if (field !== undefined) throw refuse(formatEngineTooOld(field, { minor: 55, spoken }));
}

/** Throws BAD_REQUEST for a `network connect` with a MAC address, which engines before API 1.54 ignore. */
export function refuseUnknownConnectFields(body: Document, spoken: number): void {
  if (spoken < 54 && textOf(memberOf(body["EndpointConfig"], "MacAddress")) !== "")
    throw refuse(formatEngineTooOld("EndpointConfig.MacAddress", { minor: 54, spoken }));
}

interface Field {
  readonly name: string;
  readonly minor: number;
  isSet(host: Document, legs: readonly Leg[]): boolean;
}

const fields: readonly Field[] = [
  { name: "HostConfig.Annotations", minor: 43, isSet: (host) => Object.keys(objectOf(host["Annotations"])).length > 0 },
  {
    name: "Mounts.TmpfsOptions.Options",
    minor: 46,
    isSet: (host) =>
      listOf(host["Mounts"]).some((one) => listOf(memberOf(memberOf(one, "TmpfsOptions"), "Options")).length > 0),
  },
  {
    name: "EndpointsConfig.GwPriority",
    minor: 48,
    isSet: (_, legs) => legs.some(({ endpoint }) => (endpoint["GwPriority"] ?? 0) !== 0),
  },
  {
    name: "a MAC address on a second network",
    minor: perEndpointMinor,
    isSet: (_, legs) => legs.slice(1).some(({ endpoint }) => textOf(endpoint["MacAddress"]) !== ""),
  },
];

function refuse(reason: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason });
}
