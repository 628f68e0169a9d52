import { readlinkSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { realFiles } from "../../../raft/io/files.ts";
import { systemError } from "../../../raft/test/faulty-files.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { joinManager, startPair, waitForVotes } from "../harness/managers.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

/** Fails every write to the node's Raft log, until the returned function is called. */
function breakDisk({ stateDir }: TestNode): () => void {
  const { open, write } = realFiles;
  const fail = (): Promise<number> => Promise.reject(systemError("EIO"));
  const spies = [
    vi
      .spyOn(realFiles, "open")
      .mockImplementation((path, flags) => (flags !== "r" && path.startsWith(stateDir) ? fail() : open(path, flags))),
    vi
      .spyOn(realFiles, "write")
      .mockImplementation((file, ...rest) =>
        readlinkSync(`/proc/self/fd/${file}`).startsWith(stateDir) ? fail() : write(file, ...rest),
      ),
  ];
  const repair = (): void => {
    for (const spy of spies) spy.mockRestore();
  };
  onTestFinished(repair);
  return repair;
}

test.each(["runs", "starts"])("a disk error while a manager %s stops only the manager, until it ends", async (when) => {
  const [first, second] = await startPair(cluster);
  let third = await joinManager(cluster, first, "m3");
  await waitForVotes(first, [first, second, third]);
  const listRaftIds = (): readonly number[] => first.node.raftMembers.map(({ id }) => id).sort();
  const raftIds = listRaftIds();
  if (when === "starts") await third.stop();
  const repair = breakDisk(third);
  if (when === "starts") third = await cluster.start("m3");
  const create = { Name: "everywhere", Mode: { Global: {} }, TaskTemplate: { ContainerSpec: { Image: "busybox" } } };
  expect((await first.request("POST", "/services/create", create)).status).toBe(201);
  await until("the error", async () => /its disk has failed/.test((await third.request("GET", "/nodes")).body.message));
  await until("a task on each node", async () => {
    const tasks: readonly { Status: { State: string } }[] = (await first.request("GET", "/tasks")).body;
    return tasks.filter(({ Status }) => Status.State === "running").length === 3;
  });
  repair();
  await until("the restarted manager", async () => (await third.request("GET", "/services")).body.length === 1);
  await until("the current state", async () => [...(third.node.appliedRows()?.services() ?? [])].length === 1);
  expect(listRaftIds()).toEqual(raftIds);
  expect(cluster.logs).not.toContain("FATAL");
});
