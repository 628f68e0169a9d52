import { expect, test } from "vitest";
import { CoreNetwork } from "../../raft/test/core-network.ts";
import { heartbeatTicks } from "./raft-options.ts";

test("sends three heartbeats per second when idle", () => {
  const net = new CoreNetwork([1, 2, 3], { voters: [1, 2, 3] }, { heartbeatTicks, slownessMax: 10 });
  net.elect(1);
  const before = net.seen.length;
  for (let tick = 0; tick < 30; tick += 1) for (const id of [1, 2, 3]) net.tick(id, 1);
  const sent = net.seen.slice(before);
  expect(sent.filter(({ kind, to }) => kind === "heartbeat" && to === 2)).toHaveLength(10);
  expect(sent.every(({ kind }) => kind === "heartbeat" || kind === "heartbeat-reply")).toBe(true);
  net.passes = ({ from, to }) => from !== 1 && to !== 1;
  net.tick(2, 10);
  expect(net.core(2).soft.role).toBe("pre-candidate");
});
