import { parseDurationMs } from "../../base/duration.ts";
import { invalid } from "../../base/error.ts";
import type { Labels } from "../cluster/meta.ts";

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

/** The default error rate limit for updates that are promoted automatically. */
const defaultMaxErrorRate = "5%";

/** Throws INVALID with the name of the offending label. */
export function parseCanary(labels: Labels): Canary | undefined {
  const text = labels[canaryLabels.size];
  if (text === undefined) {
    const unexpectedLabel = Object.values(canaryLabels).find((label) => labels[label] !== undefined);
    if (unexpectedLabel !== undefined)
      throw invalid(`label ${unexpectedLabel} requires the label ${canaryLabels.size}`);
    return undefined;
  }
  const createInvalidLabelError = (label: string, expected: string) =>
    invalid(`label ${label}: "${labels[label]}" is not ${expected}`);
  const [, digits = "0", percent] = /^(\d{1,6})(%)?$/.exec(text) ?? [];
  const [size, isPercentage] = [Number(digits), percent !== undefined];
  if (size === 0 || (isPercentage && size > 100))
    throw createInvalidLabelError(canaryLabels.size, "a number of tasks such as 1, or a percentage from 1% to 100%");
  const {
    [canaryLabels.traffic]: traffic = "auto",
    [canaryLabels.previewRoute]: previewRoute,
    [canaryLabels.promoteAfter]: promoteAfter,
    [canaryLabels.maxRestarts]: maxRestarts = "0",
    [canaryLabels.maxErrorRate]: maxErrorRate = promoteAfter === undefined ? undefined : defaultMaxErrorRate,
  } = labels;
  if (traffic !== "auto" && traffic !== "0%") throw createInvalidLabelError(canaryLabels.traffic, "one of auto, 0%");
  const promoteAfterMs = parseDurationMs(promoteAfter);
  if (promoteAfter !== undefined && promoteAfterMs === undefined)
    throw createInvalidLabelError(canaryLabels.promoteAfter, "a duration such as 30s or 10m");
  if (!/^\d{1,2}$/.test(maxRestarts)) throw createInvalidLabelError(canaryLabels.maxRestarts, "a number from 0 to 99");
  if (maxErrorRate !== undefined && !/^(100|\d{1,2}(\.\d{1,3})?)%$/.test(maxErrorRate))
    throw createInvalidLabelError(canaryLabels.maxErrorRate, "a percentage such as 5% or 0.5%");
  return {
    size,
    isPercentage,
    receivesTraffic: traffic === "auto",
    ...(previewRoute !== undefined && { previewRoute }),
    ...(promoteAfterMs !== undefined && { promoteAfterMs }),
    maxRestarts: Number(maxRestarts),
    ...(maxErrorRate !== undefined && { maxErrorRate: Number.parseFloat(maxErrorRate) / 100 }),
  };
}

/** Returns the number of canary tasks. A percentage is rounded up, and the result never exceeds the replica count. */
export function countCanaries({ size, isPercentage }: Canary, replicas: number): number {
  return Math.min(replicas, isPercentage ? Math.ceil((replicas * size) / 100) : size);
}
