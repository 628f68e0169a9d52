import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import type { Assignments } from "../../model/task/assignment.ts";
import { DriftMonitor, type DriftTarget } from "./drift-monitor.ts";
import type { HostChanges } from "./kernel/change-watch.ts";

const noChanges: HostChanges = { network: false, rules: false, anyRules: false };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Starts a monitor for a fake data plane whose assignments were just applied. */
function startMonitor() {
  const assignments: Assignments = new Map();
  const target = {
    assignments: vi.fn(() => assignments),
    reconcile: vi.fn(async (): Promise<void> => monitor.markApplied(target.assignments())),
    poll: vi.fn<DriftTarget["poll"]>(async () => noChanges),
    repairSysctls: vi.fn(),
    runFullCheck: vi.fn<DriftTarget["runFullCheck"]>(async () => {}),
  };
  const [log, onConnectivityChange] = [vi.fn(), vi.fn()];
  const monitor: DriftMonitor = new DriftMonitor(target, log);
  monitor.onConnectivityChange(onConnectivityChange);
  monitor.markActive();
  monitor.markApplied(assignments);
  const controller = new AbortController();
  const running = monitor.run(controller.signal);
  const stop = (): Promise<void> => {
    controller.abort();
    return running;
  };
  onTestFinished(stop);
  return { monitor, target, log, onConnectivityChange, stop };
}

test("runs a full check once a minute while nothing changes", async () => {
  const { target } = startMonitor();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(target.runFullCheck).toHaveBeenCalledTimes(1);
  await vi.advanceTimersByTimeAsync(59_000);
  expect(target.runFullCheck).toHaveBeenCalledTimes(1);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(target.runFullCheck).toHaveBeenCalledTimes(2);
  expect(target.reconcile).not.toHaveBeenCalled();
});

test.each([
  { change: { network: true }, fullChecks: 1, sysctlRepairs: 1 },
  { change: { rules: true, anyRules: true }, fullChecks: 1, sysctlRepairs: 1 },
  { change: { sysctls: true }, fullChecks: 0, sysctlRepairs: 1 },
  { change: { anyRules: true }, fullChecks: 0, sysctlRepairs: 0 },
] as const)(
  "runs only the checks that a change requires (change: $change, full checks: $fullChecks, sysctl repairs: $sysctlRepairs)",
  async ({ change, fullChecks, sysctlRepairs }) => {
    const { target } = startMonitor();
    await vi.advanceTimersByTimeAsync(1_000);
    vi.clearAllMocks();
    target.poll.mockResolvedValueOnce({ ...noChanges, ...change });
    await vi.advanceTimersByTimeAsync(1_000);
    expect(target.runFullCheck).toHaveBeenCalledTimes(fullChecks);
    expect(target.repairSysctls).toHaveBeenCalledTimes(sysctlRepairs);
  },
);

test("checks nothing before the first assignments arrive", async () => {
  const { target } = startMonitor();
  target.poll.mockResolvedValue(undefined);
  await vi.advanceTimersByTimeAsync(5_000);
  expect(target.runFullCheck).not.toHaveBeenCalled();
  expect(target.repairSysctls).not.toHaveBeenCalled();
});

test("polls less often after 30 seconds without a reconcile", async () => {
  const { target } = startMonitor();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(target.poll).toHaveBeenCalledTimes(30);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(target.poll).toHaveBeenCalledTimes(34);
});

test("retries an unfinished reconcile every second until it succeeds", async () => {
  const { monitor, target, log } = startMonitor();
  const error = new Error("nft failed");
  target.reconcile.mockRejectedValueOnce(error).mockRejectedValueOnce(error);
  const onApplied = vi.fn();
  monitor.onApplied(onApplied);
  monitor.markApplying();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(onApplied).toHaveBeenCalledTimes(1);
  expect(target.reconcile).toHaveBeenCalledTimes(3);
  expect(log).toHaveBeenCalledTimes(2);
  expect(log).toHaveBeenCalledWith("failed to reconcile the data plane; retrying", error);
});

test("reconciles after a failed full check, and then repeats the check", async () => {
  const { target } = startMonitor();
  await vi.advanceTimersByTimeAsync(1_000);
  target.poll.mockResolvedValueOnce({ ...noChanges, network: true });
  target.runFullCheck.mockRejectedValueOnce(new Error("netlink failed"));
  await vi.advanceTimersByTimeAsync(3_000);
  expect(target.reconcile).toHaveBeenCalledTimes(1);
  expect(target.runFullCheck).toHaveBeenCalledTimes(3);
});

test("reports loss of connectivity after 20 seconds of failed repairs", async () => {
  const { monitor, target, onConnectivityChange } = startMonitor();
  target.reconcile.mockRejectedValue(new Error("nft failed"));
  monitor.markApplying();
  await vi.advanceTimersByTimeAsync(20_000);
  expect(onConnectivityChange).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1_000);
  monitor.markApplied(target.assignments());
  expect(onConnectivityChange.mock.calls).toEqual([["nft failed"], [undefined]]);
});

test("does not report loss of connectivity when only new assignments fail to apply", async () => {
  const { monitor, target, onConnectivityChange } = startMonitor();
  target.assignments.mockReturnValue(new Map());
  target.reconcile.mockRejectedValue(new Error("nft failed"));
  monitor.markApplying();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(onConnectivityChange).not.toHaveBeenCalled();
});

test("stops polling when the signal aborts", async () => {
  const { target, stop } = startMonitor();
  await stop();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(target.poll).not.toHaveBeenCalled();
});
