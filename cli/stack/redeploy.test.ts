import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { docker } from "../../deploy/setup/docker-cli.ts";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

/* Tests redeploying a stack against the real API and planner. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  directory = mkdtempSync(join(tmpdir(), "skein-redeploy-"));
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

type Client = "skein" | "docker";

async function run(client: Client, ...args: string[]): Promise<string> {
  const outcome = await (client === "skein"
    ? skein(args, { host: cluster.host, directory })
    : cluster.docker(args, directory));
  if (outcome.exitCode !== 0) throw new Error(outcome.stderr);
  return outcome.stdout.replace(/ +/g, " ");
}

function deploy(client: Client, file: object, ...flags: string[]): Promise<string> {
  writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
  return run(client, "stack", "deploy", "-d", "--resolve-image=never", "-c", "compose.yml", ...flags, "shop");
}

const hasDocker = existsSync(docker);

describe.each(["replicated-job", "global-job"])("an unchanged %s", (mode) => {
  const file = (labels: object = {}): object => ({
    services: { migrate: { image: "app:1", deploy: { mode, labels, restart_policy: { condition: "none" } } } },
  });
  const iteration = (): number | undefined => cluster.world.state.serviceByName("shop_migrate")?.jobIteration;
  const deployUntil = async (client: Client, state: string): Promise<void> => {
    const created = cluster.pauseUntilServiceExists("shop_migrate");
    await deploy(client, file());
    await created;
    cluster.play(`report shop_migrate.m1a=${state}`);
  };

  test.each([
    ["failed:1", 1],
    ["rejected", 1],
    ["complete", 0],
    ["running", 0],
  ])("is rerun by `skein stack deploy` only after a failure (last task: %s, new runs: %i)", async (state, runs) => {
    await deployUntil("skein", state);
    const plan = await deploy("skein", file(), "--dry-run");
    expect(plan).toContain(
      runs === 1 ? "restart service shop_migrate: the last run failed" : "keep service shop_migrate",
    );
    await deploy("skein", file());
    expect(iteration()).toBe(runs);
    expect([...cluster.world.state.tasks()]).toHaveLength(1 + runs);
  });

  test.runIf(hasDocker).each(["failed:1", "complete", "running"])(
    "is always rerun by `docker stack deploy`, as in Swarm (last task %s)",
    async (state) => {
      await deployUntil("docker", state);
      await deploy("docker", file());
      expect(iteration()).toBe(1);
    },
  );

  test.runIf(hasDocker)("has identical Spec and PreviousSpec after a second `docker stack deploy`", async () => {
    await deployUntil("docker", "complete");
    await deploy("docker", file());
    const [{ Spec, PreviousSpec }] = JSON.parse(await run("docker", "service", "inspect", "shop_migrate"));
    expect(PreviousSpec).toEqual(Spec);
  });

  test("is not rerun when the request has no rerun parameter", async () => {
    await deployUntil("skein", "complete");
    await run("skein", "service", "update", "-d", "shop_migrate");
    expect(iteration()).toBe(0);
  });

  test.runIf(hasDocker)("is rerun only once when two deploys overlap", async () => {
    await deployUntil("docker", "failed:1");
    const args = ["stack", "deploy", "-d", "--resolve-image=never", "-c", "compose.yml", "shop"];
    const outcomes = await cluster.runConcurrently([1, 2].map(() => () => cluster.docker(args, directory)));
    expect(outcomes.map(({ exitCode }) => exitCode)).toEqual([0, 0]);
    expect(iteration()).toBe(1);
  });

  test.runIf(hasDocker).each([{ "skein.schedule": "@yearly" }, { "skein.stopped": "true" }])(
    "is not run by a deploy when it has the label %o",
    async (labels) => {
      await deploy("docker", file(labels));
      await deploy("docker", file(labels));
      expect(iteration()).toBe(0);
    },
  );
});

describe("a deploy right after `stack rm`", () => {
  const networks = [
    ["a fixed subnet", { ipam: { config: [{ subnet: "10.84.1.0/24" }] } }],
    ["a fixed VXLAN ID", { driver_opts: { "com.docker.network.driver.overlay.vxlanid_list": "5000" } }],
  ] as const;

  describe.each(["skein", "docker"] as const)("with %s", (client) => {
    test.runIf(client === "skein" || hasDocker).each(networks)(
      "waits for the old tasks to stop before starting new tasks (network with %s)",
      async (_, network) => {
        const file = { services: { web: { image: "web:1" } }, networks: { default: network } };
        const states = (): string[] => [...cluster.world.state.tasks()].map(({ status }) => status.state);
        await deploy(client, file);
        await cluster.pauseUntilServiceExists("shop_web");
        await run(client, "stack", "rm", "shop");
        await deploy(client, file);
        expect(states()).toEqual(["running", "new"]);
        cluster.runTasks();
        expect(states()).toEqual(["running"]);
      },
    );
  });
});

test.runIf(hasDocker).each(["skein", "docker"] as const)(
  "`--network name=` finds a network whose name has capital letters (%s CLI)",
  async (client) => {
    await run(client, "network", "create", "-d", "overlay", "Back");
    await run(
      client,
      "service",
      "create",
      "-d",
      "--no-resolve-image",
      "--name=web",
      "--network=name=Back,alias=www",
      "web:1",
    );
    const { state } = cluster.world;
    expect(state.serviceByName("web")?.spec.TaskTemplate.Networks).toEqual([
      { Target: state.networkByName("Back")?.id, Aliases: ["www"] },
    ]);
  },
);

describe("--prune", () => {
  const before = {
    services: { web: { image: "web:1", networks: ["front", "back"], secrets: ["key"], configs: ["site", "extra"] } },
    networks: { front: {}, back: {} },
    secrets: { key: { file: "compose.yml" } },
    configs: { site: { content: "a" }, extra: { content: "b" } },
  };
  const after = {
    services: { web: { image: "web:1", networks: ["front"], configs: ["site"] } },
    networks: { front: {}, back: {} },
    configs: { site: { content: "changed" } },
  };
  const names = (): string[] => {
    const { state } = cluster.world;
    const networks = [...state.networks()].filter(({ removedAt }) => removedAt === undefined);
    return [...networks, ...state.secrets(), ...state.configs()]
      .map(({ spec }) => spec.Name)
      .filter((name) => name.startsWith("shop"))
      .sort();
  };
  const all = ["shop_back", "shop_extra", "shop_front", "shop_key", "shop_site", "shop_site.2"];

  test("removes the networks, secrets and configs that no revision needs, as --dry-run predicts", async () => {
    await deploy("skein", before);
    const plan = await deploy("skein", after, "--prune", "--dry-run");
    expect(plan.match(/^remove .*/gm)).toEqual(["remove network shop_back: unused"]);
    await deploy("skein", after, "--prune");
    const rollbackFiles = ["shop_extra", "shop_key"];
    expect(names()).toEqual([...rollbackFiles, "shop_front", "shop_site", "shop_site.2"].sort());
    for (let version = 2; version <= 12; version += 1)
      await deploy(
        "skein",
        { ...after, services: { web: { ...after.services.web, image: `web:${version}` } } },
        "--prune",
      );
    expect(names().filter((name) => rollbackFiles.includes(name))).toEqual([]);
  });

  test("keeps the networks, secrets and configs that an automatic rollback may need", async () => {
    await deploy("skein", before);
    await cluster.pauseUntilServiceExists("shop_web");
    const web = { ...after.services.web, deploy: { update_config: { failure_action: "rollback" } } };
    await deploy("skein", { ...after, services: { web } }, "--prune");
    expect(names()).toEqual(all);
  });

  test("removes nothing when the flag is omitted", async () => {
    await deploy("skein", before);
    await deploy("skein", after);
    expect(names()).toEqual(all);
  });

  test("keeps objects that are in use, and objects that the stack does not own", async () => {
    await deploy("skein", before);
    await run("skein", "network", "create", "-d", "overlay", "shop_manual");
    await run(
      "skein",
      "service",
      "create",
      "-d",
      "--no-resolve-image",
      "--network=shop_back",
      "--config=shop_extra",
      "other:1",
    );
    const file = { ...after, secrets: { key: { external: true, name: "shop_key" } } };
    expect(await deploy("skein", file, "--prune", "--dry-run")).not.toContain("remove");
    await deploy("skein", file, "--prune");
    expect(names()).toEqual([...all, "shop_manual"].sort());
  });
});

