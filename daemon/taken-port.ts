import { SkeinError } from "../base/error.ts";
import { DockerHttp } from "../base/io/docker-client.ts";
import { joinHostPort } from "../model/network/host-port.ts";

/** Explains an error about a managers' port that is in use, often by the engine for a swarm of its own. Returns other errors unchanged. */
export async function explainTakenPort(error: unknown, engineSocket: string): Promise<unknown> {
  const cause = error instanceof SkeinError ? error.cause : undefined;
  if (!(cause instanceof Error && "code" in cause && cause.code === "EADDRINUSE")) return error;
  const address =
    "address" in cause && "port" in cause ? joinHostPort(String(cause.address), Number(cause.port)) : "this address";
  const another = "choose another port, as in --listen-addr 0.0.0.0:2378";
  const reason = (await isEngineInSwarm(engineSocket))
    ? `this machine is in a swarm of the Docker Engine's own, which listens on ${address}. Leave that one, which ends its services here: ` +
      `"docker --host unix://${engineSocket} swarm leave --force"; or ${another}`
    : `another process listens on ${address}: end it, or ${another}`;
  return new SkeinError("UNAVAILABLE", { reason }, error);
}

async function isEngineInSwarm(engineSocket: string): Promise<boolean> {
  const http = new DockerHttp(engineSocket);
  try {
    // The shape of the Engine API.
    const { Swarm } = (await http.call({ path: "/info" })) as { readonly Swarm?: { readonly LocalNodeState?: string } };
    return !["", "inactive", undefined].includes(Swarm?.LocalNodeState);
  } catch {
    return false; // If no engine answers, another process has the port.
  } finally {
    http.close();
  }
}
