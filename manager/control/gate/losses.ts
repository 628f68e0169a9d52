import { flatMapPausably, type Pausable } from "../../../base/pausable.ts";
import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import { describeRemovedMembers } from "../../../model/service/members.ts";
import { listLostAccess } from "./access.ts";
import { listHiddenDirectories, listLostAnonymousVolumes } from "./anonymous-volumes.ts";
import { listLostCopies, listShorterRetention, listUnprotectedUpgrade } from "./copies.ts";
import { listLostData } from "./data.ts";
import { listDowngrades } from "./images.ts";
import { listPrunedData } from "./renamed-services.ts";
import { listRevertedSecrets } from "./secrets.ts";
import { listCrossStackNames } from "./short-names.ts";
import type { ServiceTransition, Transition } from "./transition.ts";
import { listLostVariables } from "./variables.ts";

/**
 * Lists everything that a change of services would lose. The list depends only on the two states, so a risky setup that
 * does not change is never listed, and neither is an intermediate step.
 */
export function* listLosses(transition: Transition): Pausable<readonly Loss[]> {
  const { changed } = transition;
  const lostData = listLostData(transition);
  yield;
  return [
    ...lostData,
    ...changed.flatMap((change) => listPrunedData(transition, change)),
    ...listLostAnonymousVolumes(transition),
    ...listHiddenDirectories(transition),
    ...listDowngrades(transition),
    ...changed.flatMap((change) => listUnprotectedUpgrade(transition, change)),
    ...listRevertedSecrets(transition),
    ...changed.flatMap(listLostMajority),
    ...(yield* listLostAccess(transition)),
    ...(yield* flatMapPausably(changed, (change) => listCrossStackNames(transition, change))),
    ...listLostCopies(transition),
    ...changed.flatMap((change) => listShorterRetention(transition, change)),
    ...(yield* flatMapPausably(changed, listLostVariables)),
  ];
}

function listLostMajority({ name, before, after }: ServiceTransition): readonly Loss[] {
  // The members of a set that was scaled to 0 still count each other when they start again.
  const members = before?.spec.Mode.Replicated?.Replicas === 0 ? before.previousSpec : before?.spec;
  const Message = after && describeRemovedMembers(members, after.spec);
  return Message === undefined
    ? []
    : [{ Kind: "majority", Name: toLossName("majority", name), Service: name, Message }];
}
