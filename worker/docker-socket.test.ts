import { expect, test } from "vitest";
import type { Mount, TaskSpec } from "../model/service/spec.ts";
import { getReadOnlySocketPath, withDockerSocket } from "./docker-socket.ts";

const bind = (Source: string): Mount => ({ Type: "bind", Source, Target: "/var/run/docker.sock", ReadOnly: true });

test.each([
  [undefined, "/var/run/docker.sock", "/run/skein/skein.sock"],
  ["view", "/var/run/docker.sock", "/run/skein/skein.view"],
  ["view", "/run/docker.sock", "/run/skein/skein.view"],
  [undefined, "//var/run/docker.sock", "/run/skein/skein.sock"],
  ["view", "/run/./skein/../docker.sock", "/run/skein/skein.view"],
  ["view", "/var/run", "/var/run"],
  ["engine", "/var/run/docker.sock", "/var/run/docker.sock"],
])(
  "chooses the mount source according to the `skein.docker-socket` label (label: %s, requested: %s, mounted: %s)",
  (label, source, mounted) => {
    const Labels = label === undefined ? {} : { "skein.docker-socket": label };
    const ContainerSpec = { Image: "traefik", Labels, Mounts: [bind(source)] };
    const spec: TaskSpec = { ContainerSpec, ForceUpdate: 0, Runtime: "container" };
    expect(withDockerSocket(spec, "/run/skein/skein.sock").ContainerSpec.Mounts).toEqual([bind(mounted)]);
  },
);

test("uses a read-only mount for the read-only API socket", () => {
  const Mounts = [{ ...bind("/var/run/docker.sock"), ReadOnly: false }];
  const ContainerSpec = { Image: "traefik", Labels: { "skein.docker-socket": "view" }, Mounts };
  const spec: TaskSpec = { ContainerSpec, ForceUpdate: 0, Runtime: "container" };
  expect(withDockerSocket(spec, "/run/skein/skein.sock").ContainerSpec.Mounts).toEqual([bind("/run/skein/skein.view")]);
});

test("derives the read-only socket's path from a custom socket name", () => {
  expect(getReadOnlySocketPath("/tmp/api")).toBe("/tmp/api.view");
});
