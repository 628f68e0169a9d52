import { execFile } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { skein } from "../../../cli/test/session.ts";
import { docker } from "../../../deploy/setup/docker-cli.ts";
import { createRoot } from "../../../manager/ca/io/certificate.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm, usesRoot } from "../harness/rotation.ts";

/* Runs CLI commands against a swarm of real nodes that rotate their certificates. */

const hasDocker = existsSync(docker);
if (!hasDocker) console.error(`NOT RUN: the test with the docker CLI, because ${docker} is not there`);

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

test.runIf(hasDocker)("`docker swarm ca --rotate` waits for the rotation and prints the new root CA", async () => {
  const testNodes = await startSwarm(cluster, 1, 1);
  const [via] = testNodes as [TestNode];
  const env = { DOCKER_HOST: `unix://${via.socket}`, DOCKER_API_VERSION: "1.48", HOME: cluster.directory };
  const { stdout } = await promisify(execFile)(docker, ["swarm", "ca", "--rotate"], { env, timeout: 90_000 });
  const root = stdout.slice(stdout.indexOf("-----BEGIN"));
  for (const testNode of testNodes) await until(`${testNode.name} to trust it`, () => usesRoot(testNode, root));
});

test("`skein swarm ca` rotates to a user-provided root CA, and rejects an invalid root CA", async () => {
  const testNodes = await startSwarm(cluster, 1, 1);
  const [via] = testNodes as [TestNode];
  const [root, other] = [createRoot(realClock.now(), realRandom), createRoot(realClock.now(), realRandom)];
  const file = (name: string, text: string): string => {
    const path = join(cluster.directory, name);
    writeFileSync(path, text);
    return path;
  };
  const [certificate, key] = [file("root.pem", root.certificate), file("root.key", root.key)];
  const run = (...words: string[]) => skein(["swarm", "ca", ...words], { host: `unix://${via.socket}` });
  const wrongKey = await run("--rotate", "--ca-cert", certificate, "--ca-key", file("other.key", other.key));
  expect(wrongKey).toMatchObject({ exitCode: 1, stdout: "" });
  expect(wrongKey.stderr).toContain("the root certificate does not match the key");
  expect((await run("--ca-cert", certificate)).stderr).toContain("--ca-cert requires --rotate");
  expect((await run("--rotate", "--ca-cert", certificate)).stderr).toContain("--ca-cert requires either --ca-key");
  expect((await run("--rotate", "--ca-cert", docker)).stderr).toContain("is not in PEM format");
  const done = await run("--rotate", "--ca-cert", certificate, "--ca-key", key);
  expect(done).toMatchObject({ exitCode: 0, stdout: root.certificate });
  expect(done.stderr).toContain("2 of 2 nodes have a new certificate, 2 trust only the new root CA\n");
  for (const testNode of testNodes)
    await until(`${testNode.name} to trust it`, () => usesRoot(testNode, root.certificate));
});
