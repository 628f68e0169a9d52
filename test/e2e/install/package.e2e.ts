import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../../deploy/tools/command.ts";
import {
  docker,
  eventually,
  lab,
  removeAllServices,
  root,
  sleeper,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { debianPackage } from "../harness/debian-package.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-package-"));

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
});
afterAll(async () => {
  await lab.killAgent("w2");
  await lab.start("w2");
  await removeAllServices();
  rmSync(directory, { recursive: true });
});

test("runs an existing node using only the files in the Debian package", async () => {
  await docker("m1", "service", "create", "--quiet", "--name", "steady", "--mode", "global", ...sleeper);
  const before = await waitForContainers("steady", 5);
  await run(["dpkg-deb", "--extract", `${root}/${await debianPackage()}`, directory]);

  const { stateDirectory, skeinSocket, engineSocket, address } = lab.host("w2");
  const flags = ["--state-dir", `${stateDirectory}/skein`, "--socket", skeinSocket, "--engine-socket", engineSocket];
  const more = ["--advertise-addr", address, "--plugin-dir", "/run/docker/plugins"];
  await lab.killAgent("w2");
  await eventually("w2 to be marked down", async () => (await stateOfW2()) === "Down");
  const daemon = [`${directory}/usr/bin/skeind`, ...flags, ...more];
  // Start the daemon from a shell that exits immediately. The daemon is then reparented to the lab host, and is stopped
  // with the host's other processes.
  await lab.exec("w2", ["sh", "-c", 'setsid "$@" </dev/null >/dev/null 2>&1 &', "sh", ...daemon]);
  await eventually("w2 to be ready again", async () => (await stateOfW2()) === "Ready");
  expect(await waitForContainers("steady", 5)).toEqual(before);

  const command = [`${directory}/usr/bin/skein`, "--host", `unix://${lab.host("m1").skeinSocket}`];
  const listed = await run([...command, "service", "ls", "--format", "{{.Name}} {{.Replicas}}"]);
  expect(listed.stdout.trim()).toBe("steady 5/5");

  const again = await lab.exec("w2", daemon);
  expect([again.code, again.stderr]).toEqual([1, expect.stringContaining("another process is listening on")]);
  const there = ["--name", "later", "--constraint", "node.hostname==w2"];
  await docker("m1", "service", "create", "--quiet", ...there, ...sleeper);
  await waitForContainers("later", 1);
});

async function stateOfW2(): Promise<string> {
  return await docker("m1", "node", "ls", "--filter", "name=w2", "--format", "{{.Status}}");
}
