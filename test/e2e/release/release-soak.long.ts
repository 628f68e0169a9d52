import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { getErrorMessage } from "../../../base/error.ts";
import { Random } from "../../../raft/test/random.ts";
import { quantile } from "../../bench/rest-client.ts";
import { labName } from "../harness/cluster.ts";
import { BackgroundCommand } from "../machines/helpers.ts";
import { TestRelease } from "../machines/test-release.ts";
import { ReleaseCluster, waitFor } from "./cluster.ts";
import { faults, mildFaults } from "./soak-faults.ts";
import { deployVersion, type Operation, operations, rowsUrl, siteUrl } from "./soak-stack.ts";
import { Writer } from "./soak-writer.ts";

/*
 * Runs the release packages for MINUTES (default: 60), with the faults that SEED selects. Each round starts an operation
 * and a fault at the same time. The operation may fail, but must succeed once the cluster has recovered. Each test
 * continues from the previous test's state.
 */

const minutes = Number(process.env["MINUTES"] ?? 60);
const random = new Random(Number(process.env["SEED"] ?? 1));
const release = new TestRelease();
const cluster = new ReleaseCluster(`${labName.slice(0, 4)}soak`, release);
const managers = ["m1", "m2", "m3"];
const certificateSeconds = 900;
/** This host's `skeind` is never restarted, because a restart would hide a leak. */
const stableHost = "m1";
const samples: Record<string, number>[] = [];
let unlockKey: string;
let webhook: BackgroundCommand;
let rows: Writer;
let configs: Writer;

beforeAll(async () => {
  await release.build();
  await cluster.boot();
  await cluster.loadImages(/^busybox/);
  await cluster.sh("client", `skein machine init --encrypt ${cluster.hosts.map((host) => `root@${host}`).join(" ")}`);
  // With the default interval, the Raft log would grow for two hours before its first compaction.
  await cluster.sh("m1", "skein swarm update --autolock=true --snapshot-interval 500");
  unlockKey = await cluster.sh("m1", "skein swarm unlock-key --quiet");
  await cluster.startAcme(certificateSeconds);
  const server = `require("http").createServer((i, o) => i.on("end", () => o.end()).pipe(process.stdout)).listen(9000, () => console.log("listening"))`;
  webhook = new BackgroundCommand(cluster, `node -e '${server}'`);
  await webhook.waitForOutput(/listening/);
  await cluster.sh("m1", `skein alert add http://${cluster.plan("client").address}:9000/`);
  await cluster.sh("m1", `skein backup target add --cluster-schedule '*/10 * * * *' share ${cluster.share}/backups`);
  await deployVersion(cluster, 0);
  rows = new Writer(async (id, attempt) => {
    return (await cluster.fetch(cluster.hosts[attempt % 4] ?? "", `${rowsUrl}?${id}`, "-X POST -m 5")) === "stored";
  }, 200);
  configs = new Writer(async (id, attempt) => {
    const line = `timeout 10 docker -H unix:///run/skein/skein.sock config create ${id} -`;
    return (await cluster.try(managers[attempt % 3] ?? "", line, id)).code === 0;
  }, 2_000);
}, 1_200_000);
afterAll(async () => {
  await Promise.all([rows?.stop(), configs?.stop()]);
  await cluster.stop();
  release.remove();
});

afterEach(async ({ task }) => {
  if (task.result?.state === "fail") await printDiagnostics(task.name);
});

/** The hosts keep their logs in memory, so the logs are lost when the lab stops. */
async function printDiagnostics(title: string): Promise<void> {
  const read = (host: string, line: string) => cluster.sh(host, line).catch(getErrorMessage);
  const commands = ["node ls", "stack ps --no-trunc shop", "volume ls", "service explain shop_db", "backup runs"];
  console.log(`failed: ${title}`);
  for (const command of commands) console.log(await read("m1", `timeout 20 skein ${command}`));
  for (const host of cluster.hosts) console.log(await read(host, "journalctl --unit skeind --lines 60"));
}

/** Unlocks the managers, which is the only action that a user must take, and checks that everything else recovers. */
async function expectRecovery(): Promise<void> {
  await waitFor("four ready nodes", async () => {
    for (const host of managers) await cluster.try(host, "timeout 20 skein swarm unlock", `${unlockKey}\n`);
    const { stdout } = await cluster.try("m1", "timeout 10 skein node ls --format '{{.Status}} {{.ManagerStatus}}'");
    return stdout.match(/^Ready (Leader|Reachable|)$/gm)?.length === 4;
  });
  await cluster.waitForSite(siteUrl, /^\d+ /);
  await waitFor("a usable standby copy", async () => {
    return (await cluster.try("m1", "skein service failover --dry-run shop_db")).code === 0;
  });
  for (const writer of [rows, configs]) {
    const before = writer.acknowledged.length;
    await waitFor("an acknowledged write", async () => writer.acknowledged.length > before);
  }
  expect(
    await rows.findLost(() => waitFor("the rows", async () => (await cluster.fetch("m1", rowsUrl)) || false)),
  ).toEqual([]);
  expect(await configs.findLost(() => cluster.sh("m1", "skein config ls --format '{{.Name}}'"))).toEqual([]);
}

