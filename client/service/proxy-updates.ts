import type { PendingProxy } from "../../model/api/route-responses.ts";
import { encodeFilters } from "../api/filters.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { escapeLine } from "../text/escape.ts";
import { type Progress, waitFor } from "../wait.ts";

/**
 * Waits until the proxies serve the current routes of the services, such as a new host or allow list. Returns exit
 * code 1 if no proxy serves the routes, or if a proxy still admits clients that the routes reject.
 */
export async function waitForProxies(
  context: ClientContext,
  filters: { readonly stack: readonly string[] } | { readonly service: readonly string[] },
  { quiet, timeoutMs }: { readonly quiet: boolean | undefined; readonly timeoutMs: number },
): Promise<number> {
  let hosts = "";
  const poll = async (): Promise<Progress<readonly PendingProxy[]>> => {
    const query = { filters: encodeFilters([], filters) };
    const proxies = await context.api.get("/skein/v1/routes/pending", query);
    const updating = proxies.filter(({ Error: error }) => error === undefined);
    if (updating.length === 0) return { done: { result: proxies } };
    hosts = escapeLine(updating.map(({ Hostname }) => Hostname).join(", "));
    return { lines: ["Waiting for the proxies to apply the routes"] };
  };
  const onExpiry = (): never => {
    throw new CliError(
      `the tasks are running, but the HTTP proxy on ${hosts} has not applied the new routes yet. That update continues in the background`,
    );
  };
  const failed = await waitFor(context, poll, {
    quiet,
    interruptHint: "The proxies apply the routes in the background.",
    timeout: timeoutMs > 0 ? { ms: timeoutMs, onExpiry } : undefined,
  });
  for (const { Hostname, Error: error, IsExposed, IsUnserved } of failed) {
    const problem = IsExposed
      ? "still serves the routes without their new access restrictions"
      : "has failed to apply the routes, and keeps trying";
    context.terminal.warn(
      `${escapeLine(`${IsExposed || IsUnserved ? "" : "warning: "}the HTTP proxy on ${Hostname} ${problem}: ${error}`)}\n`,
    );
  }
  return failed.some(({ IsExposed, IsUnserved }) => IsExposed || IsUnserved) ? 1 : 0;
}
