import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { run } from "../../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../../deploy/tools/unix-http.ts";
import { until } from "../../../../deploy/tools/until.ts";
import type { Task } from "../../../../model/api/responses.ts";
import { engine, lab, managerNames, skein, skeinTry, splitLines } from "../../harness/cluster.ts";
import { buildBrokerImage } from "./image.ts";

/*
 * Takes RabbitMQ quorum queues and Redis Sentinel through a cold start, a rolling update, the loss of a node and a power
 * cut of all nodes. Their compose files have only the `ready` and `primary` checks.
 */

const timeoutMs = 600_000;
const directory = mkdtempSync(`${tmpdir()}/skein-brokers-`);

beforeAll(async () => {
  await lab.down();
  await lab.up({ managers: 3, workers: 0, agents: true, images: [await buildBrokerImage()] });
});
afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true });
});

describe.each(["rabbitmq", "redis"])("%s", (stack) => {
  const memberCount = stack === "redis" ? 6 : 3;

  async function deploy(version: number): Promise<void> {
    const writer = {
      image: "brokers:latest",
      init: true,
      command: ["sh", "-c", `exec python3 /writer.py ${stack} /logs/${stack}-$$(hostname)`],
      hostname: "{{.Node.Hostname}}",
      depends_on: ["server", ...(stack === "redis" ? ["sentinel"] : [])],
      volumes: [`${import.meta.dirname}/writer.py:/writer.py:ro`, `${directory}:/logs`],
      deploy: { mode: "global" },
    };
    writeFileSync(`${directory}/writer.yml`, JSON.stringify({ services: { writer } }));
    const files = `-c ${import.meta.dirname}/${stack}.yml -c ${directory}/writer.yml`;
    const command = `VERSION=${version} skein stack deploy --resolve-image never --timeout 10m ${files} ${stack}`;
    await run(lab.wrapCommand("m1", ["sh", "-c", command]));
  }

  function readWrites(host: string): readonly { readonly at: number; readonly item: string }[] {
    const file = `${directory}/${stack}-${host}`;
    const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : [];
    return lines.map((line) => line.split(" ")).map(([at, item = ""]) => ({ at: Number(at), item }));
  }

  /** Waits for new writes on each host, and prints the longest pause since `startedAt`. */
  async function untilWriting(event: string, startedAt: number, hosts: readonly string[] = managerNames) {
    const now = Date.now();
    const isWriting = (host: string): boolean => readWrites(host).filter(({ at }) => at > now).length >= 10;
    await until({ what: `writes after ${event}`, timeoutMs, everyMs: 500 }, async () => hosts.every(isWriting));
    const pauses = hosts.flatMap((host) => {
      const times = readWrites(host).flatMap(({ at }) => (at > startedAt ? at : []));
      return times.map((at, index) => at - (times[index - 1] ?? startedAt));
    });
    console.log(`${stack}: after ${event}, the longest pause was ${Math.round(Math.max(...pauses) / 1_000)} s`);
  }

  async function listReadyMembers(): Promise<readonly Task[]> {
    const tasks = (await tryGetJson(lab.host("m1").skeinSocket, "/tasks", 10_000)) as readonly Task[] | undefined;
    return (tasks ?? []).filter(({ Status }) => Status.Checks?.Ready?.Passing === true);
  }

  /** Waits until all members are ready, and at least `count` of them have become ready after `since`. */
  function untilComplete(since = 0, count = 0): Promise<readonly Task[]> {
    return until({ what: "all members to be ready", timeoutMs, everyMs: 1_000 }, async () => {
      const members = await listReadyMembers();
      const recent = members.filter(({ Status }) => Date.parse(Status.Checks?.Ready?.Since ?? "") > since);
      return members.length === memberCount && recent.length >= count && members;
    });
  }

  async function exec(host: string, service: string, ...command: readonly string[]): Promise<string> {
    return await engine(host, "exec", await engine(host, "ps", "-qf", `name=${stack}_${service}`), ...command);
  }

  /** Asks the application, so that the result does not depend on Skein's checks. */
  async function findLeader(): Promise<string> {
    const reply =
      stack === "redis"
        ? await exec("m1", "sentinel", "redis-cli", "-p", "26379", "sentinel", "get-master-addr-by-name", "main")
        : await exec("m1", "server", "rabbitmqctl", "-s", "list_queues", "leader");
    const slot = assertPresent(/-(\d)\b/.exec(reply)?.[1], `a member in "${reply}"`);
    const list = ["service", "ps", "-f", "desired-state=running", "--format", "{{.Name}} {{.Node}}", `${stack}_server`];
    return assertPresent(new RegExp(`\\.${slot} (\\S+)`).exec(await skein("m1", ...list))?.[1], "the leader's node");
  }

  test("keeps accepting writes, and keeps the acknowledged ones", { timeout: 3_600_000 }, async () => {
    onTestFailed(async () => {
      console.log((await skeinTry("m1", "stack", "ps", "--no-trunc", stack)).stdout);
      for (const service of ["server", "writer"])
        console.log((await skeinTry("m1", "service", "logs", "--tail", "30", `${stack}_${service}`)).stdout);
    });
    await deploy(1);
    await untilWriting("the cold start", Date.now());
    const before = await untilComplete();
    // A queue has only the members that were running when a client declared it.
    if (stack === "rabbitmq")
      expect((await exec("m1", "server", "rabbitmqctl", "-s", "list_queues", "members")).match(/mq-\d/g)).toHaveLength(
        3,
      );

    let startedAt = Date.now();
    await deploy(2);
    const updated = await listReadyMembers();
    expect(updated.filter(({ ID }) => !before.some((task) => task.ID === ID))).toHaveLength(memberCount);
    await untilWriting("the rolling update", startedAt);

    const leader = await findLeader();
    startedAt = Date.now();
    await lab.kill(leader);
    const survivors = managerNames.filter((host) => host !== leader);
    await untilWriting("the loss of the leader's node", startedAt, survivors);
    await lab.start(leader);
    await untilComplete(startedAt, memberCount / 3);
    await untilWriting("the return of that node", Date.now());

    startedAt = Date.now();
    await Promise.all(managerNames.map((host) => lab.kill(host)));
    await lab.up({ managers: 3, workers: 0, agents: true, images: [] });
    await untilComplete(startedAt, memberCount);
    await untilWriting("a power cut of all nodes", startedAt);

    const acknowledged = managerNames.flatMap(readWrites).map(({ item }) => item);
    const stored = new Set(splitLines(await exec("m1", "writer", "python3", "/writer.py", stack)));
    console.log(`${stack}: ${acknowledged.length} acknowledged writes`);
    expect(acknowledged.filter((item) => !stored.has(item))).toEqual([]);
    await skein("m1", "stack", "rm", "--yes", "--detach=false", stack);
  });
});
