import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { run as runProcess } from "../../deploy/tools/command.ts";
import { buildServiceItem } from "../../manager/assign/shared-items.ts";
import { isLive } from "../../model/task/task.ts";
import { Cluster } from "../test/cluster.ts";
import { type Outcome, skein } from "../test/session.ts";

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  directory = mkdtempSync(`${tmpdir()}/skein-meaning-`);
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const run = (...args: string[]): Promise<Outcome> => skein(args, { host: cluster.host, directory });
const getService = (key: string) => assertPresent(cluster.world.state.serviceByName(`shop_${key}`), key);

function tryDeploy(file: object, ...flags: string[]): Promise<Outcome> {
  writeFileSync(`${directory}/compose.yml`, JSON.stringify(file));
  return run("stack", "deploy", "-d", "--resolve-image=never", ...flags, "shop");
}

async function deploy(file: object, ...flags: string[]): Promise<void> {
  const { exitCode, stderr } = await tryDeploy(file, ...flags);
  expect(exitCode, stderr).toBe(0);
}

test("adds container_name as a DNS name on the stack's own networks, without replacing a task", async () => {
  await run("network", "create", "--driver=overlay", "shared");
  const db = { image: "a", networks: ["default", "shared"] };
  const job = { image: "a", deploy: { mode: "replicated-job" } };
  const networks = { shared: { external: true } };
  await deploy({ services: { db, job }, networks });
  const listTasks = (): readonly string[] => [...cluster.world.state.tasks()].map(({ id }) => id);
  const before = listTasks();
  await deploy({
    services: { db: { ...db, container_name: "My_DB" }, job: { ...job, container_name: "b" } },
    networks,
  });
  expect(listTasks()).toEqual(before);
  const { state } = cluster.world;
  const names = ["shop_default", "shared"].map(
    (name) => buildServiceItem(state, assertPresent(state.networkByName(name), name).id, getService("db"))?.names,
  );
  expect(names).toEqual([
    ["shop_db", "db", "my_db"],
    ["shop_db", "db"],
  ]);
});

test("denies a limited user the container_name of a hidden service on the stack's network", async () => {
  await deploy({ services: { db: { image: "a" } } });
  await run("service", "create", "-d", "--no-resolve-image", "--name=vault", "--network=shop_default", "a");
  cluster.callAs({ name: "ann", role: "deploy", stacks: ["shop"] });
  expect((await tryDeploy({ services: { db: { image: "a", container_name: "vault" } } })).stderr).toContain(
    "DNS name vault",
  );
});

test("restricts a limited user's container_name like an alias", async () => {
  cluster.callAs({ name: "ann", role: "deploy", stacks: ["shop"] });
  await deploy({ services: { db: { image: "a", container_name: "vault" } } });
  expect(getService("db").restrictedNames?.map(({ name }) => name)).toContain("vault");
});

test.each([[[]], [["node.hostname == w2"]]])(
  "creates volumes on one node if a later service with the constraints %j mounts them all",
  async (constraints) => {
    cluster.play("nodes w1 w2");
    const services = {
      db: { image: "a", volumes: ["a:/a"] },
      app: { image: "a", volumes: ["b:/b"] },
      backup: {
        image: "a",
        volumes: ["a:/a", "b:/b"],
        depends_on: ["db", "app"],
        deploy: { placement: { constraints } },
      },
      unrelated: { image: "a", volumes: ["c:/c"], depends_on: ["db"] },
    };
    await deploy({ services, volumes: { a: {}, b: {}, c: {} } });
    const [db, app, backup, unrelated] = Object.keys(services).map((key) =>
      assertPresent([...cluster.world.state.tasksOfService(getService(key).id)][0]?.nodeId, key),
    );
    expect([db, app]).toEqual([backup, backup]);
    expect(unrelated).not.toBe(backup);
  },
);

