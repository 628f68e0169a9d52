import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { getImageDirectory } from "./image-directory.ts";

let DockerRootDir: string;
let settings: string;
/** The response of Docker Engine 29. */
const DriverStatus = [["driver-type", "io.containerd.snapshotter.v1"]] as const;

beforeEach(() => {
  DockerRootDir = mkdtempSync(join(tmpdir(), "skein-store-"));
  settings = join(DockerRootDir, "config.toml");
});
afterEach(() => rmSync(DockerRootDir, { recursive: true }));

test.each([[null], [undefined], [[["Backing Filesystem", "extfs"]] as const]])(
  "uses the engine's data directory when the driver status is %j",
  (status) => {
    mkdirSync(join(DockerRootDir, "containerd/daemon"), { recursive: true });
    const response = { DockerRootDir, ...(status !== undefined && { DriverStatus: status }) };
    expect(getImageDirectory(response, settings)).toBe(DockerRootDir);
  },
);

test("uses the root directory from the configuration of the system containerd, and defaults to /var/lib/containerd", () => {
  const directory = (): string => getImageDirectory({ DockerRootDir, DriverStatus }, settings);
  expect(directory()).toBe("/var/lib/containerd");
  writeFileSync(settings, '#root = "/a"\nversion = 2\n[plugins]\n  root = "/b"\n');
  expect(directory()).toBe("/var/lib/containerd");
  writeFileSync(settings, "version = 3\nroot = '/disk/containerd'\nstate = '/run/containerd'\n[plugins]\n");
  expect(directory()).toBe("/disk/containerd");
});

test("uses the engine's data directory when the engine started containerd itself", () => {
  const own = join(DockerRootDir, "containerd/daemon");
  mkdirSync(own, { recursive: true });
  expect(getImageDirectory({ DockerRootDir, DriverStatus }, settings)).toBe(own);
});
