import fc from "fast-check";
import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { isHeld, isReplica } from "../../../model/release/hold.ts";
import { asId } from "../../../model/shared/id.ts";
import { isCommand } from "../../../model/task/role.ts";
import { isAssigned, isAvailable, isTerminal, type Task } from "../../../model/task/task.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { lockSlot, releaseSlots } from "../../operations/slot-lock.ts";
import { createDraft } from "../../store/draft.ts";
import { computeItems } from "../scenario/items.ts";
import { joinCommand, type TestLeaderOptions } from "../scenario/leader.ts";
import { ScenarioRunner } from "../scenario/runner.ts";

function start(lines: readonly string[], options: TestLeaderOptions = {}): ScenarioRunner {
  const script = new ScenarioRunner(options);
  for (const line of lines) script.run(line);
  return script;
}

const getWeb = ({ world }: ScenarioRunner) => assertPresent(world.state.serviceByName("web"), "web");
const getImage = (task: Task): string => task.spec.ContainerSpec.Image;

test("creates the release task with the release command and without replica-only settings", () => {
  const labels = 'skein.release.command=["migrate","up"] skein.release.entrypoint=';
  const { world } = start(["network back", `create web network=back cpus=1 max=1 env=A=1 port=80:80:host ${labels}`]);
  const [task] = world.state.tasks();
  expect(task).toMatchObject({ ports: [], attachments: [{ aliases: [] }] });
  expect(task?.spec).toMatchObject({
    ContainerSpec: { Command: [""], Args: ["migrate", "up"], Env: ["A=1"], Healthcheck: { Test: ["NONE"] } },
    RestartPolicy: { Condition: "none" },
  });
  expect([task?.spec.Resources, task?.spec.Placement]).toEqual([{}, {}]);
});

test("routes a published port to the target port in each task's own spec", () => {
  const script = start([
    "create web port=8080:80 skein.canary=1",
    "work",
    "update web image=web:2 port=none port=8080:3000",
    "work",
  ]);
  expect(computeItems(script.world.state, asId("m1")).get("port/tcp/8080")).toMatchObject({
    backends: expect.arrayContaining([expect.objectContaining({ port: 80 }), expect.objectContaining({ port: 3000 })]),
  });
});

test("keeps the registry credentials of the old image when the new image is in a different registry", () => {
  const script = start(["create web image=old.test/web skein.canary=1"]);
  const update = (Image: string, username: string): void => {
    const { id, meta, spec } = getWeb(script);
    const next = { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { Image } } };
    const auth = { registryAuth: btoa(JSON.stringify({ username })), registryAuthFrom: "spec" } as const;
    script.world.mustRun({ kind: "updateService", id, version: meta.version, spec: next, rollback: false, ...auth });
  };
  update("old.test/web", "old");
  update("new.test/web:2", "new");
  update("new.test/web:3", "new");
  const items = [...computeItems(script.world.state, asId("m1")).values()].filter((item) => item.kind === "task");
  const users = items.map(({ spec, registryAuth = "" }) => [
    spec.ContainerSpec.Image,
    JSON.parse(Buffer.from(registryAuth, "base64url").toString()).username,
  ]);
  expect(Object.fromEntries(users)).toMatchObject({ "old.test/web": "old", "new.test/web:3": "new" });
});

test("does not stop a replica for a volume operation while the service's release command is running", () => {
  const script = start(["create web skein.release.command=migrate"]);
  const { id } = getWeb(script);
  const hold = { owner: "run", slot: 1, reason: "a restore" };
  const draft = createDraft(script.world.state);
  lockSlot(draft, id, hold);
  releaseSlots(draft, hold.owner);
  script.run("work");
  expect(() => lockSlot(createDraft(script.world.state), id, hold)).toThrow(
    "the release command of service web is running",
  );
});

function restoreBackup({ world }: ScenarioRunner): void {
  const manager = { raftId: 9, address: "192.168.0.9:2377" };
  world.mustRun({ kind: "restoreBackup", node: joinCommand("m9", "manager"), manager, backupCreatedAt: "" });
}

function forceNewCluster({ world }: ScenarioRunner): void {
  world.mustRun({ kind: "takeOver", nodeId: asId("m1"), manager: { raftId: 9, address: "m1" }, lost: [] });
}

test.each([
  ["a cluster restore", restoreBackup],
  ["--force-new-cluster", forceNewCluster],
])("does not start a pending release command after %s until a user requests it", (_, recover) => {
  const script = start(["nodes w1", "create web constraint=node.role==worker skein.release.command=migrate"]);
  recover(script);
  script.run("work");
  expect(getWeb(script).updateStatus?.message).toContain("may already have run");
  expect([...script.world.state.tasks()].map(({ desiredState }) => desiredState)).not.toContain("complete");
  for (const line of ["retry web", "work"]) script.run(line);
  expect(getWeb(script).updateStatus?.hold?.phase).toBe("release_running");
});

