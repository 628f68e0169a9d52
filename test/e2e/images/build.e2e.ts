import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  docker,
  engine,
  lab,
  nodeNames,
  removeAllServices,
  runningContainers,
  skein,
  splitLines,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { fetchVersions, writeProject, writeVersion } from "./project.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-build-"));

beforeAll(() => waitUntilHealthy());
afterAll(async () => {
  await docker("m1", "stack", "rm", "--detach=false", "built");
  await removeAllServices();
  const digests = splitLines(await skein("m1", "image", "ls", "--stack=built", "--quiet"));
  if (digests.length > 0) await skein("m1", "image", "rm", "--stack=built", ...digests);
  for (const node of nodeNames) {
    const filters = ["--filter=reference=built_web", "--filter=reference=*/built_web"];
    const ids = new Set(splitLines(await engine(node, "image", "ls", "--quiet", ...filters)));
    if (ids.size > 0) await engine(node, "image", "rm", "--force", ...ids);
  }
  rmSync(directory, { recursive: true });
});

/**
 * Deploys from m2. The CLI also uses the skeind socket as its local Docker Engine, as it does for a user who is logged
 * in to a manager.
 */
const deploy = (): Promise<string> =>
  skein("m2", "stack", "deploy", "--timeout=180s", "-c", join(directory, "compose.yml"), "built");

test("builds a project and runs it on every node without a registry, and restarts no task when the unchanged project is redeployed", async () => {
  writeProject(directory, { base: "busybox" });
  writeVersion(directory, "1", 1_000);
  expect(await deploy()).toMatch(/^Pushed built_web:latest to \w+, \w+/m);
  expect(await fetchVersions(lab, nodeNames)).toEqual(nodeNames.map(() => "1"));

  const containers = await runningContainers("built_web");
  expect(await deploy()).not.toMatch(/^\w{12}: Pushed/m);
  expect(await runningContainers("built_web")).toEqual(containers);

  writeVersion(directory, "2", 1_000);
  expect(await deploy()).toContain("sent 1 of 2 layers");
  expect(await fetchVersions(lab, nodeNames)).toEqual(nodeNames.map(() => "2"));
});
