import { afterAll, beforeAll, expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

const world = new VolumeCluster();

async function runService(...words: readonly string[]): Promise<string> {
  const options = { host: `unix://${world.node("m1").socket}`, directory: world.cluster.directory };
  const { exitCode, stdout, stderr } = await skein(["service", ...words], options);
  expect(exitCode, stderr).toBe(0);
  return stdout;
}

const update = (name: string, ...flags: readonly string[]) =>
  runService("update", "--detach", "--no-resolve-image", ...flags, name);

async function inspect(name: string) {
  const [{ Spec }] = JSON.parse(await runService("inspect", name));
  const isStopped = Spec.Labels?.["skein.stopped"] === "true";
  return { isStopped, env: Spec.TaskTemplate.ContainerSpec.Env ?? [] };
}

beforeAll(() => world.setUp(), 60_000);
afterAll(() => world.cluster.close());

test.each([
  ["a", "update,stop", true, []],
  ["b", "stop,update,start", false, []],
  ["c", "stop,deploy", false, []],
  ["d", "label-add,update,label-rm", false, []],
  ["e", "update,label-add", false, ["A=1"]],
  ["f", "update,stop,start", false, []],
] as const)("rolls back service %s after %s, and leaves it stopped: %s", async (name, steps, isStopped, env) => {
  await runService("create", "--detach", "--no-resolve-image", "--name", name, "busybox");
  const flags: Record<string, readonly string[]> = {
    update: ["--env-add", "A=1"],
    deploy: ["--env-add", "A=1", "--label-rm", "skein.stopped"],
    "label-add": ["--label-add", "skein.stopped=true"],
    "label-rm": ["--label-rm", "skein.stopped"],
  };
  for (const step of steps.split(","))
    await (flags[step] ? update(name, ...flags[step]) : runService(step, "--detach", name));
  await runService("rollback", "--detach", name);
  expect(await inspect(name)).toMatchObject({ isStopped, env });
});
