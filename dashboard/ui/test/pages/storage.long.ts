import { readFileSync } from "node:fs";
import type { Locator } from "playwright-core";
import { beforeEach, describe, expect, test } from "vitest";
import { asId } from "../../../../model/shared/id.ts";
import { listFailovers } from "../../../../model/volume/switch.ts";
import { cluster, link, open, page, setUpDashboardTests, user } from "../harness.ts";
import { StorageCluster } from "../storage-cluster.ts";

/* Tests the dashboard's storage pages. */

setUpDashboardTests();

const markup = "<img src=x onerror=alert(1)>";
const backedUp = "skein.backup.to=offsite";
let storage: StorageCluster;

beforeEach(() => {
  storage = new StorageCluster(cluster);
});

const dialog = (): Locator => page.getByRole("dialog");
const field = (label: string): Locator => dialog().getByLabel(label, { exact: true });
const row = (text: string): Locator => page.getByRole("row").filter({ hasText: text }).first();
const readData = (node: string, volume = "shop_data"): number | undefined =>
  storage.simulation.node(node).volumes.get(volume);
const findTaskNode = (): string | undefined =>
  storage.rows.tasksOfService(storage.service("shop_db").id).find((task) => task.desiredState === "running")?.nodeId;

/** Submits the open dialog once it shows this text, such as the CLI command. */
async function submit(shown: string): Promise<void> {
  await dialog().getByText(shown).first().waitFor();
  await dialog().locator("button[type=submit]").click();
  await dialog().waitFor({ state: "detached" });
}

/** Submits a change that the leader refuses until its loss is accepted. */
async function submitLoss(shown: string): Promise<void> {
  await dialog().getByText(shown).first().waitFor();
  await dialog().locator("button[type=submit]").click();
  await page.getByRole("button", { name: "Accept and continue" }).click();
  await page.locator("[role=dialog]").first().waitFor({ state: "detached" });
}

async function openMenuAction(menu: string, action: string): Promise<void> {
  await user.press(`Actions for ${menu}`);
  await page.getByRole("menuitem", { name: action, exact: true }).click();
}

function listButtons(): Promise<readonly string[]> {
  return page
    .getByRole("main")
    .getByRole("button")
    .evaluateAll((all) => all.map((button) => button.ariaLabel ?? button.textContent.trim()));
}

