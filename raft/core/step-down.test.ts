import { expect, test } from "vitest";
import { CoreNetwork } from "../test/core-network.ts";

const threeVoters = { voters: [1, 2, 3] };

test("sends TimeoutNow to the most up-to-date voter when stepping down", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.passes = ({ to }) => to !== 2;
  net.propose(1, "a");
  net.passes = () => true;
  net.core(1).stepDown();
  expect(net.core(1).soft).toEqual({ role: "follower", leader: 0 });
  net.settle();
  expect(net.core(3).soft.role).toBe("leader");
  expect(net.texts(2)).toEqual(["a"]);
});

test("steps down and waits for a normal election when no other voter is reachable", () => {
  const net = new CoreNetwork([1], { voters: [1] });
  net.elect(1);
  net.core(1).stepDown();
  net.settle();
  expect(net.core(1).soft).toEqual({ role: "follower", leader: 0 });
  net.tick(1, 20);
  expect(net.core(1).soft.role).toBe("leader");
});

test("lets an unelectable member vote but not campaign", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.core(2).setElectable(false);
  net.core(1).transferLeadership(2);
  net.settle();
  net.tick(2, 40);
  expect(net.core(2).soft.role).toBe("follower");
  net.passes = ({ from, to }) => from !== 1 && to !== 1;
  net.core(2).forgetLeader();
  net.tick(3, 20);
  expect(net.core(3).soft.role).toBe("leader");
  net.passes = () => true;
  net.core(2).setElectable(true);
  net.core(3).transferLeadership(2);
  net.settle();
  expect(net.core(2).soft.role).toBe("leader");
});

test("elects a new leader immediately when the leader's process exits", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.passes = ({ from, to }) => from !== 1 && to !== 1;
  for (const id of [2, 3]) net.core(id).suspectLeader(id - 2);
  net.tick(2, 1);
  expect(net.core(2).soft.role).toBe("leader");
});

test("resumes following the leader after a false report that the leader has exited", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.core(2).suspectLeader(3);
  expect(net.core(2).soft.leader).toBe(0);
  net.tick(1, 1);
  net.tick(2, 9);
  expect(net.core(2).soft).toEqual({ role: "follower", leader: 1 });
});

test("ignores a suspected leader failure when leases are enabled", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { leaseTicks: 7 });
  for (const id of [1, 2, 3]) for (let tick = 0; tick < 10; tick += 1) net.core(id).tick(19);
  net.elect(1);
  net.core(2).suspectLeader(0);
  net.tick(2, 5);
  expect(net.core(2).soft).toEqual({ role: "follower", leader: 1 });
});
