import type { ProxyAction, ProxyRequest } from "../../../../ingress/resolve-request.ts";
import type { RouteInspection, RouteSummary } from "../../../../model/api/route-responses.ts";
import { accessKeys, type HttpRoute } from "../../../../model/http/route.ts";

interface ResolvedRequest {
  readonly request: ProxyRequest;
  readonly action: ProxyAction;
  readonly route: RouteSummary | undefined;
  /** The routes for the request's host that the caller may see. */
  readonly routesOfHost: readonly HttpRoute[];
  /** Whether every proxy has failed or has rejected the route. */
  readonly isRejected: boolean;
  readonly isExpired: boolean;
  readonly isServiceStopped: boolean;
}

export function describeResolution(resolved: ResolvedRequest): Pick<RouteInspection, "Result" | "Message"> {
  const { request, action, route, routesOfHost, isRejected, isExpired } = resolved;
  if (routesOfHost.length === 0 && action.kind !== "built-in") {
    const effect = request.scheme === "https" ? "the TLS handshake fails" : "the proxy does not forward the request";
    const Message = `No route that you can view has the host ${request.host}. Without a route, ${effect}.`;
    return { Result: "no-route", Message };
  }
  // The proxy checks authentication before it forwards a request or serves the maintenance page.
  if (route?.AuthProblem !== undefined && (action.kind === "forward" || action.kind === "maintenance"))
    return { Result: "failed", Message: `The proxy responds with status 503, because ${route.AuthProblem}` };
  if (isRejected)
    return { Result: "failed", Message: `A route of ${route?.ServiceName} matches, but no node serves the route.` };
  if (isExpired) return { Result: "failed", Message: "Clients reject the certificate, because it has expired." };
  return { Result: action.kind, Message: describeAction(resolved) };
}

function describeAction({ request, action, route, routesOfHost, isServiceStopped }: ResolvedRequest): string {
  const service = route?.ServiceName;
  switch (action.kind) {
    case "forward": {
      const checks = accessKeys.filter((key) => route?.Options?.[key] !== undefined);
      const condition = checks.length === 0 ? "" : `, if the client passes these checks: ${checks.join(", ")}`;
      return `The proxy forwards the request to ${service} as "${action.target}"${condition}.`;
    }
    case "redirect":
      return `The proxy redirects to ${action.location} with status 308.`;
    case "maintenance":
      return "The proxy responds with the route's maintenance page and status 503.";
    case "built-in":
      return "The proxy responds itself, because this path is its health check or an ACME challenge.";
    case "no-tasks":
      if (isServiceStopped)
        return `The proxy responds with status 503, because ${service} is stopped. Run: skein service start ${service}`;
      return `The proxy responds with status 503, because ${service} has no ready task for this route. Run: skein service ps ${service}`;
    case "bad-path":
      return "The proxy responds with status 400, because the path has invalid percent-encoding, or a dot segment or separator that applications interpret differently.";
    case "no-route": {
      const paths = [...new Set(routesOfHost.map(({ path }) => path))].sort().join(", ");
      return `The proxy responds with status 404, because the routes of ${request.host} serve only these paths: ${paths}`;
    }
    case "no-certificate":
      return routesOfHost.every(({ tls }) => tls.kind === "off")
        ? `The TLS handshake fails, because the routes of ${request.host} have tls=off. Use http://, or change tls.`
        : `The TLS handshake fails, because no certificate has been issued for ${request.host}.`;
  }
}
