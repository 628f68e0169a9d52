import { SkeinError } from "../../base/error.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import { type Call, type Here, json, type WholeAnswer, whole } from "./call.ts";

/** The result of a cluster call, including a failure to reach the cluster. */
export interface Attempt {
  readonly status: number;
  /** The JSON body, or `{ message }`. */
  readonly value: unknown;
  /** Set if this node could not reach the managers at all. */
  readonly refusal?: SkeinError;
}

/**
 * Long enough for an election, which takes a second or two. After this timeout the node responds with local data only.
 */
const patienceMs = 3_000;

/**
 * Runs a cluster route whose result is only one part of a local route's response. Errors are therefore returned rather
 * than thrown.
 */
export async function attemptCluster(here: Pick<Here, "cluster" | "node">, call: Call): Promise<Attempt> {
  const { status, body, refusal } = await attemptClusterUnparsed(here, call);
  return { status, value: JSON.parse(body.toString("utf8")), ...(refusal !== undefined && { refusal }) };
}

/** Like `attemptCluster`, for a response that can be too large to parse in one event loop iteration. */
export async function attemptClusterUnparsed(
  here: Pick<Here, "cluster" | "node">,
  call: Call,
): Promise<WholeAnswer & Pick<Attempt, "refusal">> {
  try {
    return await whole(withTimeout(patienceMs, call.signal, (signal) => here.cluster({ ...call, signal })));
  } catch (cause) {
    const error = isTimeout(cause) && !call.signal.aborted ? silence(here) : cause;
    if (!(error instanceof SkeinError)) throw error;
    const said = await whole(Promise.resolve(json(error.http, { message: error.clientText })));
    // Any other error is the cluster's response to the call, just as if a remote leader had sent it.
    return error.http === 503 ? { ...said, refusal: error } : said;
  }
}

function isTimeout(error: unknown): boolean {
  return error instanceof Error && error.name === "TimeoutError";
}

function silence({ node }: Pick<Here, "node">): SkeinError {
  const reason = `the swarm's leader did not respond within ${patienceMs / 1_000} seconds`;
  return node.state().hasLeader ? new SkeinError("UNAVAILABLE", { reason }) : new SkeinError("NO_LEADER", {});
}
