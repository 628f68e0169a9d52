import { expect, test, vi } from "vitest";
import type { JobReport } from "../../../../model/backup/job.ts";
import { parseJobReport } from "../../../../model/parse/backup/messages.ts";
import { asId } from "../../../../model/shared/id.ts";
import { isLive, isRunning, type Task } from "../../../../model/task/task.ts";
import { describeOperations } from "../../../api/convert/operation.ts";
import type { LeaderPort, PlanContext } from "../../../io/controller/controller.ts";
import { Simulation } from "../control/test/simulation.ts";
import { planBackups } from "./backup-jobs.ts";

/* Tests a backup that waits for the repository lock of another node. */

const dump = ["skein.backup.command=dump", "skein.backup.restore-command=load", "skein.backup.volumes=data"];
const reason = `process 7 on w2 has held the repository lock; ${"advice ".repeat(50)}ends here`;

function report(simulation: Simulation, id: string, sent: JobReport): void {
  const jobId = simulation.getRun(id).job?.id ?? "";
  simulation.run({ kind: "reportBackupJob", id, jobId, report: parseJobReport(sent) });
}

function lock(simulation: Simulation, id: string): void {
  report(simulation, id, { state: "running", message: `waiting: ${reason}`, isLocked: true });
}

function listLiveTaskIds({ state }: Simulation): readonly string[] {
  return [...state.tasks()].filter(isLive).map(({ id }) => id);
}

/** Without a recent manual backup, a database's new image would have to wait for the locked backup. */
function deployWithBackup(): Simulation {
  const simulation = new Simulation().deploy(...dump);
  simulation.backUp();
  return simulation.settle();
}

/** Nodes advance their tasks before their jobs, so the backup stays locked unless it holds the update. */
function finishUpdate(simulation: Simulation): void {
  const isUpdated = (task: Task): boolean => isRunning(task) && task.spec.ContainerSpec.Image === "db:2";
  while (![...simulation.state.tasks()].some(isUpdated)) expect(simulation.step()).toBe(true);
}

test.each(["store", "commit"] as const)("lets an update continue while the step %s waits for a lock", (step) => {
  const simulation = deployWithBackup();
  const [taskId] = listLiveTaskIds(simulation);
  const id = simulation.backUp();
  simulation.stepUntil(id, step);
  simulation.update("image=db:2");
  expect(listLiveTaskIds(simulation)).toEqual([taskId]);
  lock(simulation, id);
  finishUpdate(simulation);
  expect(listLiveTaskIds(simulation)).not.toContain(taskId);
  const messages = describeOperations(simulation.state, simulation.service).map(({ Message }) => Message);
  expect(messages).toContain(`backup ${id} (replica 1) is waiting: ${reason}`);
});

test("starts a dump over in the new task when the old task was replaced during the wait", () => {
  const simulation = deployWithBackup();
  const id = simulation.backUp();
  simulation.stepUntil(id, "store");
  lock(simulation, id);
  simulation.update("image=db:2");
  finishUpdate(simulation);
  report(simulation, id, { state: "failed", error: "the dump command cannot run, because the task is not running" });
  expect(simulation.settle().getRun(id).state).toBe("complete");
  expect(simulation.backups.find((backup) => backup.id === id)?.image).toBe("db:2");
});

test("starts a restore while a backup waits for a lock", () => {
  const simulation = new Simulation().deploy();
  simulation.backUp();
  const id = simulation.settle().backUp();
  simulation.stepUntil(id, "commit");
  lock(simulation, id);
  const restoreId = simulation.restore("restoreService", "w1");
  simulation.run({ kind: "advanceBackups", leaderId: simulation.leaderId });
  expect(simulation.getRun(restoreId).state).toBe("running");
});

test("asks a failed node to remove its lock when it returns, and reports its host when it is removed", async () => {
  const simulation = new Simulation().deploy();
  simulation.backUp();
  simulation.settle().stepUntil(simulation.backUp(), "store");
  simulation.setStatus("w1", "down");
  simulation.settle().restore("recoverService", "w2");
  const id = simulation.settle().backUp();
  simulation.stepUntil(id, "commit");
  lock(simulation, id);

  const sendQuery = vi.fn(async (_nodeId: string, _topic: string, _body: unknown) => ({ state: "running" }));
  const { state: view, leader } = simulation;
  // The jobs use only these members of the port.
  const port = {
    view: () => view,
    getPlanningTime: () => leader.now,
    submit: async () => undefined,
    queryClientOf: (nodeId: string) => ({
      supports: () => true,
      sendQuery: (topic: string, body: unknown) => sendQuery(nodeId, topic, body),
    }),
  } as unknown as LeaderPort;
  const listQueries = async (): Promise<unknown> => {
    sendQuery.mockClear();
    const context: PlanContext = { view, now: leader.now, running: new Map() };
    for (const job of planBackups(port, context).jobs) await job.run(new AbortController().signal);
    return sendQuery.mock.calls;
  };
  const poll = (removedHosts: readonly string[]): unknown => ["w2", "backupJob", { removedHosts }];
  expect(await listQueries()).toMatchObject([poll([])]);
  const withLeases = (...hostnames: readonly string[]): unknown[] => [
    ["w2", "backupJob", { expiredLeases: hostnames.map((hostname) => ({ hostname })) }],
  ];
  leader.now += 89_000;
  expect(await listQueries()).toMatchObject(withLeases());
  leader.now += 1_000;
  expect(await listQueries()).toMatchObject(withLeases("w1"));
  simulation.setStatus("w1", "ready");
  const { repository: path } = simulation.getRun(id);
  expect(await listQueries()).toMatchObject([poll([]), ["w1", "backupUnlock", { path }]]);
  simulation.setStatus("w1", "down");
  simulation.run({ kind: "removeNode", id: asId("w1"), force: true });
  expect(await listQueries()).toMatchObject([poll(["w1"])]);
});
