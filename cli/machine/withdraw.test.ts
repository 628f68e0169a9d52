import { expect, test } from "vitest";
import type { DnsRecordSummary } from "../../model/http/public-dns.ts";
import { rebootNodes } from "./reboot.ts";
import { removeNodes } from "./remove.ts";
import { FakeFleet } from "./test/fake-fleet.ts";

/** The record of w1 reaches `finalState` after 20 seconds. `stops` receives the time at which w1 stops serving. */
function createFleet(finalState: DnsRecordSummary["State"]) {
  const fleet = new FakeFleet("m1 w1");
  const stops: number[] = [];
  const record = { Name: "edge.test", Address: "192.0.2.1", Nodes: [{ ID: "w1" }], Message: "cause" };
  fleet.respond = (route) => {
    const State = fleet.now >= 20_000 && fleet.events.includes("drain w1") ? finalState : "published";
    return route === "GET /skein/v1/ingress" ? { DnsRecords: [{ ...record, State }] } : undefined;
  };
  fleet.onEvent = (event) => {
    if (/^(reboot|leave) w1/.test(event)) stops.push(fleet.now);
  };
  return { fleet, stops };
}

const commands = {
  reboot: (fleet: FakeFleet) => rebootNodes({ ...fleet.maintenance(), names: ["w1"], allowQuorumLoss: false }),
  rm: (fleet: FakeFleet, force = false) =>
    removeNodes({
      ...fleet.maintenance(),
      names: ["w1"],
      force,
      confirmRisks: async () => undefined,
      onRemoved: () => undefined,
    }),
};

test.each(["reboot", "rm"] as const)("%s waits for the withdrawal and for two TTLs", async (name) => {
  const { fleet, stops } = createFleet("withdrawn");
  await commands[name](fleet);
  expect(stops).toEqual([140_000]);
});

test.each(["reboot", "rm"] as const)("%s leaves the host running when the withdrawal fails", async (name) => {
  const { fleet, stops } = createFleet("withdrawing");
  await expect(commands[name](fleet)).rejects.toThrow(/withdrawn from DNS.*cause/);
  expect(stops).toEqual([]);
});

test("rm --force continues when the withdrawal fails", async () => {
  const { fleet, stops } = createFleet("withdrawing");
  await commands.rm(fleet, true);
  expect(stops).toHaveLength(1);
});

test("warns and continues when no other node can replace the address", async () => {
  const { fleet, stops } = createFleet("retained");
  await commands.reboot(fleet);
  expect(stops).toEqual([20_000]);
  expect(fleet.output).toContain("Warning: 192.0.2.1 was not withdrawn from edge.test: cause");
});
