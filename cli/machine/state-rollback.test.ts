import { expect, test } from "vitest";
import type { RollbackPlan } from "../../model/api/rollback-plan.ts";
import { FakeFleet, interruptAfter, sourceOf } from "./test/fake-fleet.ts";
import { type UpgradeRequest, upgradeCluster } from "./upgrade.ts";

/** The later a manager is in `upgraded`, the newer its kept state is. */
function createFleet(names: string, upgraded: string, plan: Partial<RollbackPlan> = {}): FakeFleet {
  const fleet = new FakeFleet(names);
  const managers = upgraded.split(" ").filter((name) => name.startsWith("m"));
  for (const server of fleet.servers) server.previous = "old";
  for (const [Index, name] of upgraded.split(" ").entries()) {
    const server = fleet.server(name);
    Object.assign(server, { build: "new", facts: { version: "0.5.0", previousVersion: "0.4.0" } });
    if (server.role !== "manager") continue;
    Object.assign(server.facts, { stateFormat: plan.IsMigrated === false ? "1" : "2", keptState: "yes" });
    server.rollbackPlan = {
      KeptAt: `time ${Index}`,
      Term: 1,
      Index,
      CurrentIndex: 9,
      IsMigrated: true,
      Voters: fleet.servers.filter(({ role }) => role === "manager").length,
      UpgradedManagers: managers.map((ID) => ({ ID, Hostname: ID })),
      Losses: [`loss ${Index}`],
      Obstacles: [],
      ...plan,
    };
  }
  return fleet;
}

function rollBack(fleet: FakeFleet, options: Partial<UpgradeRequest> = {}): Promise<void> {
  return upgradeCluster({
    ...fleet.maintenance(),
    source: "previous",
    addresses: [],
    skip: [],
    allowQuorumLoss: false,
    backup: { directory: "", recipient: undefined },
    confirm: async () => undefined,
    ...options,
  });
}

const reject = (): Promise<void> => Promise.reject(new Error("not confirmed"));
const listSteps = ({ events }: FakeFleet): string => events.filter((event) => !event.startsWith("stop")).join(", ");

test.each([
  ["m1 w1", "m1 w1", "restore m1, install w1 old"],
  ["m1 m2", "m2 m1", "restore m1, restore m2"],
  ["m1 m2 m3", "m2 m3 m1", "restore m1, rejoin m2, restore m3"],
  ["m1 m2 m3", "m2 m3", "rejoin m2, restore m3"],
  ["m1 m2 m3 m4 m5", "m2 m3 m4 m5 m1", "restore m1, rejoin m2, rejoin m3, restore m4, restore m5"],
])(
  "in %s with %s upgraded, stops those managers and restores the newest bare quorum",
  async (names, upgraded, steps) => {
    const fleet = createFleet(names, upgraded);
    await rollBack(fleet);
    expect(listSteps(fleet)).toBe(steps);
    expect(fleet.events.findLastIndex((event) => event.startsWith("stop"))).toBe(
      (upgraded.match(/m/g)?.length ?? 0) - 1,
    );
  },
);

test("names the losses of the newest kept state, and changes nothing without a confirmation", async () => {
  const fleet = createFleet("m1 m2 m3", "m2 m3 m1");
  await expect(rollBack(fleet, { confirm: reject })).rejects.toThrow("not confirmed");
  expect(fleet.output.slice(-3)).toEqual([
    "The cluster returns to its state of time 2.",
    "These changes are lost:",
    "  loss 2",
  ]);
  await rollBack(fleet, { confirm: reject, isDryRun: true });
  expect(fleet.events).toEqual([]);
});

test("needs no confirmation while the previous version has been the only leader", async () => {
  const fleet = createFleet("m1 m2 m3", "m2", { IsMigrated: false });
  await rollBack(fleet, { confirm: reject });
  expect(listSteps(fleet)).toBe("rejoin m2");
});

test("changes nothing if an obstacle appears during the prompt", async () => {
  const Obstacles: string[] = [];
  const fleet = createFleet("m1", "m1", { Obstacles });
  await expect(rollBack(fleet, { confirm: async () => void Obstacles.push("outdated data") })).rejects.toThrow(
    "outdated data",
  );
  expect(fleet.events).toEqual([]);
});

test("changes nothing if an upgraded manager is skipped, or too few have their state", async () => {
  const fleet = createFleet("m1 m2 m3", "m2 m3 m1");
  await expect(rollBack(fleet, { skip: ["m3"] })).rejects.toThrow("m3: the rollback needs every upgraded manager");
  for (const name of ["m2", "m3"]) fleet.server(name).facts["keptState"] = "";
  await expect(rollBack(fleet)).rejects.toThrow("too few managers have their state");
  expect(fleet.events).toEqual([]);
});

test.each([1, 3, 4, 5])("finishes a rollback that was interrupted after %i steps", async (count) => {
  const fleet = createFleet("m1 m2 m3", "m2 m3 m1");
  expect(await interruptAfter(fleet, count, () => rollBack(fleet))).toBe(true);
  fleet.lease = undefined;
  await rollBack(fleet, { addresses: ["m1", "m2", "m3"].map((host) => ({ host })) });
  expect(listSteps(fleet)).toBe("restore m1, rejoin m2, restore m3");
});

test.each([2, 3, 4])("finds the managers through the context after an interruption at step %i", async (count) => {
  const fleet = createFleet("m1 m2 m3", "m2 m3 m1");
  expect(await interruptAfter(fleet, count, () => rollBack(fleet))).toBe(true);
  fleet.lease = undefined;
  await rollBack(fleet, { contextManagers: [{ host: "m1" }] });
  expect(listSteps(fleet)).toBe("restore m1, rejoin m2, restore m3");
});

test.each([false, true])("reports a rollback to a package as a rollback (interrupted: %s)", async (isInterrupted) => {
  const fleet = createFleet("m1", "m1");
  const run = (): Promise<void> => rollBack(fleet, { source: sourceOf("old"), contextManagers: [{ host: "m1" }] });
  if (isInterrupted) {
    fleet.onEvent = (event) => {
      if (event === "stop m1") throw new Error("interrupted");
    };
    await expect(run()).rejects.toThrow("interrupted");
    fleet.lease = undefined;
  }
  await run();
  expect([fleet.server("m1").build, fleet.output.at(-1)]).toEqual(["old", "The rollback is complete."]);
});