describe("volumes", () => {
  test("lists the volumes before their sizes are measured, and filters them", async () => {
    storage.deploy("shop");
    storage.deploy("blog");
    const { promise, resolve } = Promise.withResolvers();
    storage.measurement = promise;
    await open("/volumes");
    await row("shop_data").getByText("not set up").waitFor();
    expect(await row("shop_data").textContent()).toMatch(/in use.*w1.*….*shop_db/);
    resolve(undefined);
    await row("shop_data").getByText("48 MiB").waitFor();
    await page.getByLabel("Filter volumes").fill("BLOG");
    await link("shop_data").waitFor({ state: "detached" });
    expect(await link("blog_data").count()).toBe(1);
  });

  test("marks overdue and failed backups as errors, and an excluded volume as not backed up", async () => {
    storage.deploy("shop", backedUp, "skein.backup.max-age=2h");
    storage.simulation.node("w1").volumes.set("blog_cache", 1);
    storage.deploy("blog", "volume+=blog_cache:/cache", backedUp, "skein.backup.volumes=data");
    storage.backUp("shop_db");
    storage.simulation.node("w1").failing = "volumes";
    storage.backUp("blog_db");
    storage.simulation.wait(3_600_000);
    await open("/volumes");
    await row("shop_data").locator(".badge.bad", { hasText: "overdue" }).waitFor();
    await row("blog_data").locator(".badge.bad", { hasText: "failed" }).waitFor();
    await row("blog_cache").getByText("not set up").waitFor();
    await user.open("blog_data");
    await user.waitForText("no space left on device");
  });

  test("shows the progress of a move, cancels it, and completes another move", async () => {
    storage.deploy("shop");
    await open("/volumes/shop_data");
    const startMove = async (node: string): Promise<void> => {
      await user.press("Move");
      await field("Target node").selectOption(node);
      await submit(`skein service move shop_db --to ${node}`);
      await user.waitForText("Pass 1: 12 MiB of 48 MiB copied.");
    };
    await startMove("m1");
    await user.confirmAction("Cancel move", "skein service move --cancel shop_db");
    await page.locator(".is-off", { hasText: "The move to m1 was canceled" }).waitFor();
    expect(findTaskNode()).toBe("w1");
    await startMove("w2");
    storage.finishMove("shop_db", "w1", "w2");
    await user.waitForText("Moved from w1 to w2");
    await row("old copy")
      .getByText(/will be deleted in [67] days/)
      .waitFor();
    expect(findTaskNode()).toBe("w2");
  });

  test("restores the selected backup after describing the effects", async () => {
    storage.deploy("shop", backedUp);
    const older = storage.backUp("shop_db");
    storage.backUp("shop_db");
    await open("/volumes/shop_data");
    await user.press("Restore");
    await dialog().getByText("The backup is 1 h old").waitFor();
    await field("Backup").selectOption(older);
    await dialog().getByText("The backup is 2 h old").waitFor();
    expect(await dialog().textContent()).toMatch(/All data in shop_data on w1 is replaced.*Its task then stops/);
    expect(storage.simulation.runs.map(({ kind }) => kind)).not.toContain("restore");
    await submit(`skein backup restore --backup ${older} shop_db`);
    await user.waitForText("Restore in progress");
    storage.simulation.settle();
    await user.waitForText("Restore completed");
    await user.waitForText("The previous data is kept on w1 in shop_data.before-");
    expect(storage.simulation.runs.at(-1)).toMatchObject({ kind: "restore", state: "complete", backupId: older });
  });

  test("warns if the list of backups may be incomplete", async () => {
    storage.deploy("shop", backedUp);
    storage.backUp("shop_db");
    await page.route(/\/backups\/snapshots\?.*warnings=true/, async (route) => {
      const list = await (await route.fetch()).json();
      await route.fulfill({ json: { ...list, Warnings: ["failed to read /backups on node w2"] } });
    });
    await open("/volumes/shop_data");
    await user.waitForText("failed to read /backups on node w2");
  });

  test("restores the backup of another service", async () => {
    for (const stack of ["shop", "blog"]) storage.deploy(stack, backedUp);
    const id = storage.backUp("blog_db");
    await open("/volumes/shop_data");
    await user.press("Use another service's backup");
    await field("Service name").fill("blog_db");
    await user.press("Find backups");
    await dialog().getByText("the backup was made by service blog_db").waitFor();
    await submit(`skein backup restore --backup ${id} --from=blog_db shop_db`);
    expect(storage.simulation.runs.at(-1)).toMatchObject({ kind: "restore", backupId: id, volumes: ["shop_data"] });
  });

  test("restores a backup into the replica that it was made from", async () => {
    storage.deploy("shop", backedUp, "replicas=2", "max=1");
    for (const node of storage.simulation.nodes.values()) node.volumes.set("shop_data", 1);
    storage.backUp("shop_db");
    const id = storage.simulation.runs.find(({ kind, slot }) => kind === "backup" && slot === 2)?.id;
    await open("/volumes/shop_data");
    await user.press("Restore", row("replica 2"));
    await submit(`skein backup restore --backup ${id} --slot=2 shop_db`);
    expect(storage.simulation.runs.at(-1)).toMatchObject({ kind: "restore", slot: 2, backupId: id });
  });

  test("shows the result of a verification and the error of a failed restore", async () => {
    storage.deploy("shop", backedUp);
    const id = storage.backUp("shop_db");
    await open("/volumes/shop_data");
    await user.confirmAction("Verify", `skein backup verify --backup ${id} shop_db`);
    storage.simulation.settle();
    await user.waitForText("Verification completed");
    await user.waitForText("only the restore is tested");
    storage.simulation.node("w1").failing = "restore";
    await user.openAction("Restore");
    await submit("is replaced.");
    storage.simulation.settle();
    await page.getByRole("region", { name: "Restore failed" }).getByText("no space left on device").waitFor();
  });

  test("recovers a service from a backup when its node is down", async () => {
    storage.deploy("shop", backedUp);
    const { id } = storage.simulation.run({ kind: "backUpService", id: storage.service("shop_db").id });
    storage.simulation.settle().setStatus("w1", "down");
    await open("/volumes/shop_data");
    await user.waitForText("The data is on w1, which is unreachable");
    expect(await page.getByText("Backup completed").count()).toBe(0);
    await user.press("Recover from backup");
    await field("Node").selectOption("w2");
    await dialog().getByText("The backup is restored into shop_data on w2.").waitFor();
    await dialog().getByText("The data on w1 is kept as an old copy").waitFor();
    await field("The failed node is powered off").check();
    await submit(`skein service recover --from-backup --backup ${id} --node=w2 shop_db`);
    storage.simulation.wait(60_000);
    await user.waitForText("Recovery completed");
    expect([findTaskNode(), readData("w2")]).toEqual(["w2", expect.any(Number)]);
  });

  test("marks a volume copy as abandoned, and selects the copy on another node", async () => {
    storage.deploy("shop");
    storage.deploy("blog");
    storage.simulation.node("w2").volumes.set("shop_data", 1);
    storage.simulation.settle().setStatus("w1", "down");
    await open("/volumes/shop_data");
    await openMenuAction("the copy on w2", "Use this copy");
    await dialog().getByText("The data on w1 is abandoned.").waitFor();
    await submit("skein volume use shop_data --node w2");
    storage.simulation.wait(600_000);
    expect(findTaskNode()).toBe("w2");
    await user.visit("/volumes/blog_data");
    await openMenuAction("the copy on w1", "Abandon this copy");
    await dialog().getByText("the next task starts with an empty volume").waitFor();
    await submitLoss("skein volume forget blog_data --node w1");
    expect([...storage.rows.volumesNamed("blog_data")].filter(({ nodeId }) => nodeId === "w1")).toMatchObject([
      { state: { kind: "abandoned" } },
    ]);
  });
});

