import { accessKeys, routeKeys } from "../../../model/http/route.ts";
import { checkNames } from "../../../model/labels/checks.ts";
import { findDeclaration, listLabelsOf } from "../../../model/labels/table/read.ts";
import { findRouteSetting } from "../../../model/labels/table/route.ts";
import { serviceLabels } from "../../../model/labels/table/service.ts";
import type { Declaration, ValueType } from "../../../model/labels/table/value-types.ts";
import { findClosestWord } from "../../text/strings.ts";
import { attempt, childLocation, fail, type Path, type SourceLocation } from "../source-location.ts";
import { isMapping } from "../tree.ts";
import { type Parser, parseBooleanWord } from "./parsers.ts";

type Labels = Readonly<Record<string, string>>;
type Entries = readonly (readonly [key: string, value: string])[];

const toKey = (label: string): string => label.slice("skein.".length);

const listRouteKeys = (yaml: ValueType<unknown>["yaml"]): readonly string[] =>
  routeKeys.filter((key) => findRouteSetting(key)?.type.yaml === yaml);
/** The HTTP route keys that accept a list. The items are joined with commas to form the label's value. */
export const routeListKeys = listRouteKeys("list");
/** The HTTP route keys that accept a mapping of headers. The label has one "Name: value" line for each header. */
export const routeHeaderKeys = listRouteKeys("headers");

/** Maps each alias to the key of its label. */
const renamedKeys: ReadonlyMap<string, string> = new Map(
  Object.entries<Declaration>(serviceLabels).flatMap(([label, { alias }]) => (alias ? [[alias, toKey(label)]] : [])),
);

/** Lists the keys that can follow a prefix such as "restart.". */
function listChildKeys(prefix: string): readonly string[] {
  const keys = ["http", ...listLabelsOf("skein").map(toKey), ...renamedKeys.keys()];
  const children = keys.filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
  return [...new Set(children.map((key) => key.replace(/\..*/, "")))];
}

/**
 * Flattens a service's `x-skein` section to dotted keys. For example, {restart: {max-delay: 2m}} becomes
 * "restart.max-delay". The managers validate the names and values.
 */
export const skeinKeys: Parser<Labels> = (value, location) => {
  if (!isMapping(value)) return fail(location, "must be a mapping such as {restart: {max-delay: 2m}}");
  location.source.onChoice?.(location.path, "key", listChildKeys(""));
  return Object.fromEntries(flattenKeys(value, "", location));
};

interface ServiceKeys {
  readonly "x-skein"?: Labels;
}

export function hasDisabledOptions({ "x-skein": keys = {} }: ServiceKeys): boolean {
  return Object.keys(keys).some((key) => isDisabled(key, keys));
}

/** Runs after the files are merged, so that a later file can turn an option off. */
export function omitDisabledOptions<Service extends ServiceKeys>(service: Service): Service {
  const keys = service["x-skein"];
  if (keys === undefined) return service;
  return { ...service, "x-skein": Object.fromEntries(Object.entries(keys).filter(([key]) => !isDisabled(key, keys))) };
}

function isDisabled(key: string, keys: Labels): boolean {
  // The managers need the `off` of an access key, because it stops the inheritance from the route above.
  if (accessKeys.some((each) => each === splitRouteKey(key)?.setting)) return false;
  const option = key.replace(/\.forward-auth-headers$/, ".forward-auth");
  return keys[option] === "off" && isRemovableOption(option);
}

export function isRemovableOption(key: string): boolean {
  return findRouteSetting(splitRouteKey(key)?.setting ?? "")?.isRemovable === true;
}

/** Returns the flattened keys that are at or below a path in `x-skein`. */
export function listKeysWithin(keys: Labels, path: Path): readonly string[] {
  const own = path.join(".");
  return Object.keys(keys).filter((key) => key === (renamedKeys.get(own) ?? own) || key.startsWith(`${own}.`));
}

/** Converts flattened `x-skein` keys to service labels. */
export function toSkeinLabels(keys: Labels | undefined): Labels {
  return Object.fromEntries(Object.entries(keys ?? {}).map(([key, value]) => [`skein.${key}`, value]));
}

/** Splits a flattened key such as "http.api.host". Returns undefined for a key that is not part of an HTTP route. */
export function splitRouteKey(key: string): { readonly name: string; readonly setting: string } | undefined {
  const [, name = "", setting] = /^http\.(?:(.+)\.)?([^.]*)$/s.exec(key) ?? [];
  return setting === undefined ? undefined : { name, setting };
}

function flattenKeys(mapping: object, prefix: string, location: SourceLocation): Entries {
  return Object.entries(mapping).flatMap(([key, value]: [string, unknown]) => {
    const keyLocation = childLocation(location, key);
    return attempt(keyLocation, () => flattenValue(value, `${prefix}${key}`, keyLocation)) ?? [];
  });
}

