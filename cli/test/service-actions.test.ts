import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { type Outcome, skein } from "./session.ts";
import { type Stub, startStub } from "./stub.ts";

/** Tests the service commands that docker does not have. */
let stub: Stub;
beforeEach(async () => {
  stub = await startStub();
});
afterEach(() => stub.stop());

const run = (...args: readonly string[]): Promise<Outcome> => skein(args, { host: stub.host });
const create = ["service", "create", "--no-resolve-image", "--name", "web", "--replicas", "2"];

test("`service stop`, `service start` and `service restart` wait for all tasks", async () => {
  await run(...create, "-d", "nginx");
  expect(await run("service", "start", "web")).toMatchObject({
    exitCode: 0,
    stdout: "web\nweb: 2/2 running\nService converged\n",
  });
  expect(await run("service", "restart", "-q", "web")).toMatchObject({ exitCode: 0, stdout: "web\n" });
  stub.state.rollout = () => ({ Outcome: "starting", Goal: "stopped" });
  expect(await run("service", "stop", "--timeout", "2s", "web")).toMatchObject({
    exitCode: 1,
    stdout: "web\nweb: stopping, 2 tasks left\n",
    stderr: expect.stringContaining("\nweb: stopping, 2 tasks left\n"),
  });
  stub.state.rollout = () => ({ Goal: "stopped", Done: 0 });
  expect(await run("service", "stop", "web")).toMatchObject({
    exitCode: 0,
    stdout: "web\nweb: stopped\nService converged\n",
  });
  const calls = stub.writes().map(({ call }) => call.replace(/a{9,}/, ""));
  expect(calls.slice(1)).toEqual(
    ["start", "restart", "stop", "stop"].map((verb) => `POST /skein/v1/services/serviceweb/${verb}`),
  );
});

describe("history", () => {
  test("lists revisions and rolls back to a selected revision", async () => {
    await run(...create, "-d", "nginx");
    const { stdout } = await skein(["service", "history", "web"], { host: stub.host, now: Date.now });
    expect(stdout.split("\n").map((line) => line.trimEnd())).toEqual([
      "REVISION     CREATED       BY        IMAGE          CHANGES",
      "2 *          3 hours ago   alice     nginx:latest   image nginx:0 → nginx, env A",
      "1            3 hours ago             nginx:0        created",
      "",
    ]);
    expect((await run("service", "history", "-q", "web")).stdout).toBe("2\n1\n");
    expect(await run("service", "rollback", "--to", "1", "web")).toMatchObject({ exitCode: 0 });
    expect(stub.writes().at(-1)?.call.replace(/a{9,}/, "")).toBe("POST /skein/v1/services/serviceweb/rollback?to=1");
  });
});

describe("rebalance", () => {
  test("previews the task moves of a rebalance, performs the moves and reports the result", async () => {
    await run(...create, "-d", "nginx");
    expect((await run("service", "rebalance", "--dry-run", "--all")).stdout.replace(/ +/g, " ")).toBe(
      "TASK FROM TO\nweb.2 m1 w1\n",
    );
    expect(stub.writes().slice(1)).toEqual([]);
    expect(await run("service", "rebalance", "web")).toMatchObject({ exitCode: 0, stdout: "web: moved 1 task\n" });
    expect(stub.writes().at(-1)?.call).toBe("POST /skein/v1/services/web/rebalance");
  });

  test.each([
    [
      { State: "stopped", Message: "stopped: the service is being updated" },
      "web: stopped: the service is being updated",
    ],
    [
      { State: "running", Message: "moving tasks" },
      "web: timed out after 2s; the rebalance continues in the background",
    ],
  ])("exits with code 1 when the rebalance does not complete: %j", async (status, args) => {
    await run(...create, "-d", "nginx");
    stub.state.rebalance = status;
    const outcome = await run("service", "rebalance", "--timeout", "2s", "--all");
    expect(outcome).toMatchObject({ exitCode: 1, stderr: `${args}\n` });
  });

  test("requires either service names or --all", async () => {
    expect(await run("service", "rebalance")).toMatchObject({ exitCode: 1 });
    expect(await run("service", "rebalance", "--all", "web")).toMatchObject({ exitCode: 1 });
  });
});