async function sampleUsage(): Promise<Record<string, number>> {
  const pid = await cluster.sh(stableHost, "systemctl show --property MainPID --value skeind");
  const read = async (line: string): Promise<number> => Number.parseInt(await cluster.sh(stableHost, line), 10);
  return {
    pid: Number(pid),
    memoryMb: Math.round((await read(`ps -o rss= -p ${pid}`)) / 1_024),
    descriptors: await read(`ls /proc/${pid}/fd | wc -l`),
    processes: await read("ps -e --no-headers | wc -l"),
    // With -x, du would skip every file here, because overlayfs reports different devices for files and directories.
    stateMb: await read("du -smc /var/lib/skein /run/skein | tail -n 1"),
    engineMb: await read("du -smx /var/lib/docker || :"),
  };
}

/** Follows the advice to wait for another operation, such as a scheduled backup. Any other error fails the test. */
async function repeatOperation(operation: Operation, round: number): Promise<void> {
  await waitFor("the conflicting operation to finish", async () => {
    try {
      await operation(cluster, round);
      return true;
    } catch (error) {
      if (getErrorMessage(error).includes("is in progress: wait for it")) return false;
      throw error;
    }
  });
}

async function runRound(round: number): Promise<void> {
  const host = random.pick(cluster.hosts);
  const [faultName, fault] = random.pick(Object.entries(host === stableHost ? mildFaults : faults));
  const [name, operation] = Object.entries(operations)[round % Object.keys(operations).length];
  console.log(`round ${round}: ${name} during a ${faultName} of ${host}`);
  const outcome = operation(cluster, round).then(() => undefined, getErrorMessage);
  const endFault = await fault(cluster, host);
  await endFault();
  await expectRecovery();
  const failure = await outcome;
  if (failure !== undefined) {
    console.log(`round ${round}: repeating the operation after: ${failure}`);
    const error = await repeatOperation(operation, round).then(() => undefined, getErrorMessage);
    if (error !== undefined) await printDiagnostics(error);
    // The run continues, because an hour is too long to find only one failure.
    expect.soft(error, `round ${round}`).toBeUndefined();
  }
  samples.push(await sampleUsage());
  console.log(`round ${round}: ${JSON.stringify(samples.at(-1))}`);
}

test("recovers from random faults, and loses no acknowledged write", { timeout: (minutes + 20) * 60_000 }, async () => {
  const end = performance.now() + minutes * 60_000;
  for (let round = 1; performance.now() < end; round += 1) await runRound(round);
  expect(new Set(samples.map(({ pid }) => pid)).size).toBe(1);
});

test.each([
  ["memoryMb", 20],
  ["descriptors", 20],
  ["processes", 5],
  ["stateMb", 16],
  ["engineMb", 16],
])("%s stays level", (key, tolerance) => {
  // The first third is the warm-up.
  const getMedian = (third: number): number => {
    const part = samples.filter((_, index) => Math.floor((3 * index) / samples.length) === third);
    return quantile(
      part.map((sample) => sample[key]),
      0.5,
    );
  };
  console.log(`${key}: ${[0, 1, 2].map(getMedian).join(", ")}`);
  expect(getMedian(1)).toBeGreaterThan(0);
  expect(getMedian(2)).toBeLessThan(1.1 * getMedian(1) + tolerance);
});

test("recovers after a power cut of all nodes, and sends an alert about the node that returns last", async () => {
  await Promise.all(cluster.hosts.map((host) => cluster.powerOff(host)));
  webhook.output = "";
  await Promise.all(managers.map((host) => cluster.powerOn(host)));
  await waitFor("an alert about w1", async () => {
    for (const host of managers) await cluster.try(host, "timeout 20 skein swarm unlock", `${unlockKey}\n`);
    return /w1 is down/.test(webhook.output);
  });
  await cluster.powerOn("w1");
  await expectRecovery();
  await deployVersion(cluster, 1_000_000);
  console.log(`${rows.acknowledged.length} rows and ${configs.acknowledged.length} configs were acknowledged`);
});
