import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { realRandom } from "../../base/io/real.ts";
import { createRoot } from "../../manager/ca/io/certificate.ts";
import { RemoteApiServer } from "../access/test/remote.ts";
import { skein } from "../test/session.ts";

let remote: RemoteApiServer;
let directory: string;
beforeEach(async () => {
  remote = await RemoteApiServer.start();
  directory = mkdtempSync(join(tmpdir(), "skein-tls-"));
});
afterEach(async () => {
  await remote.stop();
  rmSync(directory, { recursive: true, force: true });
});

async function getConnectionError(host: string, environment: Readonly<Record<string, string>>): Promise<string> {
  const all = { HOME: directory, DOCKER_CERT_PATH: directory, ...environment };
  const { exitCode, stderr } = await skein(["service", "ls"], { host, environment: all });
  expect(exitCode).toBe(1);
  return stderr;
}

test("explains how to get ca.pem when the file is missing", async () => {
  const output = await getConnectionError(remote.host, { DOCKER_TLS_VERIFY: "1" });
  expect(output).toContain(`TLS file ${directory}/ca.pem not found: run \`skein swarm ca\``);
});

test("rejects a server certificate signed by another CA", async () => {
  writeFileSync(join(directory, "ca.pem"), createRoot(Date.now(), realRandom).certificate);
  expect(await getConnectionError(remote.host, { DOCKER_TLS_VERIFY: "1" })).toContain("not signed by the CA in ca.pem");
});

test("reuses one connection for all requests of a command", async () => {
  const host = `unix://${remote.endpoint.socketPath}`;
  await skein(["access", "grant", "a", "--role", "view", "--host", remote.host], {
    host,
    directory,
    now: Date.now,
  });
  const environment = { DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: join(directory, "a") };
  const { stderr } = await skein(["service", "ps", "none"], { host: remote.host, environment });
  expect(stderr).toContain("none");
  expect(remote.connections).toBe(1);
});

test("explains a TLS mismatch between the client and the server", async () => {
  expect(await getConnectionError(remote.host, {})).toContain("set DOCKER_TLS_VERIFY=1");
  writeFileSync(join(directory, "ca.pem"), createRoot(Date.now(), realRandom).certificate);
  const server = await remote.endpoint.api.listen({ host: "localhost", port: 0 });
  // The cast is safe, because the server listens on TCP.
  const { port } = server.address() as { readonly port: number };
  expect(await getConnectionError(`tcp://localhost:${port}`, { DOCKER_TLS_VERIFY: "1" })).toContain(
    "does not use TLS on this port",
  );
});
