import type { Instant } from "../../../../base/clock.ts";
import type { StandbyStatus } from "../../../../model/api/volume-responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getStandbyPolicy } from "../../../../model/labels/features/standby.ts";
import type { Service } from "../../../../model/service/service.ts";
import { formatRfc3339 } from "../../../api/convert/meta.ts";
import { getNodeName, isSourceLost } from "../replica.ts";
import { getRefreshDelayMs, listReplicaStates } from "../status.ts";

export function describeStandbys(view: View, service: Service, now: Instant): readonly StandbyStatus[] {
  const policy = getStandbyPolicy(service.spec);
  return listReplicaStates(view, service).map(({ source, active, copy, error }) => {
    const to = (copy ?? active)?.to;
    return {
      ServiceID: service.id,
      ServiceName: service.spec.Name,
      Slot: source.slot,
      Volumes: source.volumes,
      Source: { NodeID: source.from, Hostname: getNodeName(view, source.from) },
      IsSourceLost: isSourceLost(view, source),
      ...(to !== undefined && { Target: { NodeID: to, Hostname: getNodeName(view, to) } }),
      ...(copy && {
        Copy: {
          ID: copy.id,
          CapturedAt: formatRfc3339(copy.capturedAt),
          AgeSeconds: Math.max(0, Math.floor((now - copy.capturedAt) / 1_000)),
        },
      }),
      ...(active?.pausedMs !== undefined && { PausedMs: active.pausedMs }),
      ...(policy && active && { IntervalSeconds: Math.ceil(getRefreshDelayMs(policy, active) / 1_000) }),
      ...(error !== undefined && { Error: error }),
    };
  });
}
