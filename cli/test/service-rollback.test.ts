import { Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { Cluster } from "./cluster.ts";
import { skein } from "./session.ts";

/* Tests the data warnings and the prompt of `service rollback`. */

let cluster: Cluster;
beforeEach(async () => {
  cluster = await Cluster.start();
  const mount = "--mount type=volume,src=old,dst=/var/lib/postgresql/data";
  await run(`create -d --no-resolve-image --name db -l com.docker.stack.namespace=shop ${mount} postgres:16`);
});
afterEach(async () => {
  vi.restoreAllMocks();
  await cluster.stop();
});

const run = (line: string) => skein(["service", ...line.split(/ +/)], { host: cluster.host });
const getContainer = () => cluster.world.state.serviceByName("db")?.spec.TaskTemplate.ContainerSpec;

function reply(text: string | undefined): void {
  vi.spyOn(process, "stdin", "get").mockReturnValue(
    Object.assign(Readable.from([text ?? ""]), { isTTY: text !== undefined }),
  );
}

describe.each([
  ["--image postgres:17", /returns to the older image postgres:16/g],
  ["--mount-add type=volume,src=new,dst=/var/lib/postgresql/data", /no longer mounts new, and starts on/g],
  ["--mount-add type=volume,src=extra,dst=/extra --label-rm com.docker.stack.namespace", /no longer mounts extra/g],
])("a rollback of %s", (change, warning) => {
  test.each([
    ["n\n", "", 1],
    ["n\n", "--to 1", 1],
    ["y\n", "", 0],
    ["", "--yes --to 1", 0],
    [undefined, "", 0],
  ])("warns once with the terminal input %j and the flags %j, and exits with %i", async (input, flags, code) => {
    const first = getContainer();
    await run(`update -d --no-resolve-image ${change} db`);
    const second = getContainer();
    reply(input);
    const { exitCode, stderr } = await run(`rollback -d ${flags} db`);
    expect(stderr.match(warning), stderr).toHaveLength(1);
    expect(stderr.includes("[y/N]")).toBe(Boolean(input));
    expect([exitCode, getContainer()]).toEqual([code, code === 0 ? first : second]);
  });
});

test("does not prompt when the rollback keeps the image and the volumes", async () => {
  await run("update -d --env-add A=1 db");
  reply("n\n");
  expect(await run("rollback -d db")).toMatchObject({ exitCode: 0, stderr: "" });
});

test("prompts a user who is restricted to the service's stack", async () => {
  await run("update -d --no-resolve-image --image postgres:17 db");
  cluster.callAs({ name: "ci", role: "deploy", stacks: ["shop"] });
  reply("n\n");
  expect((await run("rollback -d db")).stderr).toMatch(/older image.*Canceled/s);
});

test("reviews the chosen revision instead of the previous spec", async () => {
  await run("update -d --no-resolve-image --image postgres:17 db");
  await run("update -d --env-add A=1 db");
  reply("n\n");
  expect((await run("rollback -d --to 1 db")).stderr).toMatch(/older image.*Canceled/s);
});
