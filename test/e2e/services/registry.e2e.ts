import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { skein as skeinInProcess } from "../../../cli/test/session.ts";
import {
  docker,
  dockerTry,
  engine,
  eventually,
  fetchFromClient,
  lab,
  nodeNames,
  removeAllServices,
  root,
  skeinTry,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-registry-"));
const registries: ChildProcess[] = [];

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
});
afterAll(async () => {
  await removeAllServices();
  for (const { stdin } of registries) stdin?.end();
  await Promise.all(nodeNames.map((host) => forget(host)));
  rmSync(directory, { recursive: true });
});

/** Starts a registry on the client host. Returns its address as seen by the engines. */
async function registry(port: number, ...credentials: readonly string[]): Promise<string> {
  const args = [process.execPath, `${root}/test/e2e/registry.ts`, String(port), ...credentials];
  const [program = "", ...rest] = lab.wrapCommand("client", args);
  const started = spawn(program, rest, { stdio: ["pipe", "pipe", "inherit"] });
  registries.push(started);
  await once(started.stdout, "data");
  return `${lab.host("client").address}:${port}`;
}

/** Pushes an image that differs from busybox only in an environment variable. */
async function push(image: string, version: number, ...login: readonly string[]): Promise<void> {
  const base = await engine("m1", "create", "busybox:latest");
  await engine("m1", "commit", "--change", `ENV VERSION=${version}`, base, image);
  await engine("m1", "rm", base);
  await engine("m1", ...login, "push", image);
}

async function forget(host: string): Promise<void> {
  const address = lab.host("client").address;
  const images = await engine(host, "images", "--format", "{{.Repository}} {{.ID}}");
  const ours = splitLines(images).filter((line) => line.startsWith(address));
  const ids = [...new Set(ours.map((line) => line.split(" ")[1] ?? ""))];
  if (ids.length > 0) await engine(host, "rmi", "--force", ...ids);
}

/** Returns the image versions that the tasks' containers are actually running. */
async function versions(service: string, count = 5): Promise<readonly string[]> {
  const containers = await waitForContainers(service, count);
  return await Promise.all(
    containers.map(async ({ host, id }) => {
      const env = await engine(host, "inspect", "--format", "{{range .Config.Env}}{{println .}}{{end}}", id);
      return splitLines(env).find((line) => line.startsWith("VERSION=")) ?? "";
    }),
  );
}

const idleCommand = ["--stop-grace-period", "1s"] as const;
const five = (value: string): readonly string[] => Array.from({ length: 5 }, () => value);

test("rolls out an update only if the tag points to a new image", async () => {
  const image = `${await registry(5000)}/team/app:1`;
  await push(image, 1);
  const args = ["--quiet", "--name", "app", "--mode", "global", ...idleCommand];
  await docker("m1", "service", "create", ...args, image, "sleep", "100000");
  expect(await versions("app")).toEqual(five("VERSION=1"));
  const pinned = await docker(
    "m1",
    "service",
    "inspect",
    "app",
    "--format",
    "{{.Spec.TaskTemplate.ContainerSpec.Image}}",
  );
  expect(pinned).toMatch(/^10\.99\.0\.250:5000\/team\/app:1@sha256:[0-9a-f]{64}$/);

  await push(image, 2);
  const update = ["service", "update", "--quiet", "--update-parallelism", "5", "--update-monitor", "1s"] as const;
  await docker("m1", ...update, "--image", image, "app");
  await eventually("the new version everywhere", async () => `${await versions("app")}` === `${five("VERSION=2")}`);
  const before = (await waitForContainers("app", 5)).map(({ id }) => id).sort();
  await docker("m1", ...update, "--image", image, "app");
  expect((await waitForContainers("app", 5)).map(({ id }) => id).sort()).toEqual(before);

  const pulled = splitLines(await engine("w1", "images", "--quiet", "--no-trunc", "skein.internal/app"));
  expect(pulled).not.toEqual([]);
  // Set a disk usage limit of 1%, so that the node treats its disk as full and removes unused images.
  await docker("m1", "service", "rm", "app");
  await docker("m1", "node", "update", "--label-add", "skein.image-limit=1%", "w1");
  // Poll the log, because listing images can fail while the containerd image store removes one (moby/moby#52688).
  const areRemoved = async () => {
    const removals = readFileSync(lab.host("w1").skeinLog, "utf8").match(/removed an unused image.*/g) ?? [];
    return pulled.every((id) => removals.some((line) => line.includes(id)));
  };
  await eventually("the service's images to be removed", areRemoved, 120_000);
  const remaining = await engine("w1", "images", "--format", "{{.Repository}}");
  expect(remaining).not.toContain("/app");
  expect(remaining).toContain("busybox");
  await docker("m1", "node", "update", "--label-rm", "skein.image-limit", "w1");
});

