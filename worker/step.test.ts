import { describe, expect, test } from "vitest";
import { never } from "../base/clock.ts";
import { asId } from "../model/shared/id.ts";
import { times } from "../model/shared/limit.ts";
import type { TaskReport } from "../model/task/assignment.ts";
import type { DesiredState, TaskState } from "../model/task/task.ts";
import type { ContainerStatus } from "./container.ts";
import {
  buildFailureReport,
  dataPlaneTimeoutMs,
  drainWaitMs,
  getNextStep,
  getStopProgressAfterFailedSignal,
  type Step,
  type StopProgress,
  type TaskContext,
  unkillableError,
} from "./step.ts";
import { sampleContainer, sampleTask } from "./test/sample.ts";

const now = 1_000_000;
const created = sampleContainer({ state: "created", pid: 0 });
const running = sampleContainer();
const exited = (exitCode: number, more: Partial<ContainerStatus> = {}): ContainerStatus =>
  sampleContainer({ state: "exited", pid: 0, exitCode, ...more });

const messages: Partial<Record<TaskState, string>> = {
  ready: "prepared",
  running: "started",
  complete: "finished",
};

function reported(state: TaskState, more: Partial<TaskReport> = {}): TaskReport {
  return { taskId: asId("t1"), state, timestamp: now - 1, message: messages[state] ?? state, ...more };
}

interface Case extends Partial<TaskContext> {
  readonly desired?: DesiredState;
  readonly state?: TaskState;
}

function context({ desired = "running", state, ...more }: Case): TaskContext {
  return {
    item: sampleTask("t1", { desiredState: desired }),
    isUnassigned: false,
    ...(state !== undefined && { report: reported(state) }),
    reportedAt: now - 1,
    imageReady: true,
    containerReady: true,
    path: { ready: true, since: now },
    ...more,
  };
}

/** Formats a step, such as "wait 500", "signal SIGTERM", "create", or "STATE: MESSAGE (ERROR)" for a report. */
function formatStep(next: Step, at = now): string {
  switch (next.do) {
    case "report": {
      const { state, message, error } = next.report;
      return `${state}: ${message}${error === undefined ? "" : ` (${error})`}`;
    }
    case "wait":
      return next.until === never ? "rest" : `wait ${next.until - at}`;
    case "signal":
      return `signal ${next.signal}`;
    default:
      return next.do;
  }
}

describe("standalone container", () => {
  const item = (desiredState: DesiredState) => {
    const task = sampleTask("t1", { desiredState });
    return { ...task, spec: { ...task.spec, Runtime: "attachment" } } as const;
  };
  const cases: readonly [string, Case, string][] = [
    ["waits until the data plane is ready", { path: { ready: false, since: now } }, "rest"],
    ["is reported as attached before the container exists", {}, "running: attached"],
    ["waits for the container to be created, up to a timeout", { state: "running" }, "wait 29999"],
    ["is reported again once the container exists", { state: "running", container: created }, "running: attached"],
    [
      "is not touched, even after the container has exited",
      { report: reported("running", { containerId: created.id, isStopped: true }), container: exited(1) },
      "rest",
    ],
    [
      "is reported when it stops",
      { report: reported("running", { containerId: created.id, isStopped: false }), container: exited(1) },
      "running: attached",
    ],
    [
      "releases its attachment when the container is removed",
      { report: reported("running", { containerId: "c" }) },
      "complete: detached",
    ],
    ["is never removed by the worker", { state: "running", container: running, isUnassigned: true }, "forget"],
    [
      "is never stopped by the worker",
      { state: "running", container: running, desired: "shutdown" },
      "shutdown: shutdown",
    ],
  ];
  test.each(cases)("%s", (_, { desired = "running", ...given }, expected) => {
    expect(formatStep(getNextStep({ ...context(given), item: item(desired) }, now))).toBe(expected);
  });

  test("releases the network attachment when the container is never created", () => {
    const late = { ...context({ state: "running", reportedAt: now - 30_000 }), item: item("running") };
    expect(formatStep(getNextStep(late, now))).toBe("complete: detached");
  });
});

