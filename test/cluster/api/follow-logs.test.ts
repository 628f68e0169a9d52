import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { docker } from "../../../deploy/setup/docker-cli.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/* Tests following logs with the real CLIs while real nodes stop and start. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const clients = {
  docker: [docker],
  skein: [process.execPath, fileURLToPath(new URL("../../../cli/main.ts", import.meta.url))],
} as const;

interface Follower {
  readonly output: { stdout: string; stderr: string; exitCode?: number | null };
  /** The text of the lines on stdout, without prefixes. */
  lines(): string[];
  sees(text: string): Promise<unknown>;
}

function follow(client: keyof typeof clients, { socket }: TestNode, ...words: string[]): Follower {
  const [program, ...args] = clients[client];
  const env = { DOCKER_HOST: `unix://${socket}`, SKEIN_HOST: `unix://${socket}`, DOCKER_CONFIG: "/nonexistent" };
  const child = spawn(program, [...args, "service", "logs", "--follow", ...words], { env });
  const output: Follower["output"] = { stdout: "", stderr: "" };
  for (const stream of ["stdout", "stderr"] as const) {
    child[stream].setEncoding("utf8").on("data", (text: string) => {
      output[stream] += text;
    });
  }
  child.on("close", (code) => {
    output.exitCode = code;
  });
  onTestFinished(() => void child.kill());
  return {
    output,
    lines: () =>
      output.stdout
        .split("\n")
        .slice(0, -1)
        .map((line) => line.replace(/^.*\| /, "")),
    sees: (text) =>
      until(`${client} to print "${text}"`, async () => {
        if ((output.stdout + output.stderr).includes(text)) return true;
        if (output.exitCode !== undefined) throw new Error(`${client} exited: ${output.stderr}`);
        return false;
      }),
  };
}

/** Starts the managers and the worker w1, which runs the only task of the service "web". */
async function startCluster(managerCount: number) {
  const first = await cluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  const { JoinTokens } = (await first.request("GET", "/swarm")).body;
  const join = async (name: string, JoinToken: string): Promise<TestNode> => {
    const testNode = await cluster.start(name);
    expect((await testNode.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken })).status).toBe(
      200,
    );
    return testNode;
  };
  const others: TestNode[] = [];
  for (let number = 2; number <= managerCount; number += 1) others.push(await join(`m${number}`, JoinTokens.Manager));
  const worker = await join("w1", JoinTokens.Worker);
  const TaskTemplate = { ContainerSpec: { Image: "busybox" }, Placement: { Constraints: ["node.role==worker"] } };
  await first.request("POST", "/services/create", { Name: "web", Labels: { "skein.on-lost": "keep" }, TaskTemplate });
  const taskId: string = await until("a running task", async () => {
    const [task] = (await first.request("GET", "/tasks")).body;
    return task?.Status.State === "running" && task.ID;
  });
  /**
   * Give all lines the same timestamp, so that the timestamp alone does not identify the line at which the log must
   * resume.
   */
  const print = (...lines: string[]): void => {
    const timestamp = new Date().toISOString().replace("Z", "000000Z");
    for (const line of lines) worker.engine.print(`web.1.${taskId}`, "stdout", line, timestamp);
  };
  return { first, others, worker, taskId, print };
}

const waitForLines = (followers: readonly Follower[], text: string): Promise<unknown> =>
  Promise.all(followers.map(({ sees }) => sees(text)));

describe.runIf(existsSync(docker))("`service logs --follow`", () => {
  test("does not lose or repeat lines when a node is temporarily unavailable", async () => {
    const { first, worker, taskId, print } = await startCluster(1);
    print("old", "a");
    print("b");
    const early = [follow("docker", first, "web"), follow("skein", first, taskId)];
    await waitForLines(early, "| b");
    await worker.stop();
    const late = [follow("docker", first, "--tail=1", "web"), follow("skein", first, "--raw", "--tail=0", "web")];
    await waitForLines([...early, ...late], "is not available");
    print("c", "c", "d");
    await cluster.start("w1");
    await waitForLines([...early, ...late], "is available again");
    print("end");
    await waitForLines([...early, ...late], "end\n");
    for (const { lines } of early) expect(lines()).toEqual(["old", "a", "b", "c", "c", "d", "end"]);
    for (const { lines } of late) expect(lines()).toEqual(["c", "c", "d", "end"]);
  });

  test("resumes after a leader change or a manager restart", async () => {
    const { first, others, taskId, print } = await startCluster(3);
    const second = assertPresent(others[0], "m2");
    expect(first.node.isLeader).toBe(true);
    print("old");
    print("a");
    const followers = [
      follow("docker", second, "--tail=1", "web"),
      follow("docker", second, "--tail=1", "--raw", taskId),
      follow("skein", second, "--tail=1", "web"),
      follow("skein", first, "--tail=1", "web"),
    ];
    await waitForLines(followers, "a\n");
    print("a", "b");
    await waitForLines(followers, "b\n");
    await first.stop();
    print("c", "d");
    await waitForLines(followers, "warning: lost the connection");
    await waitForLines(followers.slice(0, 3), "d\n");
    await cluster.start("m1");
    print("last");
    await waitForLines(followers, "last\n");
    for (const { lines } of followers) expect(lines()).toEqual(["a", "a", "b", "c", "d", "last"]);
  });
});
