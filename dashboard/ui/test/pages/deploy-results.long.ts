import { writeFileSync } from "node:fs";
import type { Locator } from "playwright-core";
import { beforeEach, expect, test } from "vitest";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";

/* Tests that the dashboard follows a deploy or a rollback to its end, and what it asks before a loss. */

setUpDashboardTests();

let planned: PlannedCluster;

beforeEach(() => {
  planned = new PlannedCluster(cluster);
});

const formatFile = (tag: number, front = ""): string =>
  `name: shop\nservices:\n  api: { image: "api:${tag}" }\n  front: { image: "front:${tag}", ${front} }\n`;
const heading = (name: string): Locator => page.getByRole("heading", { name, exact: true });
const finish = (): void => planned.play(...Array(4).fill(["work", "wait 10000"]).flat());
const crashAgain = (): void => planned.play("wait 6000", "work", "report shop_front.1c=failed:1", "wait 1000");
const getImage = (name: string) => planned.rows.serviceByName(name)?.spec.TaskTemplate.ContainerSpec.Image;

async function deployWithCli(text: string, ...flags: readonly string[]): Promise<void> {
  writeFileSync(`${cluster.endpoint.directory}/compose.yml`, text);
  await planned.skein("stack", "deploy", "--detach", ...flags);
}

async function deploy(text: string, isAtomic = true): Promise<void> {
  await open("/deploy");
  await user.paste(text);
  await page.getByLabel("Roll the stack back if the deploy fails").setChecked(isAtomic);
  await user.plan();
  await user.press("Deploy");
  await heading("Deploying shop").waitFor();
}

test("reports a crash and the automatic rollback after the deploy has succeeded, also after a reload", async () => {
  await deployWithCli(formatFile(1));
  finish();
  await deploy(formatFile(2));
  planned.play("work", "wait 6000", "work");
  await heading("shop is deployed").waitFor();
  planned.play("report shop_front.1b=failed:1");
  await user.waitForText("shop_front has 1 failed task since this deploy.");
  crashAgain();
  await heading("Deploy of shop failed").waitFor();
  await heading("Rolling shop back to revision 1").waitFor();
  expect(await page.getByText("shop is deployed").count()).toBe(0);
  await page.reload();
  finish();
  await heading("shop was rolled back to revision 1").waitFor();
  expect(await user.findAxeViolations()).toEqual([]);
  // The managers remove old tasks, so the link must not need the task.
  const href = await page.getByRole("link", { name: "View the failed task's log" }).getAttribute("href");
  expect(href).toMatch(/^\/services\/shop_front\/logs\?removed=1&task=\w+/);
  await user.press("Edit and deploy");
  await page.getByRole("textbox", { name: "Compose file" }).getByText('"front:2"').waitFor();
});

test("offers the rollback of a half-applied stack on its page, and follows that rollback", async () => {
  await deployWithCli(formatFile(1));
  finish();
  await deploy(formatFile(2), false);
  planned.play("work", "wait 6000", "work", "report shop_front.1b=failed:1");
  crashAgain();
  await heading("Deploy of shop failed").waitFor();
  finish();
  await user.open("View stack");
  await page
    .getByRole("list", { name: "Services" })
    .getByText(/shop_api.*runs revision 2/)
    .waitFor();
  await user.press("Roll the stack back to revision 1");
  await user.press("Roll back", page.getByRole("dialog"));
  await heading("Rolling shop back to revision 1").waitFor();
  finish();
  await heading("shop was rolled back to revision 1").waitFor();
  expect([new URL(page.url()).pathname, getImage("shop_api")]).toEqual([
    "/stacks/shop/history/3",
    expect.stringContaining("api:1"),
  ]);
  await user.visit("/stacks/shop/history/2");
  await user.waitForText(/The latest revision is revision 3 \(rollback to revision 1.*succeeded\)/);
  expect(await page.getByRole("button", { name: /Roll the stack back/ }).count()).toBe(0);
});

test("shows a waiting canary as awaiting promotion, and promotes it", async () => {
  const canary = 'deploy: { replicas: 2, labels: { skein.canary: "1" } }';
  await deployWithCli(formatFile(1, canary));
  finish();
  await deploy(formatFile(2, canary));
  finish();
  await heading("shop is awaiting promotion").waitFor();
  await user.confirmAction("Promote", "skein service promote shop_front");
  finish();
  await heading("shop is deployed").waitFor();
});

test("rejects a canary with a rollback of the whole stack, and says so first", async () => {
  const canary = 'deploy: { replicas: 2, labels: { skein.canary: "1" } }';
  await deployWithCli(formatFile(1, canary));
  finish();
  await deployWithCli(formatFile(2, canary));
  finish();
  await open("/services/shop_front");
  await user.press("Roll the stack back", page.getByRole("region", { name: "Canary update" }));
  const dialog = page.getByRole("dialog", { name: "Roll back shop to revision 1" });
  await dialog.getByText("shop_api", { exact: true }).waitFor();
  await user.press("Roll back", dialog);
  await heading("Rolling shop back to revision 1").waitFor();
  expect(planned.rows.stack("shop")?.revisions.map(({ state }) => state)).not.toContain("failed");
});

