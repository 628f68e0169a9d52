import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { docker } from "../../deploy/setup/docker-cli.ts";
import { type ClientFiles, RemoteEndpoint } from "./test/remote-endpoint.ts";

/* Runs the stock docker CLI against the API over TLS, as a remote client would. */

const hasDocker = existsSync(docker);
if (!hasDocker) console.error(`NOT RUN: the tests with the docker CLI, because ${docker} is not there`);

let endpoint: RemoteEndpoint;
let port: number;
beforeEach(async () => {
  endpoint = await RemoteEndpoint.start();
  port = await endpoint.listen({});
});
afterEach(() => endpoint.stop());

interface CommandResult {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

function start({ directory }: ClientFiles, ...argv: readonly string[]): ChildProcess {
  const env = {
    DOCKER_HOST: `tcp://127.0.0.1:${port}`,
    DOCKER_TLS_VERIFY: "1",
    DOCKER_CERT_PATH: directory,
    HOME: directory,
  };
  return spawn(docker, argv, { env, timeout: 90_000 });
}

async function waitForExit(child: ChildProcess, input = ""): Promise<CommandResult> {
  const output = { out: "", err: "" };
  child.stdout?.on("data", (part) => (output.out += String(part)));
  child.stderr?.on("data", (part) => (output.err += String(part)));
  child.stdin?.end(input);
  // The cast matches the arguments of Node's "close" event.
  const [code] = (await once(child, "close")) as [number | null];
  return { code, ...output };
}

describe.runIf(hasDocker)("the docker CLI over TLS", () => {
  test("connects with the TLS files of an access grant", async () => {
    const [alice, mallory] = [endpoint.client("alice"), endpoint.client("mallory")];
    endpoint.grant("alice", { kind: "key", digest: alice.digest });
    expect(await waitForExit(start(alice, "info", "--format", "{{.Swarm.LocalNodeState}}"))).toMatchObject({
      out: "active\n",
      err: "",
    });
    const rejected = await waitForExit(start(mallory, "service", "ls"));
    expect(rejected).toMatchObject({
      code: 1,
      err: expect.stringContaining("the certificate is invalid or has been revoked"),
    });
  });

  test("prints all output of `docker exec` even after stdin is closed", async () => {
    const alice = endpoint.client("alice");
    endpoint.grant("alice", { kind: "key", digest: alice.digest });
    endpoint.base.engine.replyTo = (path) => {
      if (path.endsWith("/containers/c1/exec")) return { status: 201, value: { Id: "e1" } };
      if (path.endsWith("/json")) return { status: 200, value: { Id: "c1", Running: false, ExitCode: 7 } };
      return undefined;
    };
    const { code, out } = await waitForExit(start(alice, "exec", "--tty", "c1", "cat"));
    expect({ code, out }).toEqual({ code: 7, out: expect.stringMatching(/^body:.*;after the end$/s) });
  });

  test("stops the event stream when the grant is revoked", async () => {
    const alice = endpoint.client("alice");
    const grant = endpoint.grant("alice", { kind: "key", digest: alice.digest });
    const event = { Type: "container", Action: "start", Actor: { ID: "c1", Attributes: {} }, time: 1, timeNano: 1 };
    endpoint.base.engine.onEvents = (response) => response.write(`${JSON.stringify(event)}\n`);
    const events = start(alice, "events");
    events.stdout?.once("data", () => endpoint.revoke(grant));
    expect(await waitForExit(events)).toMatchObject({
      out: expect.stringContaining("container start c1"),
      err: expect.stringContaining("EOF"),
    });
  });
});
