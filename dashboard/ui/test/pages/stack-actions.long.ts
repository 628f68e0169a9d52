import { beforeEach, expect, test } from "vitest";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";

setUpDashboardTests();

let planned: PlannedCluster;

beforeEach(() => {
  planned = new PlannedCluster(cluster);
});

const listStopped = (): readonly boolean[] => [...planned.rows.services()].map(({ spec }) => isStopped(spec));

test("stops, starts and restarts a stack, and keeps the dialog open until the tasks have followed", async () => {
  await planned.deployShop();
  await open("/stacks/shop");
  const confirm = async (label: string, isApplied: () => boolean): Promise<void> => {
    await user.press(label);
    const dialog = page.getByRole("dialog", { name: `${label} stack shop` });
    await dialog.getByText(`skein stack ${label.toLowerCase()} shop`).waitFor();
    await user.press(label, dialog);
    await expect.poll(isApplied, { timeout: 60_000 }).toBe(true);
    expect(await dialog.isVisible()).toBe(true);
    planned.play("work", "wait 30000", "work", "wait 30000", "work", "wait 30000", "work");
    await dialog.waitFor({ state: "detached" });
  };
  await confirm("Stop", () => listStopped().every(Boolean));
  // The buttons follow the live updates, which can arrive after the dialog's own requests have finished.
  await page.getByRole("button", { name: "Restart" }).waitFor({ state: "detached" });
  await confirm("Start", () => !listStopped().some(Boolean));
  await confirm("Restart", () => planned.rows.serviceByName("shop_web")?.spec.TaskTemplate.ForceUpdate === 1);
  await page.setViewportSize({ width: 390, height: 844 });
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
});

test("asks for a mounted file, and uploads it once the user has added it", async () => {
  await open("/deploy");
  await user.paste('name: blog\nservices:\n  web: { image: nginx, volumes: ["./conf/site.conf:/site.conf:ro"] }\n');
  await user.waitForText(/conf\/site.conf is missing \(drop a file on this page/);
  const file = { name: "site.conf", mimeType: "text/plain", buffer: Buffer.from("listen 80;") };
  await page.getByLabel("Add files").setInputFiles(file);
  await page.getByRole("button", { name: "Remove site.conf" }).waitFor();
  expect(await user.plan()).toContainEqual(expect.stringMatching(/^create config blog_site\.conf-/));
  await user.press("Deploy");
  await expect
    .poll(() => planned.rows.serviceByName("blog_web")?.spec.TaskTemplate.ContainerSpec, { timeout: 60_000 })
    .toMatchObject({ Configs: [{ File: { Name: "/site.conf" } }] });
});
