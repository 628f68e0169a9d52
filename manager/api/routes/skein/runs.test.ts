import { afterEach, beforeEach, expect, test } from "vitest";
import type { JobRuns } from "../../../../model/service/job-run.ts";
import { FakeEndpoint } from "../../test/fake-endpoint.ts";
import { sample } from "../../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

const [candidate, two] = [Date.parse("2026-01-01T01:00:00Z"), Date.parse("2026-01-01T02:00:00Z")];

const activeRuns: JobRuns = {
  due: two + 3_600_000,
  queued: two,
  history: [{ due: candidate, iteration: 4, startedAt: candidate, outcome: "running" }],
};

function put(labels: Record<string, string>, runs = activeRuns): void {
  const spec = sample.spec("backup", { Labels: labels, Mode: { ReplicatedJob: {} } });
  endpoint.manager.put("service", sample.service("job1aaaaaaaaaaaaaaaaaaaaa", spec, { jobIteration: 4, runs }));
}

test("lists a scheduled job's runs and puts the queued run last", async () => {
  put({ "skein.schedule": "@hourly" });
  expect(await endpoint.get("/skein/v1/services/backup/runs")).toMatchObject({
    status: 200,
    value: [
      {
        Due: "2026-01-01T01:00:00Z",
        JobIteration: { Index: 4 },
        StartedAt: "2026-01-01T01:00:00Z",
        Outcome: "running",
      },
      { Due: "2026-01-01T02:00:00Z", Outcome: "queued" },
    ],
  });
  expect(await endpoint.get("/skein/v1/services/nobody/runs")).toMatchObject({ status: 404 });
});

test("reports a job's next run time unless the job is suspended", async () => {
  put({ "skein.schedule": "@hourly" });
  const inspect = () => endpoint.get("/services/backup");
  expect(await inspect()).toHaveProperty("value.JobStatus.NextExecution", "2026-01-01T03:00:00Z");
  put({ "skein.schedule": "@hourly", "skein.schedule.suspend": "true" });
  expect(await inspect()).not.toHaveProperty("value.JobStatus.NextExecution");
});

test("reports an update as completed while a job is between runs", async () => {
  const inspect = () => endpoint.get("/services/backup");
  put({ "skein.schedule": "@hourly" });
  expect(await inspect()).not.toHaveProperty("value.UpdateStatus");
  put({ "skein.schedule": "@hourly" }, { due: two, history: [] });
  expect(await inspect()).toHaveProperty("value.UpdateStatus", {
    State: "completed",
    Message: "waiting for its next run at 2026-01-01T02:00:00Z",
  });
  put({ "skein.schedule": "@hourly", "skein.schedule.suspend": "true" }, { due: two, history: [] });
  expect(await inspect()).toHaveProperty("value.UpdateStatus", {
    State: "completed",
    Message: "the schedule is suspended",
  });
});
