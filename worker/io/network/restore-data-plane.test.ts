import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { asId } from "../../../model/shared/id.ts";
import type { Assignments, PeerItem } from "../../../model/task/assignment.ts";
import { noopDataPlane } from "../../data-plane.ts";
import { StateStore } from "../state/store.ts";
import { restoreDataPlane } from "./restore-data-plane.ts";

let stateDir: string;
beforeEach(() => {
  stateDir = mkdtempSync(join(tmpdir(), "skein-kept-"));
});
afterEach(() => rmSync(stateDir, { recursive: true, force: true }));

const nodeId = asId<"node">("m1");
const peer: PeerItem = { kind: "peer", nodeId: asId("w1"), slice: 2, dataPathAddress: "10.0.0.2" };

async function kept(): Promise<{ readonly managers: readonly string[]; readonly applied: readonly Assignments[] }> {
  const applied: Assignments[] = [];
  const apply = async (assignments: Assignments): Promise<void> => void applied.push(assignments);
  const dataplane = { ...noopDataPlane, apply };
  const { managers, stop } = await restoreDataPlane({
    nodeId,
    stateDir,
    dataplane,
    clock: realClock,
    log: () => undefined,
  });
  await stop();
  return { managers, applied };
}

test("applies the worker's last saved assignments to the data plane", async () => {
  const disk = new StateStore(stateDir, nodeId);
  await disk.load();
  disk.setSource(() => ({ assignments: new Map([["peer/w1", peer]]), reports: [], managers: ["m2:2377"], images: [] }));
  await disk.save();
  expect(await kept()).toEqual({ managers: ["m2:2377"], applied: [new Map([["peer/w1", peer]])] });
});

test("leaves the data plane untouched when there is no saved state", async () => {
  expect(await kept()).toEqual({ managers: [], applied: [] });
});

test("stores the encryption settings without the swarm's secret", async () => {
  const encryption = { covers: "mesh", port: 4_790, generation: 0, secret: "open sesame" } as const;
  const mesh = { meshPool: "10.200.0.0/16", dataPathPort: 4_789 };
  const self = { ...peer, ...mesh, kind: "self", hostname: "", wantedRole: "worker", encryption } as const;
  const disk = new StateStore(stateDir, nodeId);
  disk.setSource(() => ({ assignments: new Map([["self", self]]), reports: [], managers: [], images: [] }));
  await disk.save();
  expect((await kept()).applied[0]?.get("self")).toHaveProperty("encryption", { ...encryption, secret: "" });
});
