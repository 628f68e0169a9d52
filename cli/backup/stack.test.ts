import { expect, test } from "vitest";
import { orderRestores } from "./stack.ts";

function createRestore(service: string, day: number, ...Volumes: readonly string[]) {
  const Backup = {
    ID: service,
    Slot: 1,
    Target: "nas",
    Repository: "stacks/shop",
    CreatedAt: `2027-01-0${day}T00:00:00.000Z`,
    Snapshots: [],
  };
  return { service, plan: { Backup, AgeSeconds: 0, NodeID: "w1", Hostname: "w1", Volumes, Abandons: [] } };
}

test.each([
  ["restore", ["web", "worker"]],
  ["recover", ["worker", "web", "cron"]],
] as const)("a %s gives a shared volume its newest backup", (action, services) => {
  const restores = [
    createRestore("cron", 1, "uploads"),
    createRestore("web", 2, "uploads", "themes"),
    createRestore("worker", 3, "uploads"),
  ];
  expect(orderRestores(restores, action).map(({ service }) => service)).toEqual(services);
});
