import { describe, expect, it } from "vitest";
import { CliError } from "../../client/error.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { defaultMonitorMs } from "./start-services.ts";
import { createSpec, FakeTakeover } from "./test/fake-takeover.ts";

const targets = { start: "Skein", back: "Swarm" } as const;
const big = { Resources: { Reservations: { NanoCPUs: 1.2e9 } } };
const layout = [
  "agent m1",
  "agent w1",
  "agent w2",
  "api m1",
  "db m1",
  "inhouse w1",
  "shard m1",
  "shard w1",
  "worker w1",
  "worker w2",
];

/**
 * Creates a Swarm in which `worker` could take the CPUs of `db`, `api` uses up its restart attempts before `db` accepts
 * connections, and only w1 has the image of `inhouse`. Records a violation whenever a volume is misused.
 */
function createWorld(): { readonly world: FakeTakeover; readonly violations: readonly string[] } {
  const world = new FakeTakeover();
  world.deploy(createSpec("worker", 2, big), ["w1", "w2"]);
  world.deploy(createSpec("api", 1, { RestartPolicy: { Condition: "on-failure", MaxAttempts: 1 } }), ["m1"]);
  world.deploy(createSpec("inhouse", 1), ["w1"]);
  world.deploy(createSpec("agent", "global"));
  world.deploy(createSpec("shard", 2, {}, "shard-{{.Task.Slot}}"), ["w1", "m1"]);
  world.deploy(createSpec("db", 1, big, "db"), ["m1"]);
  let databaseUptime = Infinity;
  const violations: string[] = [];
  world.findFailure = ({ Name, TaskTemplate }, hostname) => {
    if (Name === "inhouse" && hostname !== "w1") return "No such image";
    return TaskTemplate.ContainerSpec.Image === "api" && databaseUptime < 6 ? "exit 1" : undefined;
  };
  world.onTick = () => {
    const running = Object.values(world.clusters).flatMap((cluster) => cluster.listRunning());
    databaseUptime = running.some(({ Spec }) => Spec.Name === "db") ? databaseUptime + 1 : 0;
    const writers = running
      .map(({ Spec, Slot, hostname }) => `${Spec.Name}.${Slot} ${hostname}`)
      .filter((text) => /^(db|shard)/.test(text));
    const isMisplaced = writers.some((text) => !["db.1 m1", "shard.1 w1", "shard.2 m1"].includes(text));
    if (isMisplaced || new Set(writers).size < writers.length) violations.push(writers.join());
  };
  return { world, violations };
}

async function expectSuccess(world: FakeTakeover, command: "start" | "back", expected = layout): Promise<string> {
  const output = await world.run(command);
  expect(output).toMatch(/services are running in \w+\.$/);
  expect(world.listContainers(), output).toEqual(expected.map((task) => `${targets[command]} ${task}`));
  expect(JSON.stringify(world.clusters[targets[command]].services)).not.toMatch(
    /skein-takeover(?!\.(one-off|finished))|node\.id|take-ports/,
  );
  return output;
}

/** Runs the command in a new world for each of its writes, with a fault before that write, and then calls `recover`. */
async function forEachWrite(
  command: "start" | "back",
  fault: (world: FakeTakeover) => void,
  recover: (world: FakeTakeover, output: string) => Promise<unknown>,
): Promise<void> {
  for (let faultAt = 0; ; faultAt += 1) {
    const { world, violations } = createWorld();
    if (command === "back") await world.run("start");
    let count = 0;
    world.onWrite = () => {
      count += 1;
      if (count === faultAt + 1) fault(world);
    };
    const output = await world.run(command);
    if (count <= faultAt) return expect(faultAt).toBeGreaterThan(20);
    await recover(world, output);
    expect(violations).toEqual([]);
  }
}

function interrupt(): never {
  throw new CliError("interrupted");
}

function scale(Replicas: number): (spec: ServiceSpec) => ServiceSpec {
  return (spec) => ({ ...spec, Mode: { Replicated: { Replicas } } });
}

