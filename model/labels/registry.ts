import { parseDurationMs } from "../../base/duration.ts";
import { invalid } from "../../base/error.ts";
import { limits } from "../../base/limit.ts";
import { acceptLabel } from "../cluster/loss.ts";
import type { Labels } from "../cluster/meta.ts";
import { rejectConflictingRoutes } from "../http/claims.ts";
import { httpLabelPrefix, isHttpLabel, parseRoutes } from "../http/route.ts";
import { canaryLabels } from "../release/canary.ts";
import { releaseLabels } from "../release/release-command.ts";
import { validateReleaseLabels } from "../release/validate.ts";
import { isValidVolumeIgnore, volumeIgnoreLabel } from "../service/outside-data.ts";
import { isJob } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { validateVolumeMove, volumeMoveKeepLabel, volumeMoveLabel } from "../volume/move-labels.ts";
import { affinityLabels, validateAffinity } from "./affinity.ts";
import { checkLabels, validateChecks } from "./checks.ts";
import { featureLabelGroups } from "./features/list.gen.ts";
import { isValidPublishOn, publishIpv6Label, publishOnLabel, stickyLabel } from "./load-balancing.ts";
import { isValidMinAvailable, minAvailableLabel } from "./min-available.ts";
import { scheduleLabels, validateSchedule } from "./schedule.ts";
import { labelNames, pullLabel, takePortsLabel } from "./service.ts";
import { stoppedLabel } from "./stopped.ts";
import { validateMinAvailable } from "./update-order.ts";
import { validateVolumeAffinity, volumeAffinityLabel } from "./volume-affinity.ts";
import { volumeSharingLabel } from "./volume-sharing.ts";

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

/** Throws INVALID for a label whose value does not fit the rest of the spec. */
export function validateLabelGroups(spec: ServiceSpec): void {
  for (const { validate } of labelGroups) validate(spec);
}

/** Throws INVALID if a label value is too long. Call this function before parsing the value. */
export function validateLabelLength(subject: string, value: string, maxLength: number = limits.labelLengthMax): void {
  if (value.length > maxLength) {
    throw invalid(`${subject} is too long: ${value.length} characters (maximum: ${maxLength})`);
  }
}

/** Service labels whose valid values depend on other parts of the spec. */
export interface LabelGroup {
  /** Omitted if `rules` has a rule for each of the labels. */
  readonly names?: readonly string[];
  /** Throws INVALID, and names the label. */
  readonly validate: (spec: ServiceSpec) => unknown;
}

/**
 * The groups are validated in this order. They are listed in `model/`, because the compose loader reports invalid labels
 * without contacting a manager.
 */
const labelGroups: readonly LabelGroup[] = [
  { names: scheduleLabels, validate: (spec) => validateSchedule(spec.Labels, isJob(spec)) },
  { validate: rejectRoutesOfJob },
  { names: [volumeAffinityLabel], validate: validateVolumeAffinity },
  { validate: validateVolumeMove },
  { names: affinityLabels, validate: validateAffinity },
  { validate: validateMinAvailable },
  { names: checkLabels, validate: validateChecks },
  { names: [...Object.values(canaryLabels), ...Object.values(releaseLabels)], validate: validateReleaseLabels },
  ...featureLabelGroups,
];

function rejectRoutesOfJob(spec: ServiceSpec): void {
  const label = isJob(spec) ? Object.keys(spec.Labels).find(isHttpLabel) : undefined;
  if (label !== undefined)
    throw invalid(`label ${label}: a job cannot have HTTP routes; use replicated or global mode`);
}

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
    [volumeSharingLabel]: createEnumRule("on", "off"),
    [volumeIgnoreLabel]: {
      expected: "a list of absolute container paths such as /cache,/var/log/app",
      accepts: isValidVolumeIgnore,
    },
    [acceptLabel]: { expected: "a list of the names of losses", accepts: () => true },
    [stoppedLabel]: createEnumRule("true", "false"),
    [stickyLabel]: createEnumRule("client-ip", "off"),
    [publishIpv6Label]: createEnumRule("auto", "relay"),
    [takePortsLabel]: createEnumRule("true", "false"),
    [publishOnLabel]: {
      expected: "a list of node addresses or subnets such as 127.0.0.1,10.0.0.0/8, or all",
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
const labelsValidatedElsewhere: readonly string[] = labelGroups.flatMap(({ names = [] }) => names);
