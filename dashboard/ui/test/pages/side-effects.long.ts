import type { Locator } from "playwright-core";
import { expect, test } from "vitest";
import { SkeinError } from "../../../../model/shared/error.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";
import { StorageCluster } from "../storage-cluster.ts";

/* Tests that actions warn about unexpected side effects and handle concurrent changes by other clients. */

setUpDashboardTests();

const dialog = (): Locator => page.getByRole("dialog");
const field = (label: string): Locator => page.getByLabel(label, { exact: true });
const submit = (): Promise<void> => dialog().locator("button[type=submit]").click();

async function deployShop(): Promise<PlannedCluster> {
  const planned = new PlannedCluster(cluster);
  await planned.deployShop();
  return planned;
}

test("offers a secret and a network that were created after the service form was opened", async () => {
  const planned = await deployShop();
  await open("/services/shop_web/edit");
  for (const title of ["Networks", "Secrets and configs"]) {
    const section = page.locator("details").filter({ has: page.locator("summary").getByText(title, { exact: true }) });
    await section.evaluate((element) => element.setAttribute("open", ""));
  }
  await field("Network").first().getByText("shop_front").waitFor({ state: "attached" });
  await planned.skein("secret", "create", "licence", "compose.yml");
  await field("Secret").first().selectOption("licence");
  await planned.skein("network", "create", "metrics");
  await field("Network").first().selectOption({ label: "metrics" });
  await page.getByRole("button", { name: /^Review/ }).click();
  await dialog().getByText("--network-add name=metrics,alias=web").waitFor();
  expect(await dialog().textContent()).toContain("--secret-add source=licence");
});

test("explains how scaling or a rotation affects a paused update", async () => {
  const planned = await deployShop();
  const getState = () => planned.rows.serviceByName("shop_db")?.updateStatus?.state;
  await planned.skein(
    "service",
    "update",
    "--detach",
    "--update-failure-action",
    "pause",
    // A second replica must not share the database's files.
    "--yes",
    "--mount-rm",
    "/var/lib/postgresql/data",
    "--image",
    "postgres:18",
    "shop_db",
  );
  planned.play("report shop_db.1a=shutdown", "report shop_db.1b=failed:7", "wait 1000");
  expect(getState()).toBe("paused");
  await open("/secrets/shop_password");
  await user.press("Rotate");
  await dialog()
    .getByRole("listitem")
    .filter({ hasText: "shop_db" })
    .getByText("resumes the service's paused update")
    .waitFor();
  await user.visit("/services/shop_db");
  await user.confirmAction("Scale", "Otherwise it stays paused", { Replicas: "2" });
  expect(planned.rows.serviceByName("shop_db")?.spec.Mode).toEqual({ Replicated: { Replicas: 2 } });
  expect(getState()).toBe("paused");
  planned.play("wait 1000");
  await user.confirmAction("Scale", "Otherwise it stays paused", { Replicas: "2" });
  expect(getState()).toBe("paused");
  planned.play("wait 6000", "work", "wait 6000");
  expect(getState()).toBe("paused");
  await user.confirmAction("Scale", "If the new tasks have recovered, changing a value here resumes the update", {
    Replicas: "3",
  });
  expect(getState()).not.toBe("paused");
});

test.each([
  ["limits", "20", 10],
  ["ignores", "2", 5],
])("reports the actual replica count when autoscaling %s the requested count", async (_, requested, actual) => {
  const planned = new PlannedCluster(cluster);
  planned.play("create web replicas=2 label=skein.autoscale:2..10", "work");
  const id = planned.rows.serviceByName("web")?.id ?? expect.unreachable();
  await cluster.endpoint.manager.submit(
    { kind: "autoscaleService", id, from: 2, replicas: 5, reason: "high CPU usage" },
    new AbortController().signal,
  );
  await open("/services/web");
  await user.confirmAction("Scale", `web=${requested}`, { Replicas: requested });
  await user.waitForText(`web has ${actual} replicas instead of ${requested}, because it is autoscaled`);
  expect(planned.rows.serviceByName("web")?.spec.Mode).toEqual({ Replicated: { Replicas: actual } });
});

test("reports the failure of an action whose dialog disappeared while the request was pending", async () => {
  const planned = await deployShop();
  await open("/services/shop_web");
  const { manager } = cluster.endpoint;
  const apply = manager.submit;
  const [arrival, result] = [Promise.withResolvers<void>(), Promise.withResolvers<never>()];
  manager.submit = (command, signal) => {
    if (command.kind !== "restartService") return apply(command, signal);
    arrival.resolve();
    return result.promise;
  };
  await user.openAction("Restart");
  await submit();
  await arrival.promise;
  await planned.skein("service", "stop", "--detach", "shop_web");
  await dialog().waitFor({ state: "detached" });
  result.reject(new SkeinError("BAD_REQUEST", { reason: "the service is stopped" }));
  await user.waitForText('"Restart shop_web" failed');
  expect(await page.getByText('"Restart shop_web" failed').textContent()).toContain("The service is stopped.");
});

test("warns when a rotation starts from the content of an older version", async () => {
  const planned = await deployShop();
  await planned.skein("config", "rotate", "--detach", "shop_site", "compose.yml");
  await open("/configs/shop_site");
  await user.press("Rotate");
  await dialog().getByText("This text comes from shop_site, but the newest version is shop_site.2.").waitFor();
  await user.visit("/configs/shop_site.2");
  await user.press("Rotate");
  await dialog().getByText("Affected services").waitFor();
  expect(await dialog().textContent()).not.toContain("but the newest version is");
});

test("keeps the line breaks of a dump command that the user edits", async () => {
  const storage = new StorageCluster(cluster);
  storage.deploy("shop", "skein.backup.to=offsite");
  const { id, meta, spec } = storage.service("shop_db");
  const Labels = { ...spec.Labels, "skein.backup.command": "set -e\npg_dump shop" };
  await cluster.endpoint.manager.submit(
    {
      kind: "updateService",
      id,
      version: meta.version,
      spec: { ...spec, Labels },
      registryAuthFrom: "spec",
      rollback: false,
    },
    new AbortController().signal,
  );
  await open("/volumes/shop_data");
  await user.press("Backup settings");
  await field("Dump command").press("Control+End");
  await field("Dump command").pressSequentially("2");
  await submit();
  await dialog().waitFor({ state: "detached" });
  expect(storage.service("shop_db").spec.Labels["skein.backup.command"]).toBe("set -e\npg_dump shop2");
});
