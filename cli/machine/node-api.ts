import { type Api, ApiError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import type { ResponseOf } from "../../model/api/route-types.ts";
import { skeinSocket } from "../ssh/address.ts";
import type { Host } from "./host.ts";
import { scripts } from "./scripts.ts";

/** A daemon's API. Paths include the query string. Error responses throw ApiError. */
export interface NodeApi {
  get<Body, const Path extends string = string>(path: Path): Promise<ResponseOf<"GET", Path, Body>>;
  post<Body, const Path extends string = string>(path: Path, body?: unknown): Promise<ResponseOf<"POST", Path, Body>>;
  delete(path: string): Promise<void>;
}

const readTimeoutMs = 20_000;
/** The timeout for write requests. It is long, because joining as a manager includes transferring the cluster state. */
const writeTimeoutMs = 180_000;

/**
 * Returns an API client that works with any version of the Skein package on the host. Each request runs as one remote
 * command, and has its own timeout. The client does not retry requests, because its callers restart daemons and must be
 * able to detect that a daemon is down.
 */
export function createNodeApi(host: Host, socketPath = skeinSocket): NodeApi {
  const send = async <Body>(method: string, path: string, body?: unknown): Promise<Body> => {
    const timeoutMs = method === "GET" ? readTimeoutMs : writeTimeoutMs;
    const stdin = JSON.stringify({ socketPath, method, path, body: JSON.stringify(body), timeoutMs });
    const output = await host.run(scripts.request, [], { stdin });
    const status = Number.parseInt(output, 10);
    const text = output.slice(output.indexOf("\n") + 1).trim();
    const value = parseJson(text);
    if (status >= 400) throw new ApiError(status, (value as { message?: string } | undefined)?.message ?? text);
    if (value === undefined && text !== "") throw new CliError(`${host.name}: invalid response to ${method} ${path}`);
    return value as Body; // As in the main API client, responses are assumed to match the documented types.
  };
  return {
    get: (path) => send("GET", path),
    post: (path, body) => send("POST", path, body),
    delete: (path) => send("DELETE", path),
  };
}

export function toNodeApi(api: Api): NodeApi {
  return {
    get: (path) => api.get(path),
    post: (path, body) => api.post(path, { body }),
    delete: (path) => api.delete(path),
  };
}

/** Sends each request to the manager that responded last, and tries the other managers if that manager is unavailable. */
export function withFailover(managers: readonly NodeApi[]): NodeApi {
  let preferredIndex = 0;
  const send = async <Body>(call: (api: NodeApi) => Promise<Body>): Promise<Body> => {
    let firstError: unknown;
    const entries = [...managers.entries()];
    for (const [index, api] of [...entries.slice(preferredIndex), ...entries.slice(0, preferredIndex)]) {
      try {
        const body = await call(api);
        preferredIndex = index;
        return body;
      } catch (error) {
        if (!(error instanceof CliError) || (error instanceof ApiError && error.status !== 503)) throw error;
        firstError ??= error;
      }
    }
    throw firstError ?? new CliError("no manager is reachable");
  };
  return {
    get: (path) => send((api) => api.get(path)),
    post: (path, body) => send((api) => api.post(path, body)),
    delete: (path) => send((api) => api.delete(path)),
  };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
