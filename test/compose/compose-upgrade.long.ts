import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { parse } from "yaml";
import { omit } from "../../base/collections.ts";
import { run } from "../../deploy/tools/command.ts";
import { engine, environment, lab, root, skein, splitLines } from "../e2e/harness/cluster.ts";
import { startSmallLab } from "../e2e/harness/small-lab.ts";
import { previousSkeind } from "../e2e/upgrade/previous-version.ts";

/* Upgrades a node from the previous release, and checks that deploying the same file again restarts nothing. */

const directory = mkdtempSync(`${tmpdir()}/skein-compose-upgrade-`);

function writeProject(extensions: object = {}): void {
  const text = readFileSync(new URL("containers.yml", import.meta.url), "utf8");
  const file = parse(text, { merge: true }) as Readonly<Record<string, Readonly<Record<string, object>>>>; // A compose file.
  const { services = {}, "x-base": base } = file;
  const project = {
    ...omit(file, ["x-env-file-format"]),
    ...extensions,
    services: {
      ...omit(services, ["cleared", "once"]),
      mounts: { ...services["mounts"], tmpfs: "/mnt/defaults:rw,noexec,size=1m" },
      settings: { ...base, volumes: ["./settings.txt:/settings.txt:ro"] },
      job: { ...base, command: "true", container_name: "migration", restart: "no" },
      dependent: { ...base, depends_on: { job: { condition: "service_completed_successfully" } } },
    },
  };
  writeFileSync(`${directory}/compose.yml`, JSON.stringify(project));
  writeFileSync(`${directory}/app.env`, 'QUOTED="a b" # comment\n');
  writeFileSync(`${directory}/settings.txt`, "first");
}

async function deploy(cli = `${root}/bin/skein`): Promise<void> {
  const env = { ...environment(lab.host("m1").skeinSocket), PORT: "8001" };
  await run([cli, "stack", "deploy", "--resolve-image=never", "--timeout=2m", "shop"], { directory, env });
}

async function listContainerStarts(): Promise<readonly string[]> {
  const ids = splitLines(await engine("m1", "ps", "-aq", "--filter=label=com.docker.stack.namespace=shop"));
  return splitLines(await engine("m1", "inspect", "--format={{.Name}} {{.State.StartedAt}}", ...ids));
}

async function listRestartedServices(action: () => Promise<void>): Promise<readonly string[]> {
  const before = await listContainerStarts();
  await action();
  const added = (await listContainerStarts()).filter((start) => !before.includes(start));
  return added.map((start) => start.replace(/^\/shop_|\..*/g, ""));
}

let previousCli: string;

beforeAll(async () => {
  const skeind = await previousSkeind();
  previousCli = `${dirname(skeind)}/skein`;
  writeProject();
  vi.stubEnv("SKEIN_LAB_SKEIND", skeind);
  await startSmallLab(lab, 1, 0);
  vi.unstubAllEnvs();
  await deploy(previousCli);
});
afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true });
});

test("restarts nothing during the upgrade, or when the previous CLI deploys again", async () => {
  const upgrade = async (): Promise<void> => {
    await lab.stopAgent("m1");
    await lab.up({ managers: 1, workers: 0, agents: true, images: [] });
    await deploy(previousCli);
  };
  expect(await listRestartedServices(upgrade)).toEqual([]);
});

test("restarts nothing when the current CLI deploys again, after the changelog's step for env files", async () => {
  await expect(deploy()).rejects.toThrow("x-env-file-format: raw");
  writeProject({ "x-env-file-format": "raw" });
  expect(await listRestartedServices(deploy)).toEqual([]);
  expect(await skein("m1", "stack", "history", "shop")).toMatch(/^1\b/m);
});

test("resolves container_name in a container that the previous release has started", async () => {
  const client = await engine("m1", "ps", "-q", "--filter=name=shop_client");
  expect(await engine("m1", "exec", client, "nslookup", "-type=a", "named_process.")).toMatch(/Name:.*\nAddress/);
});

test("restarts only the service whose mounted file has changed in a later revision", async () => {
  writeFileSync(`${directory}/settings.txt`, "second");
  expect(await listRestartedServices(deploy)).toEqual(["settings"]);
});
