import { expect, test } from "vitest";
import { runOnSwarm } from "./swarm-command.ts";

const timeout =
  "attaching to network failed, make sure your network options are correct and check manager logs: context deadline exceeded";

/**
 * Runs the command line with a fake that fails the first attempts with the given errors. Returns the exit code and the
 * commands that ran.
 */
async function getCommands(line: string, errors: readonly string[]): Promise<readonly (string | number)[]> {
  const lines: string[] = [];
  const { code } = await runOnSwarm(async (next) => {
    const stderr = errors[lines.push(next) - 1] ?? "";
    return { code: stderr === "" ? 0 : 125, stdout: "", stderr };
  }, line);
  return [code, ...lines];
}

test.each([
  ["docker start box", "docker start box"],
  ["docker stop a && docker rename a b && docker start b", "docker start b"],
  ["docker run --detach --name box busybox", "docker rm --force box; docker run --detach --name box busybox"],
])("retries only the failed command after a network attachment timeout (%j)", async (line, repeated) => {
  expect(await getCommands(line, [timeout])).toEqual([0, line, repeated]);
});

test.each([
  ["docker stop a && docker rename a b && docker start b", "docker start b"],
  ["docker restart a", "docker restart a"],
])("starts the container again if Swarm lost its network during `%s`", async (line, repeated) => {
  expect(await getCommands(line, ["network net not found"])).toEqual([0, line, repeated]);
});

test("does not retry a command after any other error", async () => {
  expect(await getCommands("docker start box", ["network net not found"])).toEqual([125, "docker start box"]);
});

test("returns the timeout error after three failed attempts", async () => {
  expect(await getCommands("start", [timeout, timeout, timeout, timeout])).toEqual([125, "start", "start", "start"]);
});
