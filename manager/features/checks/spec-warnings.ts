import { hasReadinessSignal } from "../../../model/labels/checks.ts";
import { getMinAvailable } from "../../../model/labels/min-available.ts";
import { switchLabel } from "../../../model/labels/takeover.ts";
import { keepsMajority } from "../../../model/service/members.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { invalid } from "../../../model/shared/error.ts";
import { isDatabaseDirectory } from "../../../model/volume/database.ts";
import { isRevisionStep, type ServiceCheck } from "../feature.ts";

export function getMemberWarnings(spec: ServiceSpec): readonly string[] {
  if (!keepsMajority(spec) || hasReadinessSignal(spec) || getMinAvailable(spec) === 0) return [];
  return [
    `service ${spec.Name} is a set of members without a ready check, so an update may stop the next member before the previous member has rejoined: set x-skein.ready, a label such as skein.ready.http, or a health check. If the replicas are independent, set the label skein.min-available=0`,
  ];
}

/** Other services also number their hostnames, so only a database is rejected. Scaling up is never rejected. */
export function rejectUncheckedMembers(spec: ServiceSpec, check: ServiceCheck): void {
  if (check.service !== undefined || check.isRollback === true || isRevisionStep(check)) return;
  const [problem] = switchLabel in spec.Labels ? [] : getMemberWarnings(spec);
  if (problem !== undefined && spec.TaskTemplate.ContainerSpec.Mounts?.some((each) => isDatabaseDirectory(spec, each)))
    throw invalid(problem);
}
