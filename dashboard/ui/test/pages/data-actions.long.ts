import { readFileSync } from "node:fs";
import { PassThrough } from "node:stream";
import type { Locator } from "playwright-core";
import { beforeEach, describe, expect, test } from "vitest";
import type { ComponentPort } from "../../../../manager/api/backend.ts";
import { serviceSpec } from "../../../../manager/plan/scenario/spec.ts";
import { asId } from "../../../../model/shared/id.ts";
import { listFailovers } from "../../../../model/volume/switch.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { StorageCluster } from "../storage-cluster.ts";

/* Tests that each job on volumes, backups and dead nodes can be finished in the dashboard, and reports its true result. */

setUpDashboardTests();

const backedUp = "skein.backup.to=offsite";
let storage: StorageCluster;

beforeEach(() => {
  storage = new StorageCluster(cluster);
});

const dialog = (): Locator => page.getByRole("dialog").first();
const field = (label: string): Locator => dialog().getByLabel(label, { exact: true });
const row = (text: string): Locator => page.getByRole("row").filter({ hasText: text }).first();
const region = (name: string): Locator => page.getByRole("region", { name, exact: true });
const send = (): Promise<void> => dialog().locator("button[type=submit]").click();

async function submit({ acceptsLoss = false } = {}): Promise<void> {
  await send();
  if (acceptsLoss) await user.press("Accept and continue");
  await page.locator("[role=dialog]").first().waitFor({ state: "detached" });
}

async function choose(menu: string, action: string): Promise<void> {
  await user.press(`Actions for ${menu}`);
  await page.getByRole("menuitem", { name: action, exact: true }).click();
}

function update(...options: readonly string[]): void {
  const { id, meta, spec } = storage.service("shop_db");
  const request = { id, version: meta.version, spec: serviceSpec("shop_db", options, spec), accept: ["all"] };
  storage.simulation.run({ kind: "updateService", ...request, registryAuthFrom: "spec", rollback: false });
  storage.simulation.settle();
}

function removeService(): void {
  storage.simulation.run({ kind: "removeService", id: storage.service("shop_db").id });
  storage.simulation.wait(60_000);
}

function move(from: string, to: string): void {
  storage.simulation.run({ kind: "moveService", id: storage.service("shop_db").id, nodeId: asId(to) });
  storage.finishMove("shop_db", from, to);
}

describe("removal", () => {
  test("removes the volume of a removed service after the loss was accepted", async () => {
    storage.deploy("shop");
    removeService();
    await open("/volumes/shop_data");
    await user.press("Remove this copy");
    await dialog().locator(".is-blocked", { hasText: "deleted permanently" }).waitFor();
    await submit();
    await user.waitForText("No volumes yet");
    expect(storage.simulation.node("w1").volumes.has("shop_data")).toBe(false);
  });

  test("removes an old copy, shows its age before it is used, and offers no removal of the copy in use", async () => {
    storage.deploy("shop");
    move("w1", "w2");
    storage.simulation.wait(7_200_000);
    await open("/volumes/shop_data");
    await user.press("Actions for the copy on w2");
    expect(await page.getByRole("menuitem").allTextContents()).toEqual(["Download this copy"]);
    await page.keyboard.press("Escape");
    await choose("the copy on w1", "Use this copy");
    await dialog().getByText("no writes for at least 2 h").waitFor();
    await user.press("Cancel");
    await choose("the copy on w1", "Remove this copy");
    await submit();
    await row("old copy").waitFor({ state: "detached" });
    expect(["w1", "w2"].map((node) => storage.simulation.node(node).volumes.has("shop_data"))).toEqual([false, true]);
  });

  test("removes a dead node that has data only after the loss was accepted", async () => {
    storage.deploy("shop");
    storage.simulation.setStatus("w1", "down");
    await open("/nodes/w1");
    await choose("w1", "Remove");
    await send();
    await user.waitForText("The data of volume shop_data on w1 becomes unavailable");
    expect(storage.rows.node(asId("w1"))).toBeDefined();
    await user.press("Accept and continue");
    await expect.poll(() => storage.rows.node(asId("w1"))).toBeUndefined();
  });

  test("names the old copies on a node before its removal", async () => {
    storage.deploy("shop");
    move("w1", "w2");
    await open("/nodes/w1");
    await choose("w1", "Remove");
    await dialog().getByText("old copies or standby copies of these volumes: shop_data.").waitFor();
    expect(await dialog().getByText("becomes unavailable").count()).toBe(0);
  });

  test("drops the record of a volume that no service needs and whose node was removed", async () => {
    storage.deploy("shop");
    removeService();
    storage.simulation.setStatus("w1", "down");
    storage.simulation.run({ kind: "removeNode", id: asId("w1"), force: true });
    await open("/volumes/shop_data");
    await choose("the copy on w1", "Remove from the list");
    await submit();
    await user.waitForText("No volumes yet");
  });

  test("resets one member of a replicated database", async () => {
    storage.deploy("shop", "replicas=3", "volume=db-{{.Task.Slot}}:/data", "hostname=db-{{.Task.Slot}}");
    const copy = [...storage.rows.volumesNamed("db-2")][0] ?? expect.unreachable();
    await open("/volumes/db-2");
    await choose(`the copy on ${copy.hostname}`, "Reset this member");
    await dialog().getByText("All files of db-2 on").waitFor();
    await send();
    await expect.poll(() => storage.rows.volume(copy.id)?.state.kind).toBe("old");
    storage.simulation.settle();
    await expect.poll(() => storage.removedVolumes).toEqual(["db-2"]);
  });
});

