import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { docker } from "../../../deploy/setup/docker-cli.ts";
import type { TestCluster } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

test("docker fails after the default rollback, and succeeds with the next update", async () => {
  const manager = assertPresent((await startSwarm(cluster, 1, 0))[0], "the manager");
  manager.engine.images.add("busybox:latest");
  const env = { DOCKER_HOST: `unix://${manager.socket}`, DOCKER_CONFIG: "/nonexistent" };
  const run = (line: string) => promisify(execFile)(docker, ["service", ...line.split(" ")], { env });
  await run("create -d --no-resolve-image --name web busybox:latest");
  const update = (flags: string) => run(`update -q --no-resolve-image --update-monitor 1s ${flags} web`);
  await update("--rollback-monitor 1ms");
  // Most deploys leave a service unchanged, and the rollback returns to that spec.
  await update("--image busybox:latest");
  await expect(update("--image missing:2")).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/service update paused: .*rolled back/),
  });
  expect((await run("inspect -f {{.UpdateStatus.State}} web")).stdout).toMatch(/^rollback_/);
  await update("--image busybox:latest");
});
