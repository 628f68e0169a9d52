import type { TaskId } from "../shared/id.ts";

export interface DrainRequest {
  readonly taskIds: readonly TaskId[];
}

/** How long the leader waits for all nodes to confirm that their load balancers no longer use a stopping task. */
export const drainTimeoutMs = 5_000;

export interface ProxyDrainRequest {
  /** The stopping tasks, with their mesh addresses. */
  readonly tasks: readonly { readonly id: TaskId; readonly address: string }[];
}

/** How long the leader waits for a stopping task to finish the requests that it has received from the proxies. */
export const proxyDrainTimeoutMs = 30_000;
/**
 * A shorter drain timeout for a service's last backend. The proxies queue new requests for only ten seconds. With the
 * normal timeout, a single open WebSocket would delay the replacement task until the queued requests failed.
 */
export const lastBackendDrainTimeoutMs = 3_000;