describe("moves and failovers", () => {
  test("follows a failover to its end, and does not bring back the result of an earlier move", async () => {
    storage.deployWithStandby("shop", () => move("w1", "w2"));
    const { from, to } = [...storage.rows.standbys()][0] ?? expect.unreachable();
    await open("/volumes/shop_data");
    await user.waitForText("Moved from w1 to w2");
    storage.simulation.wait(1_000);
    storage.simulation.setStatus(from, "down");
    await user.waitForText("The data is on w2");
    await user.press("Fail over");
    await dialog().locator(".is-blocked", { hasText: "later writes will be lost" }).waitFor();
    await submit();
    await region(`Failing over from w2 to ${to}`).waitFor();
    expect(await page.getByRole("button", { name: "Fail over" }).count()).toBe(0);
    const { id: standbyId, capturedAt = 0 } = listFailovers(storage.rows)[0] ?? expect.unreachable();
    storage.simulation.node(to).volumes.set("shop_data", 1);
    storage.simulation.run({ kind: "endFailover", standbyId, outcome: { capturedAt } });
    const result = region(`Failed over from w2 to ${to}`);
    await result.getByText("the task is not running yet").waitFor();
    storage.simulation.settle();
    await result.and(page.locator(".is-good")).getByText("continues with the data from").waitFor();
    expect(await page.getByText("Moved from").count()).toBe(0);
  });

  test("shows only the result of the recovery that has followed a move", async () => {
    storage.deploy("shop", backedUp);
    storage.backUp("shop_db");
    move("w1", "w2");
    storage.simulation.wait(1_000).setStatus("w2", "down");
    await open("/volumes/shop_data");
    await user.press("Recover from backup");
    await field("Node").selectOption("m1");
    await dialog().getByText("restored into shop_data on m1").waitFor();
    await field("The failed node is powered off").check();
    await submit();
    storage.simulation.wait(60_000);
    await user.waitForText("Recovery completed");
    expect(await page.getByText("Moved from").count()).toBe(0);
  });

  test("turns a standby copy on, and shows an invalid interval at its field", async () => {
    storage.deploy("shop");
    await open("/volumes/shop_data");
    await user.press("Set up a standby copy");
    await field("Refresh interval").fill("1s");
    await send();
    await dialog()
      .locator(".field-error", { hasText: /^"1s" is not / })
      .waitFor();
    await field("Refresh interval").fill("5m");
    await submit();
    expect(storage.service("shop_db").spec.Labels["skein.standby"]).toBe("5m");
    await user.waitForText("the first copy has not started yet");
    storage.simulation.run({ kind: "planStandbys" });
    await user.press("Standby settings");
    await field("Standby copy").selectOption("off");
    await submit({ acceptsLoss: true });
    expect(storage.service("shop_db").spec.Labels["skein.standby"]).toBe("off");
  });

  test("lists a kept copy, states its age before it is used, and removes it", async () => {
    const { simulation } = storage;
    storage.deployWithStandby("shop");
    simulation.setStatus("w1", "down");
    simulation.run({ kind: "forgetVolume", name: "shop_data", nodeId: asId("w1"), accept: ["shop_data"] });
    simulation.wait(600_000).run({ kind: "planStandbys" });
    await open("/volumes/shop_data");
    await choose("the kept copy on m1", "Use this copy");
    await dialog()
      .locator(".is-blocked", { hasText: /\(10m\w* old\)/ })
      .waitFor();
    await user.press("Cancel");
    await choose("the kept copy on m1", "Remove this copy");
    await submit();
    await row("kept copy").waitFor({ state: "detached" });
  });

  test("lists the standby copy with the other copies", async () => {
    storage.deployWithStandby("shop");
    for (const path of ["/volumes", "/volumes/shop_data"]) {
      await open(path);
      expect(await row("standby copy").textContent()).toMatch(/^(?=.*m1)(?=.*from \d+ s ago)/);
    }
  });
});

