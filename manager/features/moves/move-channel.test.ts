import { expect, test } from "vitest";
import { createReplica } from "../../../model/cluster/replica.ts";
import { asId } from "../../../model/shared/id.ts";
import type { MoveSwitch } from "../../../model/volume/switch.ts";
import { FakeManager } from "../../api/test/fake-manager.ts";
import { authorizeMoveData } from "./move-channel.ts";

test("allows volume data transfers only from the source node to the destination node of an active move", () => {
  const isAllowed = ({ from = "w1", to = "w2", phase = "staging" as MoveSwitch["phase"], ...fields }): boolean => {
    const manager = new FakeManager();
    const move: MoveSwitch = {
      source: "live",
      serviceId: asId("db"),
      id: "m",
      slot: 1,
      volumes: ["data"],
      from: asId("w1"),
      to: asId("w2"),
      phase,
      startedAt: 0,
    };
    manager.put("replica", { ...createReplica({ serviceId: asId("db"), slot: 1 }, 0), switch: move });
    const body = { serviceId: "db", moveId: "m", name: "data", ...fields };
    return authorizeMoveData(manager.view(), { from: asId(from), to: asId(to), body });
  };
  expect(isAllowed({})).toBe(true);
  const denied = [
    { from: "w3" },
    { to: "w3" },
    { phase: "starting" as const },
    { moveId: "old" },
    { name: "other" },
    { serviceId: 1 },
  ];
  expect(denied.filter(isAllowed)).toEqual([]);
});
