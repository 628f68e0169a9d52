import type { Caller } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";
import { SkeinError } from "../../../model/shared/error.ts";

/**
 * The follower has authenticated the caller, but may have missed a revocation, because its log is stalled or its version
 * is older. `view` is undefined until the leader has caught up.
 */
export function rejectRevokedCaller(view: Pick<View, "grants"> | undefined, { grantId, sessionId }: Caller): void {
  const id = sessionId ?? grantId;
  if (view === undefined || id === undefined) return;
  for (const grant of view.grants()) if (grant.id === id || grant.renewedIds?.includes(id)) return;
  throw new SkeinError("UNAUTHENTICATED", { reason: "authentication failed: the access has been revoked" });
}
