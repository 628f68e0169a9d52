import { expect, test } from "vitest";
import type { Mount, ServiceSpec } from "../../../model/service/spec.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { getBackupWarnings } from "./deploy-warnings.ts";

const backedUp = "skein.backup.to=offsite";

function createSpec(options: readonly string[], mounts: readonly Mount[] = []): ServiceSpec {
  const spec = serviceSpec("db", ["volume=data:/var/lib/db", ...options]);
  const { ContainerSpec } = spec.TaskTemplate;
  const Mounts = [...(ContainerSpec.Mounts ?? []), ...mounts];
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Mounts } } };
}

test("warns about the writable bind mounts of a service with backups until a label accepts them", () => {
  const mounts: readonly Mount[] = [
    { Type: "bind", Source: "/opt/uploads", Target: "/uploads" },
    { Type: "bind", Source: "/opt/config", Target: "/config", ReadOnly: true },
    { Type: "bind", Source: "/etc/localtime", Target: "/etc/localtime" },
    { Type: "bind", Source: "/var/run/docker.sock", Target: "/var/run/docker.sock" },
  ];
  expect(getBackupWarnings(createSpec([backedUp], mounts))).toEqual([expect.stringMatching(/ignore=\/uploads$/)]);
  expect(getBackupWarnings(createSpec([backedUp, "skein.volume-ignore=/uploads"], mounts))).toEqual([]);
  expect(getBackupWarnings(createSpec([], mounts))).toEqual([]);
});

test("warns when a dump could not be restored because the service has several volumes", () => {
  const options = [
    backedUp,
    "volume+=uploads:/uploads",
    "skein.backup.command=dump",
    "skein.backup.restore-command=load",
  ];
  expect(getBackupWarnings(createSpec(options))).toEqual([expect.stringContaining("skein.backup.volumes")]);
  expect(getBackupWarnings(createSpec([...options, "skein.backup.volumes=data"]))).toEqual([]);
});
