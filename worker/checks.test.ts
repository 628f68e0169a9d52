import { expect, test } from "vitest";
import type { Check } from "../model/labels/checks.ts";
import { asId } from "../model/shared/id.ts";
import { applyProbe, type CheckState, createCheckState, getProbeDelay, type ProbeResult } from "./checks.ts";
import { getNextStep, type TaskContext } from "./step.ts";
import { sampleContainer, sampleTask } from "./test/sample.ts";

const check: Check = { probe: { kind: "tcp", port: 1 }, intervalMs: 10_000, timeoutMs: 3_000, retries: 3 };
const passed: ProbeResult = { isPassing: true, summary: "" };
const failed = (details = ""): ProbeResult => ({ isPassing: false, summary: "HTTP 503", details });
const apply = (state: CheckState, ...probes: readonly ProbeResult[]): CheckState =>
  probes.reduce((current, probe) => applyProbe(current, check, probe, 0), state);
const initial = createCheckState(undefined, 0);

test("fails a passing check after consecutive failures, which it confirms quickly", () => {
  const doubtful = apply(initial, passed, failed(), passed, failed(), failed());
  expect([doubtful.result?.isPassing, getProbeDelay(doubtful, check, 0)]).toEqual([true, 250]);
  const failing = apply(doubtful, failed());
  expect([failing.result?.isPassing, getProbeDelay(failing, check, 0)]).toEqual([false, 10_000]);
  expect(apply(failing, passed).result?.isPassing).toBe(true);
});

test("probes a new task more often until it passes", () => {
  const state = apply(initial, failed());
  expect([0, 3_000, 60_000].map((now) => getProbeDelay(state, check, now))).toEqual([250, 1_000, 10_000]);
});

test("ends an inherited result with one failure, but not with one timeout", () => {
  const inherited = createCheckState({ isPassing: true, output: "" }, 0);
  expect(apply(inherited, failed()).result?.isPassing).toBe(false);
  expect(apply(inherited, { ...failed(), isTimeout: true }).result?.isPassing).toBe(true);
});

test("keeps the output short, printable and on one line", () => {
  expect(apply(initial, failed("a\r\n\tb\u001b[2J\u202e")).result?.output).toBe("HTTP 503: a b\uFFFD[2J\uFFFD");
  expect(apply(initial, failed("x".repeat(5_000))).result?.output).toHaveLength(300);
});

test.each([
  ["only in its numbers", (second: number) => `lag ${second}`, 1],
  [
    "every time",
    (second: number) => second.toString(36).replace(/\d/g, (digit) => "ABCDEFGHIJ"[Number(digit)] ?? ""),
    20,
  ],
])("limits the reports of an hour if the output changes %s", (_, getDetails, count) => {
  const results = new Set<unknown>();
  let state = initial;
  for (let second = 0; second < 3_600; second += 1) {
    state = applyProbe(state, check, failed(getDetails(second)), second * 1_000);
    results.add(state.result);
  }
  expect(results.size).toBe(count);
});

test.each([
  ["its health check", "starting", {}],
  ["its first probe", "none", { ready: check }],
] as const)("reports the start of a member, and of no other task, before %s", (_, health, checks) => {
  const getStep = (Hostname: string): unknown => {
    const { spec } = sampleTask("t1");
    const context: TaskContext = {
      item: sampleTask("t1", { checks, spec: { ...spec, ContainerSpec: { ...spec.ContainerSpec, Hostname } } }),
      container: sampleContainer({ health }),
      report: { taskId: asId("t1"), state: "starting", timestamp: 0, message: "starting" },
      ...{ isUnassigned: false, reportedAt: 0, imageReady: true, containerReady: true },
      path: { ready: true, since: 0 },
    };
    return getNextStep(context, 0);
  };
  expect(getStep("pg-{{.Task.Slot}}")).toMatchObject({ report: { state: "starting", isStarted: true } });
  expect(getStep("pg")).toMatchObject({ do: "wait" });
});
