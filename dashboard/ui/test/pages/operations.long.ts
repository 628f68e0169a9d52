import { beforeEach, expect, test } from "vitest";
import { moveCommand } from "../../../../manager/plan/scenario/volumes.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { MoveStep } from "../../../../model/volume/move.ts";
import { findMove } from "../../../../model/volume/switch.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { StorageCluster } from "../storage-cluster.ts";

setUpDashboardTests();

let storage: StorageCluster;

beforeEach(() => {
  storage = new StorageCluster(cluster);
  storage.deploy("shop", "skein.backup.to=offsite");
});

function move(argument: string): void {
  storage.simulation.run(moveCommand(storage.simulation.state, storage.service("shop_db"), [argument]));
}

function advanceMove(step: MoveStep): void {
  const { id } = storage.service("shop_db");
  const current = findMove(storage.simulation.state, id);
  storage.simulation.run({ kind: "advanceMove", id, moveId: current?.id ?? "", step });
}

test("lists a service's operations and what they wait for, until they have ended", async () => {
  const { id } = storage.service("shop_db");
  const card = page.getByRole("region", { name: "In progress" });
  move("w2");
  await open(`/services/${id}`);
  await card.getByText("The move to w2 (replica 1) is running").waitFor();
  move("stop");
  storage.simulation.run({ kind: "backUpService", id });
  await card.getByText(/Backup \w+ \(replica 1\) is waiting for the move to w2/).waitFor();
  await card.getByText("has stopped the replica").waitFor();
  await page.setViewportSize({ width: 390, height: 844 });
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
  expect(await user.findAxeViolations()).toEqual([]);
  move("fail");
  storage.simulation.wait(60_000);
  await card.waitFor({ state: "detached" });
});

test("shows that a move is returning to its source, and offers no cancellation", async () => {
  move("w2");
  move("stop");
  storage.simulation.settle();
  advanceMove({ kind: "commit", fingerprints: [], pendingStart: { fingerprints: [] } });
  await open("/volumes/shop_data");
  await page.getByRole("region", { name: "Moving from w1 to w2" }).getByText("Starting the task on w2.").waitFor();
  advanceMove({ kind: "fail", error: "the task did not start" });
  const banner = page.getByRole("region", { name: "Returning from w2 to w1" });
  await banner.waitFor();
  expect(await banner.getByRole("button").count()).toBe(0);
});

test("explains an outdated copy, and lets an admin select it when it is the only copy", async () => {
  const { simulation, rows } = storage;
  const nodeId = asId<"node">("w1");
  const mark = { at: simulation.leader.now, isSuperseded: true, replacedBy: "w9" };
  const volumes = [{ name: "shop_data", content: "data", mark } as const];
  const storeId = rows.volumeReport(nodeId)?.storeId ?? "";
  simulation.run({ kind: "reportVolumes", nodeId, inventory: { storeId, volumes } });
  await open("/volumes/shop_data");
  await user.waitForText("The data on w1 is outdated");
  expect(await page.getByRole("button", { name: "Move", exact: true }).count()).toBe(0);
  await user.press("Actions for the copy on w1");
  await page.getByRole("menuitem", { name: "Use this copy" }).click();
  await page.getByRole("dialog").locator("button[type=submit]").click();
  await page.getByText("The data on w1 is outdated").waitFor({ state: "detached" });
});
