import type { Instant } from "../../../base/clock.ts";
import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { RemovedSecret } from "../../../model/service/secret.ts";

const retentionMs = 7 * 24 * 3_600_000;

export function getExpiry(view: View, { meta: { createdAt } }: RemovedSecret): Instant {
  return getDeletionTime(view.cluster(), createdAt + retentionMs, createdAt);
}
