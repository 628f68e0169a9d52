import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../../deploy/images/build.ts";
import { repositoryRoot } from "../../deploy/lab/plan.ts";
import { buildDiskImage } from "../../deploy/vm/disk-image.ts";
import { VmNetwork } from "../../deploy/vm/network.ts";
import { prepareRootTree } from "../../deploy/vm/root-tree.ts";
import { emulationTimeoutMs, Server } from "../../deploy/vm/server.ts";
import { debianPackage } from "../e2e/harness/debian-package.ts";

/*
 * Reboots a single Debian 12 virtual machine with the package, and compares a service with a plain container.
 * systemd stops the containers and the engine while skeind still runs, which no lab reproduces.
 */

const network = new VmNetwork();
const server = new Server(network, "m1", 11);
const polling = { timeout: emulationTimeoutMs, interval: 2_000 };
const timeoutMs = 2 * emulationTimeoutMs;
const ports = { service: 8080, plain: 8081 } as const;
/** Serves a file with the secret and one line for each start. Like most servers, it exits with 0 on SIGTERM. */
const application = `trap "exit 0" TERM; echo started >>/data/starts; cat /data/starts /run/secrets/* >/tmp/index.html;
  httpd -p 80 -h /tmp; sleep 99999 & wait`;
let directory: string | undefined;

beforeAll(async () => {
  directory = await mkdtemp(`${tmpdir()}/skein-vm-`);
  const images = await buildDemoImages(() => {});
  const image = await buildDiskImage(directory, {
    tree: await prepareRootTree({ suite: "bookworm", architecture: "amd64" }),
    debianPackage: `${repositoryRoot}/${await debianPackage()}`,
    files: images.map(({ path }) => path).filter((path) => /busybox[^/]*$/.test(path)),
  });
  await network.create();
  await server.start(image);
}, timeoutMs);

afterAll(async () => {
  await server.stop();
  await network.remove();
  if (directory !== undefined) await rm(directory, { recursive: true, force: true });
});

async function fetchPage(port: number): Promise<string> {
  const url = `http://${server.address}:${port}/`;
  return (await network.attempt(["timeout", "10", "busybox", "wget", "-Y", "off", "-qO-", url])).stdout;
}

async function waitForPages(starts: number): Promise<void> {
  const lines = "started\n".repeat(starts);
  await expect.poll(() => fetchPage(ports.plain), polling).toBe(lines);
  await expect.poll(() => fetchPage(ports.service), polling).toBe(`${lines}password\n`);
  await expect.poll(() => server.docker("service", "ls", "--format", "{{.Replicas}}"), polling).toBe("1/1");
}

async function listTasksAndContainers(): Promise<readonly string[]> {
  return [
    await server.docker("service", "ps", "--format", "{{.ID}} {{.DesiredState}} {{.Error}}", "web"),
    await server.docker("ps", "--all", "--no-trunc", "--format", "{{.ID}} {{.Names}}"),
  ];
}

test(
  "the same containers serve again after `systemctl reboot`, and no restart attempt is used",
  async ({ onTestFailed }) => {
    onTestFailed(async () => {
      const { stdout } = await server.attempt("journalctl -b -1 -n 80", 60_000);
      console.error(`${stdout}\n${await server.diagnostics()}`);
    }, timeoutMs);
    // Use a long heartbeat period, because a virtual machine's clock runs slower when the machine is busy.
    await server.sh(`docker load -q -i /root/*.tar
      skein swarm init --advertise-addr ${server.address} --dispatcher-heartbeat 10m
      echo password | docker --host unix:///run/skein/skein.sock secret create password -
      docker run -d --name plain --restart always -v plain:/data -p ${ports.plain}:80 busybox sh -c '${application}'`);
    await server.docker(
      ...["service", "create", "--detach", "--no-resolve-image", "--name", "web", "--publish", `${ports.service}:80`],
      ...["--restart-condition", "on-failure", "--restart-max-attempts", "1", "--secret", "password"],
      ...["--mount", "source=web,target=/data", "busybox", "sh", "-c", application],
    );
    await waitForPages(1);
    const before = await listTasksAndContainers();

    await server.reboot();
    await waitForPages(2);
    // An attempt would have created a second task.
    expect(await listTasksAndContainers()).toEqual(before);
    expect(await server.sh("systemctl is-system-running")).toBe("running");
    const startTimes = "docker inspect -f '{{.Name}} {{.State.StartedAt}}' $(docker ps -q)";
    console.log(`container starts on the guest's clock:\n${await server.sh(startTimes)}`);
  },
  timeoutMs,
);
