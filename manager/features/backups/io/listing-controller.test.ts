import { expect, onTestFinished, test } from "vitest";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { hourMs, Simulation } from "../control/test/simulation.ts";
import { findServiceBackupProblems } from "../problems.ts";
import { createListingController } from "./listing-controller.ts";

test("reports missing backups without a request, until a listing finds them, and ignores an unreadable target", async () => {
  const simulation = new Simulation().deploy();
  simulation.backUp();
  simulation.settle();
  let sendQuery = async (): Promise<unknown> => simulation.target.snapshots;
  const lister = { list: () => sendQuery() };
  const leader = new VirtualLeader(simulation.leader, (port) => [
    createListingController({ ...port, getComponent: () => lister }),
  ]);
  onTestFinished(() => leader.stop());
  leader.setSession("m1", { supports: () => true, sendQuery });
  const listTitlesAfterHour = async () => {
    await leader.clock.advance(hourMs + 1_000);
    // The problem must outlast the next update of the schedules.
    const { state, service, leader: world } = simulation.settle();
    return findServiceBackupProblems(state, service, world.now).map(({ title }) => title);
  };
  expect(await listTitlesAfterHour()).toEqual([]);
  sendQuery = () => Promise.reject(new Error("connection refused"));
  expect(await listTitlesAfterHour()).toEqual([]);
  sendQuery = async () => [];
  expect(await listTitlesAfterHour()).toEqual(["The backups of db are missing"]);
  sendQuery = async () => simulation.target.snapshots;
  expect(await listTitlesAfterHour()).toEqual([]);
});
