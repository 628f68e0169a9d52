import { beforeEach, expect, test } from "vitest";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster, shopFile } from "../planned-cluster.ts";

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

test("finishes a deploy without its page, lists it in the history, rolls it back, and opens it", async () => {
  const getImage = () => planned.rows.serviceByName("shop_web")?.spec.TaskTemplate.ContainerSpec.Image;
  const finish = (): void => planned.play(...Array(4).fill(["work", "wait 10000"]).flat());
  await planned.deployShop();
  await open("/deploy");
  await user.paste(shopFile.replace("web:1.4", "web:1.5"));
  await page.getByLabel("Environment variables").fill("PASSWORD=hunter2");
  await user.plan();
  await user.press("Deploy");
  await user.waitForText("The deploy continues if you close this tab.");
  await page.goto(new URL("/stacks/shop/history", page.url()).href);
  const newest = page.getByRole("list", { name: "Revisions" }).getByRole("listitem").first();
  await newest.getByText("deploying").waitFor();
  finish();
  await newest.getByText("succeeded").waitFor();
  await user.press("Roll back to this revision");
  const dialog = page.getByRole("dialog", { name: "Roll back shop to revision 1" });
  await dialog.getByText("1 to restart.").waitFor();
  expect([getImage(), await user.findAxeViolations()]).toEqual([expect.stringContaining("web:1.5"), []]);
  await user.press("Roll back", dialog);
  await user.waitForText("Rolling shop back to revision 1");
  await user.open("History");
  await newest.getByText("rollback to revision 1").waitFor();
  expect(getImage()).toContain("web:1.4");
  finish();
  await newest.getByText("running", { exact: true }).waitFor();
  await page.getByRole("link", { name: "Revision 2" }).click();
  await page.getByRole("region", { name: "Changes" }).locator("ins", { hasText: "web:1.5" }).waitFor();
  await page.getByRole("region", { name: "Images" }).getByText("web:1.5").waitFor();
  await page.getByRole("region", { name: "Log" }).getByText("Updating service shop_web").waitFor();
  await page.getByText("Duration").waitFor();
  expect(await user.findAxeViolations()).toEqual([]);
  await user.press("Edit and deploy");
  expect(await user.plan()).toContainEqual("restart service shop_web");
  await page.goto(new URL("/stacks/shop/history", page.url()).href);
  cluster.endpoint.caller = { name: "eve", role: "view" };
  await page.reload();
  await newest.waitFor();
  expect(await page.getByRole("button", { name: "Roll back to this revision" }).count()).toBe(0);
});