describe("from assignment to running", () => {
  const published = sampleTask("t1", {
    ports: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "ingress" }],
  });
  const cases: readonly [string, Case, string][] = [
    ["accepts a new task", {}, "accepted: accepted"],
    ["accepted", { state: "accepted" }, "preparing: preparing"],
    ["pulls a missing image", { state: "preparing", imageReady: false }, "pull"],
    ["creates the container when the image is present", { state: "preparing" }, "create"],
    [
      "delays the create until the data plane is ready",
      { state: "preparing", path: { ready: false, since: now } },
      "rest",
    ],
    [
      "reports ready when the desired state is ready",
      { state: "preparing", container: created, desired: "ready" },
      "ready: prepared",
    ],
    [
      "repeats the create for a container that may be incomplete",
      { state: "preparing", container: created, containerReady: false },
      "create",
    ],
    [
      "adopts a container that is already running",
      { state: "preparing", container: running, containerReady: false },
      "starting: starting",
    ],
    [
      "adopts a created container of a ready task",
      { state: "ready", container: created, containerReady: false },
      "starting: starting",
    ],
    [
      "skips the ready state when the desired state is running",
      { state: "preparing", container: created },
      "starting: starting",
    ],
    ["stays ready while the desired state is ready", { state: "ready", container: created, desired: "ready" }, "rest"],
    [
      "starts a ready task when the desired state is running",
      { state: "ready", container: created },
      "starting: starting",
    ],
    ["starts a ready job task", { state: "ready", container: created, desired: "complete" }, "starting: starting"],
    ["starting", { state: "starting", container: created }, "start"],
    [
      "delays the start until the data plane is ready",
      { state: "starting", container: created, path: { ready: false, since: now } },
      "rest",
    ],
    ["runs", { state: "starting", container: running }, "running: started"],
    [
      "waits for the health check to pass",
      { state: "starting", container: sampleContainer({ health: "starting" }) },
      "wait 249",
    ],
    [
      "reports running once the container is healthy",
      { state: "starting", container: sampleContainer({ health: "healthy" }) },
      "running: started",
    ],
    [
      "reports the start before waiting for ports",
      { item: published, state: "starting", container: running },
      "starting: starting",
    ],
    [
      "waits for the port to open",
      { item: published, report: reported("starting", { isStarted: true }), container: running },
      "listen",
    ],
    [
      "reports running once the port is open or the wait has timed out",
      { item: published, state: "starting", container: running, listens: true },
      "running: started",
    ],
    [
      "ignores ports when the health check has passed",
      { item: published, state: "starting", container: sampleContainer({ health: "healthy" }) },
      "running: started",
    ],
    ["does nothing while the container is running", { state: "running", container: running }, "rest"],
  ];
  test.each(cases)("%s", (_, given, expected) => {
    expect(formatStep(getNextStep(context(given), now))).toBe(expected);
  });
});

describe("termination", () => {
  const unhealthy: StopProgress = { because: "unhealthy", since: now, signalAt: now, signaledAt: now };
  const cases: readonly [string, Case, string][] = [
    ["completes on exit code 0", { state: "running", container: exited(0) }, "complete: finished"],
    ["fails on exit code 3", { state: "running", container: exited(3) }, "failed: started (task: non-zero exit (3))"],
    [
      "out of memory",
      { state: "running", container: exited(137, { outOfMemory: true }) },
      "failed: started (task: non-zero exit (137): out of memory (no memory limit is set))",
    ],
    ...(
      [
        [2 ** 31, "2 GiB"],
        [1.5 * 2 ** 30, "1536 MiB"],
        [50_000_000, "47.7 MiB"],
      ] as const
    ).map(([MemoryBytes, limit]): [string, Case, string] => [
      `names the memory limit of ${limit} after an OOM kill`,
      {
        state: "running",
        item: sampleTask("t1", { spec: { ...sampleTask("t1").spec, Resources: { Limits: { MemoryBytes } } } }),
        container: exited(137, { outOfMemory: true }),
      },
      `failed: started (task: non-zero exit (137): out of memory (memory limit: ${limit}))`,
    ]),
    [
      "completes on exit code 0 even if a child process was OOM-killed",
      { state: "running", container: exited(0, { outOfMemory: true }) },
      "complete: finished",
    ],
    [
      "completes when the container exits before it was reported as running",
      { state: "starting", container: exited(0) },
      "complete: finished",
    ],
    [
      "fails when the container exits immediately with code 3",
      { state: "starting", container: exited(3) },
      "failed: started (task: non-zero exit (3))",
    ],
    [
      "fails after an unhealthy container has been stopped",
      { state: "running", container: exited(143), stop: unhealthy },
      "failed: started (task: non-zero exit (143): dockerexec: unhealthy container)",
    ],
    [
      "fails when an unhealthy container exits with code 0",
      { state: "running", container: exited(0), stop: unhealthy },
      "failed: started (dockerexec: unhealthy container)",
    ],
    [
      "fails when the container is removed externally",
      { state: "running" },
      "failed: started (No such container: it was removed outside of Skein)",
    ],
    [
      "is rejected when the container is removed before the start",
      { report: reported("ready", { containerId: "c1" }) },
      "rejected: prepared (No such container: c1)",
    ],
    ["shuts down a task without a container", { state: "preparing", desired: "shutdown" }, "shutdown: shutdown"],
    [
      "shuts down a task whose container was never started",
      { state: "ready", container: created, desired: "shutdown" },
      "shutdown: shutdown",
    ],
    [
      "reports shutdown once the container has stopped",
      { state: "running", container: exited(143), desired: "shutdown" },
      "shutdown: shutdown",
    ],
    [
      "reports shutdown for a stopped task that is being removed",
      { state: "running", container: exited(0), desired: "remove" },
      "shutdown: shutdown",
    ],
    ["does not restart a failed task", { state: "failed", container: exited(1) }, "rest"],
    ["does nothing for a completed task without a container", { state: "complete" }, "rest"],
    [
      "keeps a failed task's state when shutdown is requested",
      { state: "failed", container: exited(1), desired: "shutdown" },
      "rest",
    ],
    [
      "removes the exited container of an unassigned task",
      { state: "failed", container: exited(1), isUnassigned: true },
      "remove",
    ],
    [
      "removes the unstarted container of an unassigned task",
      { state: "ready", container: created, isUnassigned: true },
      "remove",
    ],
    ["forgets an unassigned task without a container", { state: "failed", isUnassigned: true }, "forget"],
  ];
  test.each(cases)("%s", (_, given, expected) => {
    expect(formatStep(getNextStep(context(given), now))).toBe(expected);
  });
});