describe.each(["start", "back"] as const)("takeover %s", (command) => {
  async function createSource(): Promise<FakeTakeover> {
    const { world } = createWorld();
    if (command === "back") await world.run("start");
    return world;
  }

  it("starts every task on the node where it ran, and restarts a service that has reached its restart limit", async () => {
    const world = await createSource();
    expect(await expectSuccess(world, command)).toContain("Restarting service api");
    expect(world.clusters[targets[command]].tasks.filter(({ Status }) => Status.Err === "No such image")).toEqual([]);
  });

  it.each(["start", "back"] as const)("can be followed by %s after an interruption at any write", (next) =>
    forEachWrite(command, interrupt, (world) => expectSuccess(world, next)),
  );

  it.each(["start", "back"] as const)("can be followed by %s after a node is lost at any write and removed", (next) =>
    forEachWrite(
      command,
      (world) => world.setPower("w2", "down"),
      async (world) => {
        expect(await world.run(next)).toContain("docker node rm --force w2");
        world.removeFromSwarm("w2");
        // The second replica of `worker` fits on no other node.
        await expectSuccess(
          world,
          next,
          layout.filter((task) => !task.endsWith("w2")),
        );
      },
    ),
  );

  it("continues when a lost node is removed during the wait", async () => {
    const world = await createSource();
    world.onLog = (line) => {
      if (line.includes("Checking that")) world.setPower("w2", "down");
      if (line.includes("docker node rm")) world.removeFromSwarm("w2");
    };
    const output = await expectSuccess(
      world,
      command,
      layout.filter((task) => !task.endsWith("w2")),
    );
    expect(output).toContain("Warning: service worker runs 1 of the 2 tasks");
    expect(output).not.toContain("Bring it back online");
  });

  it("explains a loss of quorum while it waits, and continues after the recovery", async () => {
    const world = await createSource();
    const { Swarm } = world.clusters;
    let isAdvised = false;
    world.onLog = (line) => {
      if (line.includes("Starting the"))
        world.onTick = () => {
          Swarm.hasQuorum = isAdvised;
        };
      isAdvised ||= /^Waiting .*--force-new-cluster --advertise-addr/.test(line);
    };
    world.findFailure = () => undefined;
    await expectSuccess(world, command);
    expect(isAdvised).toBe(true);
  });

  it("never starts a replica without its data when the node with that data is removed", async () => {
    const world = await createSource();
    world.onLog = (line) => {
      if (!line.includes("Checking that")) return;
      world.findFailure = () => undefined;
      world.setPower("w1", "down");
      world.removeFromSwarm("w1");
    };
    const output = await expectSuccess(world, command, [
      "agent m1",
      "agent w2",
      "api m1",
      "db m1",
      "inhouse m1",
      "worker w2",
    ]);
    expect(output).toMatch(/shard runs 0 of the 2 tasks .* a node with its data has left the Swarm/);
  });

  it("keeps a repair, and restarts no task afterwards", async () => {
    const world = await createSource();
    const cluster = world.clusters[targets[command]];
    world.findFailure = ({ Name, TaskTemplate }) =>
      Name === "api" && !TaskTemplate.ContainerSpec.Env ? "exit 1" : undefined;
    expect(await world.run(command)).toMatch(/api: 0 of 1 tasks are running \(exit 1\)\nRepair a service/);
    const repair = { ContainerSpec: { Image: "api", Env: ["FIX=1"] }, RestartPolicy: { MaxAttempts: 0 } };
    cluster.update("api", (spec) => {
      const Constraints = [...(spec.TaskTemplate.Placement?.Constraints ?? []), "node.hostname!=w2"];
      return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ...repair, Placement: { Constraints } } };
    });
    world.wait(5);
    const before = cluster.listRunning().map(({ ID }) => ID);
    await expectSuccess(world, command);
    world.wait(5);
    expect(cluster.listRunning().map(({ ID }) => ID)).toEqual(before);
    expect(cluster.find("api").Spec.TaskTemplate).toMatchObject({
      ...repair,
      Placement: { Constraints: ["node.hostname!=w2"] },
    });
  });

  it.each(["scaled to 0", "removed"])("completes without a failing service that was %s", async (action) => {
    const world = await createSource();
    const cluster = world.clusters[targets[command]];
    world.findFailure = ({ Name }) => (Name === "inhouse" ? "exit 1" : undefined);
    expect(await world.run(command)).toMatch(/service scale NAME=0.*\nfailed$/);
    if (action === "removed") cluster.remove("inhouse");
    else cluster.update("inhouse", scale(0));
    const output = await expectSuccess(
      world,
      command,
      layout.filter((task) => !task.startsWith("inhouse")),
    );
    expect(output).toMatch(/Warning: service inhouse .*\nThe other services/);
  });
});

