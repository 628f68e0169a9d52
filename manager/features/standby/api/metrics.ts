import type { StandbyStatus } from "../../../../model/api/volume-responses.ts";
import type { ReadBackend } from "../../../api/backend.ts";
import { listMonitoredServices } from "../../../api/metrics/services.ts";
import { type MetricGroup, renderGroup } from "../../../api/metrics/text-format.ts";
import { findStandbyProblems } from "../status.ts";
import { describeStandbys } from "./convert.ts";

const standbys: MetricGroup<StandbyStatus & { readonly isDegraded: boolean }, "service" | "slot"> = {
  prefix: "skein_standby",
  labelNames: ["service", "slot"],
  families: [
    ["age_seconds", "Age of the standby copy, or -1 if there is none", ({ Copy }) => Copy?.AgeSeconds ?? -1],
    ["pause_seconds", "How long the last refresh paused the task", ({ PausedMs = 0 }) => PausedMs / 1_000],
    [
      "degraded",
      "Whether the standby copy is older than its max-age, is refreshed less often than requested, or cannot be used for a failover",
      ({ isDegraded }) => Number(isDegraded),
    ],
  ],
};

export const metricGroups = [standbys];

export function renderMetrics(manager: ReadBackend): string {
  const [view, now] = [manager.view(), manager.now()];
  const samples = listMonitoredServices(view).flatMap((service) => {
    const problems = new Set(findStandbyProblems(view, service, now).map(({ id }) => id));
    return describeStandbys(view, service, now).map((status) => ({
      ...status,
      isDegraded: problems.has(`standby/${service.id}/${status.Slot}`),
      labels: { service: status.ServiceName, slot: `${status.Slot}` },
    }));
  });
  return samples.length === 0 ? "" : renderGroup(standbys, samples);
}
