import type { Service, Task } from "../../model/api/responses.ts";
import { encodeFilters } from "../api/filters.ts";
import type { ClientContext } from "../context.ts";
import { escapeLine } from "../text/escape.ts";
import { warnAboutStoppedAuth } from "./auth-warnings.ts";

const endedStates: readonly string[] = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];

/** Names the one-off tasks that a stop of these services leaves running, and the routes that it breaks. */
export async function printStopWarnings(context: ClientContext, services: readonly Service[]): Promise<void> {
  const names = new Map(services.map(({ ID, Spec }) => [ID, Spec.Name]));
  const filters = encodeFilters([], { service: [...names.keys()] });
  for (const { ID, ServiceID, Role, Status } of await context.api.get<readonly Task[]>("/tasks", { filters })) {
    if (Role !== "run" || endedStates.includes(Status.State)) continue;
    const message = `a one-off task of ${names.get(ServiceID)} keeps running: to stop it, run "skein service run --cancel ${ID}"`;
    context.terminal.warn(`${escapeLine(message)}\n`);
  }
  await warnAboutStoppedAuth(context, [...names.values()]);
}
