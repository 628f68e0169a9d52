// Compatibility: stored data up to 0.1.

import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { AppliedStep } from "../scaling.ts";
import { getConstraints } from "../specs.ts";

/** Derives the step from a temporary spec, because older versions did not record the step in a label. */
export function inferAppliedStep(current: ServiceSpec, original: ServiceSpec): AppliedStep {
  const constraints = getConstraints(current).filter(
    (constraint) => constraint.startsWith("node.id!=") && !getConstraints(original).includes(constraint),
  );
  return { replicas: current.Mode.Replicated?.Replicas || (original.Mode.Replicated?.Replicas ?? 0), constraints };
}
