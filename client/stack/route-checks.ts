import type { RouteSummary } from "../../model/api/route-responses.ts";
import { encodeFilters } from "../api/filters.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { waitForProxies } from "../service/proxy-updates.ts";
import { hasRouteLabels } from "../service/urls.ts";
import { getTimeoutMs } from "../service/wait.ts";
import { escapeLine } from "../text/escape.ts";
import { type Progress, waitFor } from "../wait.ts";
import type { RevisionOptions } from "./request.ts";
import { listStackServices } from "./services.ts";

/**
 * Waits until the proxies have applied the routes of the named services, and loaded their basic authentication secrets.
 * Returns exit code 1 if a route is served nowhere or with outdated restrictions, or if its `forward-auth` service cannot respond.
 */
export async function checkRoutes(
  context: ClientContext,
  { stack, options }: { readonly stack: string; readonly options: RevisionOptions },
  names: readonly string[],
): Promise<number> {
  const { api, terminal } = context;
  const ms = getTimeoutMs(options);
  const deployed = new Set(names);
  const services = (await listStackServices(api, stack)).filter(({ Spec }) => deployed.has(Spec.Name));
  const service = services.filter(({ Spec }) => hasRouteLabels(Spec.Labels)).map(({ ID }) => ID);
  if (service.length === 0) return 0;
  const proxyCode = await waitForProxies(context, { stack: [stack] }, { quiet: options.quiet, timeoutMs: ms });
  const poll = async (): Promise<Progress<readonly RouteSummary[]>> => {
    const routes = await api.get("/skein/v1/routes", {
      filters: encodeFilters([], { service }),
    });
    return routes.some(({ IsLoadingUsers }) => IsLoadingUsers === true)
      ? { lines: ["Waiting for the proxies to load the basic authentication secret"] }
      : { done: { result: routes } };
  };
  const onExpiry = (): never => {
    throw new CliError(
      `stack ${stack} is deployed, but a proxy has not loaded its basic authentication secret. For details, run: skein route ls`,
    );
  };
  const routes = await waitFor(context, poll, { quiet: options.quiet, timeout: ms > 0 ? { ms, onExpiry } : undefined });
  const failed = routes.filter(({ AuthProblem, ReadyBackends }) => AuthProblem !== undefined && ReadyBackends > 0);
  for (const { ServiceName, URLs, AuthProblem } of failed) {
    const message = `service ${ServiceName} is deployed, but ${URLs[0]} responds with status 503: ${AuthProblem}`;
    terminal.warn(`${escapeLine(message)}\n`);
  }
  const unserved = routes.filter(({ IsUnserved }) => IsUnserved === true);
  for (const { ServiceName, URLs } of unserved)
    terminal.warn(
      `${escapeLine(`service ${ServiceName} is deployed, but no node serves ${URLs[0]}. For details, run: skein route ls`)}\n`,
    );
  return failed.length + unserved.length === 0 ? proxyCode : 1;
}
