import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { installDockerCompose } from "../../../deploy/setup/conda-programs.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { StackComposeStatus } from "../../../model/stack/api.ts";
import { engine, eventually, lab, root, skein, skeinTry, splitLines } from "../harness/cluster.ts";
import { databaseCommand, WriteLoad, webScript } from "./write-load.ts";

/* Moves two projects of the real Docker Compose to Skein and back under writes, and interrupts each step. */

interface Project {
  readonly name: string;
  readonly stack: string;
  readonly host: string;
  readonly port: number;
  /** The directory from which `skein` deploys the project's file. */
  readonly workstation: string;
  readonly policy: string;
  readonly file: object;
}

const directory = mkdtempSync(`${tmpdir()}/skein-compose-takeover-`);
const web = { image: "redis:7", init: true, command: ["sh", "-c", webScript] };
const healthcheck = { test: ["CMD", "redis-cli", "ping"], interval: "10s" };

/** Runs on a worker with `./data`, and is deployed from another directory under another name. */
const shop: Project = {
  ...{ name: "shop", stack: "store", host: "w1", port: 8080, workstation: "checkout", policy: "always" },
  file: {
    services: {
      db: { image: "redis:7", command: databaseCommand, restart: "always", volumes: ["./data:/data"], healthcheck },
      web: { ...web, restart: "always", ports: ["8080:80"], volumes: ["uploads:/uploads"], depends_on: ["db"] },
    },
    volumes: { uploads: {} },
  },
};
/** Runs on the only manager. Only the database's image declares its volume, and its port is open. */
const blog: Project = {
  ...{ name: "blog", stack: "blog", host: "m1", port: 8081, workstation: "blog", policy: "no" },
  file: {
    services: {
      db: { image: "redis-volume", command: databaseCommand, ports: ["6379:6379"] },
      web: { ...web, env_file: "web.env", ports: ["8081:80"], volumes: ["uploads:/uploads"], depends_on: ["db"] },
    },
    volumes: { uploads: {} },
  },
};
const projects = [shop, blog];
const loads = new Map<Project, WriteLoad>();
let dockerCompose = "";

const getLoad = (project: Project): WriteLoad => assertPresent(loads.get(project), "the project's load");
const getFile = (name: string): string => `${directory}/${name}/compose.yaml`;

function tryCompose({ host, name }: Project, ...args: readonly string[]): ReturnType<typeof lab.exec> {
  const engineHost = `DOCKER_HOST=unix://${lab.host(host).engineSocket}`;
  return lab.exec(host, ["env", engineHost, dockerCompose, "-f", getFile(name), ...args]);
}

async function compose(project: Project, ...args: readonly string[]): Promise<void> {
  const { code, stderr } = await tryCompose(project, ...args);
  expect(code, stderr).toBe(0);
}

function getDeployArgs({ workstation, stack }: Project, ...flags: readonly string[]): readonly string[] {
  return ["stack", "deploy", "--resolve-image=never", "-c", getFile(workstation), ...flags, stack];
}

async function listRunning({ host, name, stack }: Project, tool: "Compose" | "Skein"): Promise<readonly string[]> {
  const label = tool === "Compose" ? `com.docker.compose.project=${name}` : `com.docker.stack.namespace=${stack}`;
  return splitLines(await engine(host, "ps", "--filter", `label=${label}`, "--format", "{{.Names}}")).sort();
}

async function readPhase({ stack }: Project): Promise<string | undefined> {
  const status = await tryGetJson(lab.host("m1").skeinSocket, `/skein/v1/stacks/${stack}/compose`, 5_000);
  return (status as StackComposeStatus | undefined)?.Takeover?.Phase; // The route's response.
}

/** Checks that only this tool runs the project, with every acknowledged write and the uploaded file. */
async function expectServedBy(project: Project, tool: "Compose" | "Skein"): Promise<void> {
  await getLoad(project).awaitWrites();
  const [db = "", server = "", ...others] = await listRunning(project, tool);
  expect([...others, ...(await listRunning(project, tool === "Skein" ? "Compose" : "Skein"))]).toEqual([]);
  const { acknowledged } = getLoad(project);
  const stored = new Set(splitLines(await engine(project.host, "exec", db, "redis-cli", "lrange", "log", "0", "-1")));
  expect(acknowledged.filter((value) => !stored.has(value))).toEqual([]);
  expect(await engine(project.host, "exec", server, "cat", "/uploads/file")).toBe(project.name);
  if (project === blog) expect(await engine(project.host, "exec", server, "sh", "-c", "echo $TITLE")).toBe("My blog");
}

