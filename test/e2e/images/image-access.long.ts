import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Output } from "../../../deploy/tools/command.ts";
import { attempt } from "../../../deploy/tools/command.ts";
import { docker, engine, eventually, lab, skein, splitLines } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/*
 * Tests deploying pushed images with the stock docker CLI. The user is either an admin, or has the deploy role for the
 * stack "shop". Tasks run on w1.
 */

const directory = mkdtempSync(`${tmpdir()}/skein-image-access-`);
const onWorker = "--constraint=node.role==worker";

beforeAll(async () => {
  await startSmallLab(lab, 1);
  await skein("m1", "access", "grant", "ci", "--role=deploy", "--stack=shop", `--output=${directory}/ci`);
});
afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true });
});

function asDeployer(...args: readonly string[]): Promise<Output> {
  const variables = [
    `DOCKER_HOST=tcp://${lab.host("m1").address}:2376`,
    "DOCKER_TLS_VERIFY=1",
    `DOCKER_CERT_PATH=${directory}/ci`,
  ];
  return attempt(lab.wrapCommand("m1", ["env", `HOME=${directory}`, ...variables, "docker", ...args]));
}

/** Pushes an image that has `version` in an environment variable, and removes the image from the engine of m1. */
async function push(name: string, version: string, ...flags: readonly string[]): Promise<void> {
  const container = await engine("m1", "create", "--stop-signal=KILL", "busybox", "sleep", "100000");
  await engine("m1", "commit", `--change=ENV VERSION=${version}`, container, name);
  await engine("m1", "rm", container);
  await skein("m1", "image", "push", ...flags, name);
  await engine("m1", "image", "rm", name);
}

async function waitForVersion(service: string, version: string): Promise<void> {
  await eventually(
    `version ${version} of ${service}`,
    async () => {
      const [id] = splitLines(
        await engine("w1", "ps", "--quiet", `--filter=label=com.docker.swarm.service.name=${service}`),
      );
      return (
        id !== undefined &&
        (await engine("w1", "inspect", "--format={{.Config.Env}}", id)).includes(`VERSION=${version}`)
      );
    },
    120_000,
  );
}

function writeCompose(image: string): string {
  const deploy = { placement: { constraints: ["node.role==worker"] } };
  writeFileSync(`${directory}/compose.yml`, JSON.stringify({ version: "3.8", services: { web: { image, deploy } } }));
  return `--compose-file=${directory}/compose.yml`;
}

test("creates, updates and rolls back a service that uses a pushed image", async () => {
  await push("app:v2", "first");
  await docker("m1", "service", "create", "--detach", "--name=app", onWorker, "app:v2");
  await waitForVersion("app", "first");
  await push("app:v2", "second");
  await docker("m1", "service", "update", "--detach", "--image=app:v2", "app");
  await waitForVersion("app", "second");
  await docker("m1", "service", "rollback", "--detach", "app");
  await waitForVersion("app", "first");
});

test("lets a deployer deploy the stack's own image, and lets an admin deploy the next version", async () => {
  await push("app:v2", "shop1", "--stack=shop");
  expect(await asDeployer("stack", "deploy", "--detach", writeCompose("app:v2"), "shop")).toMatchObject({ code: 0 });
  await waitForVersion("shop_web", "shop1");
  await push("web:1", "shop2", "--stack=shop");
  await docker("m1", "stack", "deploy", "--detach", writeCompose("web:1"), "shop");
  await waitForVersion("shop_web", "shop2");
});

test("does not let a deployer run another stack's image, even if the node's engine has that image", async () => {
  await push("vault:1", "bank", "--stack=bank");
  await docker("m1", "stack", "deploy", "--detach", writeCompose("vault:1"), "bank");
  await waitForVersion("bank_web", "bank");
  const pinned = await docker(
    "m1",
    "service",
    "inspect",
    "--format={{.Spec.TaskTemplate.ContainerSpec.Image}}",
    "bank_web",
  );
  const container = await engine("w1", "ps", "--quiet", "--filter=name=bank_web");
  const local = (await engine("w1", "inspect", "--format={{.Config.Image}} {{.Image}}", container)).split(" ");
  const references = ["vault:1", pinned, ...local];
  const flags = ["--detach", "--restart-condition=none", "--label=com.docker.stack.namespace=shop", onWorker];
  for (const [index, image] of references.entries())
    expect(await asDeployer("service", "create", ...flags, `--name=shop_copy${index}`, image)).toMatchObject({
      code: 0,
    });
  for (const [index, image] of references.entries()) {
    // The lab has no registry, so a task that needs a registry keeps retrying its pull.
    const state = await eventually(
      `the task with ${image}`,
      async () => {
        const line = await docker("m1", "service", "ps", "--format={{.CurrentState}}|{{.Error}}", `shop_copy${index}`);
        return /^Running|\|./.test(line) && line;
      },
      120_000,
    );
    expect(state, image).toMatch(/^(Rejected|Preparing)/);
  }
});