describe("backups", () => {
  test("adds a backup target with the downloaded key, keeps its credentials when it is edited, and removes it", async () => {
    await open("/backups");
    await user.press("Add target");
    await field("Name").fill("cloud");
    await field("URL").fill("s3:http://127.0.0.1:9/bucket");
    await field("Access key ID").fill("id");
    await field("Secret access key").fill("hunter2");
    const download = page.waitForEvent("download");
    await user.press("Download key");
    const key = readFileSync(await (await download).path(), "utf8").trim();
    await user.press("Add target", dialog());
    await dialog().locator("input[type=checkbox]:invalid:focus").waitFor();
    await field("I have stored the key outside the cluster").check();
    expect(await dialog().locator(".command").textContent()).not.toMatch(/hunter2|AGE-SECRET/);
    await submit("--access-key-id id --secret-key-file secret.txt cloud s3:http://127.0.0.1:9/bucket");
    const credentials = { accessKeyId: "id", secretAccessKey: "hunter2" };
    expect(storage.rows.backupTarget("cloud")).toMatchObject({ key, credentials });
    await user.press("Edit", row("cloud"));
    await field("Cluster state schedule (optional)").fill("@hourly");
    await submit("skein backup target update --cluster-schedule @hourly cloud");
    expect(storage.rows.backupTarget("cloud")).toMatchObject({ credentials, clusterState: { schedule: "@hourly" } });
    await openMenuAction("cloud", "Remove");
    await submit("skein backup target rm cloud");
    expect(storage.rows.backupTarget("cloud")).toBeUndefined();
  });

  test("sets up backups without a restart, rejects an invalid schedule, and turns backups off", async () => {
    storage.deploy("shop");
    const { specVersion, spec, id } = storage.service("shop_db");
    const tasks = storage.rows.tasksOfService(id).map((task) => [task.id, task.desiredState]);
    await open("/volumes/shop_data");
    await user.press("Set up backups");
    await dialog().getByText("To keep these settings in the next deploy of the stack shop").waitFor();
    await field("Target").selectOption("offsite");
    await field("Schedule").fill("sometimes");
    await user.press("Save");
    await dialog().getByRole("alert").getByText("sometimes").waitFor();
    expect(storage.service("shop_db").specVersion).toBe(specVersion);
    await field("Schedule").fill("0 3 * * *");
    await field("Consistency mode").selectOption("command");
    await field("Dump command").fill("pg_dump 'my db'");
    await submit(String.raw`--label-add 'skein.backup.command=pg_dump '\''my db'\'''`);
    expect(storage.service("shop_db").spec.Labels).toEqual({
      ...spec.Labels,
      "skein.backup.to": "offsite",
      "skein.backup.schedule": "0 3 * * *",
      "skein.backup.command": "pg_dump 'my db'",
    });
    expect(storage.rows.tasksOfService(id).map((task) => [task.id, task.desiredState])).toEqual(tasks);
    await user.press("Backup settings");
    await field("Target").selectOption("-");
    await submitLoss("--label-add skein.backup=off");
    expect(storage.service("shop_db").spec.Labels).toHaveProperty(["skein.backup"], "off");
  });

  test("starts a backup from the volume page, and cancels it from the list of runs", async () => {
    storage.deploy("shop", backedUp);
    await open("/volumes/shop_data");
    await user.confirmAction("Back up now", "skein backup run shop_db");
    await user.waitForText("Backup in progress");
    await user.visit("/backups");
    await user.confirmAction("Cancel run", `skein backup cancel ${storage.simulation.runs[0]?.id}`);
    await user.waitForText("the run was cancelled");
    expect(storage.simulation.backups).toEqual([]);
  });
});

