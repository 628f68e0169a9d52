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

it.each([
  ["/srv/nginx.conf:/etc/nginx/nginx.conf", "host-provided"],
  ["/srv/conf:/etc/nginx/conf.d/", "host-provided"],
  ["/srv/init:/docker-entrypoint-initdb.d", "host-provided"],
  ["/srv/init.sql:/docker-entrypoint-initdb.d/init.sql", "host-provided"],
  ["/srv/app/logs:/var/log/nginx", "host-provided"],
  ["/srv/cache:/app/.cache", "host-provided"],
  ["/run/php:/run/php", "host-provided"],
  ["/:/host", "host-provided"],
  ["/srv/acme.json:/etc/traefik/acme.json", "external-data"],
  ["/srv/certs:/etc/letsencrypt", "external-data"],
  ["/srv/home-assistant:/config", "external-data"],
  ["/tmp/db:/data", "external-data"],
  ["/srv/uploads:/tmp/uploads", "external-data"],
  ["/srv/logs:/kafka/logs", "external-data"],
])("classifies the writable bind mount %s as %s", (mount, kind) => {
  const [Source, Target] = mount.split(":");
  expect(classifyMount({ Type: "bind", Source, Target })).toBe(kind);
});
