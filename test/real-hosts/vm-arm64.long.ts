import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, expect, test } from "vitest";
import { buildDiskImage } from "../../deploy/vm/disk-image.ts";
import { VmNetwork } from "../../deploy/vm/network.ts";
import { prepareRootTree } from "../../deploy/vm/root-tree.ts";
import { emulationTimeoutMs, Server } from "../../deploy/vm/server.ts";
import { buildPackages } from "./build-package.ts";

const directory = mkdtempSync(`${tmpdir()}/skein-vm-`);
const network = new VmNetwork();
const server = new Server(network, "m1", 11);
const polling = { timeout: emulationTimeoutMs, interval: 3_000 };

afterAll(async () => {
  await server.stop();
  await network.remove();
  rmSync(directory, { recursive: true, force: true });
});

test("the arm64 package installs, creates a swarm and runs a service with a published port", {
  timeout: 3 * emulationTimeoutMs,
}, async ({ onTestFailed }) => {
  const [debianPackage = ""] = await buildPackages("--arch", "arm64");
  const tree = await prepareRootTree({ suite: "bookworm", architecture: "arm64" });
  await network.create();
  onTestFailed(async () => console.error(await server.diagnostics()), emulationTimeoutMs);
  await server.start(await buildDiskImage(directory, { tree, debianPackage, files: [] }));
  expect(await server.sh("uname -m")).toBe("aarch64");

  // Use --force-depends, because the guest's packages were only extracted, so dpkg has no record of the dependencies.
  await server.sh("dpkg --force-depends --install /root/skein.deb");
  await server.sh(`skein swarm init --advertise-addr ${server.address}`);
  await expect
    .poll(() => server.docker("node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}"), polling)
    .toBe("Ready Leader");

  // Publish a port, because that exercises the native calls to netlink and libnftables.
  await server.sh("mkdir /image; cp /bin/busybox /image; echo hello >/image/index.html");
  await server.sh("tar -C /image -c . | docker import - web");
  const flags = ["--detach", "--no-resolve-image", "--publish", "8080:80"];
  await server.docker("service", "create", ...flags, "web", "/busybox", "httpd", "-f", "-h", "/");
  const request = ["busybox", "wget", "-Y", "off", "-qO-", `http://${server.address}:8080/`];
  await expect.poll(async () => (await network.attempt(request)).stdout, polling).toBe("hello\n");
});