describe("images", () => {
  const listTags = (): readonly string[] =>
    [...storage.rows.images()].flatMap(({ owners }) => owners.flatMap(({ tags }) => tags));

  test("prunes only the unused images that the dialog has shown", async () => {
    storage.deploy("shop", `image=app:2@${storage.addImage("app:2", "shop")}`);
    storage.addImage("app:1", "shop");
    storage.addImage("tool:1");
    await open("/images");
    await row("app:2").getByText("30 MiB").waitFor();
    await user.press("Prune");
    await dialog().getByText("tool:1").waitFor();
    storage.addImage("app:3", "shop");
    await page.getByText("app:3").waitFor({ state: "attached" });
    await submit("Remove 2 images");
    expect(listTags().toSorted()).toEqual(["app:2", "app:3"]);
  });

  test("removes only the tag of an image that a service runs", async () => {
    const digest = storage.addImage("app:2", "shop");
    storage.deploy("shop", `image=app:2@${digest}`);
    await open("/images");
    await openMenuAction("app:2", "Remove");
    await field("Remove the tags even if a service is running the image").check();
    await submit(`skein image rm --force --stack=shop ${digest.slice(7, 19)}`);
    expect([listTags(), storage.rows.image(digest)?.id]).toEqual([[], digest]);
  });
});

describe("stacks", () => {
  test("lists each stack's health, tasks and URLs, and its resources", async () => {
    storage.deploy("shop", "skein.http.host=shop.test", "skein.http.port=80", "skein.http.tls=off");
    storage.deploy("blog", "constraint=node.hostname==nowhere");
    await open("/stacks");
    await row("shop").getByRole("link", { name: "http://shop.test" }).waitFor();
    expect(await row("shop").textContent()).toContain("1/1");
    expect(await row("blog").textContent()).toContain("0/1");
    await row("blog").locator(".badge.bad").waitFor();
    await user.open("shop", "Resources", "shop_data");
    await page.getByRole("heading", { name: "shop_data" }).waitFor();
  });

  test("keeps a stack with data unless the user accepts the loss", async () => {
    storage.deploy("shop");
    await open("/stacks/shop");
    await user.press("Remove");
    await user.press("Remove", dialog());
    const prompt = page.getByRole("dialog", { name: "Accept this loss?" });
    await prompt.locator(".is-blocked").getByText("leaves its data in shop_data").waitFor();
    await user.press("Cancel", prompt);
    await user.waitForText("Canceled. Nothing was changed.");
    expect(storage.simulation.settle().state.serviceByName("shop_db")).toBeDefined();
  });

  test("opens a stack in the editor, and removes the stack", async () => {
    storage.deploy("shop");
    await open("/stacks/shop");
    await user.press("Edit and deploy");
    await page.getByRole("textbox", { name: "Compose file" }).getByText("/data").waitFor();
    await user.visit("/stacks/shop");
    await user.press("Remove");
    await submitLoss("skein stack rm shop");
    await expect
      .poll(() => storage.simulation.settle().state.serviceByName("shop_db"), { timeout: 30_000 })
      .toBeUndefined();
    await user.waitForText("No stacks yet");
  });
});