describe("after an update of 2 replicas has failed", () => {
  const update_config = { failure_action: "pause" };
  const file = (image, replicas) => ({ services: { web: { image, deploy: { replicas, update_config } } } });
  const getState = () => cluster.world.state.serviceByName("shop_web")?.updateStatus?.state;
  beforeEach(async () => {
    const created = cluster.pauseUntilServiceExists("shop_web");
    await deploy("skein", file("app:1", 2));
    await created;
    cluster.play("work");
    await deploy("skein", file("app:2", 2));
    for (const report of ["1b=ready", "1a=shutdown", "1b=failed:7"]) cluster.play(`report shop_web.${report}`);
    // A failure at the same instant as the retry would count against the resumed update.
    cluster.play("wait 1000");
    expect(getState()).toBe("paused");
  });

  test.each([
    [2, "resumes the paused update", "updating"],
    [3, "may resume the paused update", "paused"],
    [0, "ends the paused update", "completed"],
  ])("previews a deploy of %i replicas: %s", async (replicas, detail, state) => {
    const isKnownToFail = state === "paused";
    const expected = isKnownToFail ? "change service shop_web: replicas 2 → 3\n" : detail;
    expect(await deploy("skein", file("app:2", replicas), "--dry-run")).toContain(expected);
    const deployed = deploy("skein", file("app:2", replicas));
    await (isKnownToFail ? expect(deployed).rejects.toThrow("update paused") : deployed);
    expect(getState()).toBe(state);
  });

  test("scaling to the same replica count leaves the update paused", async () => {
    await run("skein", "service", "scale", "--detach", "shop_web=2");
    expect(getState()).toBe("paused");
    await expect(run("skein", "service", "scale", "shop_web=2")).rejects.toThrow("paused");
  });
});

test("reserves the DNS names of pruned services, but not of inactive profiles", async () => {
  const [service, networks] = [{ image: "app:1" }, { default: { name: "shared" } }];
  const getNames = (name: string) => cluster.world.state.serviceByName(name)?.composeFile?.names?.toSorted();
  await deploy("skein", { services: { web: service, db: service }, networks });
  await deploy("skein", { services: { app: service, debug: { ...service, profiles: ["x"] } }, networks }, "--prune");
  expect(getNames("shop_app")).toEqual(["app", "db", "web"]);
  await deploy("skein", { services: { app: service, worker: service }, networks });
  expect(getNames("shop_worker")).toEqual(["app", "db", "web", "worker"]);
});