test("detects that a tag points to a new image when the client sends no digest", async () => {
  const image = `${await registry(5002)}/team/web:1`;
  const args = ["--quiet", "--mode", "global", "--update-parallelism", "5", "--update-monitor", "1s", ...idleCommand];
  const update = ["service", "update", "--quiet"] as const;
  const everywhere = async (service: string, version: number): Promise<void> => {
    const isThere = async () => `${await versions(service)}` === `${five(`VERSION=${version}`)}`;
    await eventually(`version ${version} of ${service} everywhere`, isThere);
  };
  await push(image, 1);
  await docker("m1", "service", "create", ...args, "--name", "pinned", image, "sleep", "100000");
  await docker("m1", "service", "create", ...args, "--no-resolve-image", "--name", "bare", image, "sleep", "100000");
  await push(image, 2);
  await docker("m1", ...update, "--no-resolve-image", "--image", image, "pinned");
  await everywhere("pinned", 2);
  await push(image, 3);
  await docker("m1", ...update, "--force", "bare");
  await everywhere("bare", 3);
  const imageOf = ["--format", "{{.Spec.TaskTemplate.ContainerSpec.Image}}"] as const;
  expect(await docker("m1", "service", "inspect", "bare", ...imageOf)).toBe(image);
  expect(await docker("m1", "service", "inspect", "pinned", ...imageOf)).toContain(`${image}@sha256:`);

  // Without the registry, the nodes use their local image.
  registries.at(-1)?.stdin?.end();
  await docker("m1", ...update, "--force", "bare");
  expect(await versions("bare")).toEqual(five("VERSION=3"));
  const errors = ["--no-trunc", "--filter", "desired-state=running", "--format", "{{.Error}}"] as const;
  const cached = `pull failed, using cached image ${image}@sha256:`;
  expect(
    splitLines(await docker("m1", "service", "ps", "bare", ...errors)).filter((line) => line.includes(cached)),
  ).toHaveLength(5);
  for (const cli of [dockerTry, skeinTry]) {
    const { code, stderr } = await cli("m1", ...update, "--image", image, "pinned");
    expect(stderr).toMatch(/failed to resolve image .*connection refused.* keeps running \S+@sha256:/);
    expect(code).toBe(1);
  }
});

test("pulls with the service's registry credentials", async () => {
  const address = await registry(5001, "joe:secret");
  const config = join(directory, "docker");
  mkdirSync(config);
  writeFileSync(join(config, "config.json"), JSON.stringify({ auths: { [address]: { auth: btoa("joe:secret") } } }));
  const login = ["--config", config] as const;
  const image = `${address}/private:1`;
  await push(image, 3, ...login);

  const rejected = [
    "--detach",
    "--name",
    "refused",
    "--restart-condition",
    "none",
    "--constraint",
    "node.hostname==w1",
  ];
  await docker("m1", "service", "create", ...rejected, image, "sleep", "100000");
  await eventually("the refusal", async () => {
    const errors = await docker("m1", "service", "ps", "refused", "--no-trunc", "--format", "{{.Error}}");
    return errors.includes("create or update the service with --with-registry-auth");
  });

  const args = ["--quiet", "--with-registry-auth", "--name", "private", "--mode", "global", ...idleCommand];
  await docker("m1", ...login, "service", "create", ...args, image, "sleep", "100000");
  expect(await versions("private")).toEqual(five("VERSION=3"));
});

const onWorker = ["--constraint", "node.hostname==w1", "--update-monitor", "1s", ...idleCommand] as const;

test.each([
  [5003, "secret"],
  [5004, "secret1"],
  [5005, "secret12"],
])(
  "pulls the new image for a tag in a private registry with supplied or stored credentials (port %d, password %s)",
  async (port, password) => {
    const address = await registry(port, `joe:${password}`);
    const [image, name, config] = [`${address}/moved:1`, `moved-${port}`, join(directory, `docker-${port}`)];
    mkdirSync(config);
    writeFileSync(
      join(config, "config.json"),
      JSON.stringify({ auths: { [address]: { auth: btoa(`joe:${password}`) } } }),
    );
    const options = { host: `unix://${lab.host("m1").skeinSocket}`, environment: { DOCKER_CONFIG: config } };
    await push(image, 1, "--config", config);
    const create = ["service", "create", "--with-registry-auth", "--name", name, ...onWorker, image, "sleep", "100000"];
    expect(await skeinInProcess(create, options)).toMatchObject({ exitCode: 0, stderr: "" });
    // Every manager can use the stored credentials, even if it is not the leader.
    for (const [version, cli, host] of [
      [2, dockerTry, "m2"],
      [3, skeinTry, "m3"],
    ] as const) {
      await push(image, version, "--config", config);
      expect(await cli(host, "service", "update", "--quiet", "--image", image, name)).toMatchObject({
        code: 0,
        stderr: "",
      });
      expect(await versions(name, 1)).toEqual([`VERSION=${version}`]);
    }
  },
);

test("retries a rate-limited pull, reports its progress, and waits for a slow registry", async () => {
  const address = await registry(5006);
  const image = `${address}/slow:1`;
  const setFaults = (query: string) => fetchFromClient(`http://${address}/faults?${query}`);
  const status = async (): Promise<string> => {
    const [task = ""] = splitLines(await docker("m1", "service", "ps", "--quiet", "slow"));
    return await docker("m1", "inspect", "--format", "{{.Status.State}}: {{.Status.Message}}: {{.Status.Err}}", task);
  };
  await push(image, 11);
  await setFaults("isRateLimited=1");
  await docker("m1", "service", "create", "--detach", "--name", "slow", ...onWorker, image, "sleep", "100000");
  await eventually("the backoff", async () =>
    /^preparing: .*registry rate limit reached, retrying/.test(await status()),
  );
  await setFaults("isRateLimited=0&blobDelayMs=6000");
  await eventually("the progress", async () => /^preparing: pulling image: /.test(await status()));
  expect(await versions("slow", 1)).toEqual(["VERSION=11"]);
  expect(splitLines(await docker("m1", "service", "ps", "--quiet", "slow"))).toHaveLength(1);

  await push(image, 12);
  await setFaults("blobDelayMs=0&manifestDelayMs=4000");
  await docker("m1", "service", "update", "--quiet", "--force", "slow");
  expect(await versions("slow", 1)).toEqual(["VERSION=12"]);
  expect(await status()).toBe("running: started:");
});
