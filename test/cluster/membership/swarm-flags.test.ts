import { execFile } from "node:child_process";
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { type Outcome, skein } from "../../../cli/test/session.ts";
import { docker } from "../../../deploy/setup/docker-cli.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { createRoot } from "../../../manager/ca/io/certificate.ts";
import { serveCa } from "../../../manager/ca/io/test/cfssl.ts";
import { getValidity } from "../../../manager/ca/io/validity.ts";
import { getStatePaths, isLocked, readIdentity } from "../../../node/state/identity.ts";
import { freePort, type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";

/*
 * Tests that every flag of `swarm init`, `swarm join` and `swarm update` either has an effect or is rejected with an
 * error that names the flag. The list of flags comes from the --help output of both CLIs. A new flag therefore fails
 * these tests until it has an entry in `flags`.
 */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

type Cli = "skein" | "docker";
type Path = "init" | "recovery" | "join as worker" | "join as manager" | "update";

interface Setup {
  /**
   * The node that runs the command, and a manager in the same swarm. The two nodes differ only in tests of `swarm
   * join`.
   */
  readonly testNode: TestNode;
  readonly manager: TestNode;
  readonly port: number;
  readonly externalCa: string;
}

interface FlagCase {
  readonly value?: (setup: Setup) => string;
  readonly hasEffect: (setup: Setup) => Promise<boolean>;
  /**
   * The expected error when the flag is combined with --force-new-cluster. Set only for settings that cannot be changed
   * later.
   */
  readonly recoveryError?: string;
}

const inspectSwarm = async ({ manager }: Setup) => (await manager.request("GET", "/swarm")).body;
const inspectNode = ({ testNode, manager }: Setup) =>
  [...(manager.node.appliedRows()?.nodes() ?? [])].find(({ id }) => id === testNode.node.state().nodeId);
const readNodeIdentity = ({ testNode }: Setup) => readIdentity(testNode.stateDir);

/** Creates the test case for a flag that sets a field of `GET /swarm`. */
function swarmField(value: string | undefined, path: readonly string[], expected: unknown): FlagCase {
  return {
    ...(value !== undefined && { value: () => value }),
    hasEffect: async (setup) => path.reduce((object, key) => object?.[key], await inspectSwarm(setup)) === expected,
  };
}

const cannotChange = (flag: string) => ({ recoveryError: `--${flag} cannot be changed with --force-new-cluster` });
const keepsEncryption = { recoveryError: "cannot change the swarm's encryption" };

const flags: Readonly<Record<string, FlagCase>> = {
  "advertise-addr": {
    value: ({ port }) => `127.0.0.2:${port}`,
    hasEffect: async (setup) => (await readNodeIdentity(setup))?.advertiseAddress === `127.0.0.2:${setup.port}`,
  },
  "listen-addr": {
    value: ({ port }) => `127.0.0.2:${port}`,
    hasEffect: async (setup) => (await readNodeIdentity(setup))?.listenAddress === `127.0.0.2:${setup.port}`,
  },
  "data-path-addr": {
    value: () => "127.0.0.3",
    hasEffect: async (setup) => inspectNode(setup)?.dataPathAddress === "127.0.0.3",
  },
  availability: { value: () => "drain", hasEffect: async (setup) => inspectNode(setup)?.spec.Availability === "drain" },
  autolock: {
    hasEffect: async (setup) => {
      const identity = await readNodeIdentity(setup);
      return identity !== undefined && isLocked(identity);
    },
  },
  "external-ca": {
    value: ({ externalCa }) => `protocol=cfssl,url=${externalCa},cacert=${cluster.directory}/root.pem`,
    hasEffect: async (setup) => (await inspectSwarm(setup)).Spec.CAConfig.ExternalCAs?.[0]?.URL === setup.externalCa,
  },
  "cert-expiry": swarmField("48h", ["Spec", "CAConfig", "NodeCertExpiry"], 48 * 3_600e9),
  "dispatcher-heartbeat": swarmField("7s", ["Spec", "Dispatcher", "HeartbeatPeriod"], 7e9),
  "max-snapshots": swarmField("2", ["Spec", "Raft", "KeepOldSnapshots"], 2),
  "snapshot-interval": swarmField("777", ["Spec", "Raft", "SnapshotInterval"], 777),
  "task-history-limit": swarmField("0", ["Spec", "Orchestration", "TaskHistoryRetentionLimit"], 0),
  "data-path-port": { ...swarmField("4999", ["DataPathPort"], 4_999), ...cannotChange("data-path-port") },
  "default-addr-pool": {
    ...swarmField("10.64.0.0/12", ["DefaultAddrPool", "0"], "10.64.0.0/12"),
    ...cannotChange("default-addr-pool"),
  },
  "default-addr-pool-mask-length": {
    ...swarmField("26", ["SubnetSize"], 26),
    ...cannotChange("default-addr-pool-mask-length"),
  },
  encrypt: { ...swarmField("false", ["Spec", "Labels", "skein.encrypt"], "false"), ...keepsEncryption },
  "encryption-port": { ...swarmField("4800", ["Spec", "Labels", "skein.encryption-port"], "4800"), ...keepsEncryption },
  "image-cache": swarmField("false", ["Spec", "Labels", "skein.image-cache"], "false"),
  "log-archive-size": swarmField("50M", ["Spec", "Labels", "skein.log-archive-size"], "50M"),
  name: swarmField("production", ["Spec", "Labels", "skein.name"], "production"),
  "rotate-encryption-keys": swarmField(undefined, ["Spec", "Labels", "skein.encryption-generation"], "1"),
};
/**
 * These flags need no test case, because they select the operation under test, such as a join or a recovery. Every test
 * of an operation already checks the flag that selects it. `--token-stdin` and `--no-vote` have their own tests.
 */
const pathFlags = ["force-new-cluster", "token", "token-stdin", "no-vote", "help"];

function run(cli: Cli, socket: string, args: readonly string[]): Promise<Outcome> {
  if (cli === "skein") return skein(args, { host: `unix://${socket}` });
  return new Promise((resolve) => {
    const env = { DOCKER_HOST: `unix://${socket}`, DOCKER_CONFIG: "/nonexistent" };
    const child = execFile(docker, args, { env }, (_error, stdout, stderr) => {
      resolve({ exitCode: child.exitCode ?? -1, stdout, stderr });
    });
  });
}

async function listFlags(cli: Cli, path: Path): Promise<readonly string[]> {
  const command = path === "recovery" ? "init" : (path.split(" ")[0] ?? "");
  const { stdout } = await run(cli, "/nonexistent", ["swarm", command, "--help"]);
  const names = [...stdout.matchAll(/^ +(?:-\w, )?--([a-z-]+)/gm)].map(([, name = ""]) => name);
  expect(names.length).toBeGreaterThan(4);
  return names.filter((name) => !pathFlags.includes(name));
}

async function startNode(name: string): Promise<TestNode> {
  const [testNode, engine] = [await cluster.start(name), new FakeEngine()];
  await engine.listen(testNode.engineSocket);
  onTestFinished(() => engine.close());
  return testNode;
}

/** Prepares the nodes for the code path under test, and returns the command without the flags under test. */
async function prepare(path: Path): Promise<Setup & { readonly command: readonly string[] }> {
  const root = createRoot(realClock.now(), realRandom);
  const ca = await serveCa(root);
  onTestFinished(() => ca.close());
  writeFileSync(`${cluster.directory}/root.pem`, root.certificate);
  const manager = await startNode("m1");
  const setup = { testNode: manager, manager, port: await freePort(), externalCa: ca.url };
  if (path === "init") return { ...setup, command: ["init"] };
  const CAConfig = { SigningCACert: root.certificate, SigningCAKey: root.key };
  await manager.request("POST", "/swarm/init", { Spec: { CAConfig } });
  if (path === "update") return { ...setup, command: ["update"] };
  if (path === "recovery") return { ...setup, command: ["init", "--force-new-cluster"] };
  const { Worker, Manager } = (await inspectSwarm(setup)).JoinTokens;
  const token = path === "join as worker" ? Worker : Manager;
  return { ...setup, testNode: await startNode("new"), command: ["join", "--token", token, manager.address] };
}

function getFlagCase(name: string): FlagCase {
  const found = flags[name];
  if (found === undefined) throw new Error(`--${name} is not covered: add it to "flags" in this file`);
  return found;
}

function runWith(
  cli: Cli,
  setup: Setup & { readonly command: readonly string[] },
  names: readonly string[],
): Promise<Outcome> {
  const args = names.map((name) => [`--${name}`, ...[getFlagCase(name).value?.(setup) ?? []].flat()].join("="));
  return run(cli, setup.testNode.socket, ["swarm", ...setup.command, ...args]);
}

async function expectEffects(cli: Cli, path: Path, names: readonly string[]): Promise<void> {
  const setup = await prepare(path);
  const clusterId = setup.manager.node.state().clusterId;
  for (const name of path === "init" ? [] : names) expect(await getFlagCase(name).hasEffect(setup), name).toBe(false);
  const outcome = await runWith(cli, setup, names);
  expect(outcome.exitCode, outcome.stderr).toBe(0);
  for (const name of names) await until(`the effect of --${name}`, () => getFlagCase(name).hasEffect(setup));
  const role = path === "join as worker" ? "worker" : "manager";
  expect(setup.testNode.node.state()).toMatchObject({ role, ...(clusterId !== undefined && { clusterId }) });
}

const paths: readonly Path[] = ["init", "recovery", "join as worker", "join as manager", "update"];
const isRejected = (path: Path, name: string): boolean =>
  path === "recovery" && flags[name]?.recoveryError !== undefined;

describe.each<Cli>(["skein", "docker"])("%s CLI", (cli) => {
  const withCli = test.runIf(cli === "skein" || existsSync(docker));

  withCli.each(paths)("%s applies all flags together", async (path) => {
    await expectEffects(
      cli,
      path,
      (await listFlags(cli, path)).filter((name) => !isRejected(path, name)),
    );
  });

  withCli("recovery rejects settings that cannot change, and changes nothing", async () => {
    const setup = await prepare("recovery");
    const before = [await readNodeIdentity(setup), (await inspectSwarm(setup)).Spec];
    for (const name of (await listFlags(cli, "recovery")).filter((one) => isRejected("recovery", one))) {
      const { stderr } = await runWith(cli, setup, [name, "task-history-limit"]);
      expect(stderr).toContain(getFlagCase(name).recoveryError);
    }
    expect([await readNodeIdentity(setup), (await inspectSwarm(setup)).Spec]).toEqual(before);
  });

  withCli("recovery keeps every setting that no flag names", async () => {
    const setup = await prepare("init");
    const names = await listFlags(cli, "init");
    expect(await runWith(cli, setup, names)).toMatchObject({ exitCode: 0 });
    const args = ["swarm", "init", "--force-new-cluster", "--advertise-addr", `127.0.0.2:${setup.port}`];
    const addresses = ["--listen-addr", `127.0.0.2:${setup.port}`, "--data-path-addr", "127.0.0.3"];
    expect(await run(cli, setup.testNode.socket, [...args, ...addresses])).toMatchObject({ exitCode: 0 });
    for (const name of names) expect(await getFlagCase(name).hasEffect(setup), name).toBe(true);
  });
});

// "join as manager" is omitted, because its --advertise-addr only works together with --listen-addr.
const aloneCases = await Promise.all(
  (["init", "recovery", "join as worker", "update"] as const).map(async (path) =>
    (await listFlags("skein", path)).filter((name) => !isRejected(path, name)).map((name) => ({ path, name })),
  ),
);
test.each(aloneCases.flat())("applies a flag when no other flag is given ($path: $name)", ({ path, name }) =>
  expectEffects("skein", path, [name]),
);

test("`--token-stdin` reads the join token from standard input", async () => {
  const { testNode, manager, command } = await prepare("join as worker");
  const main = fileURLToPath(new URL("../../../cli/main.ts", import.meta.url));
  const args = [main, "-H", `unix://${testNode.socket}`, "swarm", "join", "--token-stdin", manager.address];
  const joining = promisify(execFile)(process.execPath, args);
  joining.child.stdin?.end(`${command[2]}\n`);
  await joining;
  expect(testNode.node.state()).toMatchObject({ role: "worker", clusterId: manager.node.state().clusterId });
});

test("`--force-new-cluster` applies a new `--listen-addr` and `--cert-expiry`", async () => {
  const setup = await prepare("recovery");
  expect(await runWith("skein", setup, ["listen-addr", "cert-expiry"])).toMatchObject({ exitCode: 0 });
  expect(inspectNode(setup)?.manager?.address).toBe(`127.0.0.2:${setup.port}`);
  const { notAfter } = getValidity((await readNodeIdentity(setup))?.certificate ?? "");
  expect(notAfter).toBeLessThanOrEqual(realClock.now() + 48 * 3_600_000);
});

test("`--force-new-cluster` applies the other flags after a loss of quorum", async () => {
  const [manager, lost] = (await startSwarm(cluster, 2, 0)) as [TestNode, TestNode];
  await lost.stop();
  await until("the loss of quorum", async () => !manager.node.hasLeader);
  const setup = { testNode: manager, manager, port: 0, externalCa: "", command: ["init", "--force-new-cluster"] };
  const names = ["autolock", "availability", "task-history-limit"];
  expect((await runWith("skein", setup, names)).stdout).toContain("SWMKEY-1-");
  for (const name of names) expect(await getFlagCase(name).hasEffect(setup), name).toBe(true);
});

test("the `skein` CLI applies a flag together with `--force-new-cluster`, even if the flag has its default value", async () => {
  const setup = await prepare("init");
  await runWith("skein", setup, ["autolock", "default-addr-pool-mask-length"]);
  const recover = (flag: string) => run("skein", setup.testNode.socket, ["swarm", "init", "--force-new-cluster", flag]);
  expect((await recover("--default-addr-pool-mask-length=24")).stderr).toContain("keep the current value (26)");
  expect(await recover("--autolock=false")).toMatchObject({ exitCode: 0 });
  expect((await inspectSwarm(setup)).Spec.EncryptionConfig.AutoLockManagers).toBe(false);
});

test("joins through the second remote address when the first is unreachable", async () => {
  const { testNode, manager, port, command } = await prepare("join as worker");
  const body = { RemoteAddrs: [`127.0.0.1:${port}`, manager.address], JoinToken: command[2] };
  expect((await testNode.request("POST", "/swarm/join", body)).status).toBe(200);
});

test("`--max-snapshots` keeps older snapshots, and enabling autolock deletes them", async () => {
  const { manager } = await prepare("init");
  const init = ["swarm", "init", "--max-snapshots=2", "--snapshot-interval=5"];
  expect(await run("skein", manager.socket, init)).toMatchObject({ exitCode: 0 });
  const snapshots = (): string[] =>
    readdirSync(`${getStatePaths(manager.stateDir).raft}/snapshots`).filter((name) => name.endsWith(".snap"));
  const seen = new Set<string>();
  await until("five snapshots to be taken", async () => {
    await manager.request("POST", "/configs/create", { Name: `c${realClock.monotonic()}`, Data: "eA==" });
    for (const name of snapshots()) seen.add(name);
    return seen.size >= 5;
  });
  await until("three snapshots to remain", async () => snapshots().length === 3);
  const exposed = snapshots().slice(0, -1);
  await run("skein", manager.socket, ["swarm", "update", "--autolock"]);
  await until("the older snapshots to be removed", async () => !snapshots().some((name) => exposed.includes(name)));
});
