import { Cron } from "croner";
import { expect, onTestFinished, test, vi } from "vitest";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { createDraft } from "../../../store/draft.ts";
import { advanceSchedules } from "./schedules.ts";
import { Simulation } from "./test/simulation.ts";

test("computes the next run once for all services that share a schedule", () => {
  const simulation = new Simulation();
  const { leader } = simulation;
  const zones = ["UTC", "Asia/Tokyo"];
  for (let index = 0; index < 6; index += 1) {
    const labels = ["to=offsite", "schedule=0 3 * * *", "verify=off", `timezone=${zones[index % 2]}`];
    const options = [`volume=data${index}:/data`, ...labels.map((label) => `skein.backup.${label}`)];
    simulation.run({ kind: "createService", spec: serviceSpec(`db${index}`, options) });
  }
  const nextRun = vi.spyOn(Cron.prototype, "nextRun");
  onTestFinished(() => nextRun.mockRestore());
  const draft = createDraft(simulation.state);
  advanceSchedules(draft, { now: leader.now, mint: leader.mint });
  const hours = [...draft.all("backupSchedule")].map(({ due }) => new Date(due.backup?.at ?? 0).getUTCHours());
  expect(hours).toEqual([3, 18, 3, 18, 3, 18]);
  expect(nextRun).toHaveBeenCalledTimes(zones.length);
});
