import { parseDurationMs } from "../../base/duration.ts";
import { invalid } from "../../base/error.ts";
import { limits, times } from "../../base/limit.ts";
import { backupLabels } from "../backup/policy.ts";
import type { Labels } from "../cluster/meta.ts";
import { rejectConflictingRoutes } from "../http/claims.ts";
import { httpLabelPrefix, isHttpLabel, parseRoutes } from "../http/route.ts";
import { canaryLabels } from "../release/canary.ts";
import { releaseLabels } from "../release/release-command.ts";
import { isValidVolumeIgnore, volumeIgnoreLabel } from "../service/outside-data.ts";
import { volumeMoveKeepLabel, volumeMoveLabel } from "../volume/move-labels.ts";
import { affinityLabels } from "./affinity.ts";
import { autoscaleLabels } from "./autoscale.ts";
import { followLabel } from "./follow.ts";
import { isValidPublishOn, publishIpv6Label, publishOnLabel, stickyLabel } from "./load-balancing.ts";
import { isValidMinAvailable, minAvailableLabel } from "./min-available.ts";
import { scheduleLabels } from "./schedule.ts";
import { stoppedLabel } from "./stopped.ts";
import { volumeAffinityLabel } from "./volume-affinity.ts";

/*
 * Service labels for settings that Docker's API lacks. The labels are always read from the current service spec, so a
 * change also applies to running tasks.
 */

/** Restart backoff settings for tasks that fail repeatedly. */
export interface BackOff {
  readonly isOn: boolean;
  /** The upper bound of the restart delay. */
  readonly maxDelayMs: number;
  /**
   * A task that has run for this long is not considered to be in a crash loop. The default is the restart policy's
   * window, or a built-in value if the policy has no window.
   */
  readonly stableAfterMs?: number;
}

export function parseBackOff(labels: Labels): BackOff {
  const stableAfterMs = parseDurationMs(labels[labelNames.stableAfter]);
  return {
    isOn: !["off", "false"].includes(labels[labelNames.backOff] ?? "on"),
    maxDelayMs: parseDurationMs(labels[labelNames.maxDelay]) ?? times.restartDelayMaxMs,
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
  const kind = labels[labelNames.onLost];
  if (kind === "keep" || kind === "fence") return { kind };
  return { kind: "replace", afterMs: parseDurationMs(labels[labelNames.lostAfter]) ?? 0 };
}

/** Service label: `auto` rebalances the tasks when a node joins or returns. */
export const rebalanceLabel = "skein.rebalance";

/**
 * Service label: `always` pulls the image tag for every task, as Docker Swarm does. `missing` pulls only if the image
 * is not on the node. By default, each node pulls the tag once per service version.
 */
export const pullLabel = "skein.pull";

/** Service label: `true` publishes the ports even on nodes where a host process is listening on them. */
export const takePortsLabel = "skein.take-ports";

/** Returns whether the label is a Skein service label. */
export function isServiceLabel(label: string): boolean {
  return rules.has(label) || labelsValidatedElsewhere.includes(label) || isHttpLabel(label);
}

/** Throws INVALID for a `skein.*` label with an unknown name or an invalid value. */
export function validateServiceLabels(labels: Labels): void {
  for (const [label, value] of Object.entries(labels)) {
    const rule = rules.get(label);
    if (label.startsWith(skeinLabelPrefix)) validateLabelLength(`label ${label}`, value, rule?.lengthMax);
    if (rule !== undefined && !rule.accepts(value)) throw invalid(`label ${label}: "${value}" is not ${rule.expected}`);
    if (!label.startsWith(skeinLabelPrefix) || isServiceLabel(label)) continue;
    const names = [...rules.keys(), ...labelsValidatedElsewhere, `${httpLabelPrefix}*`].sort();
    throw invalid(`label ${label} is unknown; valid labels are ${names.join(", ")}`);
  }
  rejectConflictingRoutes(parseRoutes(labels));
  const nodeLossLabelValue = labels[labelNames.onLost];
  if (labels[labelNames.lostAfter] !== undefined && (nodeLossLabelValue === "keep" || nodeLossLabelValue === "fence")) {
    throw invalid(`label ${labelNames.lostAfter} cannot be combined with ${labelNames.onLost}=${nodeLossLabelValue}`);
  }
  if (labels[labelNames.rebalance] === "auto" && nodeLossLabelValue === "fence") {
    throw invalid(
      `label ${labelNames.rebalance}: the value "auto" briefly runs two tasks for the same replica, so it conflicts with ${labelNames.onLost}=fence`,
    );
  }
}

/** Throws INVALID if a label value is too long. Call this function before parsing the value. */
export function validateLabelLength(subject: string, value: string, maxLength: number = limits.labelLengthMax): void {
  if (value.length > maxLength) {
    throw invalid(`${subject} is too long: ${value.length} characters (maximum: ${maxLength})`);
  }
}

const labelNames = {
  rebalance: rebalanceLabel,
  backOff: "skein.restart.backoff",
  maxDelay: "skein.restart.max-delay",
  stableAfter: "skein.restart.stable-after",
  onLost: "skein.on-lost",
  lostAfter: "skein.lost-after",
} as const;

interface LabelRule {
  readonly expected: string;
  readonly lengthMax?: number;
  readonly accepts: (value: string) => boolean;
}

const createEnumRule = (...allowedValues: readonly string[]): LabelRule => ({
  expected: `one of ${allowedValues.join(", ")}`,
  accepts: (value) => allowedValues.includes(value),
});
const durationRule: LabelRule = {
  expected: "a duration such as 30s or 5m",
  lengthMax: limits.quantityLengthMax,
  accepts: (value) => parseDurationMs(value) !== undefined,
};

const rules: ReadonlyMap<string, LabelRule> = new Map(
  Object.entries({
    [labelNames.rebalance]: createEnumRule("auto", "off"),
    [pullLabel]: createEnumRule("always", "missing"),
    [labelNames.backOff]: createEnumRule("on", "off", "true", "false"),
    [labelNames.maxDelay]: durationRule,
    [labelNames.stableAfter]: durationRule,
    [labelNames.onLost]: createEnumRule("replace", "keep", "fence"),
    [labelNames.lostAfter]: durationRule,
    [volumeMoveLabel]: createEnumRule("on", "off"),
    [volumeMoveKeepLabel]: durationRule,
    [volumeIgnoreLabel]: {
      expected: "a list of absolute container paths such as /cache,/var/log/app",
      accepts: isValidVolumeIgnore,
    },
    [stoppedLabel]: createEnumRule("true", "false"),
    [stickyLabel]: createEnumRule("client-ip", "off"),
    [publishIpv6Label]: createEnumRule("auto", "relay"),
    [takePortsLabel]: createEnumRule("true", "false"),
    [publishOnLabel]: {
      expected: "a list of node addresses or subnets such as 127.0.0.1,10.0.0.0/8",
      accepts: isValidPublishOn,
    },
    [minAvailableLabel]: {
      expected: "a number of tasks such as 2, or a percentage such as 50%",
      accepts: isValidMinAvailable,
    },
  }),
);

/** The prefix reserved for Skein's labels. An unknown label with this prefix is treated as a typo. */
export const skeinLabelPrefix = "skein.";
/** Labels that are validated elsewhere, because their valid values depend on other parts of the spec. */
const labelsValidatedElsewhere: readonly string[] = [
  ...affinityLabels,
  ...autoscaleLabels,
  followLabel,
  ...backupLabels,
  ...Object.values(canaryLabels),
  ...Object.values(releaseLabels),
  ...scheduleLabels,
  volumeAffinityLabel,
];
