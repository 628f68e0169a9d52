import type { StandbyStatus } from "../../../../model/api/volume-responses.ts";
import type { ReadBackend } from "../../../api/backend.ts";
import { listMonitoredServices } from "../../../api/metrics/services.ts";
import { formatLabel, type MetricFamily, renderFamilies } from "../../../api/metrics/text-format.ts";
import { findStandbyProblems } from "../status.ts";
import { describeStandbys } from "./convert.ts";

const families: readonly MetricFamily<StandbyStatus & { readonly isDegraded: boolean }>[] = [
  ["age_seconds", "Age of the standby copy, or -1 if there is none", ({ Copy }) => Copy?.AgeSeconds ?? -1],
  ["pause_seconds", "How long the last refresh paused the task", ({ PausedMs = 0 }) => PausedMs / 1_000],
  [
    "degraded",
    "Whether the standby copy is too old, refreshed too rarely, or unusable",
    ({ isDegraded }) => Number(isDegraded),
  ],
];

export function renderMetrics(manager: ReadBackend): string {
  const [view, now] = [manager.view(), manager.now()];
  const samples = listMonitoredServices(view).flatMap((service) => {
    const problems = new Set(findStandbyProblems(view, service, now).map(({ id }) => id));
    return describeStandbys(view, service, now).map((status) => ({
      ...status,
      isDegraded: problems.has(`standby/${service.id}/${status.Slot}`),
      labels: `${formatLabel("service", status.ServiceName)},${formatLabel("slot", `${status.Slot}`)}`,
    }));
  });
  return samples.length === 0 ? "" : renderFamilies("skein_standby", families, samples);
}