function forceUpdate(spec: ServiceSpec): ServiceSpec {
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: 1 } };
}

function confirmOneOff(spec: ServiceSpec): ServiceSpec {
  return { ...spec, Labels: { ...spec.Labels, "skein-takeover.one-off": "true" } };
}

describe.each(["start", "back"] as const)("takeover %s, when tasks exit", (command) => {
  /** Deploys `web` and `app`. After the switch, each task of `app` exits. Returns the IDs of those tasks. */
  async function deployExitingApp(world: FakeTakeover, app: ServiceSpec, State: string, afterMs: number) {
    world.deploy(createSpec("web", 1), ["m1"]);
    world.deploy(app, ["m1"]);
    if (command === "back") await world.run("start");
    const startedAt = new Map<string, number>();
    world.onTick = () => {
      for (const task of world.clusters[targets[command]].tasks) {
        if (task.Spec.Name !== "app" || task.Status.State !== "running") continue;
        const since = startedAt.get(task.ID) ?? world.now;
        startedAt.set(task.ID, since);
        const Timestamp = new Date(Date.parse(task.CreatedAt) + afterMs).toISOString();
        if (world.now - since >= afterMs) task.Status = { State, Timestamp };
      }
    };
    return startedAt;
  }

  it("fails while a service crashes after three seconds", async () => {
    const world = new FakeTakeover();
    await deployExitingApp(world, createSpec("app", 1), "failed", 3_000);
    expect(await world.run(command)).toMatch(/timed out waiting for the services to start.*app(.*\n)+failed$/);
    world.onTick = () => undefined;
    await expectSuccess(world, command, ["app m1", "web m1"]);
  });

  it("fails if a service has crashed after eight seconds, while another service was starting", async () => {
    const world = new FakeTakeover();
    const appTasks = await deployExitingApp(world, createSpec("app", 1), "failed", 8_000);
    world.findFailure = ({ Name }) => (Name === "web" && appTasks.size < 2 ? "exit 1" : undefined);
    expect(await world.run(command)).toMatch(/timed out waiting for the services to start.*app(.*\n)+failed$/);
    expect(await world.run(command)).toMatch(/timed out waiting for the services to start.*app(.*\n)+failed$/);
  });

  it.each([10, 45])(
    "restarts a service whose attempts each fail after %i seconds, until its database is up",
    async (seconds) => {
      const world = new FakeTakeover();
      const app = createSpec("app", 1, { RestartPolicy: { Condition: "on-failure", MaxAttempts: 1 } });
      const appTasks = await deployExitingApp(world, app, "failed", seconds * 1_000);
      Object.assign(world, { monitorMs: defaultMonitorMs, timeoutMs: 300_000 });
      const crash = world.onTick;
      world.onTick = () => appTasks.size < 3 && crash();
      const output = await expectSuccess(world, command, ["app m1", "web m1"]);
      expect(output).toMatch(
        /Restarting service app(.*\n)+Service app has a restart limit.* service update --force app/,
      );
      world.wait(300);
      expect(world.listContainers()).toContain(`${targets[command]} app m1`);
    },
  );

  it("does not count the monitoring as part of the timeout", async () => {
    const world = new FakeTakeover();
    world.deploy(createSpec("web", 1), ["m1"]);
    if (command === "back") await world.run("start");
    world.monitorMs = 2 * world.timeoutMs;
    await expectSuccess(world, command, ["web m1"]);
  });

  it("succeeds with a warning if a service keeps exiting with code 0", async () => {
    const world = new FakeTakeover();
    await deployExitingApp(world, createSpec("app", 1), "complete", 2_000);
    expect(await world.run(command)).toMatch(/service app has exited with code 0(.*\n)+.*are running in \w+\.$/);
  });

  it.each(["none", "on-failure"] as const)(
    "never reruns a completed task that the user has confirmed as a one-off task (condition %s)",
    async (Condition) => {
      const world = new FakeTakeover();
      const app = createSpec("app", 1, { RestartPolicy: { Condition } }, "data");
      const appTasks = await deployExitingApp(world, app, "complete", 2_000);
      world.onLog = (line) => {
        if (line.includes("--label-add skein-takeover.one-off=true app`"))
          world.clusters[targets[command]].update("app", confirmOneOff);
      };
      expect(await expectSuccess(world, command, ["web m1"])).toContain("service app has exited with code 0");
      await expectSuccess(world, command === "start" ? "back" : "start", ["web m1"]);
      expect(appTasks.size).toBe(1);
    },
  );

  it("monitors a stopped server again after the user has restarted it", async () => {
    const world = new FakeTakeover();
    const app = createSpec("app", 1, { RestartPolicy: { Condition: "on-failure" } });
    await deployExitingApp(world, app, "complete", 2_000);
    world.onLog = (line) => {
      if (!line.includes("update --force app` on a manager")) return;
      world.onTick = () => undefined;
      world.clusters[targets[command]].update("app", forceUpdate);
    };
    expect(await expectSuccess(world, command, ["app m1", "web m1"])).not.toContain("Warning: a task of service app");
  });

  it.each(
    (["none", "on-failure"] as const).flatMap((Condition) =>
      ["a forced update", "scaling to 0", "the other command"].map((advice) => [Condition, advice] as const),
    ),
  )("fails if a task with the condition %s has exited with code 0, and recovers with %s", async (Condition, advice) => {
    const world = new FakeTakeover();
    const app = createSpec("app", 1, { RestartPolicy: { Condition } }, "data");
    const appTasks = await deployExitingApp(world, app, "complete", 2_000);
    const output = await world.run(command);
    expect(output).toMatch(/app: a task has exited with code 0(.*\n)+failed$/);
    expect(appTasks.size).toBe(1);
    world.onTick = () => undefined;
    if (advice === "the other command")
      return void (await expectSuccess(world, command === "start" ? "back" : "start", ["app m1", "web m1"]));
    expect(output).toContain(`\`${command === "start" ? "skein" : "docker"} service update --force app\``);
    const isOneOff = advice === "scaling to 0";
    world.clusters[targets[command]].update("app", isOneOff ? scale(0) : forceUpdate);
    await expectSuccess(world, command, isOneOff ? ["web m1"] : ["app m1", "web m1"]);
  });
});

