import { DockerHttp } from "../../base/io/docker-client.ts";
import { joinHostPort } from "../../model/network/host-port.ts";
import { SkeinError } from "../../model/shared/error.ts";

/**
 * Adds a hint to the error if the manager port is already in use. The port is often held by the Docker Engine's
 * built-in swarm mode. Returns other errors unchanged.
 */
export async function explainPortConflict(error: unknown, engineSocket: string): Promise<unknown> {
  const cause = error instanceof SkeinError ? error.cause : undefined;
  if (!(cause instanceof Error && "code" in cause && cause.code === "EADDRINUSE")) return error;
  const address =
    "address" in cause && "port" in cause ? joinHostPort(String(cause.address), Number(cause.port)) : "this address";
  const alternativeHint = "choose another port, for example with --listen-addr 0.0.0.0:2378";
  const reason = (await isEngineInSwarm(engineSocket))
    ? `Docker Engine on this host is in swarm mode and is listening on ${address}. Leave that swarm (this stops the swarm's tasks on this host) with ` +
      `"docker --host unix://${engineSocket} swarm leave --force"; or ${alternativeHint}`
    : `another process is listening on ${address}: stop it, or ${alternativeHint}`;
  return new SkeinError("UNAVAILABLE", { reason }, error);
}

async function isEngineInSwarm(engineSocket: string): Promise<boolean> {
  const http = new DockerHttp(engineSocket);
  try {
    // The cast matches the Engine API's `/info` response.
    const { Swarm } = (await http.call({ path: "/info" })) as { readonly Swarm?: { readonly LocalNodeState?: string } };
    return !["", "inactive", undefined].includes(Swarm?.LocalNodeState);
  } catch {
    return false; // If the Docker Engine is not responding, assume that some other process is using the port.
  } finally {
    http.close();
  }
}
