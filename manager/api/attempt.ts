import { SkeinError } from "../../base/error.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import { type Call, type Here, json, type WholeAnswer, whole } from "./call.ts";

/** The cluster's answer to a call, whether this node, the leader or nobody served it. */
export interface Attempt {
  readonly status: number;
  /** The JSON body, or `{ message }`. */
  readonly value: unknown;
  /** Set if this node could not even ask the managers. */
  readonly refusal?: SkeinError;
}

/** Long enough for an election, which takes a second or two. After that the node answers its own part alone. */
const patienceMs = 3_000;

/**
 * Runs the cluster route for a call whose answer is only a part of this node's. So a refusal is returned, not thrown.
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
    // Other errors are the cluster's answer to the call, as if a leader on another node had sent them.
    return error.http === 503 ? { ...said, refusal: error } : said;
  }
}

function isTimeout(error: unknown): boolean {
  return error instanceof Error && error.name === "TimeoutError";
}

function silence({ node }: Pick<Here, "node">): SkeinError {
  const reason = `the swarm's leader did not answer within ${patienceMs / 1_000} seconds`;
  return node.state().hasLeader ? new SkeinError("UNAVAILABLE", { reason }) : new SkeinError("NO_LEADER", {});
}