/**
 * Calls getNextStep() repeatedly, like the executor, and returns each action with its time in milliseconds. The `ends`
 * callback returns true for the signals that stop the container.
 */
function timeline(start: TaskContext, ends: (signal: string) => boolean): string[] {
  const lines: string[] = [];
  let current = start;
  let at = now;
  for (let steps = 0; steps < 20; steps += 1) {
    const next = getNextStep(current, at);
    if (next.do === "wait") {
      if (next.until === never) return lines;
      at = next.until;
    } else if (next.do === "note") {
      current = { ...current, stop: next.stop };
    } else if (next.do === "inspectSignal") {
      current = { ...current, stop: { ...next.stop, ignoresSignal: false } };
    } else {
      lines.push(`+${at - now} ${formatStep(next, at)}`);
      if (next.do === "report") current = { ...current, report: { ...next.report, timestamp: at } };
      if (next.do !== "signal") continue;
      current = { ...current, stop: next.stop, ...(ends(next.signal) && { container: exited(143) }) };
    }
  }
  return lines;
}

describe("stopping", () => {
  const stopping = context({ state: "running", container: running, desired: "shutdown" });

  test("removes the task from the load balancers before sending the stop signal", () => {
    expect(timeline(stopping, () => true)).toEqual([
      `+${times.drainMs} signal SIGTERM`,
      `+${times.drainMs} shutdown: shutdown`,
    ]);
  });

  test("delays the stop signal until the other nodes have stopped sending traffic to the task", () => {
    const draining = { ...stopping, item: sampleTask("t1", { desiredState: "shutdown", isDraining: true }) };
    expect(timeline(draining, () => true)[0]).toBe(`+${drainWaitMs + times.drainMs} signal SIGTERM`);
    const released = { ...stopping, stop: { because: "wanted", since: now - 700 } } as const;
    expect(timeline(released, () => true)[0]).toBe(`+${times.drainMs} signal SIGTERM`);
  });

  test("waits longer while proxies may have requests in progress", () => {
    const item = sampleTask("t1", { desiredState: "shutdown", isDraining: true, isProxyDraining: true });
    expect(timeline({ ...stopping, item }, () => true)[0]).toBe(`+${31_000 + times.drainMs} signal SIGTERM`);
  });

  test("kills the container after its grace period", () => {
    const lines = timeline(stopping, (signal) => signal === "SIGKILL");
    const killed = times.drainMs + times.stopGraceMs;
    expect(lines).toEqual([
      `+${times.drainMs} signal SIGTERM`,
      `+${killed} signal SIGKILL`,
      `+${killed} shutdown: shutdown`,
    ]);
  });

  test("gives a container with data a minute to stop, and reports the kill", () => {
    const mounts = [{ type: "volume", volume: "a".repeat(64), source: "/v", target: "/data", isWritable: true }];
    const lines = timeline({ ...stopping, container: sampleContainer({ mounts }) }, (signal) => signal === "SIGKILL");
    expect(lines[1]).toBe(`+${times.drainMs + 60_000} signal SIGKILL`);
    const container = sampleContainer({ mounts, state: "exited", exitCode: 137 });
    const killed = { ...stopping, container, stop: { because: "wanted", since: now, killedAt: now } } as const;
    expect(formatStep(getNextStep(killed, now))).toContain("killed because it did not stop within 60s");
  });

  test("sends only one report for a container that survives SIGKILL", () => {
    const lines = timeline(stopping, () => false);
    const killedAt = times.drainMs + times.stopGraceMs;
    const runningReports = lines.filter((line) => line.includes("running: "));
    expect(runningReports).toEqual([`+${killedAt + times.unkillableMs} running: started (${unkillableError})`]);
    expect(lines.at(-1)).toMatch(/SIGKILL$/);
  });

  test("reports an unkillable container when the engine keeps rejecting the stop signal", () => {
    const stop = { because: "wanted", since: now, signalAt: now } as const;
    const afterRejection = { ...stopping, stop: getStopProgressAfterFailedSignal(stopping, stop, now) };
    const dueAt = now + times.stopGraceMs + times.unkillableMs;
    expect(formatStep(getNextStep(afterRejection, dueAt - 1))).toBe("signal SIGTERM");
    expect(formatStep(getNextStep(afterRejection, dueAt))).toBe(`running: started (${unkillableError})`);
    // Once the signal is finally sent, the container gets its full grace period.
    const next = getNextStep(afterRejection, now + 1);
    expect(next).toMatchObject({ do: "signal", stop: { signaledAt: now + 1 } });
    expect(next).not.toHaveProperty("stop.overdueSince");
  });

  test("uses the spec's stop signal and grace period", () => {
    const item = sampleTask("t1", {
      desiredState: "shutdown",
      spec: { ContainerSpec: { Image: "x", StopGracePeriod: 2_000_000_000 }, ForceUpdate: 0, Runtime: "container" },
    });
    const lines = timeline({ ...stopping, item, container: sampleContainer({ stopSignal: "SIGINT" }) }, () => false);
    expect(lines.slice(0, 2)).toEqual(["+500 signal SIGINT", "+2500 signal SIGKILL"]);
  });

  test("skips draining for a task that never received traffic", () => {
    const starting = context({ state: "starting", container: running, desired: "shutdown" });
    expect(timeline(starting, () => true)).toEqual(["+0 signal SIGTERM", "+0 shutdown: shutdown"]);
  });

  test("delays stopping the container until the data plane has applied the change", () => {
    const lines = timeline({ ...stopping, path: { ready: false, since: now } }, () => true);
    expect(lines[0]).toBe("+3500 signal SIGTERM");
  });

  test("stops an unhealthy container and fails its task", () => {
    const unhealthy = context({ state: "running", container: sampleContainer({ health: "unhealthy" }) });
    expect(timeline(unhealthy, () => true)).toEqual([
      "+0 signal SIGTERM",
      "+0 failed: started (task: non-zero exit (143): dockerexec: unhealthy container)",
    ]);
  });

  test("stops a terminated task's container again when a user restarts the container", () => {
    expect(timeline(context({ state: "failed", container: running }), () => true)).toEqual(["+0 signal SIGTERM"]);
  });

  test("stops and removes the container of an unknown task", () => {
    const { item: _, ...stray } = context({ isUnassigned: true, container: running });
    expect(timeline(stray, () => true).slice(0, 2)).toEqual(["+0 signal SIGTERM", "+0 remove"]);
  });
});

