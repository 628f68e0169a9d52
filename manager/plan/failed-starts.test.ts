import { describe, expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import {
  hasFailed,
  isAssigned,
  isLive,
  isRunning,
  isTerminal,
  type Task,
  type TaskState,
} from "../../model/task/task.ts";
import { ScenarioRunner } from "./scenario/runner.ts";

interface Fault {
  readonly state: "failed" | "rejected";
  readonly error: string;
}

const failStart = (cause: string): Fault => ({ state: "failed", error: `starting container failed: ${cause}` });
const brokenRuntime = failStart("OCI runtime create failed: runc did not terminate successfully: exit status 1");
const readOnlyDisk: Fault = { state: "rejected", error: "mkdir /var/lib/docker/overlay2/1: read-only file system" };
const missingImage: Fault = { state: "rejected", error: "No such image: web:1" };
const missingPath: Fault = {
  state: "rejected",
  error: 'invalid mount config for type "bind": bind source path does not exist: /srv',
};
const exit: Fault = { state: "failed", error: "task: non-zero exit (1)" };
const nodeNames = ["m1", "w1", "w2", "w3"];

/** A cluster whose workers respond at once, and fail every new task on the nodes in `faults`. */
class Cluster {
  readonly script = new ScenarioRunner();
  readonly faults = new Map<string, Fault>();
  failureCount = 0;
  fewestRunning = Number.POSITIVE_INFINITY;

  constructor(...lines: readonly string[]) {
    this.run("nodes w1 w2 w3", ...lines);
    this.fewestRunning = Number.POSITIVE_INFINITY;
  }

  get state() {
    return this.script.world.state;
  }

  get runningNodes(): readonly string[] {
    return [...this.state.tasks()]
      .filter(isRunning)
      .map(({ nodeId }) => `${nodeId}`)
      .sort();
  }

  get blamedNodes(): readonly string[] {
    return [...this.state.nodes()].filter(({ startFailure }) => startFailure !== undefined).map(({ id }) => id);
  }

  break(fault: Fault, names: readonly string[] = nodeNames): this {
    for (const name of names) this.faults.set(name, fault);
    return this;
  }

  run(...lines: readonly string[]): this {
    for (const line of lines) {
      expect(this.script.run(line)).not.toMatch(/^(\d{3} |unknown command)/);
      for (let count = 0; [...this.state.tasks()].some((task) => this.#advance(task)); count += 1)
        expect(count).toBeLessThan(200);
    }
    return this;
  }

  wait(seconds: number): this {
    return this.run(...Array.from({ length: seconds }, () => "wait 1000"));
  }

  #advance(task: Task): boolean {
    const { id: taskId, nodeId, desiredState, status } = task;
    if (nodeId === undefined || !isAssigned(task) || isTerminal(task)) return false;
    const state: TaskState = !isLive(task) ? "shutdown" : desiredState === "ready" ? "ready" : "running";
    if (state === status.state) return false;
    const fault = this.faults.get(nodeId);
    const fails = fault !== undefined && (state === "running" || (state === "ready" && fault.state === "rejected"));
    const { world } = this.script;
    world.now += 1;
    world.observe({
      kind: "reports",
      nodeId,
      reports: [{ taskId, timestamp: 0, message: "", state, ...(fails && fault) }],
    });
    this.failureCount += Number(fails);
    this.fewestRunning = Math.min(this.fewestRunning, this.runningNodes.length);
    return true;
  }
}

describe.each([brokenRuntime, readOnlyDisk, missingPath])("after the error '$error'", (fault) => {
  test.each(["replicas=1", "spread=node.labels.zone", "cpus=4"])("tries other nodes at once with %s", (option) => {
    const cluster = new Cluster(...nodeNames.map((name) => `label ${name} zone=${name}`)).break(fault, ["m1", "w1"]);
    expect(cluster.run(`create web ${option}`).runningNodes).toEqual(["w2"]);
  });

  test.each([
    ["order=stop-first", 3],
    ["order=start-first", 4],
    ["onfail=rollback delay=1000", 3],
    ["restart=any:1000:3", 3],
  ])("completes an update with %s, one slot at a time", (options, fewestRunning) => {
    const cluster = new Cluster(`create web replicas=4 ${options}`).break(fault, ["w1"]);
    cluster.run("update web image=web:2", "leader").wait(40);
    expect(cluster.state.serviceByName("web")?.updateStatus?.state).toBe("completed");
    expect(cluster).toMatchObject({ failureCount: 1, fewestRunning });
    expect(cluster.runningNodes).not.toContain("w1");
  });

  test.each(["history 5", "history 0"])("pauses an update at its first slot if three nodes fail, with %s", (line) => {
    const cluster = new Cluster(line, "create web replicas=4 onfail=pause").break(fault).run("update web image=web:2");
    expect(cluster.state.serviceByName("web")?.updateStatus?.state).toBe("paused");
    expect(cluster).toMatchObject({ failureCount: 3, blamedNodes: [] });
    expect(cluster.fewestRunning).toBeGreaterThanOrEqual(3);
  });

  test("does not count the failure against a canary", () => {
    const cluster = new Cluster("create web skein.canary=1").break(fault, ["w1"]).run("update web image=web:2");
    expect(cluster.failureCount).toBe(1);
    expect(cluster.state.serviceByName("web")?.updateStatus?.hold?.phase).toBe("canary_ready");
  });
});

test.each(["constraint=node.role==manager", "restart=none", "restart=any:5000:3", "global"])(
  "does not retry at once with %s",
  (option) => {
    const cluster = new Cluster().break(brokenRuntime).run(`create web ${option}`);
    expect(cluster.failureCount).toBe(option === "global" ? 4 : 1);
  },
);

test("keeps a task with volume data on its node when starts fail there", () => {
  const cluster = new Cluster("create db volume=data:/data").break(brokenRuntime, ["m1"]);
  cluster.run("report db.1a=failed:1").wait(30);
  expect(new Set([...cluster.state.tasks()].filter(hasFailed).map(({ nodeId }) => nodeId))).toEqual(new Set(["m1"]));
  expect(cluster.runningNodes).toEqual([]);
});

describe("the evidence that starts fail on a node", () => {
  test.each([brokenRuntime, readOnlyDisk])("is recorded for '$error', until a task starts there", (fault) => {
    const cluster = new Cluster().break(fault, ["m1"]).run("create web");
    expect(cluster.state.node(asId("m1"))?.startFailure?.error).toBe(fault.error);
    cluster.faults.clear();
    expect(cluster.run("create api constraint=node.role==manager").blamedNodes).toEqual([]);
  });

  test("is recorded for a global task that runs on the other nodes", () => {
    expect(new Cluster().break(brokenRuntime, ["m1"]).run("create web global").wait(6).blamedNodes).toEqual(["m1"]);
  });

  test.each([
    missingImage,
    missingPath,
    exit,
    failStart('OCI runtime create failed: exec: "app": executable file not found in $PATH'),
    failStart('OCI runtime create failed: error mounting "/srv/a" to rootfs at "/a": not a directory'),
    failStart("error while mounting volume '/v': failed to mount local volume: input/output error"),
    failStart("unable to find user app: no matching entries in passwd file"),
    failStart("Bind for 0.0.0.0:80 failed: port is already allocated"),
    failStart('could not select device driver "" with capabilities: [[gpu]]'),
  ])("is not recorded for '$error', even if several services fail only there", (fault) => {
    const cluster = new Cluster()
      .break(fault, ["m1"])
      .run("create a", "create b replicas=4", "create c global")
      .wait(20);
    expect(cluster.failureCount).toBeGreaterThan(3);
    expect(cluster.blamedNodes).toEqual([]);
  });
});

describe("the backoff", () => {
  test.each([exit, missingPath])("lets all replicas return within 20 seconds after '$error' ends", (fault) => {
    for (let outageSeconds = 170; outageSeconds < 180; outageSeconds += 3) {
      const cluster = new Cluster("create web replicas=2").break(fault);
      cluster.run("report web.1a=failed:1 web.2a=failed:1").wait(outageSeconds).faults.clear();
      expect(cluster.wait(18).runningNodes).toHaveLength(2);
    }
  });

  test.each([
    ["the spec has never started", "replicas=1", missingImage, nodeNames],
    ["other tasks are healthy", "global", exit, ["w3"]],
    ["a label sets the maximum", "skein.restart.max-delay=5m", exit, nodeNames],
  ])("keeps growing if %s", (_, option, fault, names) => {
    const cluster = new Cluster().break(fault, names).run(`create web ${option}`).wait(200);
    expect(cluster.failureCount).toBeLessThan(10);
  });
});
