import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { VirtualLeader } from "../controller/test/virtual-leader.ts";
import { createVolumeReportController, reportTimeoutMs } from "./volume-collector.ts";

function start() {
  const scenario = new ScenarioRunner();
  for (const line of ["nodes w1", "store w1", "create db volume=data:/data"]) scenario.run(line);
  const leader = new VirtualLeader(scenario.world, (port) => [createVolumeReportController(port)]);
  return { scenario, leader, clock: leader.clock };
}

const hang = (): Promise<never> => new Promise(() => undefined);

test("places a service with a new volume when a node keeps reconnecting without reporting its volumes", async () => {
  const { scenario, leader, clock } = start();
  for (const isConnected of [true, false, true]) {
    expect(scenario.run("tasks db")).toContain("waiting for a volume report from w1");
    leader.setSession("w1", isConnected ? { supports: () => true, sendQuery: hang } : undefined);
    await clock.advance(reportTimeoutMs / 3);
  }
  expect(scenario.run("tasks db")).toContain("db.1a assigned");
  expect([scenario.world.state.volumeReport(asId("w1"))?.isPartial, clock.timerCount]).toEqual([true, 0]);
});

test("requests the full list in each new session, and then waits for a change", async () => {
  const { leader, clock } = start();
  const requests: unknown[] = [];
  const sendQuery = async (_: string, known: unknown): Promise<unknown> => {
    requests.push(known ?? null);
    return known === 7 ? hang() : { version: 7, inventory: { storeId: "w1", volumes: [] } };
  };
  for (let session = 0; session < 2; session += 1) {
    leader.setSession("w1", { supports: () => true, sendQuery });
    await clock.advance(reportTimeoutMs);
  }
  expect([requests, leader.logs, clock.timerCount]).toEqual([[null, 7, null, 7], [], 0]);
});