test("sends no request from a revision's page that the view role may not send", async () => {
  await deployWithCli(formatFile(1));
  cluster.endpoint.caller = { name: "eve", role: "view" };
  const denied: string[] = [];
  page.on("response", (response) => response.status() === 403 && denied.push(response.url()));
  await open("/stacks/shop/history/1");
  await heading("Deploying shop").waitFor();
  finish();
  await heading("shop is deployed").waitFor();
  expect(denied).toEqual([]);
});

test("sets a loss apart from a note, and deploys only after the user has accepted the loss", async () => {
  const format = (volume: string, other = ""): string =>
    `name: shop\nservices:\n  db: { image: "postgres:17", volumes: ["${volume}:/data"] }\n${other}volumes: { ${volume}: {} }\n`;
  await deployWithCli(format("data", "  old: { image: old }\n"));
  finish();
  await open("/deploy");
  await user.paste(format("renamed"));
  await user.plan();
  const notes = page.getByRole("note");
  expect(await notes.first().textContent()).toMatch(/^Loss: .*shop_data/);
  expect(await notes.first().getAttribute("class")).toContain("is-blocked");
  expect(await notes.last().getAttribute("class")).toContain("is-info");
  expect(await page.getByRole("main").textContent()).not.toContain("--yes");
  expect(await page.getByRole("button", { name: "Deploy", exact: true }).getAttribute("class")).toContain("danger");
  await user.press("Deploy");
  await user.press("Cancel", page.getByRole("dialog"));
  await page.getByRole("alert").getByText("Nothing was changed").waitFor();
  expect(planned.rows.stack("shop")?.revisions).toHaveLength(1);
  await user.press("Deploy");
  await user.press("Accept and continue");
  await heading("Deploying shop").waitFor();
});

test("compares a service's revision with the revision that it has replaced, and lists the rollback", async () => {
  planned.play("create web image=web:1", "work", "update web image=web:2", "rollback web", "work", "scale web 2");
  await open("/services/web/history");
  const revisions = page.getByRole("list", { name: "Revisions" }).getByRole("listitem");
  await revisions.nth(1).getByText("rolled back to revision 1").waitFor();
  await revisions.first().locator("ins", { hasText: "replicas: 2" }).waitFor();
  expect(await revisions.first().textContent()).not.toContain("web:2");
});

test("says what a service rollback keeps, reports that nothing changed, and can restore those settings", async () => {
  planned.play("create web volume=old:/data", "work");
  await planned.skein("service", "update", "--detach", "--yes", "--mount-add=source=new,target=/data", "web");
  planned.play("work", "wait 10000", "work", "wait 10000");
  const getVolume = () => planned.rows.serviceByName("web")?.spec.TaskTemplate.ContainerSpec.Mounts?.[0]?.Source;
  await open("/services/web/history");
  await user.press("Roll back to this revision");
  const dialog = page.getByRole("dialog");
  await dialog
    .getByRole("note")
    .getByText(/keeps.* new/)
    .waitFor();
  await user.press("Roll back to this revision", dialog);
  await dialog.getByRole("alert").getByText("Nothing was rolled back").waitFor();
  expect(getVolume()).toBe("new");
  await dialog.getByLabel("Also restore").check();
  await user.press("Roll back to this revision", dialog);
  await dialog.waitFor({ state: "detached" });
  expect(getVolume()).toBe("old");
});

test("names a stack's previews before its removal, and promises nothing until they are known", async () => {
  await deployWithCli(formatFile(1));
  for (const name of ["a", "b"]) await deployWithCli(formatFile(1), "--preview", name);
  finish();
  const { promise: isReleased, resolve: release } = Promise.withResolvers<void>();
  await page.route("**/skein/v1/previews", (route) => isReleased.then(() => route.continue()));
  await open("/stacks/shop--a");
  await user.press("Remove");
  const dialog = page.getByRole("dialog");
  expect(await dialog.getByRole("button", { name: "Remove" }).isDisabled()).toBe(true);
  expect(await dialog.textContent()).not.toContain("Volumes are not removed");
  release();
  await dialog.getByText("The preview's volumes and images are deleted too.").waitFor();
  await user.visit("/stacks/shop");
  await user.press("Remove");
  await dialog.getByText("keep running until they expire: shop--a, shop--b").waitFor();
  await dialog.getByLabel("Also remove 2 previews").check();
  await user.press("Remove", dialog);
  await page.waitForURL("**/stacks");
  expect(["shop--a", "shop--b"].map((name) => planned.rows.stack(name)?.preview?.removal)).not.toContain(undefined);
});

test("links to no stack that a user with access to previews cannot open", async () => {
  await deployWithCli(formatFile(1));
  await deployWithCli(formatFile(1), "--preview", "a");
  writeFileSync(`${cluster.endpoint.directory}/key`, "value");
  await planned.skein("secret", "create", "--label", "skein.stack=shop--*", "shared", "key");
  await open("/secrets/shared");
  await user.waitForText("shop--*");
  expect(await page.getByRole("link", { name: "shop--*" }).count()).toBe(0);
  cluster.endpoint.caller = { name: "ci", role: "deploy", stacks: ["shop--*"] };
  await user.visit("/stacks/shop--a");
  await user.waitForText("Preview of");
  expect(await page.getByRole("link", { name: "shop", exact: true }).count()).toBe(0);
});