describe.each([undefined, "data"])("a crash loop in Swarm (volume: %s)", (volume) => {
  it.each([0, 1, 2, 3, 4, 5])(
    "is named, and blocks neither start nor back, at second %i of the loop",
    async (second) => {
      const world = new FakeTakeover();
      world.deploy(createSpec("web", 1), ["m1"]);
      world.deploy(createSpec("loop", 1, { Placement: { Constraints: ["node.hostname==w1"] } }, volume));
      world.onTick = () => {
        const Timestamp = new Date(world.now).toISOString();
        for (const task of Object.values(world.clusters).flatMap(({ tasks }) => tasks))
          if (
            task.Spec.Name === "loop" &&
            task.Status.State === "running" &&
            world.now - Date.parse(task.CreatedAt) >= 4_000
          )
            task.Status = { ...task.Status, State: "failed", Timestamp };
      };
      world.wait(20 + second);
      const result = /Warning: service loop had tasks that kept exiting.*\nThe other services are running in \w+\.$/;
      const output = await world.run("start");
      expect(output).toContain("Plan: service loop: its tasks keep exiting in Swarm");
      expect(output).toMatch(result);
      expect(await world.run("back")).toMatch(result);
      world.onTick = () => undefined;
      world.wait(5);
      expect(world.listContainers()).toEqual(["Swarm loop w1", "Swarm web m1"]);
    },
  );
});

