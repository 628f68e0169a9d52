import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  docker,
  engine,
  eventually,
  fetchFromClient,
  lab,
  managerNames,
  removeAllServices,
  runningContainers,
  sleeper,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

beforeAll(async () => {
  await waitUntilHealthy();
  await docker("m1", "stack", "rm", "counter"); // Remove the demo stack, which still exists if this file runs alone.
});
afterAll(removeAllServices);

describe("the stock docker CLI", () => {
  test.each(managerNames)("`node ls` lists five nodes and one leader (on %s)", async (host) => {
    const rows = splitLines(
      await docker(host, "node", "ls", "--format", "{{.Hostname}} {{.Status}} {{.ManagerStatus}}"),
    );
    expect(rows.map((row) => row.split(" ")[0]).sort()).toEqual(["m1", "m2", "m3", "w1", "w2"]);
    expect(rows.filter((row) => row.endsWith("Leader"))).toHaveLength(1);
    expect(rows.filter((row) => row.endsWith("Reachable"))).toHaveLength(2);
    expect(rows.every((row) => row.includes("Ready"))).toBe(true);
  });

  test("`info` and `version` report that the host is a swarm node", async () => {
    expect(await docker("m2", "info", "--format", "{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}")).toBe(
      "active true",
    );
    expect(await docker("w1", "info", "--format", "{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}")).toBe(
      "active false",
    );
    expect(await docker("m1", "version", "--format", "{{.Server.Version}}")).not.toBe("");
  });

  test("exports cluster metrics to Prometheus only from the leader", async () => {
    const pages = managerNames.map((host) => fetchFromClient(`http://${lab.host(host).address}:9324/metrics`));
    const lines = (await Promise.all(pages)).flatMap((page) => splitLines(page ?? ""));
    expect(lines.filter((line) => line === "swarm_manager_leader 1")).toHaveLength(1);
    const nodes = lines.filter((line) => line.startsWith("swarm_manager_nodes") && !line.endsWith(" 0"));
    expect(nodes).toEqual(['swarm_manager_nodes{state="ready"} 5']);
  });

  test("`service create` spreads tasks, `service scale` adds and removes tasks, and `service rm` cleans up", async () => {
    await docker("m1", "service", "create", "--quiet", "--name", "s", "--replicas", "6", ...sleeper);
    const six = await waitForContainers("s", 6);
    const nodes = splitLines(
      await docker("m2", "service", "ps", "s", "--filter", "desired-state=running", "--format", "{{.Node}}"),
    );
    expect(nodes).toHaveLength(6);
    for (const node of new Set(nodes)) expect(nodes.filter((item) => item === node).length).toBeLessThanOrEqual(2);
    expect(new Set(six.map(({ host }) => host)).size).toBe(5);

    await docker("m3", "service", "scale", "s=10");
    const ten = await waitForContainers("s", 10);
    expect(ten.map(({ id }) => id)).toEqual(expect.arrayContaining(six.map(({ id }) => id)));
    expect(await docker("m1", "service", "ls", "--filter", "name=s", "--format", "{{.Replicas}}")).toBe("10/10");

    await docker("m2", "service", "scale", "s=2");
    const two = await waitForContainers("s", 2);
    expect(ten.map(({ id }) => id)).toEqual(expect.arrayContaining(two.map(({ id }) => id)));

    await docker("m1", "service", "rm", "s");
    await eventually("no container of s", async () => (await runningContainers("s")).length === 0);
    expect(splitLines(await docker("m3", "service", "ls", "-q"))).toEqual([]);
  });

  test("runs a global service on every node, and moves tasks off a drained node", async () => {
    await docker("m1", "service", "create", "--quiet", "--name", "everywhere", "--mode", "global", ...sleeper);
    await docker("m1", "service", "create", "--quiet", "--name", "spread", "--replicas", "5", ...sleeper);
    expect(new Set((await waitForContainers("everywhere", 5)).map(({ host }) => host)).size).toBe(5);
    await waitForContainers("spread", 5);
    await docker("m1", "node", "update", "--availability", "drain", "w2");
    await eventually("w2 to be empty and its tasks rescheduled", async () => {
      const spread = await runningContainers("spread");
      const everywhere = await runningContainers("everywhere");
      const onDrained = [...spread, ...everywhere].filter(({ host }) => host === "w2");
      return onDrained.length === 0 && spread.length === 5 && everywhere.length === 4;
    });
    await docker("m1", "node", "update", "--availability", "active", "w2");
    await waitForContainers("everywhere", 5);
    await docker("m1", "service", "rm", "everywhere", "spread");
    await eventually("nothing left", async () => (await runningContainers()).length === 0);
  });

  test("starts a global task on a new node without affecting other nodes", async () => {
    await docker("m1", "service", "create", "--quiet", "--name", "g", "--mode", "global", ...sleeper);
    const before = await waitForContainers("g", 5);
    const previousNodeId = await docker("m1", "node", "ls", "--quiet", "--filter", "name=w1");
    await docker("w1", "swarm", "leave");
    const without = await waitForContainers("g", 4);
    await eventually("w1 to be marked down", async () => (await docker("m1", "node", "ls")).includes("Down"));
    await docker("m1", "node", "rm", previousNodeId);
    const token = await docker("m1", "swarm", "join-token", "--quiet", "worker");
    await docker("w1", "swarm", "join", "--token", token, `${lab.host("m1").address}:2377`);
    const joined = await waitForContainers("g", 5);
    expect(joined.filter(({ host }) => host !== "w1")).toEqual(before.filter(({ host }) => host !== "w1"));
    expect(without).toEqual(before.filter(({ host }) => host !== "w1"));
    expect(await docker("m1", "node", "ls", "--quiet", "--filter", "name=w1")).not.toBe(previousNodeId);
    await docker("m1", "service", "rm", "g");
    await eventually("no container of g", async () => (await runningContainers("g")).length === 0);
  });

  test("performs a rolling update and a rollback", async () => {
    await docker(
      "m1",
      "service",
      "create",
      "--quiet",
      "--name",
      "rolling",
      "--replicas",
      "3",
      "--update-monitor",
      "1s",
      "--env",
      "V=1",
      ...sleeper,
    );
    const before = await waitForContainers("rolling", 3);
    await docker("m1", "service", "update", "--quiet", "--env-add", "V=2", "rolling");
    const after = await waitForContainers("rolling", 3);
    expect(after.filter(({ id }) => before.some((old) => old.id === id))).toEqual([]);
    expect(await docker("m1", "service", "inspect", "rolling", "--format", "{{.UpdateStatus.State}}")).toBe(
      "completed",
    );
    await docker("m1", "service", "rollback", "--quiet", "rolling");
    expect(
      await docker("m1", "service", "inspect", "rolling", "--format", "{{.Spec.TaskTemplate.ContainerSpec.Env}}"),
    ).toBe("[V=1]");
    await docker("m1", "service", "rm", "rolling");
    await eventually("nothing left", async () => (await runningContainers()).length === 0);
  });

  test("lists the cluster's services from a container that mounts the Docker socket", async () => {
    const mount = ["--mount", "type=bind,source=/var/run/docker.sock,target=/docker.sock"];
    const place = ["--constraint", "node.hostname==m2"];
    await docker("m1", "service", "create", "--quiet", "--name", "tool", ...place, ...mount, ...sleeper);
    const [container] = await waitForContainers("tool", 1);
    const process = await engine("m2", "inspect", "--format", "{{.State.Pid}}", container?.id ?? "");
    const mounted = `unix:///proc/${process}/root/docker.sock`;
    const list = ["service", "ls", "--filter", "name=tool", "--format", "{{.Replicas}}"];
    expect(await lab.exec("m2", ["docker", "--host", mounted, ...list])).toMatchObject({ code: 0, stdout: "1/1\n" });
    await docker("m1", "service", "rm", "tool");
  });

  test("reports why a task cannot be placed", async () => {
    await docker(
      "m1",
      "service",
      "create",
      "--detach",
      "--name",
      "nowhere",
      "--constraint",
      "node.labels.moon==full",
      "busybox",
      "sleep",
      "1",
    );
    const error = await eventually("the explanation", async () => {
      const text = await docker("m1", "service", "ps", "nowhere", "--no-trunc", "--format", "{{.Error}}");
      return text === "" ? undefined : text;
    });
    expect(error).toContain("no suitable node (scheduling constraints not satisfied on 5 nodes)");
    await docker("m1", "service", "rm", "nowhere");
  });

  test("restarts a task that exits, and limits the length of the task history", async () => {
    await docker(
      "m1",
      "service",
      "create",
      "--detach",
      "--name",
      "restless",
      "--restart-delay",
      "100ms",
      "busybox",
      "sleep",
      "0.5",
    );
    await eventually("the history to reach its limit", async () => {
      const rows = splitLines(await docker("m1", "service", "ps", "restless", "-q"));
      return rows.length >= 6;
    });
    const total = splitLines(await docker("m1", "service", "ps", "restless", "-q")).length;
    // The limit allows for five terminated tasks, the live task, and any tasks that are being removed.
    expect(total).toBeLessThanOrEqual(8);
    await docker("m1", "service", "rm", "restless");
    await eventually("nothing left", async () => (await runningContainers()).length === 0);
  });

  test("reports a task as running only after its health check passes", async () => {
    const health = ["--health-cmd", "test -e /tmp/ready", "--health-interval", "500ms", "--health-retries", "100"];
    const script = "until [ -e /tmp/go ]; do sleep 0.1; done; touch /tmp/ready; sleep 100000";
    await docker(
      "m1",
      "service",
      "create",
      "--detach",
      "--name",
      "gated",
      "--constraint",
      "node.hostname==w1",
      ...health,
      "busybox",
      "sh",
      "-c",
      script,
    );
    const container = await waitForContainers("gated", 1);
    const state = async (): Promise<string> => docker("m1", "service", "ps", "gated", "--format", "{{.CurrentState}}");
    // Poll, because the managers receive the container's state only shortly after the engine starts the container.
    await eventually("starting while unhealthy", async () => (await state()).startsWith("Starting"));
    await engine("w1", "exec", container[0]?.id ?? "", "touch", "/tmp/go");
    await eventually("running after healthy", async () => (await state()).startsWith("Running"));
    await docker("m1", "service", "rm", "gated");
  });
});
