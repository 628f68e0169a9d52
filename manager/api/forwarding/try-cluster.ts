import { withTimeout } from "../../../base/io/with-timeout.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { type BufferedResponse, bufferResponse, type Call, type ClusterClient, json } from "../call.ts";

/** The result of a cluster call. A failure to reach the cluster is also represented as a result. */
export interface ClusterResult {
  readonly status: number;
  /** The JSON body, or `{ message }`. */
  readonly value: unknown;
  /** Set if this node could not reach the managers at all. */
  readonly unreachableError?: SkeinError;
}

/**
 * How long to wait for the cluster before the node responds with local data only. It is long enough for an election,
 * which takes one or two seconds.
 */
const clusterTimeoutMs = 3_000;

/**
 * Calls a cluster route from a local route. Errors are returned rather than thrown, because the local route needs the
 * result for only part of its response and can still respond without it.
 */
export async function tryCluster(context: ClusterClient, call: Call): Promise<ClusterResult> {
  const { status, body, unreachableError } = await tryClusterUnparsed(context, call);
  return {
    status,
    value: JSON.parse(body.toString("utf8")),
    ...(unreachableError !== undefined && { unreachableError }),
  };
}

/**
 * Like `tryCluster`, but does not parse the response. Use it if the response can be too large to parse in one event
 * loop iteration.
 */
export async function tryClusterUnparsed(
  context: ClusterClient,
  call: Call,
): Promise<BufferedResponse & Pick<ClusterResult, "unreachableError">> {
  try {
    return await bufferResponse(
      withTimeout(clusterTimeoutMs, call.signal, (signal) => context.cluster({ ...call, signal }), {
        outlivesWork: true,
      }),
    );
  } catch (cause) {
    const error = isTimeout(cause) && !call.signal.aborted ? createTimeoutError(context) : cause;
    if (!(error instanceof SkeinError)) throw error;
    const response = await bufferResponse(Promise.resolve(json(error.http, { message: error.clientText })));
    // Status 503 means that the managers were unreachable. Any other error is treated as the cluster's regular
    // response.
    return error.http === 503 ? { ...response, unreachableError: error } : response;
  }
}

function isTimeout(error: unknown): boolean {
  return error instanceof Error && error.name === "TimeoutError";
}

function createTimeoutError({ node }: ClusterClient): SkeinError {
  const reason = `the swarm's leader did not respond within ${clusterTimeoutMs / 1_000} seconds`;
  return node.state().hasLeader ? new SkeinError("UNAVAILABLE", { reason }) : new SkeinError("NO_LEADER", {});
}
