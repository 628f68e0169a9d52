import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { run } from "../../../deploy/tools/command.ts";
import {
  composeFile,
  docker,
  dockerTry,
  engine,
  eventually,
  fetchFromClient,
  lab,
  leader,
  managerNames,
  measureSeconds,
  nodeNames,
  removeAllServices,
  root,
  runningContainers,
  skein,
  sleeper,
  splitLines,
  startLoad,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { allowSlowRestarts } from "../harness/restarts.ts";

beforeAll(async () => {
  await waitUntilHealthy();
  await skein("m1", "stack", "deploy", "-c", composeFile, "counter");
  await waitUntilSettled();
});
beforeEach(async () => {
  for (const host of nodeNames) await lab.start(host); // A failed test may have left a host powered off.
  await waitUntilSettled();
});
afterAll(async () => {
  await docker("m1", "stack", "rm", "counter");
  await removeAllServices();
});

const dnsTimeoutSeconds = 5;
/** The resolver starts this long after skeind's API. */
const dataPlaneStartSeconds = 2;

const getPageUrl = (host: string): string => `http://${lab.host(host).address}:8080/`;

/** Waits until the stack has converged, every node is up, and the page responds on all nodes. */
async function waitUntilSettled(): Promise<void> {
  await waitUntilHealthy();
  await waitForContainers("counter_web", 3);
  await waitForContainers("counter_redis", 1);
  await waitForContainers("counter_agent", 5);
  for (const host of nodeNames) await eventually(`the page on ${host}`, () => fetchFromClient(getPageUrl(host)));
}

async function containerIds(): Promise<string[]> {
  return (await runningContainers()).map(({ id, startedAt }) => `${id} ${startedAt}`).sort();
}

describe("faults", () => {
  test("reschedules tasks when a worker loses power", async () => {
    const urls = nodeNames.filter((host) => host !== "w1").map(getPageUrl);
    await docker("m1", "service", "create", "--quiet", "--name", "witness", "--replicas", "5", ...sleeper);
    expect((await waitForContainers("witness", 5)).filter(({ host }) => host === "w1")).toHaveLength(1);
    await lab.kill("w1");
    await waitForContainers("witness", 5);
    await eventually("three web tasks on other nodes", async () => {
      const rows = splitLines(
        await docker(
          "m1",
          "service",
          "ps",
          "counter_web",
          "--filter",
          "desired-state=running",
          "--format",
          "{{.Node}} {{.CurrentState}}",
        ),
      );
      return rows.length === 3 && rows.every((row) => /^(m1|m2|m3|w2) Running/.test(row));
    });
    const load = startLoad(urls);
    await waitForContainers("counter_web", 3);
    expect((await runningContainers("counter_web")).every(({ host }) => host !== "w1")).toBe(true);
    expect(await docker("m1", "node", "ls", "--filter", "name=w1", "--format", "{{.Status}}")).toBe("Down");
    await docker("m1", "service", "rm", "witness");
    await lab.start("w1");
    await waitUntilHealthy();
    await waitForContainers("counter_agent", 5);
    await waitForContainers("counter_web", 3);
    await load.waitForResponses(12);
    const report = await load.stop();
    expect(report.failures).toEqual([]);
    expect(await orphanContainers()).toEqual([]);
  });

  test("keeps all acknowledged services when the leader loses power", async () => {
    const old = await leader();
    const others = managerNames.filter((host) => host !== old);
    const managerHost = others[0] ?? "";
    const names = Array.from({ length: 100 }, (_, index) => `config-${index}`);
    for (let start = 0; start < names.length; start += 20) {
      await Promise.all(
        names
          .slice(start, start + 20)
          .map((name) =>
            docker(
              managerHost,
              "service",
              "create",
              "--detach",
              "--quiet",
              "--name",
              name,
              "--replicas",
              "0",
              "busybox",
            ),
          ),
      );
    }
    const before = (await runningContainers()).filter(({ host }) => host !== old).map(({ id }) => id);
    await lab.kill(old);
    await eventually("a write through a remaining manager", async () => {
      const made = await dockerTry(
        managerHost,
        "service",
        "create",
        "--detach",
        "--name",
        "after-the-loss",
        "--replicas",
        "0",
        "busybox",
      );
      return made.code === 0 || made.stderr.includes("already exists");
    });
    const listed = splitLines(await docker(managerHost, "service", "ls", "--format", "{{.Name}}"));
    expect(names.filter((name) => !listed.includes(name))).toEqual([]);
    const after = (await runningContainers()).map(({ id }) => id);
    expect(before.filter((id) => !after.includes(id))).toEqual([]);
    await lab.start(old);
    await waitUntilHealthy();
    const everywhere = splitLines(await docker(old, "service", "ls", "--format", "{{.Name}}"));
    expect(names.filter((name) => !everywhere.includes(name))).toEqual([]);
    await docker("m1", "service", "rm", "after-the-loss", ...names);
  });

  test("keeps serving when skeind is killed on each node in turn", async () => {
    await allowSlowRestarts();
    const before = await containerIds();
    const load = startLoad(nodeNames.map(getPageUrl));
    let dnsTimeouts = 0;
    for (const host of nodeNames) {
      const seconds = await measureSeconds(() => lab.killAgent(host).then(() => lab.start(host)));
      // A lookup waits for five seconds. On a slow host, skeind and the fallback resolver both need longer to start.
      dnsTimeouts += Math.floor((seconds + dataPlaneStartSeconds) / dnsTimeoutSeconds);
      await waitUntilHealthy();
      await load.waitForResponses(12);
    }
    const report = await load.stop();
    expect(report.answered).toBeGreaterThan(50);
    expect(report.failures).toEqual([]);
    expect(
      report.uncounted.filter((ms) => ms < dnsTimeoutSeconds * 1_000),
      "no lookup fails early",
    ).toEqual([]);
    expect(report.uncounted.length).toBeLessThanOrEqual(dnsTimeouts);
    expect(report.clients).toEqual([lab.host("client").address]);
    expect(await containerIds()).toEqual(before);
  });

  test("keeps the cluster, services and data when all five hosts lose power", async () => {
    const nodesBefore = splitLines(await docker("m1", "node", "ls", "-q")).sort();
    const servicesBefore = splitLines(await docker("m1", "service", "ls", "--format", "{{.ID}} {{.Name}}")).sort();
    const counted = await fetchVisitCount(getPageUrl("m1"));
    const [redis] = await runningContainers("counter_redis");
    // The demo's redis flushes its append-only file only once a second, so save explicitly to get the count onto disk.
    await engine(redis?.host ?? "", "exec", redis?.id ?? "", "redis-cli", "SAVE");
    await Promise.all(nodeNames.map((host) => lab.kill(host)));
    expect(await runningContainers()).toEqual([]);
    // `npm start` must boot the same cluster again, instead of creating a new cluster.
    await run(["npm", "start", "--silent"], { directory: root });
    await waitUntilSettled();
    expect(splitLines(await docker("m1", "node", "ls", "-q")).sort()).toEqual(nodesBefore);
    expect(splitLines(await docker("m2", "service", "ls", "--format", "{{.ID}} {{.Name}}")).sort()).toEqual(
      servicesBefore,
    );
    expect(await fetchVisitCount(getPageUrl("m2"))).toBeGreaterThan(counted);
    expect(await orphanContainers()).toEqual([]);
  });
});

async function fetchVisitCount(url: string): Promise<number> {
  return eventually("a count", async () => {
    const count = Number(/^count: (\d+)$/m.exec((await fetchFromClient(url)) ?? "")?.[1]);
    return Number.isInteger(count) && count > 0 ? count : undefined;
  });
}

/**
 * Waits until no orphaned task container is running. Returns the list of orphans, which is then empty, so that the
 * caller can use it in an assertion.
 */
async function orphanContainers(): Promise<string[]> {
  const wanted = new Set(
    splitLines(
      await docker(
        "m1",
        "stack",
        "ps",
        "counter",
        "--no-trunc",
        "--filter",
        "desired-state=running",
        "--format",
        "{{.ID}}",
      ),
    ),
  );
  return eventually("only the desired containers to run", async () => {
    const extra = (await runningContainers()).filter(({ name }) => !wanted.has(name.split(".").at(-1) ?? ""));
    return extra.length === 0 ? [] : undefined;
  });
}
