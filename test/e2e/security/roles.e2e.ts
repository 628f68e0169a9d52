import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Output } from "../../../deploy/tools/command.ts";
import {
  docker,
  lab,
  removeAllServices,
  root,
  skein,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/*
 * Tests each role from a remote host with three clients: the docker CLI with environment variables, the docker CLI with
 * a context, and docker-py.
 */

let directory: string;
const address = `tcp://${lab.host("m2").address}:2376`;
const compose = JSON.stringify({
  services: { web: { image: "busybox", command: "sleep 9999", stop_grace_period: "1s" } },
});

beforeAll(async () => {
  await waitUntilHealthy();
  directory = await mkdtemp(join(tmpdir(), "skein-roles-"));
  for (const stack of ["shop", "blog"]) {
    await lab.exec("m1", ["docker", "stack", "deploy", "-c", "-", stack], compose);
    await waitForContainers(`${stack}_web`, 1);
  }
});
afterAll(async () => {
  await docker("m1", "node", "update", "--label-rm", "by", "w1");
  for (const stack of ["shop", "blog"]) await docker("m1", "stack", "rm", stack);
  await removeAllServices();
  await rm(directory, { recursive: true, force: true });
});

const all = ["blog_web", "shop_web"];
const roles = [
  { role: "view", rights: [], services: all, scaled: "requires the deploy role", labelled: "requires the admin role" },
  {
    role: "deploy",
    rights: ["--stack", "shop"],
    services: ["shop_web"],
    scaled: "done",
    labelled: "requires the admin role",
  },
  { role: "admin", rights: [], services: all, scaled: "done", labelled: "done" },
];

const onClient = (args: readonly string[]): Promise<Output> =>
  lab.exec("client", ["env", `HOME=${directory}`, ...args]);

/** Returns the operations that the stock docker CLI is allowed to perform with this command prefix. */
async function probePermissions(args: readonly string[]): Promise<object> {
  const listed = await onClient([...args, "service", "ls", "--format", "{{.Name}}"]);
  const scaled = await onClient([...args, "service", "scale", "--detach", "shop_web=2"]);
  const labelled = await onClient([...args, "node", "update", "--label-add", "by=docker", "w1"]);
  const outcome = ({ code, stderr }: Output): string => (code === 0 ? "done" : stderr);
  return { services: splitLines(listed.stdout.trim()).sort(), scaled: outcome(scaled), labelled: outcome(labelled) };
}

describe.each(roles)("$role", ({ role, rights, services, scaled, labelled }) => {
  const may = { services, scaled: expect.stringContaining(scaled), labelled: expect.stringContaining(labelled) };
  const grant = (...more: readonly string[]) =>
    skein("m1", "access", "grant", role, "--role", role, ...rights, ...more);

  test("enforces the role for the `docker` CLI with DOCKER_TLS_VERIFY and for docker-py", async () => {
    const files = `${directory}/${role}`;
    await grant("--output", files);
    const variables = [`DOCKER_HOST=${address}`, "DOCKER_TLS_VERIFY=1", `DOCKER_CERT_PATH=${files}`];
    expect(await probePermissions(["env", ...variables, "docker"])).toEqual(may);
    const python = await onClient(["/usr/bin/python3", `${root}/test/e2e/harness/docker-py.py`, address, files]);
    expect(python.stderr).toBe("");
    expect(JSON.parse(python.stdout)).toEqual(may);
  });

  test("enforces the role for a client that uses an imported Docker context", async () => {
    const archive = `${directory}/${role}.tar`;
    await grant("--context", archive);
    expect(await onClient(["docker", "context", "import", role, archive])).toMatchObject({ code: 0 });
    expect(await probePermissions(["docker", "--context", role])).toEqual(may);
  });
});