function flattenValue(value: unknown, key: string, location: SourceLocation): Entries {
  const setting = splitRouteKey(key)?.setting;
  if (routeHeaderKeys.includes(setting ?? "") && isHeaderMapping(value)) return [[key, formatHeaders(value, location)]];
  if (key === "http" || (setting !== undefined && isMapping(value))) return flattenRoute(value, key, location);
  if (setting !== undefined) return [[key, parseRouteValue(value, setting, location)]];
  if (checkNames.some((name) => name === key)) return flattenCheck(value, key, location);
  if (isMapping(value)) {
    location.source.onChoice?.(location.path, "key", listChildKeys(`${key}.`));
    return flattenKeys(value, `${key}.`, location);
  }
  const labelKey = renamedKeys.get(key) ?? key;
  const type = findDeclaration(serviceLabels, `skein.${labelKey}`)?.type;
  const children = type === undefined ? listChildKeys(`${key}.`) : [];
  if (children.length > 0) {
    const example = isScalar(value) ? String(value) : JSON.stringify(value);
    fail(
      location,
      `must be a mapping such as {${children[0]}: ${children[0] === "command" ? example : "…"}}, with the keys ${children.join(", ")}`,
    );
  }
  // The managers' validator lists all labels for a key that is not a typing error.
  const closestKey = type === undefined ? findClosestWord(key, listLabelsOf("skein").map(toKey)) : undefined;
  if (closestKey !== undefined) fail(location, `unknown key (did you mean ${closestKey}?)`);
  return [[labelKey, formatValue(value, type, location) ?? fail(location, "must be a string, a number or a mapping")]];
}

/** Returns undefined if the type has no YAML form that fits the value. */
function formatValue(
  value: unknown,
  type: ValueType<unknown> | undefined,
  location: SourceLocation,
): string | undefined {
  const { yaml, choices = [] } = type ?? {};
  location.source.onChoice?.(location.path, "value", choices);
  // Any value that is not a boolean is left for the label's validator.
  if (isScalar(value)) return String((yaml === "boolean" ? parseBooleanWord(String(value)) : undefined) ?? value);
  if (yaml !== "list" && yaml !== "arguments") return undefined;
  if (!Array.isArray(value) || !value.every(isScalar)) return fail(location, "must be a string or a list of strings");
  return yaml === "list" ? value.join(",") : JSON.stringify(value.map(String));
}

function flattenRoute(value: unknown, key: string, location: SourceLocation): Entries {
  location.source.onChoice?.(location.path, "key", routeKeys);
  if (hasSettings(value, location)) return flattenKeys(value, `${key}.`, location);
  const hint = Array.isArray(value) ? ". To add more routes, name them: {api: {host: …, port: …}}" : "";
  return fail(location, `must be a mapping such as {host: shop.example.com, port: 3000}${hint}`);
}

function flattenCheck(value: unknown, key: string, location: SourceLocation): Entries {
  const checkSettings = listChildKeys(`${key}.`);
  location.source.onChoice?.(location.path, "key", checkSettings);
  if (!hasSettings(value, location))
    return fail(location, `must be a mapping such as {http: ":8080/${key}"}, {tcp: 5432} or {command: ./check}`);
  for (const setting of Object.keys(value)) requireKnownKey(setting, checkSettings, childLocation(location, setting));
  return flattenKeys(value, `${key}.`, location);
}

/** A mapping whose keys are all tagged with `!reset` arrives here empty. */
function hasSettings(value: unknown, { path, source }: SourceLocation): value is object {
  const isBelow = (tagged: Path): boolean => tagged.length > path.length && path.every((key, at) => key === tagged[at]);
  return isMapping(value) && (Object.keys(value).length > 0 || source.replaced.some(isBelow));
}

function requireKnownKey(key: string, knownKeys: readonly string[], location: SourceLocation): void {
  if (knownKeys.includes(key)) return;
  const closestKey = findClosestWord(key, knownKeys);
  fail(
    location,
    `unknown key${closestKey === undefined ? `: use ${knownKeys.join(", ")}` : ` (did you mean ${closestKey}?)`}`,
  );
}

/** The health checks and static pages of oauth2-proxy, Authelia, authentik and similar services. */
const publicEndpointPattern = /\/(ping|healthz?|healthcheck|readyz?|livez?|metrics|robots\.txt|sign_in)\/?(\?|$)/;

function parseRouteValue(value: unknown, setting: string, location: SourceLocation): string {
  requireKnownKey(setting, routeKeys, location);
  if (setting === "forward-auth" && isScalar(value) && publicEndpointPattern.test(String(value)))
    fail(
      location,
      `${value} probably responds with status 200 to every client, which leaves the route public: use the path that checks the session, such as /oauth2/auth`,
    );
  const expected = routeHeaderKeys.includes(setting) ? "a mapping such as {X-Frame-Options: DENY}" : "a single value";
  return formatValue(value, findRouteSetting(setting)?.type, location) ?? fail(location, `must be ${expected}`);
}

/** A mapping with a host and a port is a route that has the name of a header key. */
function isHeaderMapping(value: unknown): value is object {
  return isMapping(value) && !("host" in value && "port" in value);
}

function formatHeaders(headers: object, location: SourceLocation): string {
  const lines = Object.entries(headers).map(([name, value]: [string, unknown]) => {
    const text = value === null ? "" : isScalar(value) ? String(value).trim() : undefined;
    if (text === undefined || /[:\n]/.test(name) || text.includes("\n"))
      return fail(childLocation(location, name), "must be a header name with a value on one line");
    return `${name}: ${text}`.trimEnd();
  });
  return lines.join("\n");
}

function isScalar(value: unknown): boolean {
  return ["string", "number", "boolean"].includes(typeof value);
}