describe.each(["start", "back"] as const)("takeover %s, with a one-off task", (command) => {
  /** Ends the task of `once` on the first host, in the cluster that the command stops. */
  async function createFinishedWorld(spec: ServiceSpec, hosts: readonly string[], State = "complete") {
    const world = new FakeTakeover();
    world.deploy(spec, spec.Mode.Global ? [] : hosts);
    if (command === "back") await world.run("start");
    const source = world.clusters[command === "start" ? "Swarm" : "Skein"];
    const finish = (): void => {
      const Timestamp = new Date(world.now).toISOString();
      for (const { hostname, Status } of source.listRunning())
        if (hostname === hosts[0]) Object.assign(Status, { State, Timestamp });
    };
    return { world, finish };
  }

  const condition = command === "start" ? "on-failure" : "none";
  it.each([
    ["none", 1, undefined, []],
    [condition, 1, "data", []],
    [condition, 2, "data", ["w2"]],
    ["none", "global", undefined, ["m1", "w2"]],
  ] as const)(
    "does not run it again after an interruption at any write (condition %s, replicas %s, volume %s)",
    async (Condition, replicas, volume, remaining) => {
      const spec = createSpec("once", replicas, { RestartPolicy: { Condition } }, volume);
      for (let faultAt = 1, count = 1; count >= faultAt - 1; faultAt += 1) {
        for (const next of ["start", "back"] as const) {
          const { world, finish } = await createFinishedWorld(spec, ["w1", ...remaining]);
          finish();
          count = 0;
          world.onWrite = () => {
            count += 1;
            if (count === faultAt) interrupt();
          };
          world.onTick = () => expect(world.listContainers().join()).not.toContain("once w1");
          await world.run(command);
          world.onWrite = () => undefined;
          // If `back` has stopped nothing yet, `start` monitors the task that has exited in Skein.
          world.onLog = (line) => {
            if (command === "back" && line.includes("one-off=true")) world.clusters.Skein.update("once", confirmOneOff);
          };
          expect(await world.run(next)).toMatch(/services are running in \w+\.$/);
          world.wait(5);
          expect(world.listContainers()).toEqual(remaining.map((host) => `${targets[next]} once ${host}`));
        }
      }
    },
  );

  it("does not run it again if it completes after the checks", async () => {
    const spec = createSpec("once", 1, { RestartPolicy: { Condition: "none" } });
    const { world, finish } = await createFinishedWorld(spec, ["w1"]);
    world.onLog = (line) => line.includes("Stopping the services") && finish();
    expect(await expectSuccess(world, command, [])).toContain("service once was scaled to 0");
  });

  it("runs a failed task again only if it has failed in Skein", async () => {
    const spec = createSpec("once", 1, { RestartPolicy: { Condition: "none" } });
    const { world, finish } = await createFinishedWorld(spec, ["w1"], "failed");
    finish();
    await expectSuccess(world, command, command === "back" ? ["once w1"] : []);
  });

  it.each(["complete", "failed"])("restarts a server whose task is %s after the checks", async (State) => {
    const spec = createSpec("once", 1, { RestartPolicy: { Condition: "none" } });
    const { world, finish } = await createFinishedWorld(spec, ["w1"], State);
    world.wait(600);
    world.onLog = (line) => line.includes("Stopping the services") && finish();
    await expectSuccess(world, command, ["once w1"]);
  });
});

describe.each(["none", "on-failure"] as const)("a server that has exited in Swarm (condition %s)", (Condition) => {
  it.each([
    [forceUpdate, ["db m1"]],
    [confirmOneOff, []],
  ] as const)("blocks start until the user applies %o", async (change, expected) => {
    const world = new FakeTakeover();
    const { Swarm } = world.clusters;
    world.deploy(createSpec("db", 1, { RestartPolicy: { Condition } }, "db"), ["m1"]);
    world.wait(600);
    for (const task of Swarm.tasks) task.Status = { State: "complete", Timestamp: new Date(world.now).toISOString() };
    expect(await world.run("start")).toMatch(/service db: a task has exited.*update --force db.*one-off=true db/);
    expect(Swarm.find("db").Spec.Mode.Replicated?.Replicas).toBe(1);
    Swarm.update("db", change);
    world.wait(3);
    await expectSuccess(world, "start", expected);
  });
});

it("names the constraint in the plan for a finished task of a global service", async () => {
  const world = new FakeTakeover();
  world.deploy(createSpec("once", "global", { RestartPolicy: { Condition: "none" } }));
  for (const task of world.clusters.Swarm.tasks) task.Status = { State: "complete" };
  expect(await world.run("start")).toMatch(/Plan: service once: .* excludes its node with a constraint/);
});