test("rejects tasks when the data plane stays broken", () => {
  const broken = context({ state: "preparing", path: { ready: false, since: now, error: "no such device" } });
  expect(formatStep(getNextStep(broken, now))).toBe(`wait ${dataPlaneTimeoutMs}`);
  expect(formatStep(getNextStep(broken, now + dataPlaneTimeoutMs))).toBe(
    "rejected: preparing (the data plane on this node is not ready: no such device)",
  );
});

test("includes the container's details and host ports in reports", () => {
  const port = { Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "host" } as const;
  const item = sampleTask("t1", { ports: [port, { ...port, PublishMode: "ingress" }] });
  expect(getNextStep(context({ item, state: "starting", container: running, listens: true }), now)).toEqual({
    do: "report",
    report: {
      taskId: "t1",
      state: "running",
      message: "started",
      containerId: "c1",
      pid: 42,
      hostPorts: [port],
    },
  });
  expect(getNextStep(context({ state: "running", container: exited(3) }), now)).toMatchObject({
    report: { exitCode: 3 },
  });
});

test("marks a task as rejected or failed depending on when the error occurs", () => {
  const failureState = (state: TaskState): string => buildFailureReport(context({ state }), "no").state;
  expect([failureState("accepted"), failureState("preparing"), failureState("ready")]).toEqual([
    "rejected",
    "rejected",
    "rejected",
  ]);
  expect([failureState("starting"), failureState("running")]).toEqual(["failed", "failed"]);
});
