import type { Labels } from "../cluster/meta.ts";
import { getLabel } from "./table/read.ts";

/*
 * Service labels for settings that Docker's API lacks. The labels are always read from the current service spec, so a
 * change also applies to running tasks.
 */

/** Restart backoff settings for tasks that fail repeatedly. */
export interface BackOff {
  readonly isOn: boolean;
  /** The upper bound of the restart delay. */
  readonly maxDelayMs: number;
  /** The upper bound while the service has no healthy task. */
  readonly outageDelayMs: number;
  /**
   * A task that has run for this long is not considered to be in a crash loop. The default is the restart policy's
   * window, or a built-in value if the policy has no window.
   */
  readonly stableAfterMs?: number;
}

/** A service should return within 20 seconds of its dependency, and a task that fails early waits for two delays. */
const defaultOutageDelayMs = 8_000;

export function parseBackOff(labels: Labels): BackOff {
  const maxDelayMs = getLabel(labels, labelNames.maxDelay);
  const stableAfterMs = getLabel(labels, labelNames.stableAfter);
  return {
    isOn: !["off", "false"].includes(getLabel(labels, labelNames.backOff)),
    maxDelayMs,
    outageDelayMs: labelNames.maxDelay in labels ? maxDelayMs : defaultOutageDelayMs,
    ...(stableAfterMs === undefined ? {} : { stableAfterMs }),
  };
}

/** The policy for tasks whose node is down. */
export type NodeLossPolicy =
  /**
   * Replace the task after `afterMs` (immediately by default). If the node returns with the task still running, the
   * task is kept and its replacement is removed.
   */
  | { readonly kind: "replace"; readonly afterMs: number }
  /** Do not replace the task until the node returns or is removed. */
  | { readonly kind: "keep" }
  /**
   * Like `keep`. In addition, a new task starts only after the replica's previous task is confirmed to have stopped.
   */
  | { readonly kind: "fence" };

export function parseNodeLossPolicy(labels: Labels): NodeLossPolicy {
  const kind = getLabel(labels, labelNames.onLost);
  return kind === "replace" ? { kind, afterMs: getLabel(labels, labelNames.lostAfter) } : { kind };
}

/** Service label: `auto` rebalances the tasks when a node joins or returns. `off` also leaves all replicas on one node. */
export const rebalanceLabel = "skein.rebalance";

/**
 * Service label: `always` pulls the image tag for every task, as Docker Swarm does. `missing` pulls only if the image
 * is not on the node. By default, each node pulls the tag once per service version.
 */
export const pullLabel = "skein.pull";

/** Service label: `true` publishes the ports even on nodes where a host process is listening on them. */
export const takePortsLabel = "skein.take-ports";

export const labelNames = {
  rebalance: rebalanceLabel,
  backOff: "skein.restart.backoff",
  maxDelay: "skein.restart.max-delay",
  stableAfter: "skein.restart.stable-after",
  onLost: "skein.on-lost",
  lostAfter: "skein.lost-after",
} as const;
