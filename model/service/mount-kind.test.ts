import { expect, it } from "vitest";
import { classifyMount, type MountFields, type MountKind } from "./mount-kind.ts";

const withType = (type: string): MountFields => ({
  Type: "volume",
  Source: "data",
  VolumeOptions: { DriverConfig: { Options: { type } } },
});

it.each<[MountFields, MountKind]>([
  [{ Type: "tmpfs" }, "scratch"],
  [withType("tmpfs"), "scratch"],
  [{ Type: "volume" }, "anonymous"],
  [{ Type: "bind", Source: "/var/run/docker.sock" }, "host-provided"],
  [{ Type: "bind", Source: "/etc/localtime" }, "host-provided"],
  [{ Type: "bind", Source: "/etc/timezone" }, "host-provided"],
  [{ Type: "bind", Source: "/sys/fs/cgroup" }, "host-provided"],
  [{ Type: "bind", Source: "/system" }, "external-data"],
  [{ Type: "bind", Source: "/srv", ReadOnly: true }, "read-only"],
  [{ Type: "volume", Source: "data", ReadOnly: true }, "read-only"],
  [{ Type: "volume", Source: "data.sock" }, "node-data"],
  [withType("nfs4"), "external-data"],
  [{ Type: "volume", Source: "data", VolumeOptions: { DriverConfig: { Name: "rexray" } } }, "external-data"],
])("classifies %j as %s", (mount, kind) => {
  expect(classifyMount(mount)).toBe(kind);
});
