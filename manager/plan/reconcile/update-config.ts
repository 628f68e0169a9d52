import type { View } from "../../../model/cluster/view.ts";
import { parseDevices } from "../../../model/labels/container.ts";
import { insistsOnStartFirst } from "../../../model/labels/update-order.ts";
import { getFailureAction } from "../../../model/service/failure-action.ts";
import type { ConfiguredService, UpdateStatus } from "../../../model/service/service.ts";
import type { UpdateConfig } from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { getReplicaOrder } from "../../volume/single-writer.ts";

interface Input {
  readonly service: ConfiguredService;
  readonly view: View;
}

/** Returns the settings of the update or rollback with this status, with the order and failure action in effect. */
export function getUpdateConfig(input: Input, status: UpdateStatus | undefined): UpdateConfig {
  const { spec } = input.service;
  const config = getOwnUpdateConfig(input.service, status);
  const isExclusive = !insistsOnStartFirst(spec, config) && needsExclusiveAccess(input);
  return {
    ...config,
    ...(!isRollback(status) && { FailureAction: getFailureAction(spec) }),
    Order: isExclusive ? "stop-first" : getReplicaOrder(input.view, input.service, config),
  };
}

/** Returns the settings that the user has given. */
export function getOwnUpdateConfig(
  { spec, updateStatus }: ConfiguredService,
  status = updateStatus,
): UpdateConfig | undefined {
  return isRollback(status) ? spec.RollbackConfig : spec.UpdateConfig;
}

/** Two tasks would compete for a device, a port on the host network, or a fixed macvlan or ipvlan address. */
export function needsExclusiveAccess({ service, view }: Input): boolean {
  const { Networks = [], ContainerSpec } = service.spec.TaskTemplate;
  if (parseDevices(ContainerSpec.Labels ?? {}).length > 0) return true;
  return Networks.some(({ Target }) => /^(host|macvlan|ipvlan)$/.test(view.network(asId(Target))?.spec.Driver ?? ""));
}

function isRollback(status: UpdateStatus | undefined): boolean {
  return status?.state === "rollback_started" || status?.state === "rollback_paused";
}
