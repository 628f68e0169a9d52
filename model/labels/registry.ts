import type { Labels } from "../cluster/meta.ts";
import { rejectConflictingRoutes } from "../http/claims.ts";
import { httpLabelPrefix, isHttpLabel, parseRoutes } from "../http/route.ts";
import { validateReleaseLabels } from "../release/validate.ts";
import { isJob } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";
import { validateVolumeMove } from "../volume/move-labels.ts";
import { validateAffinity } from "./affinity.ts";
import { validateChecks } from "./checks.ts";
import { validateAutoscale } from "./features/autoscaling.ts";
import { parseBackupPolicy } from "./features/backups.ts";
import { validateFollow } from "./features/follow.ts";
import { validateStandby } from "./features/standby.ts";
import { validateSchedule } from "./schedule.ts";
import { labelNames } from "./service.ts";
import { findDeclaration, validateValues } from "./table/read.ts";
import { serviceLabels } from "./table/service.ts";
import { validateMinAvailable } from "./update-order.ts";

/** The prefix reserved for Skein's labels. An unknown label with this prefix is treated as a typo. */
export const skeinLabelPrefix = "skein.";

/** Returns whether the label is a Skein service label. */
export function isServiceLabel(label: string): boolean {
  return Object.hasOwn(serviceLabels, label) || isHttpLabel(label);
}

/** Throws INVALID for a `skein.*` label with an unknown name or an invalid value. */
export function validateServiceLabels(labels: Labels): void {
  for (const [label, value] of Object.entries(labels)) {
    if (!label.startsWith(skeinLabelPrefix)) continue;
    validateLabelLength(`label ${label}`, value, findDeclaration(serviceLabels, label)?.type.lengthMax);
    if (isServiceLabel(label)) continue;
    const names = [...Object.keys(serviceLabels), `${httpLabelPrefix}*`].sort();
    throw invalid(`label ${label} is unknown; valid labels are ${names.join(", ")}`);
  }
  validateValues(serviceLabels, labels);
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
  // The rules take a tenth of the leader's time for a write, and most services have no such label.
  if (!Object.keys(spec.Labels).some((label) => label.startsWith(skeinLabelPrefix))) return;
  // A rollback restores a spec that `validateServiceLabels` of this version may never have seen.
  validateValues(serviceLabels, spec.Labels);
  for (const validate of labelRules) validate(spec);
}

/** Throws INVALID if a label value is too long. Call this function before parsing the value. */
export function validateLabelLength(subject: string, value: string, maxLength: number = limits.labelLengthMax): void {
  if (value.length > maxLength) {
    throw invalid(`${subject} is too long: ${value.length} characters (maximum: ${maxLength})`);
  }
}

/**
 * Each rule checks labels against each other and the rest of the spec. The rules are in `model/`, because the compose
 * loader reports invalid labels without contacting a manager.
 */
const labelRules: readonly ((spec: ServiceSpec) => unknown)[] = [
  (spec) => validateSchedule(spec.Labels, isJob(spec)),
  rejectRoutesOfJob,
  validateVolumeMove,
  validateAffinity,
  validateMinAvailable,
  validateChecks,
  validateReleaseLabels,
  validateAutoscale,
  parseBackupPolicy,
  validateFollow,
  validateStandby,
];

function rejectRoutesOfJob(spec: ServiceSpec): void {
  const label = isJob(spec) ? Object.keys(spec.Labels).find(isHttpLabel) : undefined;
  if (label !== undefined)
    throw invalid(`label ${label}: a job cannot have HTTP routes; use replicated or global mode`);
}