describe("backups", () => {
  test("shows for each volume whether a backup contains it", async () => {
    storage.deploy("shop", backedUp, "replicas=2", "volume=multi-{{.Task.Slot}}:/data");
    storage.backUp("shop_db");
    update("replicas=3");
    await open("/volumes");
    await row("multi-1").getByText("backed up", { exact: true }).waitFor();
    await row("multi-3").getByText("no backup yet").waitFor();
  });

  test.each([
    ["backed up", false],
    ["no backup yet", true],
  ])("shows the volume of a service that was created again as %s (new volume: %s)", async (state, isNewVolume) => {
    storage.deploy("shop", backedUp);
    storage.backUp("shop_db");
    removeService();
    await open("/volumes/shop_data");
    if (isNewVolume) {
      await user.press("Remove this copy");
      await submit();
      await user.waitForText("No volumes yet");
    }
    storage.deploy("shop", backedUp);
    await user.visit("/volumes");
    await row("shop_data").getByText(state, { exact: true }).waitFor();
  });

  test("restores a backup after backups were turned off", async () => {
    storage.deploy("shop", backedUp);
    const id = storage.backUp("shop_db");
    update("skein.backup=off");
    await open("/volumes/shop_data");
    await user.waitForText("No new backups of this volume are made.");
    await user.press("Restore");
    await dialog().getByText("All data in shop_data on w1 is replaced").waitFor();
    await dialog().locator(".is-blocked", { hasText: "loses all changes" }).waitFor();
    await submit();
    expect(storage.simulation.runs.at(-1)).toMatchObject({ kind: "restore", backupId: id });
  });

  test("lists the backups of a removed service, and downloads a file", async () => {
    storage.deploy("shop", backedUp);
    const id = storage.backUp("shop_db");
    removeService();
    const { manager } = cluster.endpoint;
    const requests: unknown[] = [];
    const getFake = manager.getComponent.bind(manager);
    const port = { view: manager.view } as ComponentPort; // The component uses no other part of the port.
    manager.getComponent = (create) => (create.name === "createAccessReader" ? create(port) : getFake(create));
    manager.openChannel = async (_, { body }) => {
      requests.push(body);
      return new PassThrough().end("content");
    };
    await open("/backups");
    await page.getByLabel("Backups of removed services").selectOption("shop_db");
    await region("Backups of shop_db").getByText(id.slice(0, 12)).waitFor();
    await user.visit("/volumes/shop_data");
    await choose(`backup ${id.slice(0, 12)}`, "Download");
    await field("Path in the container").fill("notes.txt");
    await send();
    await dialog().locator(".field-error", { hasText: "Path must be an absolute path" }).waitFor();
    await field("Path in the container").fill("/data/notes.txt");
    const [download] = await Promise.all([page.waitForEvent("download"), submit()]);
    expect([download.suggestedFilename(), readFileSync(await download.path(), "utf8")]).toEqual([
      "notes.txt",
      "content",
    ]);
    expect(requests).toMatchObject([{ path: "notes.txt" }]);
  });

  test("shows the size and the warning of an incomplete backup in the list and before its restore", async () => {
    storage.deploy("shop", backedUp);
    const { simulation } = storage;
    const { id = "" } = simulation.run({ kind: "backUpService", id: storage.service("shop_db").id });
    simulation.settle();
    storage.write("backupRun", { ...simulation.getRun(id), bytes: 0, warnings: ["the backup lacks /var/lib/db"] });
    await open("/volumes/shop_data");
    expect(await row("check before use").textContent()).toMatch(/0 B.*The backup lacks \/var\/lib\/db\./);
    await user.press("Restore");
    await dialog().getByText("The backup lacks /var/lib/db.").waitFor();
  });

  test("dates the last success as such, and brings back no earlier failure when the node dies", async () => {
    storage.deploy("shop", backedUp);
    storage.backUp("shop_db");
    const { simulation } = storage;
    const backUp = (): unknown => simulation.run({ kind: "backUpService", id: storage.service("shop_db").id });
    simulation.node("w1").failing = "volumes";
    backUp();
    simulation.wait(1_000);
    await open("/volumes/shop_data");
    await user.waitForText(/last success \d+ (?:h|min) ago/);
    simulation.node("w1").failing = undefined;
    backUp();
    simulation.wait(1_000).setStatus("w1", "down");
    await user.visit("/volumes/shop_data");
    await page.getByRole("button", { name: "Recover from backup" }).waitFor();
    expect(await page.getByText("Backup failed").count()).toBe(0);
  });

  test("does not call a volume backed up while its backups are missing", async () => {
    storage.deploy("shop", backedUp);
    storage.backUp("shop_db");
    cluster.endpoint.manager.listSnapshots = async () => [];
    await open("/volumes/shop_data");
    await user.waitForText("are missing from target offsite");
    expect(await page.getByText("backed up", { exact: true }).count()).toBe(0);
  });

  test("resumes the schedules of a restored cluster", async () => {
    storage.deploy("shop", backedUp);
    storage.write("cluster", { ...(storage.rows.cluster() ?? expect.unreachable()), schedulesSuspendedAt: 1 });
    await open("/backups");
    await user.confirmAction("Resume", "skein swarm resume");
    expect(storage.rows.cluster()?.schedulesSuspendedAt).toBeUndefined();
  });

  test("does not claim that there are no backups while it lists the first backup", async () => {
    storage.deploy("shop", backedUp);
    await open("/volumes/shop_data");
    await user.waitForText("This service has no backups yet.");
    const { promise, resolve } = Promise.withResolvers<void>();
    await page.route("**/backups/snapshots?*", (route) => promise.then(() => route.continue()));
    storage.simulation.run({ kind: "backUpService", id: storage.service("shop_db").id });
    storage.simulation.settle();
    await user.waitForText("Backup completed");
    expect(await page.getByText("no backups yet").count()).toBe(0);
    resolve();
    await page.getByRole("button", { name: "Restore", exact: true }).waitFor();
  });
});

