import { getStandbyPolicy } from "../../../model/labels/features/standby.ts";
import type { ChannelAuthorizer } from "../../../model/node/channel.ts";
import { type StandbyDataRequest, standbyDataChannel } from "../../../model/volume/standby-protocol.ts";
import type { ManagerFeature } from "../feature.ts";
import { commands } from "./commands.ts";
import { requireStandbyManagers } from "./compat/requirements.ts";
import { createStandbyController } from "./io/standby-controller.ts";
import { explainOutage } from "./outage.ts";

/** Only the source of a standby that is being refreshed may send data, and only that standby's volumes to its target. */
const authorizeData: ChannelAuthorizer = (view, { from, to, body }) => {
  const request: Partial<Record<keyof StandbyDataRequest, unknown>> = typeof body === "object" && body ? body : {};
  const standby = typeof request.id === "string" ? view.standby(request.id) : undefined;
  if (standby === undefined || standby.retiredAt !== undefined || standby.isInstalling === true) return false;
  return standby.from === from && standby.to === to && standby.volumes.some((name) => name === request.name);
};

export const managerFeature: ManagerFeature = {
  commands,
  createControllers: (port) => [createStandbyController(port)],
  channels: { [standbyDataChannel]: authorizeData },
  explainOutage,
  checkService: (draft, spec, { service }) => {
    if (getStandbyPolicy(spec) === undefined) return [];
    if (service === undefined || getStandbyPolicy(service.spec) === undefined) requireStandbyManagers(draft);
    const activeNodes = [...draft.nodes()].filter((node) => node.spec.Availability === "active");
    return activeNodes.length > 1 ? [] : [`service ${spec.Name} needs a second active node for its standby copy`];
  },
};