describe("a Swarm manager whose networking has stopped", () => {
  it("keeps back from succeeding until Docker Engine has restarted", async () => {
    const { world } = createWorld();
    await world.run("start");
    world.isGossipPortClosed = true;
    expect(await world.run("back")).toMatch(/timed out .*`systemctl restart docker` on m1(.*\n)+failed$/);
    world.isGossipPortClosed = false;
    await expectSuccess(world, "back");
  });

  it("is named while start waits for a task to stop", async () => {
    const { world } = createWorld();
    const { Swarm } = world.clusters;
    const { tick } = Swarm;
    world.onLog = (line) => {
      if (line.includes("Stopping the services")) world.isGossipPortClosed = true;
      if (line.includes("`systemctl restart docker` on m1")) world.isGossipPortClosed = false;
    };
    Swarm.tick = (run) => (world.isGossipPortClosed ? undefined : tick.call(Swarm, run));
    await expectSuccess(world, "start");
  });
});

it("neither updates a job in Swarm nor starts it in Skein", async () => {
  const world = new FakeTakeover();
  world.deploy({ ...createSpec("job", 0), Mode: { ReplicatedJob: {} } });
  const { Spec } = world.clusters.Swarm.find("job");
  for (const command of ["start", "back"] as const) {
    expect(await world.run(command)).toMatch(/The services are running in \w+\.$/);
    expect(world.clusters.Swarm.find("job").Spec).toBe(Spec);
    expect(world.clusters.Skein.find("job").Spec.Labels["skein.stopped"]).toBe("true");
  }
});

it("does not wait for a service that had no running task in Swarm", async () => {
  const world = new FakeTakeover();
  world.findFailure = ({ Name }) => (Name === "broken" ? "exit 1" : undefined);
  world.deploy(createSpec("web", 1), ["m1"]);
  world.deploy(createSpec("broken", 2));
  world.onTick = () => {
    const tasks = world.clusters.Skein.tasks.filter(({ Spec }) => Spec.Name === "broken");
    for (const task of tasks) if (task.Status.State === "running") task.Status = { State: "failed" };
    const next = tasks.find(({ Status }) => Status.State === "assigned");
    if (next !== undefined) next.Status = { State: "running" };
  };
  expect(await world.run("start")).toMatch(/services are running in Skein\.$/);
});

it("prints no new line when only the countdown to a restart changes", async () => {
  const world = new FakeTakeover();
  world.deploy(createSpec("web", 1), ["m1"]);
  world.findFailure = () => `restarting in ${100 - world.now / 1_000}s, attempt 1: exit 1`;
  expect((await world.run("start")).match(/^Waiting .*/gm)).toEqual([
    "Waiting for the services to start in Skein: web: 0 of 1 tasks are running (exit 1)",
  ]);
});

it("takeover finish warns about each service that no longer runs", async () => {
  const { world } = createWorld();
  await world.run("start");
  expect(await world.checkFinish()).toEqual([]);
  world.clusters.Skein.remove("db");
  world.clusters.Skein.update("inhouse", scale(0));
  world.wait(3);
  expect(await world.checkFinish()).toEqual([
    "Warning: service inhouse ran in Swarm, but has no running task in Skein",
    "Warning: service db ran in Swarm, but was removed from Skein",
  ]);
});

