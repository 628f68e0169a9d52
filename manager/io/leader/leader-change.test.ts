import { writeFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { type TestCluster, type TestNode, until } from "../../../test/cluster/harness/cluster.ts";
import { useTestCluster } from "../../../test/cluster/harness/hooks.ts";

let world: TestCluster;
useTestCluster((fresh) => {
  world = fresh;
});

const service = (name: string) => ({ Name: name, TaskTemplate: { ContainerSpec: { Image: "busybox" } } });

/** Starts three managers and returns the leader first. */
async function threeManagers(): Promise<readonly [TestNode, TestNode, TestNode]> {
  const first = await world.start("m1");
  await first.request("POST", "/swarm/init", {});
  const JoinToken = (await first.request("GET", "/swarm")).body.JoinTokens.Manager;
  const others = [await world.start("m2"), await world.start("m3")] as const;
  for (const { request: ask } of others) {
    expect((await ask("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken })).status).toBe(200);
  }
  for (const { engine } of [first, ...others]) engine.images.add("busybox:latest");
  return [first, ...others];
}

const namesAt = async (machine: TestNode): Promise<readonly string[]> =>
  (await machine.request("GET", "/services")).body.map(({ Spec }: { Spec: { Name: string } }) => Spec.Name);

describe("without a quorum", () => {
  test("blocks reads and writes until quorum is restored", async () => {
    const [first, second, third] = await threeManagers();
    await second.stop();
    await third.stop();
    const change = first.request("POST", "/services/create", service("web"));
    await until("the loss of leadership", async () => !first.node.isLeader);
    const read = first.request("GET", "/services");
    const early = first.request("POST", "/services/create", service("later"));
    await world.start("m2");
    expect(await change).toMatchObject({ status: 201, body: { ID: expect.stringMatching(/^\w{25}$/) } });
    expect(await early).toMatchObject({ status: 201 });
    expect(await read).toMatchObject({ status: 200 });
    expect([...(await namesAt(first))].sort()).toEqual(["later", "web"]);
  });

  test("still reports the manager role after quorum is lost, and explains the cause", async () => {
    const [first, second, third] = await threeManagers();
    await second.stop();
    await third.stop();
    await until("the loss of leadership", async () => !first.node.isLeader);
    const info = {
      Swarm: {
        ControlAvailable: true,
        LocalNodeState: "active",
        Error: expect.stringContaining("does not have a leader"),
      },
    };
    expect((await first.request("GET", "/info")).body).toMatchObject(info);
    await first.stop();
    const again = await world.start("m1");
    const leave = await again.request("POST", "/swarm/leave");
    expect(leave.body.message).toContain("leaving erases this manager's copy of the swarm state");
    expect((await again.request("GET", "/info")).body).toMatchObject(info);
  });
});

describe("the `skein` CLI", () => {
  const create = ["service", "create", "--no-resolve-image", "--name", "web", "--update-monitor", "1s", "busybox"];
  const runOn = ({ socket }: TestNode, args: readonly string[]) =>
    skein(args, { host: `unix://${socket}`, now: () => performance.now() });

  test("keeps waiting when the manager that it uses restarts and the swarm has no leader", async () => {
    const [first, second, third] = await threeManagers();
    const created = runOn(second, create);
    await until("the service to exist", async () => (await namesAt(first)).includes("web"));
    await second.stop();
    await third.stop();
    await until("the loss of leadership", async () => !first.node.isLeader);
    await world.start("m2");
    const { exitCode, stdout, stderr } = await created;
    expect({ exitCode, stderr }).toEqual({
      exitCode: 0,
      stderr: expect.stringMatching(/^waiting for the managers: .*\n$/),
    });
    expect(stdout).toContain("Service converged");
  });

  test("times out and reports that the managers are unavailable", async () => {
    const [first, second, third] = await threeManagers();
    const args = ["service", "create", "--no-resolve-image", "--timeout", "8s", "nowhere/nothing"];
    const created = runOn(first, args);
    await until("the service to exist", async () => (await namesAt(first)).length === 1);
    await second.stop();
    await third.stop();
    const { exitCode, stderr } = await created;
    expect(exitCode).toBe(1);
    expect(stderr).toContain(
      "not converged after 8s; the operation continues in the background:\nthe managers are unavailable: ",
    );
  });

  test("applies a change exactly once when the manager crashes while handling it", async () => {
    const [first, second, third] = await threeManagers();
    await second.stop();
    await third.stop();
    const created = runOn(first, ["service", "create", "--detach", ...create.slice(2)]);
    await until("the loss of leadership", async () => !first.node.isLeader);
    await first.stop();
    for (const name of ["m1", "m2"]) await world.start(name);
    expect(await created).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^\w{25}\n$/) });
    const again = await world.start("m3");
    expect(await namesAt(again)).toEqual(["web"]);
  });

  test("reports the missing leader and explains how to recover", async () => {
    const [first, second, third] = await threeManagers();
    await second.stop();
    await third.stop();
    await until("the loss of leadership", async () => !first.node.isLeader);
    const file = `${world.directory}/compose.yml`;
    writeFileSync(file, "services: { a: { image: busybox } }");
    const { exitCode, stderr } = await runOn(first, ["stack", "deploy", "-c", file, "shop"]);
    expect({ exitCode, stderr }).toEqual({
      exitCode: 1,
      stderr: expect.stringContaining("The swarm does not have a leader"),
    });
  });
});