async function moveBack(project: Project): Promise<void> {
  await skein("m1", "stack", "rm", "--yes", project.stack);
  await compose(project, "up", "-d");
}

const readPolicy = ({ host, name }: Project): Promise<string> =>
  engine(host, "inspect", "-f", "{{.HostConfig.RestartPolicy.Name}}", `${name}-db-1`);

/** Undoes the one lasting effect of a takeover, so that each test starts with `restart: always`. */
async function resetPolicy(project: Project): Promise<void> {
  await engine(project.host, "update", `--restart=${project.policy}`, `${project.name}-db-1`, `${project.name}-web-1`);
}

function spawnOnClient(argv: readonly string[]): ChildProcessWithoutNullStreams {
  const [command = "", ...args] = lab.wrapCommand("client", argv);
  return spawn(command, args);
}

async function reboot(host: string): Promise<void> {
  await lab.kill(host);
  await lab.start(host);
}

beforeAll(async () => {
  dockerCompose = await installDockerCompose();
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("redis"));
  await lab.up({ managers: 1, workers: 1, agents: true, images });
  await engine("m1", "commit", "--change", "VOLUME /data", await engine("m1", "create", "redis:7"), "redis-volume");
  for (const project of projects) {
    for (const name of [project.name, project.workstation]) {
      mkdirSync(`${directory}/${name}`, { recursive: true });
      writeFileSync(`${directory}/${name}/web.env`, 'TITLE="My blog" # quoted\n');
      writeFileSync(getFile(name), JSON.stringify(project.file));
    }
    await compose(project, "up", "-d", "--pull=never");
    await engine(project.host, "exec", `${project.name}-web-1`, "sh", "-c", `echo ${project.name} >/uploads/file`);
    loads.set(project, new WriteLoad(spawnOnClient, `${lab.host(project.host).address}:${project.port}`));
  }
});
afterAll(async () => {
  for (const load of loads.values()) await load.stop();
  await lab.down();
  rmSync(directory, { recursive: true });
});

describe.each(projects)("project $name", (project) => {
  test("lists the containers and the data, and changes nothing without a confirmation", async () => {
    const { code, stderr } = await skeinTry("m1", ...getDeployArgs(project));
    console.log(stderr);
    expect(code).toBe(1);
    expect(stderr).toContain(`stops the containers ${project.name}-db-1, ${project.name}-web-1`);
    expect(stderr).toContain(project === shop ? `the path ${directory}/shop/data` : "the anonymous volume at /data");
    expect(stderr).not.toMatch(/service \w+ (gets|starts|does)|no longer reach/);
    const override = `${directory}/override.yaml`;
    writeFileSync(override, JSON.stringify({ services: { db: { environment: ["MODE=debug"], command: "true" } } }));
    const network = `--network=${project.name}_default`;
    await engine(project.host, "run", "--detach", "--name=guest", network, "redis:7", "sleep", "999");
    const flags = ["-c", override, `--compose-project=${project.name}`];
    const changed = await skeinTry("m1", ...getDeployArgs(project, ...flags));
    await engine(project.host, "rm", "--force", "guest");
    expect(changed.stderr).toContain("the containers guest and the services can no longer reach each other");
    expect(changed.stderr).toMatch(/gets other values of MODE than .*\n.* gets another command/);
    await expectServedBy(project, "Compose");
  });

  test("moves to Skein, survives a second deploy and a reboot there, and moves back", async () => {
    const load = getLoad(project);
    const restartMs = await load.measureDowntime(() => compose(project, "restart"));
    const takeoverMs = await load.measureDowntime(async () =>
      console.log(await skein("m1", ...getDeployArgs(project, "--yes"))),
    );
    await expectServedBy(project, "Skein");
    expect(await skein("m1", ...getDeployArgs(project))).toContain("is unchanged");
    await reboot(project.host);
    await expectServedBy(project, "Skein");
    const { stderr } = await skeinTry("m1", "stack", "rm", project.stack);
    expect(stderr).toContain(project === blog ? "unless Compose's stopped container still exists" : "--yes");
    const backMs = await load.measureDowntime(() => moveBack(project));
    console.log(
      `${project.name}: downtime of compose restart ${restartMs} ms, takeover ${takeoverMs} ms, way back ${backMs} ms`,
    );
    await expectServedBy(project, "Compose");
    expect(await readPolicy(project)).toBe(project === shop ? "unless-stopped" : "no");
    await resetPolicy(project);
  });

  test("blocks docker compose up on the stack's data, and kills the containers that Compose recreates", async () => {
    const inspect = (format: string): Promise<string> =>
      engine(project.host, "inspect", "-f", format, `${project.name}-db-1`);
    const expectBlocked = async (...command: readonly string[]): Promise<void> => {
      const startedAt = await inspect("{{.State.StartedAt}}");
      const { code, stderr } = await tryCompose(project, ...command);
      expect([code, stderr]).toEqual([1, expect.stringContaining(`blocked-by-skein-stack-${project.stack}`)]);
      expect(await inspect("{{.State.StartedAt}}")).toBe(startedAt);
    };
    await skein("m1", ...getDeployArgs(project, "--yes"));
    for (const command of [["up", "-d"], ["start"], ["restart", "db"]]) await expectBlocked(...command);

    await tryCompose(project, "up", "-d", "--force-recreate");
    await eventually("the kills", async () => (await listRunning(project, "Compose")).length === 0);
    const [code, from = "", to = ""] = (
      await inspect("{{.State.ExitCode}} {{.State.StartedAt}} {{.State.FinishedAt}}")
    ).split(" ");
    console.log(`${project.name}: the second database ran for ${Date.parse(to) - Date.parse(from)} ms`);
    expect(code).toBe("137");
    await eventually("the block", async () => (await inspect("{{.NetworkSettings.Networks}}")).includes("blocked"));
    expect(await readPolicy(project)).not.toBe("always");
    await expectBlocked("up", "-d");
    await expectServedBy(project, "Skein");
    await moveBack(project);
    await expectServedBy(project, "Compose");
    await resetPolicy(project);
  });

  test("starts Compose's containers again if the deploy fails", async () => {
    const broken = `${directory}/broken.yaml`;
    writeFileSync(broken, JSON.stringify({ services: { web: { command: "sh -c 'echo bad setting; exit 3'" } } }));
    const { code, stderr } = await skeinTry(
      "m1",
      ...getDeployArgs(project, "--yes", "--timeout=10s", "-c", broken, `--compose-project=${project.name}`),
    );
    console.log(stderr);
    expect(code).toBe(1);
    expect(stderr).toContain(`The Compose project ${project.name} is running on ${project.host}`);
    await expectServedBy(project, "Compose");
    expect(await readPolicy(project)).toBe(project.policy);
  });
});

