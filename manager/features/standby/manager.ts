import type { ChannelAuthorizer } from "../../../model/node/channel.ts";
import { getStandbyState } from "../../../model/volume/copy-state.ts";
import { type StandbyDataRequest, standbyDataChannel } from "../../../model/volume/standby-protocol.ts";
import { isRevisionStep, type ManagerFeature, rejectNewRisk } from "../feature.ts";
import { assignments } from "./assignments.ts";
import { commands } from "./commands.ts";
import { createStandbyController } from "./io/standby-controller.ts";
import { rejectRemovalWithCopy } from "./kept-copies.ts";
import { explainOutage } from "./outage.ts";
import { describeLiveDatabase, listCostWarnings, listSpecNotes, listSpecWarnings } from "./spec-warnings.ts";

/** Only the source of a standby that is being refreshed may send data, and only that standby's volumes to its target. */
const authorizeData: ChannelAuthorizer = (view, { from, to, body }) => {
  const request: Partial<Record<keyof StandbyDataRequest, unknown>> = typeof body === "object" && body ? body : {};
  const standby = typeof request.id === "string" ? view.standby(request.id) : undefined;
  if (standby === undefined || standby.retiredAt !== undefined || getStandbyState(standby) === "installing")
    return false;
  return standby.from === from && standby.to === to && standby.volumes.some((name) => name === request.name);
};

export const managerFeature: ManagerFeature = {
  commands,
  assignments,
  createControllers: (port) => [createStandbyController(port)],
  channels: { [standbyDataChannel]: authorizeData },
  explainOutage,
  checkNodeRemoval: rejectRemovalWithCopy,
  checkService: (draft, spec, check) => {
    rejectNewRisk(describeLiveDatabase, spec, check);
    return isRevisionStep(check) ? [] : listSpecWarnings(draft, spec, check.service?.id, check.context.now);
  },
  listSpecNotes,
  listMeasuredCosts: listCostWarnings,
};
