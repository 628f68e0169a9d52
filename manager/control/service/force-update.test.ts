import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { withForcedRestart } from "./force-update.ts";

test("raises the ForceUpdate counter of a service with very many tasks", () => {
  const harness = new TestLeader();
  const spec = serviceSpec("web", ["replicas=1"]);
  harness.mustRun({ kind: "createService", spec });
  const service = assertPresent(harness.state.serviceByName("web"), "the service");
  const task = assertPresent(harness.state.tasksOfService(service.id)[0], "its task");
  const restarted = { ...task, spec: { ...task.spec, ForceUpdate: 7 } };
  const tasks = [restarted, ...Array.from({ length: 200_000 }, () => task)];
  const { TaskTemplate } = withForcedRestart(
    { tasksOfService: () => tasks },
    service,
    serviceSpec("web", ["force"], spec),
  );
  expect(TaskTemplate.ForceUpdate).toBe(8);
});