const faults = {
  "the CLI is killed": { project: shop, inject: async () => undefined },
  "the leader is killed": { project: blog, inject: () => lab.killAgent("m1").then(() => lab.start("m1")) },
  "the node loses power": { project: shop, inject: () => reboot("w1") },
} as const;

/** Starts a deploy, and kills its CLI once the takeover has reached the phase. */
async function interruptDeploy(
  project: Project,
  phases: readonly string[],
  ...flags: readonly string[]
): Promise<void> {
  const env = { ...process.env, DOCKER_HOST: lab.endpoint("m1") };
  const cli = spawn(`${root}/bin/skein`, getDeployArgs(project, "--yes", ...flags), { env, stdio: "ignore" });
  const closed = once(cli, "close");
  const phase = await until({ what: `the phase ${phases[0]}`, timeoutMs: 60_000, everyMs: 5 }, async () => {
    const current = await readPhase(project);
    return phases.find((each) => each === current);
  }).finally(() => cli.kill("SIGKILL"));
  await closed;
  console.log(`interrupted in the phase ${phase}`);
}

const phases = ["preparing", "stopping", "starting"];

describe.each(Object.entries(faults))("if %s", (_, { project, inject }) => {
  // Without a pull, a poll can miss the first phase. The test with in-memory engines holds each phase.
  test.each(phases)("in the phase %s, the takeover still completes", async (phase) => {
    await interruptDeploy(project, phases.slice(phases.indexOf(phase)));
    await inject();
    await eventually("the end of the takeover", async () => (await readPhase(project)) === "done");
    await expectServedBy(project, "Skein");
    await moveBack(project);
    await expectServedBy(project, "Compose");
    await resetPolicy(project);
  });
});

test("returns to Compose if the only manager loses power during the undo", async () => {
  await interruptDeploy(blog, ["undoing"], "--timeout=10s", "-c", `${directory}/broken.yaml`);
  await reboot("m1");
  await eventually("the end of the undo", async () => (await readPhase(blog)) === "undone");
  await expectServedBy(blog, "Compose");
  console.log(await skein("m1", "volume", "ls"));
});

test("rejects a new, empty volume beside the volume of a project that is down", async () => {
  await compose(shop, "down");
  writeFileSync(getFile("checkout"), JSON.stringify(shop.file).replace("./data:", "/unused:"));
  const { code, stderr } = await skeinTry("m1", ...getDeployArgs(shop));
  expect(code).toBe(1);
  expect(stderr).toContain("volume store_uploads would start empty, although the unused volume shop_uploads");
});
