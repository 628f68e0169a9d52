import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { findNodeProblems } from "../../../manager/problems/problem.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { joinManager, startPair, waitForVotes } from "../harness/managers.ts";

let cluster: TestCluster;
useTestCluster(
  (fresh) => {
    cluster = fresh;
  },
  (hostname, description) => ({ ...description, hostname }),
);

const dayMs = 24 * 3_600_000;
const getRows = ({ node }: TestNode) => assertPresent(node.appliedRows(), "the cluster state");
const listNamedNodes = (via: TestNode): string =>
  findNodeProblems(getRows(via), Date.now())
    .flatMap(({ id, about }) => (id.startsWith("clock/") ? about.id : []))
    .join();
const waitForAlert = (via: TestNode, wrong: TestNode | undefined) =>
  until("the alerts", async () => listNamedNodes(via) === (wrong?.node.state().nodeId ?? ""));

test.each([70, -70])("the leader steps down before it uses a clock that is off by %i days", async (days) => {
  const [first, second] = await startPair(cluster);
  await waitForVotes(first, [first], [second]);
  const third = await joinManager(cluster, first, "m3");
  await waitForVotes(first, [first, second, third]);
  const leader = assertPresent(
    [first, second, third].find(({ node }) => node.isLeader),
    "the leader",
  );
  const other = leader === second ? third : second;
  await until("all sessions", async () => [...getRows(other).nodes()].every(({ status }) => status.state === "ready"));
  const certificate = leader.node.credentials?.certificate;
  cluster.setClockOffset(leader.name, days * dayMs);
  await waitForAlert(other, leader);
  expect([leader.node.isLeader, getRows(other).cluster()?.clockJumps ?? []]).toEqual([false, []]);
  // A certificate of that date would be invalid for the other nodes.
  if (days > 0) expect(leader.node.credentials?.certificate).toBe(certificate);
  cluster.setClockOffset(leader.name, 0);
  await waitForAlert(other, undefined);
});

test.each([0, 1])("names the right node of two if the clock of node %i jumps", async (index) => {
  const pair = await startPair(cluster);
  const wrong = assertPresent(pair[index], "the node");
  cluster.setClockOffset(wrong.name, dayMs / 2);
  await waitForAlert(pair[0], wrong);
});