test("suspends skein.follow after a cluster restore, because an update could repeat a release command", () => {
  const script = start(["create web skein.follow=5m"]);
  restoreBackup(script);
  expect(script.world.state.cluster()?.schedulesSuspendedAt).toBeDefined();
});

const userActions = ["deploy", "deploy", "retry web", "promote web", "promote web", "rollback web", "restart web"];
const otherActions = [
  ...["work", "work", "work", "work", "work w1", "succeed", "succeed", "succeed", "fail", "crash", "leader"],
  ...["kill w1", "back w1", "availability w2 drain", "availability w2 active", "wait 6000", "wait 700000"],
  ...["scale web 1", "scale web 3", "stop web", "start web", "history 0"],
];
const options = [
  "",
  "skein.canary=1",
  "skein.canary=100% skein.canary.traffic=0%",
  "order=start-first skein.canary=50%",
];

/** Applies one action, and returns the output. `migrated` collects the images whose release command has succeeded. */
function act(script: ScenarioRunner, action: string, step: number, migrated = new Set<string>()): string {
  if (action === "deploy") return script.run(`update web image=web:new${step}`);
  if (!["succeed", "fail", "crash"].includes(action)) return script.run(action);
  const isTarget = (task: Task): boolean =>
    task.status.state === "running" && !isCommand(task) === (action === "crash");
  const tasks = [...script.world.state.tasks()].filter(isTarget);
  const task = tasks[step % Math.max(1, tasks.length)];
  if (task !== undefined && action === "succeed") migrated.add(getImage(task));
  if (task !== undefined) script.end(task, action === "succeed" ? "complete" : "failed");
  return script.run("tasks");
}

test("runs a new image only after its release command has succeeded, and never repeats a command automatically", () => {
  const actions = fc.array(fc.constantFrom(...userActions, ...otherActions), { minLength: 20, maxLength: 60 });
  fc.assert(
    fc.property(fc.constantFrom(...options), actions, (option, steps) => {
      const setup = ["nodes w1 w2", `create web replicas=2 skein.release.command=migrate ${option}`.trim()];
      const [script, incremental] = [start(setup), start(setup, { fullReconcileMaxTasks: 0, rehearse: true })];
      const [migrated, started] = [new Set<string>(), new Set<string>()];
      let requested = 1;
      script.world.onApplied = (changes) => {
        const tasks = changes.flatMap(({ change }) => (change.table === "task" && change.row ? [change.row] : []));
        for (const task of tasks) if (task.desiredState === "complete") started.add(task.id);
        for (const task of tasks) if (!isCommand(task)) expect([...migrated]).toContain(getImage(task));
        expect(started.size).toBeLessThanOrEqual(requested);
      };
      for (const [step, action] of steps.entries()) {
        if (action === "deploy" || action === "retry web") requested += 1;
        // If a slot has several stopping tasks, incremental and full reconciliation may choose different predecessors.
        const [actual, expected] = [act(incremental, action, step), act(script, action, step, migrated)].map((text) =>
          text.replace(/ after=\S+/g, ""),
        );
        expect(actual).toBe(expected);
        const web = getWeb(script);
        const replicas = [...script.world.state.tasks()].filter(isReplica);
        if (isHeld(web)) expect(replicas.map(({ specVersion }) => specVersion)).not.toContain(web.specVersion);
      }
      // Regardless of the earlier actions, a final deploy must converge.
      requested += 1;
      const finish = [
        "back w1",
        "start web",
        "work",
        "wait 700000",
        "work",
        "deploy",
        "work",
        "succeed",
        "work",
        "succeed",
        "work",
        "promote web",
      ];
      for (const action of [...finish, "work", "wait 700000", "work", "wait 700000"])
        act(script, action, 100, migrated);
      const left = [...script.world.state.tasks()].filter((task) => isAssigned(task) && !isTerminal(task));
      const { Replicas = 0 } = getWeb(script).spec.Mode.Replicated ?? {};
      expect(left.filter(isAvailable).filter(isReplica).map(getImage)).toEqual(Array(Replicas).fill("web:new100"));
      expect(left).toHaveLength(Replicas);
    }),
    {
      endOnFailure: true,
      ...soakSize({ sample: { numRuns: 15, seed: 1 }, full: { numRuns: 1_000, seed: Date.now() } }),
    },
  );
});