test("puts the likely fix first for code and images, and lists many uploaded files in one warning", async () => {
  cluster.play("nodes w1");
  mkdirSync(`${directory}/code`);
  writeFileSync(`${directory}/code/bundle.js`, "a".repeat(2 ** 21));
  writeFileSync(`${directory}/logo.png`, "\0");
  for (const name of "abcdefgh") writeFileSync(`${directory}/${name}`, name);
  const writable = ["code", "logo.png", ..."abcd"].map((name) => `./${name}:/${name}`);
  const volumes = [".:/app", ...writable, ...[..."efgh"].map((name) => `./${name}:/${name}:ro`)];
  const { stderr } = await tryDeploy({ services: { web: { image: "a", volumes } } });
  expect(stderr.match(/(?<=cannot mount it\. To )\w+/g)).toEqual(["ship", "ship", "upload"]);
  expect(stderr.match(/(?<=applies to ).*(?=\))/g)).toEqual(["./b, ./c, ./d", "./f, ./g, ./h"]);
});

describe("a service with a limited restart policy", () => {
  const file = (image: string, restart = "no") => ({ services: { seed: { image, restart } } });
  const listTasks = () => [...cluster.world.state.tasksOfService(getService("seed").id)];
  function exitWith(state: "complete" | "failed"): void {
    const { id: taskId, nodeId } = assertPresent(listTasks().find(isLive), "a live task");
    const reports = [{ taskId, state, message: state, timestamp: cluster.world.now }];
    cluster.world.observe({ kind: "reports", nodeId: assertPresent(nodeId, "its node"), reports });
    cluster.runTasks();
  }

  test.each([
    ["no", "complete", "succeeded"],
    ["on-failure", "complete", "succeeded"],
    ["no", "failed", "succeeded"],
    ["no", "running", "failed"],
  ] as const)(
    "with restart: %s and a %s task, a deploy whose task exits with 0 has %s",
    async (restart, old, result) => {
      await deploy(file("a", restart));
      if (old !== "running") exitWith(old);
      cluster.pauseTasks();
      await deploy(file("b", restart));
      cluster.play("work");
      exitWith("complete");
      expect(cluster.world.state.stack("shop")?.revisions[1]?.state).toBe(result);
    },
  );

  test.each([
    ["failed", 1],
    ["complete", 0],
  ] as const)("an unchanged deploy after a %s task starts %i tasks", async (state, count) => {
    await deploy(file("a"));
    exitWith(state);
    await deploy(file("a"));
    await deploy(file("a"));
    expect(listTasks()).toHaveLength(1 + count);
    expect(cluster.world.state.stack("shop")?.revisions.at(-1)?.state).toBe("succeeded");
  });

  test.each([
    [{ restart: "no", ports: [80] }, 1],
    [{ restart: "no", healthcheck: { test: "true" } }, 1],
    [{ restart: "on-failure" }, 1],
    [{ restart: "no" }, 0],
  ])("with %j and exit code 0 after an hour, an unchanged deploy starts %i tasks", async (keys, count) => {
    const services = { seed: { image: "a", ...keys } };
    await deploy({ services });
    cluster.play("wait 3600000");
    exitWith("complete");
    await deploy({ services });
    expect(listTasks().filter(isLive)).toHaveLength(count);
  });

  test("an unchanged deploy replaces a task that a drain has stopped", async () => {
    await deploy(file("a"));
    for (const availability of ["drain", "active"]) await run("node", "update", `--availability=${availability}`, "m1");
    await deploy(file("a"));
    expect(listTasks().filter(isLive)).toHaveLength(1);
  });
});

test("refuses a deploy in which a service loses the mount that has its data", async () => {
  const file = (...volumes: string[]) => ({ services: { db: { image: "a", volumes } }, volumes: { data: {} } });
  await deploy(file("/srv:/a"));
  expect((await tryDeploy(file("data:/a"))).stderr).toContain("no longer mounts /srv");
  await deploy(file("data:/a"), "--yes");
  expect((await tryDeploy(file())).stderr).toContain("no longer mounts shop_data");
});