describe("errors", () => {
  /** Submits the dialog, and returns the error next to the field, which must have the focus. */
  async function readRejection(label: string, value: string): Promise<string | null> {
    await field(label).fill(value);
    await send();
    const text = await dialog()
      .locator(".field:focus-within", { has: page.getByLabel(label, { exact: true }) })
      .getByRole("alert")
      .textContent();
    expect(await dialog().getByRole("alert").count()).toBe(1);
    expect(text).toMatch(/^[A-Z"'].*[.…]$/);
    expect(text).not.toMatch(/rpc error| --[a-z]|skein[ .]/);
    return text;
  }

  test.each([
    ["/volumes/shop_data", "Backup settings", "Schedule", "often", "often"],
    ["/volumes/shop_data", "Backup settings", "Retention", "forever", "forever"],
    ["/routes", "Edit settings", "Trusted proxies", "nonsense", "nonsense"],
    ["/routes", "Edit settings", "ACME directory", "nonsense", "URL"],
  ])("shows an error on %s, in %s, at the field %s", async (path, action, label, value, expected) => {
    storage.deploy("shop", backedUp);
    await open(path);
    await user.openAction(action);
    expect(await readRejection(label, value)).toContain(expected);
  });

  test("names the dialog's own checkbox if a target cannot be read, and marks a duplicate name", async () => {
    await open("/backups");
    await user.press("Add target");
    await field("Name").fill("other");
    await field("Type").selectOption("directory");
    await field("I have stored the key outside the cluster").check();
    const { listSnapshots } = cluster.endpoint.manager;
    cluster.endpoint.manager.listSnapshots = () => Promise.reject(new Error("permission denied"));
    expect(await readRejection("URL", "/mnt/backups")).toContain("use “Skip the connection check”");
    cluster.endpoint.manager.listSnapshots = listSnapshots;
    expect(await readRejection("Cluster state schedule (optional)", "often")).toContain("often");
    await field("Cluster state schedule (optional)").fill("");
    expect(await readRejection("Name", "offsite")).toContain("already exists");
  });

  test("names the button that removes a copy which blocks a move", async () => {
    storage.deploy("shop");
    storage.simulation.node("w2").volumes.set("shop_data", 7);
    storage.simulation.settle();
    storage.simulation.run({ kind: "forgetVolume", name: "shop_data", nodeId: asId("w2"), accept: ["shop_data"] });
    await open("/volumes/shop_data");
    await user.press("Move");
    await field("Target node").selectOption("w2");
    await send();
    expect(await dialog().getByRole("alert").textContent()).toMatch(/^[A-Z](?!.*(?:--|skein )).*“.*this copy”/);
  });
});
