import { execFile } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { realClock, realRandom } from "../base/io/real.ts";
import { skein } from "../cli/test/session.ts";
import { createRoot } from "../manager/ca/io/certificate.ts";
import { inNewWorlds } from "./test/new-worlds.ts";
import { isOn, swarmOf } from "./test/rotation.ts";
import { type Machine, until, type World } from "./test/world.ts";

/* Runs CLI commands against a swarm whose nodes really rotate their certificates. */

const docker = "/usr/local/bin/docker";
const isHere = existsSync(docker);
if (!isHere) console.error(`NOT RUN: the test with the docker CLI, because ${docker} is not there`);

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

test.runIf(isHere)("docker swarm ca --rotate waits for the rotation and prints the new root CA", async () => {
  const machines = await swarmOf(world, 1, 1);
  const [via] = machines as [Machine];
  const env = { DOCKER_HOST: `unix://${via.socket}`, DOCKER_API_VERSION: "1.48", HOME: world.directory };
  const { stdout } = await promisify(execFile)(docker, ["swarm", "ca", "--rotate"], { env, timeout: 30_000 });
  const root = stdout.slice(stdout.indexOf("-----BEGIN"));
  for (const machine of machines) await until(`${machine.name} to trust it`, () => isOn(machine, root));
});

test("skein swarm ca rotates to a user-provided root CA, and reports an invalid one", async () => {
  const machines = await swarmOf(world, 1, 1);
  const [via] = machines as [Machine];
  const [root, other] = [createRoot(realClock.now(), realRandom), createRoot(realClock.now(), realRandom)];
  const file = (name: string, text: string): string => {
    const path = join(world.directory, name);
    writeFileSync(path, text);
    return path;
  };
  const [certificate, key] = [file("root.pem", root.certificate), file("root.key", root.key)];
  const run = (...words: string[]) => skein(["swarm", "ca", ...words], { host: `unix://${via.socket}` });
  const wrongKey = await run("--rotate", "--ca-cert", certificate, "--ca-key", file("other.key", other.key));
  expect(wrongKey).toMatchObject({ exitCode: 1, stdout: "" });
  expect(wrongKey.stderr).toContain("the root certificate and the key do not belong together");
  expect((await run("--ca-cert", certificate)).stderr).toContain("--ca-cert needs --rotate");
  expect((await run("--rotate", "--ca-cert", certificate)).stderr).toContain("--ca-cert needs --ca-key");
  expect((await run("--rotate", "--ca-cert", docker)).stderr).toContain("is not in PEM format");
  const done = await run("--rotate", "--ca-cert", certificate, "--ca-key", key);
  expect(done).toMatchObject({ exitCode: 0, stdout: root.certificate });
  expect(done.stderr).toContain("2 of 2 nodes have a new certificate, 2 trust the new root alone\n");
  for (const machine of machines) await until(`${machine.name} to trust it`, () => isOn(machine, root.certificate));
});
