import { once } from "node:events";
import { connect } from "node:net";
import { healthPath } from "../../../../../ingress/path-patterns.ts";
import { fetchDirectly } from "../../acme/io/http-probe.ts";
import type { ProbeOutcome } from "../address-health.ts";

export interface ProbedPorts {
  readonly http: number;
  /** Absent if no route uses HTTPS, because a firewall may then block the port. */
  readonly https?: number;
}

/** Checks the body too, because a router without hairpin NAT may respond with its own web page. */
export async function probeProxy(address: string, signal: AbortSignal, ports: ProbedPorts): Promise<ProbeOutcome> {
  const { status, body } = await fetchDirectly({ host: address, port: ports.http, path: healthPath }, signal);
  if (status === 503 && body === "out of service") return "out-of-service";
  if (status !== 200 || body !== "ok") return "failed";
  if (ports.https !== undefined) {
    const socket = connect({ host: address, port: ports.https });
    await once(socket, "connect", { signal }).finally(() => socket.destroy());
  }
  return "ok";
}
