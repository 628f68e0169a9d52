import { healthPath } from "../../../../../ingress/path-patterns.ts";
import { proxyPorts } from "../../../../../model/http/claims.ts";
import { fetchDirectly } from "../../acme/io/http-probe.ts";
import type { ProbeOutcome } from "../address-health.ts";

/** Checks the body too, because a router without hairpin NAT may respond with its own web page. */
export async function probeProxy(
  address: string,
  signal: AbortSignal,
  port: number = proxyPorts.http,
): Promise<ProbeOutcome> {
  const { status, body } = await fetchDirectly({ host: address, port, path: healthPath }, signal);
  if (status === 200 && body === "ok") return "ok";
  return status === 503 && body === "out of service" ? "out-of-service" : "failed";
}