describe("certificates", () => {
  test("shows the issuer, the expiry and the renewal error of each certificate", async () => {
    for (const stack of ["shop", "blog", "wiki"])
      storage.deploy(stack, `skein.http.host=${stack}.test`, "skein.http.port=80");
    const { now } = storage.simulation.leader;
    const failure = { code: "wrong-a-record", message: markup, at: now, retryAt: now + 7_200_000 + 60_000 } as const;
    storage.addCertificate("shop.test", 60);
    storage.addCertificate("blog.test", 10, failure);
    storage.addCertificate("wiki.test", -1);
    await open("/routes");
    const certificate = (host: string): Locator =>
      page.getByRole("region", { name: "Certificates" }).getByRole("row").filter({ hasText: host });
    expect(await certificate("shop.test").textContent()).toMatch(/validExample CA.*2026-05-01/);
    await certificate("blog.test").locator(".badge.bad", { hasText: "renewal failed" }).waitFor();
    expect(await certificate("blog.test").textContent()).toContain(`${markup}Next attempt: in 2 h`);
    await certificate("wiki.test").locator(".badge.bad", { hasText: "expired" }).waitFor();
  });
});

describe("ingress settings", () => {
  test("rejects an invalid trusted proxy address, and saves only the changed settings", async () => {
    await open("/routes");
    await user.press("Edit settings");
    await field("ACME email").fill("ops@example.com");
    await field("Trusted proxies").fill("nonsense");
    await user.press("Save");
    await dialog().getByRole("alert").getByText('"nonsense" is not an address').waitFor();
    await field("Trusted proxies").fill("198.51.100.0/24");
    await submit("skein ingress update --acme-email ops@example.com --trusted-proxy-add 198.51.100.0/24");
    await user.waitForText("ops@example.com");
    expect(storage.rows.ingress()?.settings).toEqual({
      acmeEmail: "ops@example.com",
      trustedProxies: ["198.51.100.0/24"],
    });
  });

  test("enables the ingress on the selected nodes", async () => {
    const readLabels = (): readonly unknown[] =>
      ["m1", "w1", "w2"].map((id) => storage.rows.node(asId(id))?.spec.Labels["skein.ingress"]);
    await open("/routes");
    await user.press("Select nodes");
    await field("m1").uncheck();
    await submit("skein node update --label-add skein.ingress=true w1");
    expect(readLabels()).toEqual([undefined, "true", "true"]);
    await link("w2").waitFor();
    await user.press("Select nodes");
    for (const name of ["w1", "w2"]) await field(name).uncheck();
    await submit("no route is served");
    await user.waitForText("disabled on all nodes");
    expect(readLabels()).toEqual(["false", "false", "false"]);
  });
});

