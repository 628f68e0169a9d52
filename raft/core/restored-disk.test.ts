import { expect, test } from "vitest";
import { CoreNetwork } from "../test/core-network.ts";

/** Restarts a sole voter like the driver, which passes a random count. */
function startSoleVoter(net: CoreNetwork, skippedTerms: number): void {
  net.core(1).skipTerms(skippedTerms);
  net.elect(1);
}

const counts = [0, 1, 5];
const cases = counts.flatMap((writesAlone) => [3, 7, 900].map((skippedTerms) => ({ writesAlone, skippedTerms })));

test.each(cases)(
  "a learner keeps its newer entries and deposes a restored sole voter ($writesAlone writes, $skippedTerms terms)",
  ({ writesAlone, skippedTerms }) => {
    const net = new CoreNetwork([1, 2], { voters: [1], learners: [2] });
    net.elect(1);
    net.propose(1, "old");
    const restore = net.copyDisk(1);
    restore();
    startSoleVoter(net, 20);
    for (const text of ["new 1", "new 2"]) net.propose(1, text);
    restore();
    net.passes = () => false;
    startSoleVoter(net, skippedTerms);
    for (let write = 0; write < writesAlone; write += 1) net.propose(1, "other");
    net.passes = () => true;
    for (let tick = 0; tick < 60; tick += 1) for (const id of [1, 2]) net.tick(id, 1);
    expect(net.texts(2)).toEqual(["old", "new 1", "new 2"]);
    expect(net.core(1).soft.role).toBe("follower");
    for (const id of [1, 2]) expect(net.core(id).conflict).toEqual({ outdatedId: 1, newerId: 2 });
    expect(net.core(2).soft.leader).toBe(0);
  },
);

test("a voter keeps its newer entries and deposes each leader of a restored quorum", () => {
  const net = new CoreNetwork([1, 2, 3], { voters: [1, 2, 3] });
  net.elect(1);
  const restores = [net.copyDisk(1), net.copyDisk(2)];
  net.propose(1, "new");
  for (const restore of restores) restore();
  net.passes = ({ from, to }) => from !== 3 && to !== 3;
  net.elect(1);
  net.propose(1, "other");
  net.passes = () => true;
  for (let tick = 0; tick < 60; tick += 1) for (const id of [1, 2, 3]) net.tick(id, id === 1 ? 2 : 1);
  expect(net.texts(3)).toEqual(["new"]);
  expect([1, 2, 3].map((id) => net.core(id).soft.role)).not.toContain("leader");
});

test("a member that is restored to its time as the sole voter yields to the voters that joined since", () => {
  const net = new CoreNetwork([1, 2, 3], { voters: [1] });
  net.elect(1);
  const restore = net.copyDisk(1);
  for (const id of [2, 3]) net.change(1, { kind: "add-voter", id, address: "" });
  net.propose(1, "new");
  restore();
  net.elect(1);
  net.propose(1, "other");
  for (let tick = 0; tick < 60; tick += 1) for (const id of [2, 3]) net.tick(id, id === 2 ? 2 : 1);
  expect(net.core(1).hasLostEntries).toBe(true);
  expect(net.propose(2, "after").kind).toBe("appended");
  expect(net.texts(3)).toEqual(["new", "after"]);
});

test("a restored follower does not commit an entry that was overwritten after the copy", () => {
  const net = new CoreNetwork([1, 2, 3], { voters: [1, 2, 3] });
  net.elect(1);
  net.passes = ({ from, to }) => from !== 1 && to !== 1;
  net.propose(1, "never committed");
  const restore = net.copyDisk(1);
  net.core(3).forgetLeader();
  net.elect(2);
  net.passes = () => true;
  net.tick(2, 1);
  restore();
  net.tick(2, 1);
  expect([net.core(1).hasLostEntries, net.texts(1)]).toEqual([true, []]);
});
