import { isReservation } from "../../../../model/http/reservation.ts";
import type { Controller, Job, LeaderPort } from "../../../io/controller/controller.ts";
import { findExpiredPlaceholders } from "../control/placeholder-expiry.ts";

/** Removes the placeholders of removed routes once nothing could take their URLs. */
export function createPlaceholderController(port: LeaderPort): Controller {
  const job: Job = {
    key: "expire",
    failure: "failed to remove the placeholder of a route; retrying",
    run: (signal) => port.submit({ kind: "expirePlaceholders" }, signal),
  };
  return {
    name: "placeholders",
    watches: ({ table, id }) => {
      const spec = table === "service" ? port.view().get("service", id)?.spec : undefined;
      return spec !== undefined && isReservation(spec);
    },
    plan: ({ view, now }) => {
      const planningTime = port.getPlanningTime();
      const { expired, checkAt } = findExpiredPlaceholders(view, planningTime);
      return { jobs: expired.length === 0 ? [] : [job], wakeAt: now + checkAt - planningTime };
    },
  };
}
