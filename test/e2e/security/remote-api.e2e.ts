import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Output } from "../../../deploy/tools/command.ts";
import { lab, removeAllServices, skein, waitForContainers, waitUntilHealthy } from "../harness/cluster.ts";

/*
 * Tests the stock docker CLI on a host that does not run Skein. The CLI connects over TLS, using the certificate files
 * from an access grant.
 */

let directory: string;
beforeAll(async () => {
  await waitUntilHealthy();
  directory = await mkdtemp(join(tmpdir(), "skein-remote-"));
  await skein("m1", "access", "grant", "alice", "--role", "admin", "--output", `${directory}/alice`);
});
afterAll(async () => {
  await removeAllServices();
  await rm(directory, { recursive: true, force: true });
});

/** Returns the command that runs docker on the client host against a manager. */
function commandPrefix(manager: string, ...args: readonly string[]): string[] {
  const to = `tcp://${lab.host(manager).address}:2376`;
  const files = ["--tlscacert", "ca.pem", "--tlscert", "cert.pem", "--tlskey", "key.pem"];
  const named = files.map((arg) => (arg.startsWith("--") ? arg : `${directory}/alice/${arg}`));
  return ["env", `HOME=${directory}`, "docker", "--host", to, "--tlsverify", ...named, ...args];
}

function runRemotely(manager: string, args: readonly string[], input = ""): Promise<Output> {
  return lab.exec("client", commandPrefix(manager, ...args), input);
}

test("serves remote clients on every manager", async () => {
  const service = [
    "service",
    "create",
    "--detach",
    "--name",
    "ticking",
    "--mode",
    "global",
    "--stop-grace-period",
    "1s",
  ];
  const created = await runRemotely("m1", [...service, "busybox", "sh", "-c", "while sleep 0.1; do echo tick; done"]);
  expect(created).toMatchObject({ code: 0 });
  const containers = await waitForContainers("ticking", 5);
  const id = containers.find(({ host }) => host === "w2")?.id ?? "";
  for (const manager of ["m1", "m2", "m3"]) {
    const copied = await runRemotely(manager, ["exec", "--interactive", id, "cat"], "to the end\n");
    expect({ manager, ...copied }).toEqual({ manager, code: 0, stdout: "to the end\n", stderr: "" });
  }
});

test("closes a client's open streams on every manager when its access grant is revoked", async () => {
  const streams = ["m1", "m2", "m3"].map((manager) => {
    const [program = "", ...rest] = lab.wrapCommand(
      "client",
      commandPrefix(manager, "service", "logs", "--follow", "ticking"),
    );
    return spawn(program, rest, { stdio: ["ignore", "pipe", "ignore"] });
  });
  const ended = streams.map((stream) =>
    once(
      stream.on("error", () => undefined),
      "close",
    ),
  );
  await Promise.all(streams.map(line));
  await skein("m1", "access", "revoke", "alice");
  // The tasks keep logging, so only the revocation can end the streams.
  await Promise.all(ended);
  const rejected = await runRemotely("m2", ["node", "ls"]);
  expect(rejected).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("the certificate is invalid or has been revoked"),
  });
});

/** Resolves on the process's first output, and keeps draining its stdout. */
async function line({ stdout }: ChildProcess): Promise<void> {
  await new Promise((resolve) => stdout?.once("data", resolve).resume());
}
