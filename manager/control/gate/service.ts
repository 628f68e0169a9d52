import type { Pausable } from "../../../base/pausable.ts";
import type { CommandEnvelope } from "../../../model/cluster/command.ts";
import { isComposeSpec } from "../../../model/service/compose-origin.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { Draft } from "../../store/draft.ts";
import type { Context } from "../context.ts";
import { listLostCopies } from "./copies.ts";
import { passGate } from "./gate.ts";
import { listLosses } from "./losses.ts";
import { listBypassedData } from "./renamed-services.ts";
import { listRemovedSafeguards } from "./safeguards.ts";
import { compareService } from "./transition.ts";

/**
 * Checks the write of one service, which must be the draft's only change. A compound command, such as a
 * stack deploy, is checked as a whole instead.
 */
export function* gateService(
  draft: Draft,
  id: string | undefined,
  command: CommandEnvelope & { readonly spec?: ServiceSpec },
  context: Context,
): Pausable<readonly string[]> {
  const service = id === undefined ? undefined : draft.get("service", id);
  if (command.by === undefined || context.execute !== undefined || service === undefined) return [];
  yield;
  const transition = compareService(draft.base, draft, service);
  // A removal names its service, and leaves the volumes. Only data that other services keep writing is at risk.
  const losses = service.removedAt === undefined ? yield* listLosses(transition) : listLostCopies(transition);
  // `docker stack deploy` sends each service of the file on its own.
  const isDeploy =
    command.spec !== undefined && isComposeSpec(command.spec, (target) => draft.get("network", target) !== undefined);
  const omissions = isDeploy ? [...listRemovedSafeguards(transition), ...listBypassedData(transition)] : [];
  return passGate([...losses, ...omissions], { command, holder: "service", labels: [service.spec.Labels] });
}
