import { omit } from "../base/collections.ts";
import type { RouteOptions } from "../model/http/route-options.ts";
import { bodyLimitFrontendRules } from "./body-limit.ts";
import type { ProxyRoute } from "./proxy-state.ts";
import { formatRateLimit, listRatePeriods, renderRateFrontendRules } from "./rate-limit.ts";

/*
 * The rate limit, the body limit, the timeout and the maintenance page are entries of the route map, so they change
 * without a reload. The frontend copies each entry to the variable of the same name, which the rules of every backend
 * read. A route without these options needs only one lookup.
 */

const runtimeKeys = ["rateLimit", "maxBodyBytes", "timeoutMs"] as const;
/** The options that are rules of the route's backend, and therefore need a reload. */
export type StaticOptions = Omit<RouteOptions, (typeof runtimeKeys)[number]>;

export const optionKeyPrefix = "option://";
type Variable = "has_options" | "rate_limit" | "max_body" | "timeout" | "page" | "page_rest";

/** HAProxy reads at most 16 KiB per line of a map file, so a large page needs two entries. */
const maxValueLength = 16_000;
const defaultMaintenancePage =
  '<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Down for maintenance</title>' +
  '<body style="font-family:system-ui,sans-serif;text-align:center;padding:4em 1em"><h1>Down for maintenance</h1>' +
  "<p>Please try again in a few minutes.</p></body></html>\n";

export function getStaticOptions({ options }: ProxyRoute): StaticOptions | undefined {
  const rest = omit(options ?? {}, runtimeKeys);
  return Object.keys(rest).length === 0 ? undefined : rest;
}

/** Returns the route map's entries for the route's options, in the order in which they must be added. */
export function getOptionEntries(route: ProxyRoute, backend: string): Readonly<Record<string, string>> {
  const { maintenancePage, options } = route;
  if (maintenancePage === undefined && options === undefined) return {};
  const page = maintenancePage === undefined ? "" : encodeBase64(maintenancePage || defaultMaintenancePage);
  const values = Object.entries({
    rate_limit: formatRateLimit(route) ?? "",
    max_body: String(options?.maxBodyBytes ?? ""),
    timeout: String(options?.timeoutMs ?? ""),
    page_rest: page.slice(maxValueLength),
    page: page.slice(0, maxValueLength),
  } satisfies Partial<Record<Variable, string>>).filter(([, value]) => value !== "");
  if (values.length > 0) values.push(["has_options", "true"]);
  return Object.fromEntries(values.map(([variable, value]) => [`${optionKeyPrefix}${variable}/${backend}|`, value]));
}

function lookUp(variable: Variable, mapFile: string): string {
  return `str(${optionKeyPrefix}${variable}/),concat(,txn.backend,|),map_beg(${mapFile})`;
}

export function renderHasOptionsCondition(mapFile: string): string {
  return `{ ${lookUp("has_options", mapFile)} -m found }`;
}

const skipRule = "http-request allow unless { var(txn.has_options) -m found }";
/** Skips all later request rules of a backend. In HAProxy 2.4, these include the rules of `upload-guard.ts`. */
export const skipOptionRules: readonly string[] = [".if version_atleast(2.5)", skipRule, ".endif"];

/** These must be the frontend's last request rules, because most requests skip them. */
export function renderOptionLookupRules(routes: readonly ProxyRoute[], mapFile: string): readonly string[] {
  const load = (variable: Variable): string => `http-request set-var(txn.${variable}) ${lookUp(variable, mapFile)}`;
  return [
    load("has_options"),
    skipRule,
    load("page"),
    `${load("page_rest")} if { var(txn.page) -m found }`,
    // `add` converts the string to an integer.
    `${load("timeout")},add(0)`,
    `${load("max_body")},add(0)`,
    ...bodyLimitFrontendRules,
    load("rate_limit"),
    ...renderRateFrontendRules(listRatePeriods(routes)),
  ];
}

export const maintenanceRule = "http-request use-service lua.maintenance if { var(txn.page) -m found }";

/** Has no effect if the variable is unset. */
export const timeoutRule = "http-request set-timeout server var(txn.timeout)";

function encodeBase64(text: string): string {
  return btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));
}
