import { expect, test } from "vitest";
import { describeReplicas } from "../../../plan/rollout/replicas.ts";
import { backups } from "../feature.ts";
import { minuteMs, Simulation } from "./test/simulation.ts";

function listWarnings({ state, service, leader }: Simulation): readonly string[] {
  const describeTask = () => ({ State: "running", Timestamp: "", Message: "", PortStatus: {} }) as const;
  const replicas = describeReplicas(service, [...state.tasks()], {
    view: state,
    now: leader.now,
    describeTask,
    findWarning: (row) => backups.findRolloutWarning?.(state, row),
  });
  return replicas.flatMap(({ status }) => status.Warning ?? []);
}

test("warns only in the rollout whose backup before the new image has failed", () => {
  const simulation = new Simulation().deploy("image=postgres:16");
  simulation.update("image=postgres:17");
  expect(listWarnings(simulation.wait(minuteMs))).toEqual([]);
  simulation.update("image=postgres:18");
  const [{ id } = expect.unreachable()] = simulation.state.unfinishedBackupRuns();
  simulation.run({ kind: "cancelBackupRun", id });
  expect(listWarnings(simulation.wait(minuteMs))).toEqual([expect.stringContaining("continued without it")]);
  simulation.update("env=A=1");
  expect(listWarnings(simulation.wait(minuteMs))).toEqual([]);
});
