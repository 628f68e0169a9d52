import { validateServiceSpec } from "../../../model/parse/service-check.ts";
import { parseServiceSpec } from "../../../model/parse/service-spec.ts";
import { validateSchedulingSettings } from "../../../model/service/scheduling-check.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { parseConstraints } from "../../../scheduler/constraint.ts";
import type { ServiceSpec } from "../../api/service-spec.ts";
import type { Path } from "../source-location.ts";
import { getValueAt, withoutValueAt } from "../tree.ts";

interface SpecError {
  readonly reason: string;
  /** The path of the offending key within the service. */
  readonly path: Path;
}

/**
 * Runs the managers' validators, except for validators that need the cluster state. Returns undefined if the spec is
 * valid.
 */
export function findSpecError(sent: ServiceSpec): SpecError | undefined {
  const reason = getValidationError(sent);
  if (reason === undefined) return undefined;
  const hint = /^expanding .* failed: template:/.test(reason) ? '. For a literal {{, write {{"{{"}}' : "";
  return { reason: `${reason}${hint}`, path: locateError(sent, reason) };
}

function getValidationError(sent: ServiceSpec): string | undefined {
  try {
    const spec = parseServiceSpec(sent);
    validateServiceSpec(spec);
    validateSchedulingSettings(spec, parseConstraints);
    return undefined;
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return error.message;
  }
}

/**
 * Finds the compose key that causes a validation error. The validators do not report which field is invalid, so this
 * function removes fields until the error disappears. If the error persists, returns an empty path, which refers to the
 * whole service.
 */
function locateError(spec: ServiceSpec, reason: string): Path {
  // The image cannot be removed, because it is a required field. Replace it with a valid image instead.
  const { TaskTemplate: task } = spec;
  const specWithValidImage = {
    ...spec,
    TaskTemplate: { ...task, ContainerSpec: { ...task.ContainerSpec, Image: "image" } },
  };
  if (getValidationError(specWithValidImage) !== reason) return ["image"];
  for (const [key, ...fields] of specFieldsByKey) {
    const paths = fields.map((field) => field.split("."));
    if (paths.every((path) => getValueAt(spec, path) === undefined)) continue;
    if (getValidationError(paths.reduce(withoutValueAt<ServiceSpec>, spec)) !== reason) return key.split(".");
  }
  return [];
}

const container = "TaskTemplate.ContainerSpec";

/** Compose keys and the spec fields that they set. */
const specFieldsByKey: readonly (readonly [key: string, ...fields: string[]])[] = [
  ["deploy.labels", "Labels"],
  ["deploy.placement.constraints", "TaskTemplate.Placement.Constraints"],
  // A swap limit is invalid without a memory limit, so both are removed together.
  ["deploy.resources.limits", "TaskTemplate.Resources.Limits", "TaskTemplate.Resources.SwapBytes"],
  ["deploy.resources.reservations", "TaskTemplate.Resources.Reservations"],
  ["logging", "TaskTemplate.LogDriver"],
  ["labels", `${container}.Labels`],
  ["volumes", `${container}.Mounts`],
  ["entrypoint", `${container}.Command`],
  ["environment", `${container}.Env`],
  ["working_dir", `${container}.Dir`],
  ["user", `${container}.User`],
  ["group_add", `${container}.Groups`],
  ["hostname", `${container}.Hostname`],
  ["stop_signal", `${container}.StopSignal`],
  ["cap_add", `${container}.CapabilityAdd`],
  ["cap_drop", `${container}.CapabilityDrop`],
  ["ulimits", `${container}.Ulimits`],
  ["sysctls", `${container}.Sysctls`],
  ["oom_score_adj", `${container}.OomScoreAdj`],
  ["extra_hosts", `${container}.Hosts`],
  ["dns", `${container}.DNSConfig`],
];
