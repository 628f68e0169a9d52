import { beforeEach, expect, test, vi } from "vitest";
import { ApiError } from "../../client/api/api.ts";
import { exec } from "./command.ts";

const post = vi.fn();
let tasks: readonly object[];
beforeEach(() => void post.mockReset().mockRejectedValue(new ApiError(403, "denied")));

const task = (ContainerID: string, Slot: number, { Status = {}, ...fields }: Record<string, unknown> = {}) => ({
  Slot,
  DesiredState: "running",
  Status: { State: "running", ContainerStatus: { ContainerID, PID: 1 }, ...(Status as object) },
  ...fields,
});

/** Returns the error, which is that of the exec request if the command has selected a container. */
function run(...args: string[]): Promise<unknown> {
  const get = async (path: string): Promise<unknown> => {
    if (path === "/tasks") return tasks;
    if (path === "/services/web") return { ID: "s", Spec: { Name: "web" } };
    throw new ApiError(404, "not found");
  };
  const context = { api: { get, post }, terminal: { isInteractive: false }, environment: { A: "1" } };
  return exec.execute(context as never, args).catch((error: unknown) => error);
}

test.each([
  ["the first replica", "web", [task("b", 2), task("a", 1)]],
  ["the named replica", "web.2", [task("b", 1), task("a", 2)]],
  ["the primary", "web", [task("b", 1), task("a", 2, { Status: { Checks: { Primary: { Passing: true } } } })]],
  ["a task that is not healthy yet", "web", [task("a", 1, { Status: { State: "starting" } })]],
  ["no stopping task", "web", [task("b", 1, { DesiredState: "shutdown" }), task("a", 2)]],
  ["no one-off task", "web", [task("b", 1, { Role: "run" }), task("a", 2)]],
])("selects %s", async (_, name, given) => {
  tasks = given;
  expect(await run("-e", "A", name, "ls", "-l")).toMatchObject({ exitCode: 125 });
  expect(post.mock.calls).toMatchObject([
    ["/containers/a/exec", { body: { Cmd: ["ls", "-l"], Env: ["A=1"], Tty: false } }],
  ]);
});

test.each([
  [["db"], "no such service: db"],
  [["web.2"], "skein service run web"],
  [["web", "-it", "sh"], "put options before the service name"],
  [["-it", "web", "pg_dump"], "omit -t"],
])("rejects %j", async (args, message) => {
  tasks = [task("a", 1)];
  expect(await run(...args)).toMatchObject({ exitCode: 125, message: expect.stringContaining(message) });
  expect(post).not.toHaveBeenCalled();
});
