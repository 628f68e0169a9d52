import { expect, test, vi } from "vitest";
import type { ReadBackend } from "../../../api/backend.ts";
import { dayMs, Simulation } from "../control/test/simulation.ts";
import { renderMetrics } from "./metrics.ts";

test("reports a backup as overdue only after its schedule has missed two runs", () => {
  const { state, leader } = new Simulation().deploy("skein.backup.schedule=@weekly");
  const getValue = (days: number) => {
    const backend = { view: () => state, now: () => leader.now + days * dayMs } as unknown as ReadBackend;
    return /^skein_backup_overdue{service="db",target="offsite"} (\d)$/m.exec(renderMetrics(backend))?.[1];
  };
  expect([0, 6, 15].map(getValue)).toEqual(["0", "0", "1"]);
});

test("leaves out a preview", () => {
  const { state, leader, service } = new Simulation().deploy();
  const render = () => renderMetrics({ view: () => state, now: () => leader.now } as unknown as ReadBackend);
  const Labels = { ...service.spec.Labels, "com.docker.stack.namespace": "shop--pr1" };
  vi.spyOn(state, "services").mockImplementation(() => [{ ...service, spec: { ...service.spec, Labels } }]);
  expect(render()).toContain('service="db"');
  vi.spyOn(state, "stack").mockReturnValue({ preview: {} });
  expect(render()).not.toContain('service="db"');
});
