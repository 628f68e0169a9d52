import { Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { Cluster } from "./cluster.ts";
import { skein } from "./session.ts";

/* Tests the prompt and the result of scaling a set of members below its majority. */

let cluster: Cluster;
beforeEach(async () => {
  cluster = await Cluster.start();
  const member = "--hostname db-{{.Task.Slot}} --mount type=volume,src=db-{{.Task.Slot}},dst=/data";
  await run(`create -d --no-resolve-image --name db --replicas 3 --update-monitor 1ms ${member} etcd:3`);
  await run("create -d --no-resolve-image --name web web:1");
});
afterEach(async () => {
  vi.restoreAllMocks();
  await cluster.stop();
});

const run = (line: string) => skein(["service", ...line.split(/ +/)], { host: cluster.host });
const getReplicas = (name: string) => cluster.world.state.serviceByName(name)?.spec.Mode.Replicated?.Replicas;

function reply(text: string | undefined): void {
  vi.spyOn(process, "stdin", "get").mockReturnValue(
    Object.assign(Readable.from([text ?? ""]), { isTTY: text !== undefined }),
  );
}

describe.each(["scale db=1", "update --replicas 1 db"])("service %s", (command) => {
  test.each([
    ["n\n", "", 1],
    ["y\n", "", 0],
    ["", " --yes", 0],
    [undefined, "", 1],
  ])(
    "with the terminal input %j and the flags %j exits with %i, and reports no convergence",
    async (input, flags, code) => {
      reply(input);
      const { exitCode, stdout, stderr } = await run(command.replace(" ", `${flags} `));
      expect([exitCode, getReplicas("db")], stderr).toEqual([code, code === 0 ? 1 : 3]);
      expect(stderr.includes("[y/N]")).toBe(Boolean(input));
      expect(stderr).toContain("keeps only 1 of its 3 members");
      expect(stderr.includes("check that it still accepts writes")).toBe(code === 0);
      expect(stdout).not.toContain("converged");
    },
  );
});

test("scales no other service when the prompt is declined", async () => {
  reply("n\n");
  await run("scale web=2 db=1");
  expect(getReplicas("web")).toBe(1);
});

test.each([0, 2])("does not prompt for %i replicas", async (replicas) => {
  reply("n\n");
  expect(await run(`scale db=${replicas}`)).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining("converged"),
  });
});
