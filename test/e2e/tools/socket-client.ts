import { call } from "../../../deploy/tools/unix-http.ts";

/*
 * The scripts in this directory run inside tasks, and replay the Docker API requests and DNS queries of a third-party
 * tool.
 */

export const socket = "/var/run/docker.sock";

/**
 * Sends a request to the mounted Docker socket. Throws unless the status is 200, so that the task fails whenever the
 * real tool would fail.
 */
export async function request<Body>(path: string, json?: unknown): Promise<Body> {
  const method = json === undefined ? "GET" : "POST";
  const { status, body } = await call({ socket, method, path, json, timeoutMs: 20_000 });
  if (status !== 200) throw new Error(`${method} ${path}: ${status} ${body}`);
  return (path === "/_ping" ? body : JSON.parse(body)) as Body; // The caller specifies the Docker API's response type.
}

export function withFilters(path: string, filters: Readonly<Record<string, readonly string[]>>): string {
  const sets = Object.entries(filters).map(([key, values]) => [
    key,
    Object.fromEntries(values.map((value) => [value, true])),
  ]);
  return `${path}?filters=${encodeURIComponent(JSON.stringify(Object.fromEntries(sets)))}`;
}

export interface Info {
  readonly Name: string;
  readonly Swarm: { readonly NodeID: string; readonly ControlAvailable: boolean };
}

export interface InspectedContainer {
  readonly Config: { readonly Labels: Readonly<Record<string, string>> };
  readonly NetworkSettings: {
    readonly Networks: Readonly<Record<string, { readonly NetworkID: string; readonly IPAddress: string }>>;
  };
}

export const serviceNameLabel = "com.docker.swarm.service.name";
