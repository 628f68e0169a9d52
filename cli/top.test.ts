import { afterEach, beforeEach, expect, test } from "vitest";
import { skein } from "./test/session.ts";
import { type Stub, startStub } from "./test/stub.ts";
import type { Row } from "./test/stub-state.ts";

let stub: Stub;
beforeEach(async () => {
  stub = await startStub();
  await skein(["service", "create", "-d", "--no-resolve-image", "--name", "web", "nginx"], { host: stub.host });
  stub.state.tasks = ([service]) =>
    ["idle", "busy", "gone"].map((container, at) => running(service, container, at + 1));
});
afterEach(() => stub.stop());

function running(service: Row | undefined, ContainerID: string, Slot: number): Row {
  const Status = { State: "running", Timestamp: "2026-01-01T00:00:00Z", Message: "", ContainerStatus: { ContainerID } };
  const NodeID = "node2aaaaaaaaaaaaaaaaaaaa";
  return { ID: `task${Slot}`, ServiceID: service?.["ID"] ?? "", Slot, NodeID, DesiredState: "running", Status };
}

test("sorts tasks by CPU usage", async () => {
  const { exitCode, stdout } = await skein(["top", "web"], { host: stub.host });
  expect({ exitCode, lines: stdout.split("\n").map((line) => line.split(/ {2,}/)) }).toEqual({
    exitCode: 0,
    lines: [
      ["NAME", "NODE", "CPU %", "MEMORY", "LIMIT", "NET IN / OUT", "DISK READ / WRITE"],
      ["web.2", "w1", "150.0%", "2MiB", "1GiB", "--", "--"],
      ["web.1", "w1", "1.0%", "1KiB", "2KiB", "1B / 2B", "0B / 3B"],
      ["web.3", "w1", "--", "--", "--", "--", "--"],
      [""],
    ],
  });
});

test("names the service in the error when the service does not exist", async () => {
  const outcome = await skein(["top", "nothing"], { host: stub.host });
  expect(outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("service nothing not found") });
});