describe("all storage pages", () => {
  /** The text that shows that each page has loaded. */
  const loadedTexts = {
    "/stacks": "Last change",
    "/stacks/shop": "Running tasks",
    "/stacks/shop/resources": "48 MiB",
    "/volumes": "48 MiB",
    "/volumes/shop_data": "Contents",
    "/backups": "Recent runs",
    "/images": "app:1",
    "/routes": "No routes yet",
  };

  beforeEach(() => {
    for (const stack of ["shop", "bank"]) {
      storage.deploy(stack, backedUp);
      storage.backUp(`${stack}_db`);
      storage.addImage(stack === "shop" ? "app:1" : "vault:1", stack);
    }
  });

  async function visit(path: string, text: string): Promise<void> {
    await user.visit(path);
    await page.getByRole("main").getByText(text).first().waitFor({ state: "attached" });
  }

  test("offers a viewer no actions", async () => {
    cluster.endpoint.caller = { name: "ann", role: "view" };
    await open();
    for (const [path, text] of Object.entries(loadedTexts)) {
      await visit(path, text);
      expect(await listButtons(), path).toEqual([]);
      expect(await page.getByRole("main").locator(".error").allTextContents(), path).toEqual([]);
    }
  });

  test("offers a deployer the actions of their stack, and no admin actions", async () => {
    cluster.endpoint.caller = { name: "ci", role: "deploy", stacks: ["shop"] };
    await open();
    const buttons = new Set<string>();
    for (const [path, text] of Object.entries(loadedTexts)) {
      await visit(path, text);
      for (const name of await listButtons()) buttons.add(name);
      expect(await page.getByRole("main").textContent(), path).not.toMatch(/bank|vault/);
    }
    expect([...buttons].sort()).toEqual([
      "Actions for app:1",
      expect.stringMatching(/^Actions for backup /),
      "Actions for shop_db",
      "Back up now",
      "Backup settings",
      "Edit and deploy",
      "Move",
      "Prune",
      "Remove",
      "Restart",
      "Restore",
      "Set up a standby copy",
      "Stop",
      "Use another service's backup",
      "Verify",
    ]);
  });

  test("escapes HTML in a run's error and in a stack's name", async () => {
    const { simulation } = storage;
    const { id = "" } = simulation.run({ kind: "backUpService", id: storage.service("shop_db").id });
    simulation.step();
    const report = { state: "failed", error: markup } as const;
    simulation.run({ kind: "reportBackupJob", id, jobId: simulation.getRun(id).job?.id ?? "", report });
    storage.deploy("evil", `label=com.docker.stack.namespace=${markup}`);
    await open();
    for (const path of ["/backups", "/volumes/shop_data", "/volumes/shop_data/runs", "/stacks"]) {
      await visit(path, markup);
      expect(await page.getByRole("main").locator("img").count(), path).toBe(0);
    }
  });

  test("fits a phone screen and passes the accessibility checks in both themes", async () => {
    await open();
    await page.setViewportSize({ width: 390, height: 844 });
    const dialogs: Readonly<Record<string, readonly string[]>> = {
      "/volumes/shop_data": ["Move", "Restore", "Backup settings"],
      "/backups": ["Add target"],
      "/routes": ["Edit settings"],
    };
    for (const [path, text] of Object.entries(loadedTexts)) {
      await visit(path, text);
      for (const colorScheme of ["light", "dark"] as const) {
        await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
        expect(await user.findAxeViolations()).toEqual([]);
      }
      expect(await page.evaluate("document.documentElement.scrollWidth"), path).toBe(390);
      for (const name of dialogs[path] ?? []) {
        await user.press(name);
        await dialog().filter({ hasNotText: "Loading…" }).waitFor();
        expect(await user.findAxeViolations(), name).toEqual([]);
        await user.press("Cancel");
      }
    }
  });
});

describe("standby copies", () => {
  test("shows the age of the copy, and fails over once the user has accepted the loss", async () => {
    storage.deployWithStandby("shop");
    await open("/volumes/shop_data");
    await user.waitForText("The copy on m1 is 40s old");
    storage.simulation.setStatus("w1", "down");
    await user.visit("/");
    await link("View volume").click();
    await user.waitForText("it cannot be refreshed, because the data on w1 is unavailable");
    await user.waitForText("If the data is permanently lost, switch to the standby copy with “Fail over”");
    await user.openAction("Fail over");
    await submit("later writes will be lost");
    const [failover] = listFailovers(storage.simulation.state);
    expect(failover).toMatchObject({ from: "w1", to: "m1" });
    // A hidden page does not poll, so only the live stream can remove the banners.
    await page.evaluate(() => Object.defineProperty(document, "hidden", { value: true }));
    await user.waitForText("reserved");
    const { id: standbyId = "", capturedAt = 0 } = failover ?? {};
    storage.simulation.node("m1").volumes.set("shop_data", 1);
    storage.simulation.run({ kind: "endFailover", standbyId, outcome: { capturedAt } });
    storage.simulation.settle();
    await page.getByText("The data is on w1").waitFor({ state: "detached" });
    await page.getByText("the data on w1 is unavailable").waitFor({ state: "detached" });
  });
});
