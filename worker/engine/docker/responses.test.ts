import { expect, test } from "vitest";
import { type InspectResponse, toContainerStatus } from "./responses.ts";

test("reads an image's TCP ports, and accepts null or missing fields", () => {
  const state = { Status: "running", Running: true, Pid: 42, ExitCode: 0, Error: "", OOMKilled: false };
  const exposed = (ExposedPorts?: InspectResponse["Config"]["ExposedPorts"]) => {
    const Config = { Labels: null, ...(ExposedPorts !== undefined && { ExposedPorts }) };
    return toContainerStatus({ Id: "c1", Name: "/web", Config, State: state }).exposedPorts;
  };
  expect(exposed({ "80/tcp": {}, "443/udp": {}, "8080/tcp": {} })).toEqual([80, 8080]);
  expect([exposed(null), exposed()]).toEqual([[], []]);
});

test.each([
  ["starting", 0, undefined],
  ["starting", 4, 5],
  ["unhealthy", 3, undefined],
  ["unhealthy", 1, 1],
])(
  'reports the health as %s when the engine says "unhealthy" after %i failed checks (retries: %s)',
  (health, FailingStreak, Retries) => {
    const Health = { Status: "unhealthy", FailingStreak };
    const State = { Status: "running", Running: true, Pid: 42, ExitCode: 0, Error: "", OOMKilled: false, Health };
    const Config = { Labels: null, Healthcheck: Retries === undefined ? {} : { Retries } };
    expect(toContainerStatus({ Id: "c1", Name: "/db", Config, State }).health).toBe(health);
  },
);