test.each([
  [{ replicas: 2 }, {}, ""],
  [{ replicas: 2, placement: { max_replicas_per_node: 1 } }, {}, "nothing was deployed"],
  [{ replicas: 2, placement: { max_replicas_per_node: 1 }, labels: ["skein.volume-affinity=off"] }, {}, ""],
  [{ mode: "global" }, {}, "warning"],
  [{}, { driver_opts: { type: "tmpfs", device: "tmpfs" } }, "warning"],
  [{}, {}, ""],
  [{ replicas: 2 }, { driver_opts: { type: "nfs" } }, ""],
  [{ replicas: 2, placement: { constraints: ["node.hostname == w1"] } }, {}, ""],
])("a reader with %j of the shared volume %j gets the response %j", async (settings, data, start) => {
  cluster.play("nodes w1");
  const web = { image: "b", volumes: ["data:/a:ro"], deploy: settings };
  const { stderr } = await tryDeploy({
    services: { app: { image: "a", volumes: ["data:/a"] }, web },
    volumes: { data },
  });
  expect(stderr).toMatch(start === "" ? /^$/ : new RegExp(`^${start}.*gets an empty copy`));
});

test.each([
  ["A=staging", /still get the values/],
  ["B=added", /^$/],
])("checks whether %s in a second --env-file overrides the containers' .env", async (line, warning) => {
  writeFileSync(`${directory}/.env`, "A=production");
  writeFileSync(`${directory}/more.env`, line);
  writeFileSync(`${directory}/compose.yml`, "services: { a: { image: a, env_file: .env } }");
  expect((await run("stack", "config", "--env-file=.env", "--env-file=more.env")).stderr).toMatch(warning);
});

test("names the stack that owns a network with a fixed name", async () => {
  await deploy({ services: { db: { image: "a" } }, networks: { default: { name: "fixed" } } });
  const { stderr } = await run("stack", "deploy", "-d", "--resolve-image=never", "staging");
  expect(stderr).toMatch(/fixed already exists in stack shop: .*external/);
});

test("warns if env_file keeps --env-file from selecting staging", async () => {
  writeFileSync(`${directory}/.env`, "A=production");
  writeFileSync(`${directory}/staging.env`, "COMPOSE_PROJECT_NAME=staging");
  const deployStaging = (file: object): Promise<Outcome> => {
    writeFileSync(`${directory}/compose.yml`, JSON.stringify(file));
    return run("stack", "deploy", "-d", "--strict", "--resolve-image=never", "--env-file=staging.env");
  };
  const { stderr } = await deployStaging({ services: { db: { image: "a", env_file: ".env" } } });
  expect(stderr).toMatch(/still get the values in \.env/);
  await deployStaging({ services: { db: { image: "a" } } });
  expect([...cluster.world.state.services()].map(({ spec }) => spec.Name)).toEqual(["staging_db"]);
});

test("creates a renamed volume on the node to which the same deploy sends a later service", async () => {
  cluster.play("nodes w1 w2");
  for (const node of ["m1", "w1", "w2"]) for (const verb of ["store", "holds"]) cluster.play(`${verb} ${node}`);
  for (const node of ["w1", "w2"]) {
    const side = { image: "a", volumes: [`${node}:/a:ro`] };
    const placement = { constraints: [`node.hostname == ${node}`] };
    const db = { image: "a", volumes: [`${node}:/a`], depends_on: ["side"], deploy: { placement } };
    await deploy({ services: { side, db }, volumes: { [node]: {} } }, "--yes");
    const tasks = [...cluster.world.state.tasks()].filter(({ desiredState }) => desiredState === "running");
    expect(tasks.map(({ nodeId }) => nodeId)).toEqual([node, node]);
  }
});

test("exports tmpfs options", async () => {
  await deploy({ services: { db: { image: "a", tmpfs: "/run:size=1k,exec" } } });
  expect((await run("stack", "export", "shop")).stdout).toContain("/run:size=1024,exec");
});

test("the launcher reads --env-file from a pipe, and does not apply its NODE_OPTIONS", async () => {
  writeFileSync(`${directory}/compose.yml`, "services: { a: { image: a$PIPED_TAG } }");
  const launcher = fileURLToPath(new URL("../../bin/skein", import.meta.url));
  const script = `printf 'PIPED_TAG=:7\\nNODE_OPTIONS=--require missing' | "$0" stack config --env-file /dev/stdin`;
  expect((await runProcess(["sh", "-c", script, launcher], { directory })).stdout).toContain("image: a:7");
}, 60_000);
