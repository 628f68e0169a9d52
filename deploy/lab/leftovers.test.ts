import { expect, test } from "vitest";
import { findLabMounts } from "./leftovers.ts";
import { getLabPaths } from "./plan.ts";

function listMounts(lab: string): readonly string[] {
  const { runDirectory, stateDirectory, netnsPrefix } = getLabPaths(lab);
  const mountPoints = [runDirectory, `${stateDirectory}/m1/docker`, `/run/netns/${netnsPrefix}m1`];
  return mountPoints.map((path) => `tmpfs ${path} tmpfs rw 0 0`);
}

test("finds a lab's mounts, but not those of a lab whose name starts with the same letters", () => {
  const mountTable = ["proc /proc proc rw 0 0", ...listMounts("e2e"), ...listMounts("e2eb"), ""].join("\n");
  expect(findLabMounts(mountTable, "e2e")).toEqual(listMounts("e2e"));
});
