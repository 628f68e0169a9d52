import type { Labels } from "../cluster/meta.ts";
import { parseLabel } from "../labels/table/read.ts";
import { invalid } from "../shared/error.ts";

/**
 * Service labels for canary and blue-green updates. Such an update starts extra tasks with the new spec, and then waits
 * to be promoted.
 */
export const canaryLabels = {
  size: "skein.canary",
  traffic: "skein.canary.traffic",
  previewRoute: "skein.canary.preview-route",
  promoteAfter: "skein.canary.promote-after",
  maxRestarts: "skein.canary.max-restarts",
  maxErrorRate: "skein.canary.max-error-rate",
} as const;

export interface Canary {
  /** A number of tasks, or a percentage of the replicas. */
  readonly size: number;
  readonly isPercentage: boolean;
  /** False for a blue-green update, whose new tasks receive no traffic until the promotion. */
  readonly receivesTraffic: boolean;
  /** The name of an HTTP route that sends traffic only to the canary tasks. */
  readonly previewRoute?: string;
  /**
   * How long all canary tasks must stay healthy before the update is promoted automatically. If absent, a user must
   * promote the update.
   */
  readonly promoteAfterMs?: number;
  readonly maxRestarts: number;
  /** The highest acceptable fraction of requests that get a 5xx status or no response. If absent, requests are not checked. */
  readonly maxErrorRate?: number;
}

/** Throws INVALID with the name of the offending label. */
export function parseCanary(labels: Labels): Canary | undefined {
  const size = parseLabel(labels, canaryLabels.size);
  if (size === undefined) {
    const unexpectedLabel = Object.values(canaryLabels).find((label) => labels[label] !== undefined);
    if (unexpectedLabel !== undefined)
      throw invalid(`label ${unexpectedLabel} requires the label ${canaryLabels.size}`);
    return undefined;
  }
  const previewRoute = parseLabel(labels, canaryLabels.previewRoute);
  const promoteAfterMs = parseLabel(labels, canaryLabels.promoteAfter);
  const checksRequests = promoteAfterMs !== undefined || canaryLabels.maxErrorRate in labels;
  return {
    size: size.value,
    isPercentage: size.isPercentage,
    receivesTraffic: parseLabel(labels, canaryLabels.traffic) === "auto",
    ...(previewRoute !== undefined && { previewRoute }),
    ...(promoteAfterMs !== undefined && { promoteAfterMs }),
    maxRestarts: parseLabel(labels, canaryLabels.maxRestarts),
    ...(checksRequests && { maxErrorRate: parseLabel(labels, canaryLabels.maxErrorRate) }),
  };
}

/** Returns the number of canary tasks. A percentage is rounded up, and the result never exceeds the replica count. */
export function countCanaries({ size, isPercentage }: Canary, replicas: number): number {
  return Math.min(replicas, isPercentage ? Math.ceil((replicas * size) / 100) : size);
}