describe("takeover back", () => {
  async function createTakenOverWorld(): Promise<FakeTakeover> {
    const { world } = createWorld();
    await world.run("start");
    return world;
  }

  async function expectRefusal(world: FakeTakeover, text: string): Promise<void> {
    const before = world.listContainers();
    expect(await world.run("back")).toContain(text);
    world.wait(5);
    expect(world.listContainers()).toEqual(before);
  }

  it.each([1, "global"] as const)("starts a server that a reboot has stopped in Skein (replicas %s)", async (count) => {
    const world = new FakeTakeover();
    const spec = createSpec("db", count, { RestartPolicy: { Condition: "on-failure" } }, "db");
    world.deploy(spec, count === 1 ? ["w1"] : []);
    await world.run("start");
    for (const { hostname, Status } of world.clusters.Skein.listRunning())
      if (hostname === "w1") Status.State = "complete";
    await expectSuccess(world, "back", count === 1 ? ["db w1"] : ["db m1", "db w1", "db w2"]);
  });

  it("monitors a global server whose task on another node had finished before the takeover", async () => {
    const world = new FakeTakeover();
    world.deploy(createSpec("agent", "global", { RestartPolicy: { Condition: "on-failure" } }));
    const finished = world.clusters.Swarm.tasks.filter(({ NodeID }) => NodeID !== "m1");
    for (const task of finished) task.Status = { State: "complete" };
    world.wait(1);
    await world.run("start");
    // Swarm keeps the history of a global service.
    world.onTick = () =>
      world.clusters.Swarm.tasks.push(...finished.map((task) => ({ ...task, DesiredState: "shutdown" })));
    world.monitorMs = 20_000;
    const startedAt = world.now;
    expect(await world.run("back")).toMatch(/services are running in Swarm\.$/);
    expect(world.now - startedAt).toBeGreaterThan(world.monitorMs);
  });

  it("recreates a service that was removed from Swarm", async () => {
    const world = await createTakenOverWorld();
    world.clusters.Swarm.remove("db");
    expect(await expectSuccess(world, "back")).toContain("Recreated service db");
  });

  describe("after a volume move", () => {
    const createCopy = (Name: string, Hostname: string, isOld = false) =>
      ({
        Name,
        Hostname,
        NodeID: `skein${Hostname}`,
        State: isOld ? "old" : "current",
        Content: "data",
        Services: [],
      }) as const;

    async function createMovedWorld(volume: string, task = {}): Promise<FakeTakeover> {
      const world = new FakeTakeover();
      world.deploy(createSpec("db", 1, task, volume), ["w1"]);
      await world.run("start");
      world.clusters.Skein.remove("db");
      world.wait(3);
      return world;
    }

    it.each([
      ["the old copy exists", "db", [createCopy("db", "w1", true), createCopy("db", "w2")]],
      ["the old copy has expired", "db", [createCopy("db", "w2")]],
      ["each slot has a volume", "db-{{.Task.Slot}}", [createCopy("db-1", "w2"), createCopy("db-2", "m1")]],
    ])("starts a service that was removed from Skein on the current copy when %s", async (_, volume, copies) => {
      const world = await createMovedWorld(volume);
      world.clusters.Skein.volumes = copies;
      await expectSuccess(world, "back", ["db w2"]);
    });

    it.each([[[]], [["m1", "w2"]]])("refuses when the current copies are on %j", async (hosts) => {
      const world = await createMovedWorld("db");
      world.clusters.Skein.volumes = [createCopy("db", "w1", true), ...hosts.map((host) => createCopy("db", host))];
      await expectRefusal(world, "service db: w1 has no current copy of db");
    });

    it("removes only the constraint that excludes the new node", async () => {
      const Constraints = ["node.hostname==w1", "node.hostname!=m1"];
      const world = await createMovedWorld("db", { Placement: { Constraints } });
      world.clusters.Skein.volumes = [createCopy("db", "w2")];
      expect(await expectSuccess(world, "back", ["db w2"])).toContain("without the constraint node.hostname==w1,");
      expect(world.clusters.Swarm.find("db").Spec.TaskTemplate.Placement?.Constraints).toEqual(["node.hostname!=m1"]);
    });
  });

  it("stops nothing when skeind is down on a node", async () => {
    const world = await createTakenOverWorld();
    Object.assign(world.clusters.Skein.nodes[2]?.Status ?? {}, { State: "unknown" });
    await expectRefusal(world, "node w2: the node is unknown in Skein");
  });

  it("stops nothing when a node with data has left only the Swarm, and continues after it has joined again", async () => {
    const world = await createTakenOverWorld();
    world.removeFromSwarm("w1");
    await expectRefusal(world, "service shard: its data is on w1, which is not active in Swarm");
    world.clusters.Swarm.addNode("rejoined", "w1", "active");
    await expectSuccess(world, "back");
    await expectSuccess(world, "start");
  });

  it("leaves a task that fits on no node in Swarm's queue, so that it starts on a new node", async () => {
    const world = await createTakenOverWorld();
    world.setPower("w2", "down");
    world.removeFromSwarm("w2");
    await world.run("back");
    world.wait(3);
    world.clusters.Swarm.addNode("w3", "w3", "active");
    world.wait(3);
    expect(world.listContainers()).toContain("Swarm worker w3");
  });

  it("can be followed by start while Skein still lists a removed node", async () => {
    const world = await createTakenOverWorld();
    world.setPower("w2", "down");
    world.removeFromSwarm("w2");
    const remaining = layout.filter((task) => !task.endsWith("w2"));
    await expectSuccess(world, "back", remaining);
    expect(await expectSuccess(world, "start", remaining)).toMatch(
      /node w2 is down. It has left the Swarm.*`skein node rm --force w2`/,
    );
  });
});
