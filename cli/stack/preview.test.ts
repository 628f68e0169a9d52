import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, expect, test } from "vitest";
import { parse } from "yaml";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

/* Compares `stack deploy --dry-run` and `stack export` with the behaviour of the real planner. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  directory = mkdtempSync(join(tmpdir(), "skein-preview-"));
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

async function run(...args) {
  const { exitCode, stdout, stderr } = await skein(args, { host: cluster.host, directory });
  if (exitCode !== 0) throw new Error(stderr);
  return stdout;
}

async function deploy(file, ...flags) {
  writeFileSync(join(directory, "compose.yml"), typeof file === "string" ? file : JSON.stringify(file));
  const printed = await run("stack", "deploy", "-d", "--resolve-image=never", ...flags, "shop");
  return printed.trim().replace(/ +/g, " ").split("\n");
}

const shop = (web = {}, content = "one") => ({
  services: { web: { image: "web:1", ports: ["80:80"], configs: ["site"], ...web } },
  configs: { site: { content } },
});

test.each([
  ["keep service shop_web", shop()],
  ["restart service shop_web: image web:1 → web:2", shop({ image: "web:2" })],
  ["restart service shop_web: env A", shop({ environment: { A: "secret" } })],
  ["restart service shop_web: configs", shop({}, "two")],
  ["restart service shop_web: ports", shop({ ports: [{ target: 80, published: 80, mode: "host" }] })],
  ["restart service shop_web: networks", { ...shop({ networks: ["back"] }), networks: { back: {} } }],
  ["change service shop_web: ports", shop({ ports: ["81:80"] })],
  ["change service shop_web: replicas 1 → 3", shop({ deploy: { replicas: 3 } })],
  ["change service shop_web: labels a", shop({ deploy: { labels: { a: "b" } } })],
  [
    "change service shop_web: placement (tasks move off nodes that no longer match)",
    shop({ deploy: { placement: { constraints: ["node.role==manager"] } } }),
  ],
])("%s", async (line, file) => {
  await deploy(shop());
  const { state } = cluster.world;
  const rows = () => JSON.stringify([...state.services(), ...state.networks(), ...state.configs()]);
  const [[task], before] = [state.tasks(), rows()];
  expect((await deploy(file, "--dry-run"))[0]).toBe(line);
  expect(rows()).toBe(before);
  await deploy(file);
  expect(rows() === before).toBe(line.startsWith("keep"));
  expect(state.task(task.id).desiredState).toBe(line.startsWith("restart") ? "shutdown" : "running");
});

test("a dry run predicts the outcome of a deploy", async () => {
  expect(await deploy(shop(), "--dry-run")).toEqual([
    "create service shop_web: web:1",
    "create network shop_default",
    "create config shop_site",
  ]);
  for (const content of ["one", "two"]) await deploy(shop({}, content));
  const other = { ...shop({}, "three"), services: { api: { image: "api:1" } } };
  expect(await deploy(other, "--dry-run")).toContain("keep service shop_web: not in the file");
  expect(await deploy(other, "--dry-run", "--prune")).toEqual([
    "create service shop_api: api:1",
    "remove service shop_web: not in the file",
    "keep network shop_default",
    "create config shop_site.3: new content",
    // The history keeps the first version.
  ]);
  await expect(deploy({ ...other, networks: { default: { internal: true } } })).rejects.toThrow(
    "differs from the file in internal",
  );
  await expect(deploy(shop({ deploy: { mode: "global" } }), "--dry-run")).rejects.toThrow("from replicated to global");
});

test("deploying an exported stack changes nothing", async () => {
  const full = fileURLToPath(new URL("../test/compose-files/full.yml", import.meta.url));
  await run("network", "create", "--driver=overlay", "back");
  await run("secret", "create", "key", full);
  for (const line of ["store m1", "holds m1 outside"]) cluster.play(line);
  const rare = {
    image: "a",
    network_mode: "host",
    privileged: true,
    security_opt: ["seccomp:unconfined"],
    platform: "linux/arm64",
    mem_limit: "64m",
    memswap_limit: "96m",
    tmpfs: "/tmp:mode=1777",
  };
  const more = `services: {rare: ${JSON.stringify(rare)}}\nnetworks: {front: {driver_opts: !reset {}}}`;
  await deploy(more, "-c", full, "-c", "compose.yml");
  const specs = () => [...cluster.world.state.services()].map(({ spec }) => spec);
  const before = specs();
  const exported = await run("stack", "export", "shop");
  expect(exported).toMatch(/^name: shop\n/);
  expect((await deploy(exported, "--dry-run", "--prune")).filter((line) => !line.startsWith("keep"))).toEqual([]);
  await deploy(exported, "--prune");
  expect(specs()).toEqual(before);
});

test("an export includes changes made after the deploy", async () => {
  const job = ["--name=shop_job", "--mode=replicated-job", "--replicas=4", "--max-concurrent=2"];
  const labels = ["--label=com.docker.stack.namespace=shop", "--label=com.docker.stack.image=job:1"];
  await run("service", "create", "-d", "--no-resolve-image", ...job, ...labels, "job:1");
  await run("service", "update", "-d", "--no-resolve-image", "--image", "job:2", "shop_job");
  expect(await run("stack", "export", "shop")).toMatch(/^# These settings of job .*: MaxConcurrent\..*image: job:2\n/s);
});

const lan = {
  driver: "macvlan",
  driver_opts: { parent: "eth0" },
  ipam: { config: [{ subnet: "192.0.2.0/24", gateway: "192.0.2.254", ip_range: "192.0.2.64/28" }] },
};

test("an export includes a macvlan network and its address settings", async () => {
  await deploy({ ...shop(), networks: { default: lan } });
  expect(parse(await run("stack", "export", "shop")).networks).toEqual({ default: lan });
});

test.each(["--driver=bridge", "--driver=macvlan --config-from=here"])(
  "exports a network as external when it was created with %s",
  async (flags) => {
    await run(
      "network",
      "create",
      "--scope=swarm",
      "--label=com.docker.stack.namespace=shop",
      ...flags.split(" "),
      "lan",
    );
    const networks = { lan: { external: true } };
    await deploy({ ...shop({ networks: ["lan"] }), networks });
    expect(parse(await run("stack", "export", "shop")).networks).toEqual(networks);
  },
);

test.each([
  [{}, { driver: "macvlan" }],
  [{}, { enable_ipv6: true }],
  [{ driver_opts: { encrypted: "false" } }, { driver_opts: { encrypted: "true" } }],
])("a dry run reports that an existing network cannot be changed (from %j to %j)", async (before, after) => {
  const file = (network) => ({ ...shop(), networks: { default: network } });
  await deploy(file(before));
  expect(await deploy(file(before), "--dry-run")).toContain("keep network shop_default");
  await expect(deploy(file(after), "--dry-run")).rejects.toThrow("differs from the file");
});

test("a read-only user can export a stack, but sensitive values are hidden", async () => {
  const file = shop({ environment: { TOKEN: "secret" } });
  await deploy(file);
  cluster.callAs({ name: "ann", role: "view" });
  expect(await run("stack", "export", "shop")).toMatch(/^# The view role .*TOKEN: ""/s);
  await expect(deploy(file, "--dry-run")).rejects.toThrow("--dry-run requires the deploy role");
});

test("a deploy fails if an existing network would not be encrypted", async () => {
  const warnings = async (network) => {
    writeFileSync(join(directory, "compose.yml"), JSON.stringify({ ...shop(), networks: { default: network } }));
    return (await skein(["stack", "deploy", "-d", "--resolve-image=never", "shop"], { host: cluster.host, directory }))
      .stderr;
  };
  await deploy(shop());
  expect(await warnings({})).toBe("");
  expect(await warnings({ driver_opts: { encrypted: "" } })).toContain(
    "shop_default differs from the file in driver_opts.encrypted",
  );
});

test("a dry run names the line of a missing external network", async () => {
  const file = { ...shop({ networks: ["proxy"] }), networks: { proxy: { external: true } } };
  await expect(deploy(file, "--dry-run")).rejects.toThrow(
    /^compose.yml:\d+:\d+ network "proxy" is declared as external/,
  );
});
