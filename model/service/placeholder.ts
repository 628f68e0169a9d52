import { isReservation } from "../http/reservation.ts";
import { getRequestedService } from "../release/hold.ts";
import type { Service } from "./service.ts";

/** Whether the service closes the URLs of a removed service. The reservations of a deploy have networks instead. */
export function isPlaceholder(service: Service): boolean {
  return isReservation(service.spec) && (getRequestedService(service).spec.TaskTemplate.Networks ?? []).length === 0;
}
