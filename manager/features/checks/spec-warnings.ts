import { getServiceSettings } from "../../../model/labels/settings.ts";
import { keepsMajority } from "../../../model/service/members.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";

export function getMemberWarnings(spec: ServiceSpec): readonly string[] {
  const [healthCheck = "NONE"] = spec.TaskTemplate.ContainerSpec.Healthcheck?.Test ?? [];
  if (!keepsMajority(spec) || healthCheck !== "NONE" || getServiceSettings(spec).checks.ready !== undefined) return [];
  return [
    `service ${spec.Name} is a set of members without a ready check, so an update may stop the next member before the previous member has rejoined: set x-skein.ready, or a label such as skein.ready.http`,
  ];
}
