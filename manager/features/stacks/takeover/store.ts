import type { Instant } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import { createReplica } from "../../../../model/cluster/replica.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import {
  type ComposeContainer,
  type ComposeTakeover,
  findPendingTakeover,
  listAnonymousMounts,
  listReplacedContainers,
  type TakeoverPhase,
} from "../../../../model/stack/compose-takeover.ts";
import { type DataMount, isKeptTarget, keepsAnonymousVolumes } from "../../../../model/volume/data-mount.ts";
import type { Draft } from "../../../store/draft.ts";

/* The writes of a takeover that are part of a revision. */

export function putTakeover(draft: Draft, id: string, takeover: ComposeTakeover | undefined, now: Instant): void {
  const row = draft.stack(id) ?? { id, meta: newMeta(now), revisions: [] };
  draft.put("stack", takeover === undefined ? omit(row, ["takeover"]) : { ...row, takeover });
}

/** Does nothing unless the stack's takeover is in the phase `from`. */
export function changePhase(draft: Draft, id: string, from: TakeoverPhase, to: TakeoverPhase, now: Instant): void {
  const takeover = draft.stack(id)?.takeover;
  if (takeover?.phase === from) putTakeover(draft, id, { ...takeover, phase: to, phaseAt: now }, now);
}

/** Returns the container's anonymous volumes that a replica of the service keeps. */
export function listAdoptedVolumes(container: ComposeContainer, spec: ServiceSpec): readonly DataMount[] {
  return listAnonymousMounts(container)
    .filter(({ target }) => keepsAnonymousVolumes(spec) && isKeptTarget(target, spec.TaskTemplate, spec.Labels))
    .map(({ source, target }) => ({ kind: "anonymous", name: source, target }));
}

/** Gives the replicas of a new service the anonymous volumes of the containers that they replace. */
export function adoptAnonymousVolumes(draft: Draft, serviceId: Service["id"], spec: ServiceSpec, now: Instant): void {
  const takeover = findPendingTakeover(draft, spec);
  if (takeover === undefined) return;
  for (const [index, container] of listReplacedContainers(takeover.project, spec).entries()) {
    const mounts = listAdoptedVolumes(container, spec);
    if (mounts.length === 0) continue;
    draft.put("replica", { ...createReplica({ serviceId, slot: index + 1, nodeId: takeover.nodeId }, now), mounts });
  }
}
