import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { downloadContainerdEngine } from "../../../deploy/setup/newer-engine.ts";
import { attempt } from "../../../deploy/tools/command.ts";
import { getReadOnlySocketPath } from "../../../worker/docker-socket.ts";
import {
  docker,
  engine,
  environment,
  eventually,
  fetchFromClient,
  lab,
  leader,
  managerNames,
  nodeNames,
  root,
  runningContainers,
  skein,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/*
 * Tests a service that runs on five nodes and tracks an image tag in a private registry. Checks the requests that the
 * registry receives, a rollback while the registry is unavailable, and a secret in an environment variable. The tests
 * depend on each other.
 */

const directory = mkdtempSync(join(tmpdir(), "skein-outside-"));
const login = ["--config", directory] as const;
let registry: ChildProcess | undefined;
let address = "";
let image = "";

afterAll(async () => {
  registry?.stdin?.end();
  await lab.down();
  rmSync(directory, { recursive: true });
});

async function startRegistry(): Promise<void> {
  const command = [process.execPath, `${root}/test/e2e/registry.ts`, "5000", "joe:opal"];
  const [program = "", ...args] = lab.wrapCommand("client", command);
  const started = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
  registry = started;
  await once(started.stdout, "data");
  address = `${lab.host("client").address}:5000`;
  image = `${address}/team/app:1`;
  writeFileSync(join(directory, "config.json"), JSON.stringify({ auths: { [address]: { auth: btoa("joe:opal") } } }));
}

/** On m1, creates an image that consists of busybox and one more layer. */
async function commitVersion(name: string, version: number): Promise<void> {
  await engine("m1", "run", "--name", "base", "--network", "none", "busybox", "sh", "-c", `echo ${version} >/version`);
  await engine("m1", "commit", "base", name);
  await engine("m1", "rm", "base");
}

/** Pushes a version of the image to the registry, and removes the engine's local copy. Returns the image digest. */
async function push(version: number, name = image): Promise<string> {
  await commitVersion(name, version);
  const output = await engine("m1", ...login, "push", name);
  await engine("m1", "rmi", name);
  return /digest: (\S+)/.exec(output)?.[1] ?? "";
}

async function readVersions(service: string): Promise<readonly string[]> {
  const containers = await runningContainers(service);
  return await Promise.all(containers.map(({ host, id }) => engine(host, "exec", id, "cat", "/version").catch(String)));
}

async function takeRequests(): Promise<readonly string[]> {
  return splitLines((await fetchFromClient(`http://${address}/requests`)) ?? "");
}

const selectDownloads = (requests: readonly string[]): readonly string[] =>
  requests.filter((line) => line.startsWith("GET blobs"));

async function waitForVersion(version: number, manager = "m1"): Promise<void> {
  const isSettled = async (): Promise<boolean> =>
    (await docker(manager, "service", "inspect", "--format", "{{json .UpdateStatus}}", "app")).includes("completed");
  const isEverywhere = async (): Promise<boolean> => (await readVersions("app")).join("") === String(version).repeat(5);
  await eventually(`version ${version}`, async () => (await isSettled()) && (await isEverywhere()), 180_000);
}

describe.each(["classic", "containerd"])("with the %s image store", (store) => {
  beforeAll(async () => {
    registry?.stdin?.end();
    await lab.down();
    const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
    const engine = store === "containerd" ? await downloadContainerdEngine() : undefined;
    await lab.up({ managers: 3, workers: 2, agents: true, images, engine });
    await waitUntilHealthy();
    await startRegistry();
  });

  test("downloads each blob of an image index only once for five nodes", async () => {
    await push(1);
    await fetchFromClient(`http://${address}/index?image=team/app/1`);
    writeFileSync(join(directory, "secret"), "basalt\n");
    await docker("m1", "secret", "create", "pw", join(directory, "secret"));
    await takeRequests();
    const options = [
      ...["--name", "app", "--mode", "global", "--with-registry-auth", "--stop-signal", "KILL"],
      ...["--update-parallelism", "0", "--update-monitor", "1s", "--rollback-parallelism", "0"],
      ...["--rollback-monitor", "1s", "--secret", "pw", "--env", 'PASSWORD={{secret "pw"}}'],
      ...["--log-driver", "json-file", "--log-opt", "env=PASSWORD"],
    ];
    await docker("m1", ...login, "service", "create", "--detach", ...options, image, "sh", "-c", "echo up; sleep 9999");
    await waitForContainers("app", 5);
    const downloads = selectDownloads(await takeRequests());
    expect(downloads).toHaveLength(3); // The three downloads are the image config and two layers.
    expect(new Set(downloads).size).toBe(3);
  });

  test("passes a secret as an environment variable, and does not reveal its value to any client", async () => {
    const [{ host, id } = { host: "", id: "" }] = (await runningContainers("app")).filter(({ host }) => host === "m2");
    expect(await engine(host, "exec", id, "sh", "-c", 'echo "[$PASSWORD]"')).toBe("[basalt]");
    expect(await engine(host, "logs", "--details", id)).toContain("basalt");
    const env = environment(getReadOnlySocketPath(lab.host(host).skeinSocket));
    const commands = [
      ["inspect", id],
      ["logs", "--details", id],
      ["top", id],
      ["service", "inspect", "app"],
      ["service", "logs", "--details", "app"],
      ["service", "ps", "--no-trunc", "app"],
      ["events", "--since", "1", "--until", "0s", "--format", "{{json .}}"],
    ];
    for (const command of commands) {
      const { stdout, stderr, code } = await attempt(["docker", ...command], { env });
      expect([command, code, stderr, stdout !== "", stdout.includes("basalt")]).toEqual([command, 0, "", true, false]);
    }
    expect(await docker("m1", "inspect", "--format", "{{json .Config.Env}}", id)).toContain('"PASSWORD="');
    for (const name of nodeNames) expect(readFileSync(lab.host(name).skeinLog, "utf8")).not.toContain("basalt");
  });

  test("rejects a task from another stack that uses the private image without credentials", async () => {
    const format = ["--format", "{{.Spec.TaskTemplate.ContainerSpec.Image}}"];
    const pinned = await docker("m1", "service", "inspect", ...format, "app");
    const options = ["--label", "com.docker.stack.namespace=blog", "--restart-condition", "none", "--no-resolve-image"];
    await docker("m1", "service", "create", "--detach", "--name", "guest", ...options, pinned, "sleep", "9999");
    const state = await eventually("the task's outcome", async () => {
      const line = await docker("m1", "service", "ps", "--format", "{{.CurrentState}}", "guest");
      return /^(Running|Rejected)/.test(line) && line;
    });
    expect(state).toMatch(/^Rejected/);
    await docker("m1", "service", "rm", "guest");
  });

  test("polls the tag with HEAD requests, and downloads only the new blobs when the tag changes", async () => {
    await takeRequests();
    await docker("m1", "service", "update", "--detach", "--label-add", "skein.follow=10s", "app");
    const checks = await eventually("a check", () => takeRequests().then((lines) => lines.length > 0 && lines));
    expect(new Set(checks)).toEqual(new Set(["HEAD manifests 1"]));
    await push(2);
    await waitForVersion(2);
    // One node downloads the image config and the new layer. The leader's engine may also download the config to
    // determine the image's platform.
    const downloads = selectDownloads(await takeRequests());
    expect(new Set(downloads).size).toBe(2);
    expect(downloads.length).toBeLessThanOrEqual(3);
    expect(await skein("m1", "audit")).toMatch(/the label skein\.follow.*service update app/);
  });

  test("updates a service with `skein.follow` when its tag is pushed to the cluster's image store", async () => {
    const pushVersion = async (version: number): Promise<void> => {
      await commitVersion("own:1", version);
      await skein("m1", "image", "push", "own:1");
    };
    await pushVersion(7);
    const options = ["--label", "skein.follow=10s", "--stop-signal", "KILL", "--constraint", "node.hostname==w2"];
    await docker("m1", "service", "create", "--detach", "--name", "own", ...options, "own:1", "sleep", "9999");
    await waitForContainers("own", 1);
    await pushVersion(8);
    await eventually("the new version", async () => (await readVersions("own")).join() === "8");
    await docker("m1", "service", "rm", "own");
  });

  test("lets the engine pull the image when the registry responds too slowly", async () => {
    const slow = `${address}/slow:1`;
    const digest = await push(9, slow);
    await fetchFromClient(`http://${address}/faults?manifestDelayMs=6000`);
    const options = ["--with-registry-auth", "--no-resolve-image", "--stop-signal", "KILL", `${slow}@${digest}`];
    await docker("m1", ...login, "service", "create", "--detach", "--name", "slow", ...options, "sleep", "9999");
    const [{ host, id } = { host: "", id: "" }] = await waitForContainers("slow", 1);
    await fetchFromClient(`http://${address}/faults?manifestDelayMs=0`);
    expect(await engine(host, "inspect", "--format", "{{.Config.Image}}", id)).toContain(slow);
    await docker("m1", "service", "rm", "slow");
    await takeRequests();
  });

  test("rolls back while the registry is rate-limiting, even though no engine has the previous image", async () => {
    await fetchFromClient(`http://${address}/faults?isRateLimited=1`);
    for (const host of nodeNames) {
      await engine(host, "container", "prune", "--force");
      await engine(host, "image", "prune", "--all", "--force");
      expect(splitLines(await engine(host, "images", "--quiet", "skein.internal/app"))).toHaveLength(1);
    }
    await docker("m1", "service", "rollback", "--detach", "app");
    await waitForVersion(1);
    expect(selectDownloads(await takeRequests())).toEqual([]);
  });

  test("does not deploy a digest again after it was rolled back, even after a leader change", async () => {
    const previous = await leader();
    const others = managerNames.filter((name) => name !== previous);
    await lab.stopAgent(previous);
    await eventually("another leader", async () => (await leader(others)) !== previous);
    await fetchFromClient(`http://${address}/faults?isRateLimited=0`);
    await takeRequests();
    const checks: string[] = [];
    await eventually("two checks", async () => checks.push(...(await takeRequests())) >= 2);
    expect(new Set(checks)).toEqual(new Set(["HEAD manifests 1"]));
    expect(await skein(others[0] ?? "", "service", "inspect", "--pretty", "app")).toContain(
      "will not be deployed again",
    );
    await waitForVersion(1, others[0]);
  });
});
