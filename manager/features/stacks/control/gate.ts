import type { Pausable } from "../../../../base/pausable.ts";
import type { CommandEnvelope } from "../../../../model/cluster/command.ts";
import type { Loss } from "../../../../model/cluster/loss.ts";
import { listUnaccepted, passGate } from "../../../control/gate/gate.ts";
import { listLosses } from "../../../control/gate/losses.ts";
import { listReplacedData } from "../../../control/gate/replaced-services.ts";
import type { Transition } from "../warnings/transition.ts";
import { listOmissions } from "./omissions.ts";
import type { DeployRequest } from "./request.ts";

interface GateResult {
  readonly losses: readonly Loss[];
  /** Only a dry run gets past the gate with such losses. */
  readonly unaccepted: readonly Loss[];
}

/** Checks a whole deploy, so that it is refused before its first step. Any service of the file may have the label. */
export function* gateDeploy(
  transition: Transition,
  unlisted: readonly string[],
  command: Pick<CommandEnvelope, "by" | "accept"> &
    Pick<DeployRequest, "isDryRun" | "composeLosses"> & { readonly rollbackTo?: number },
): Pausable<GateResult> {
  const isPreview = transition.before.stack(transition.stack)?.preview !== undefined;
  // A preview's data is disposable, but its URLs are public.
  const omissions = command.rollbackTo === undefined ? listOmissions(transition) : [];
  const { composeLosses = [] } = command;
  const losses = [
    ...composeLosses,
    ...(yield* listLosses(transition)),
    ...listReplacedData(transition, unlisted),
    ...omissions,
  ].filter(({ Kind }) => !isPreview || Kind === "access" || Kind === "variable");
  // A rollback is never refused, and environment variables are part of the code that it returns.
  if (command.rollbackTo !== undefined)
    return { losses: losses.filter(({ Kind }) => Kind !== "variable"), unaccepted: [] };
  const labels = transition.services.flatMap(({ after }) => (after === undefined ? [] : [after.spec.Labels]));
  const acceptance = { command, holder: "service", labels } as const;
  if (command.isDryRun !== true) passGate(losses, acceptance);
  return { losses, unaccepted: listUnaccepted(losses, acceptance) };
}
