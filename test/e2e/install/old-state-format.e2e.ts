import { mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../../deploy/tools/command.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import {
  docker,
  dockerTry,
  engine,
  eventually,
  isLocked,
  lab,
  leader,
  nodeNames,
  removeAllServices,
  root,
  skein,
  unlock,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/*
 * Tests a five-node cluster whose state was archived in the original storage format. The archive contains the Raft log
 * and snapshot, the node identities and the worker state. It was created after skeind was killed on all nodes.
 * `answers/` holds the API responses from just before skeind was killed. The engines in this test are new, so they have
 * none of the original containers.
 */

const archive = `${root}/test/data/state-format-1.tgz`;
const temporaryDirectory = mkdtempSync(join(tmpdir(), "skein-former-"));
const getStateDirectory = (host: string): string => `${lab.host(host).stateDirectory}/skein`;

async function exchange(take: (host: string) => void): Promise<void> {
  for (const host of nodeNames) await lab.killAgent(host);
  for (const host of nodeNames) take(host);
  await Promise.all(nodeNames.map((host) => lab.start(host)));
}

beforeAll(async () => {
  await removeAllServices();
  await run(["tar", "-C", temporaryDirectory, "-xzf", archive]);
  await exchange((host) => {
    renameSync(getStateDirectory(host), `${getStateDirectory(host)}.today`);
    renameSync(join(temporaryDirectory, host), getStateDirectory(host));
  });
  await waitUntilHealthy();
});

afterAll(async () => {
  await removeAllServices();
  await exchange((host) => {
    rmSync(getStateDirectory(host), { recursive: true });
    renameSync(`${getStateDirectory(host)}.today`, getStateDirectory(host));
  });
  rmSync(temporaryDirectory, { recursive: true });
  await waitUntilHealthy();
});

interface Row {
  readonly ID?: string;
  readonly Id?: string;
  readonly Name?: string;
  readonly Scope?: string;
  readonly Spec?: unknown;
}

/** Returns the user-specified fields. Omits the engine's local networks, which the response also contains. */
function getSpecs(rows: readonly Row[]): readonly Row[] {
  const ours = rows.filter(({ Scope = "swarm" }) => Scope === "swarm");
  return ours.map(({ ID = "", Id = ID, Spec, Name = "" }) => ({ Id, Spec, Name }));
}

test.each(["services", "networks", "secrets", "configs", "nodes"])("preserves the %s", async (route) => {
  const before = getSpecs(JSON.parse(readFileSync(join(temporaryDirectory, "answers", `${route}.json`), "utf8")));
  expect(before.length).toBeGreaterThan(0);
  const now = getSpecs((await tryGetJson(lab.host("m1").skeinSocket, `/${route}`, 60_000)) as Row[]);
  expect(now).toHaveLength(before.length);
  expect(now).toEqual(expect.arrayContaining([...before]));
});

test("preserves the join tokens", async () => {
  const before = JSON.parse(readFileSync(join(temporaryDirectory, "answers", "swarm.json"), "utf8"));
  expect(await docker("m2", "swarm", "join-token", "-q", "worker")).toBe(before.JoinTokens.Worker);
});

test("runs the services again with their secrets and configs", async () => {
  await waitForContainers("shop_web", 2);
  await waitForContainers("shop_redis", 1);
  await waitForContainers("shop_agent", 4);
  const [sealed] = await waitForContainers("sealed", 1);
  const files = await engine(sealed?.host ?? "", "exec", sealed?.id ?? "", "cat", "/run/secrets/password", "/greeting");
  expect(files).toBe(`s3cret\nuser ann on ${sealed?.host}`);
  // Tasks that had already completed do not run again.
  expect(await docker("m1", "service", "ps", "--format", "{{.CurrentState}}", "once")).toMatch(/^(Complete.*\n?)+$/);
});

test("accepts new changes, and keeps them across a leader change", async () => {
  await docker("m1", "service", "scale", "--detach", "shop_web=3");
  await waitForContainers("shop_web", 3);
  const first = await leader();
  await lab.killAgent(first);
  const next = nodeNames.slice(0, 3).find((host) => host !== first) ?? "";
  await eventually("a write without the old leader", async () => {
    return (await dockerTry(next, "service", "update", "--detach", "--label-add", "a=b", "shop_web")).code === 0;
  });
  await lab.start(first);
  await waitUntilHealthy();
});

test("treats a demoted manager as a worker, regardless of the role in its certificate", async () => {
  const identity = join(temporaryDirectory, "w1-as-manager.json");
  const output = (file: string) => {
    const args = [process.execPath, `${root}/test/e2e/harness/call-as.ts`, file, `${lab.host("m1").address}:2377`];
    return lab.exec("client", args);
  };
  expect((await output(identity)).stdout).toContain("is no longer a manager");
  expect((await output(`${getStateDirectory("m2")}/identity.json`)).stdout).toContain("admitted");
});

test("rotates the root CA on the upgraded nodes", async () => {
  const printed = await docker("m1", "swarm", "ca", "--rotate");
  expect(printed).toContain(await docker("m2", "swarm", "ca"));
  const format = "{{.Status}} {{.TLSStatus}}";
  expect(new Set((await docker("m1", "node", "ls", "--format", format)).split("\n"))).toEqual(new Set(["Ready Ready"]));
  await waitUntilHealthy();
});

test("accepts a new access grant on the upgraded nodes", async () => {
  const files = join(temporaryDirectory, "alice");
  await skein("m1", "access", "grant", "alice", "--role", "view", "--output", files);
  const variables = [
    `DOCKER_HOST=tcp://${lab.host("m2").address}:2376`,
    "DOCKER_TLS_VERIFY=1",
    `DOCKER_CERT_PATH=${files}`,
  ];
  const listed = await lab.exec("client", ["env", ...variables, "docker", "service", "ls", "--format", "{{.Name}}"]);
  expect(listed).toMatchObject({ code: 0, stdout: expect.stringContaining("shop_web") });
});

test("supports autolock and unlock on the upgraded nodes", async () => {
  await docker("m1", "swarm", "update", "--autolock");
  const key = await docker("m1", "swarm", "unlock-key", "-q");
  await eventually("a locked disk", async () => isLocked("m3"));
  await lab.killAgent("m3");
  await lab.start("m3");
  expect(await docker("m3", "info", "--format", "{{.Swarm.LocalNodeState}}")).toBe("locked");
  expect(await unlock("m3", key)).toMatchObject({ code: 0 });
  await waitUntilHealthy();
});
