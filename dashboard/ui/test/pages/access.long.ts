import { writeFileSync } from "node:fs";
import type { Locator } from "playwright-core";
import { beforeEach, expect, test } from "vitest";
import { asId } from "../../../../model/shared/id.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";

/* Tests grants, the audit log, search and the pages of users who are limited to stacks. */

setUpDashboardTests();

let planned: PlannedCluster;

beforeEach(async () => {
  planned = new PlannedCluster(cluster);
  await planned.deployShop();
});

const dialog = (): Locator => page.getByRole("dialog");
const field = (label: string): Locator => dialog().getByLabel(label, { exact: true });
const send = (): Promise<void> => dialog().locator("button[type=submit]").click();
const readError = (label: string): Promise<string | null> =>
  dialog()
    .locator(".field", { has: page.getByLabel(label, { exact: true }) })
    .locator(".field-error")
    .textContent();

async function createSecret(name: string, ...flags: readonly string[]): Promise<void> {
  writeFileSync(`${cluster.endpoint.directory}/content`, name);
  await planned.skein("secret", "create", ...flags, name, "content");
}

test("explains each invalid field of a grant, and hides the token once the grant is revoked", async () => {
  await open("/access");
  await user.press("Grant access");
  await field("Name").fill("Carol Smith");
  await field("Restrict to stacks").fill("shpo");
  await field("Expires in (days)").fill("999999");
  await send();
  expect(await readError("Name")).toMatch(/^Invalid name "Carol Smith": must be/);
  expect(await readError("Expires in (days)")).toContain("36500");
  await user.waitForText("No stack is named shpo yet");
  await field("Name").fill("temp ");
  await field("Expires in (days)").fill("1");
  await send();
  await user.waitForText("Copy the token for temp now");
  await user.press("Grant access");
  await field("Name").fill("temp");
  await dialog().locator(".is-blocked", { hasText: "replaces the grant temp (role view)" }).waitFor();
  await user.press("Cancel");
  await user.confirmAction("Revoke", "skein access revoke temp");
  await page.getByText("Copy the token").waitFor({ state: "detached" });
});

test("grants access to a pipeline by its claims", async () => {
  await open("/access");
  await user.press("Grant access");
  await field("Grant to").selectOption("pipeline");
  await field("Name").fill("ci");
  await field("Claims").fill("repository=acme/*");
  await send();
  expect(await readError("Claims")).toMatch(/^Repository contains a wildcard/i);
  await field("Claims").fill("repository=acme/shop\nref=refs/heads/main");
  await send();
  await page.getByRole("row", { name: "repository=acme/shop" }).waitFor();
  expect([...planned.rows.grants()]).toMatchObject([
    { name: "ci", oidc: { isPipeline: true, claims: { repository: "acme/shop", ref: "refs/heads/main" } } },
  ]);
});

test("lists a rotation without a rejection, and filters the audit log by the real stack", async () => {
  // The planner's test leader does not record rejections itself.
  const { manager } = cluster.endpoint;
  const { submit } = manager;
  manager.submit = (command, signal) =>
    submit(command, signal).catch(async (error: Error) => {
      await submit({ kind: "noteRefusal", refused: command, reason: error.message, by: "root" }, signal);
      throw error;
    });
  await createSecret("db_password");
  await createSecret("mail", "--label", "skein.stack=shop");
  writeFileSync(`${cluster.endpoint.directory}/content`, "new");
  await planned.skein("secret", "rotate", "--detach", "db_password", "content");
  await open("/activity");
  await user.waitForText("db_password.2");
  expect(await page.locator("tbody").getByText("rejected").count()).toBe(0);
  const filter = page.getByLabel("Stack", { exact: true });
  expect(await filter.locator("option").allTextContents()).toEqual(["All stacks", "shop"]);
  await filter.selectOption("shop");
  const readChanges = (): Promise<string[]> => page.locator("tbody td:nth-child(3)").allTextContents();
  await expect.poll(readChanges).not.toContain("secret create db_password");
  expect(await readChanges()).toEqual(expect.arrayContaining(["stack deploy shop", "secret create mail"]));
});

test("does not tell a user of one stack that a shared object is unused", async () => {
  await createSecret("shop_shared", "--label", "skein.stack=shop");
  cluster.endpoint.caller = { name: "alice", role: "deploy", stacks: ["shop"] };
  await open("/secrets");
  await page.getByRole("row", { name: "shop_shared" }).getByText("none in your stacks").waitFor();
  await user.open("shop_shared");
  await user.waitForText("Services of other stacks may use it.");
});

test("offers no pattern as the stack of a secret, and rejects an invalid stack name", async () => {
  cluster.endpoint.caller = { name: "ci", role: "deploy", stacks: ["shop--*"] };
  await open("/secrets");
  await user.press("Create secret");
  expect(await field("Stack").inputValue()).toBe("");
  await field("Stack").fill("no such stack!");
  await send();
  expect(await readError("Stack")).toMatch(/^Invalid stack name/);
});

test("saves a node's label without the spaces around its key", async () => {
  await open("/nodes/w1");
  await user.press("Edit labels");
  await field("Key").fill("zone ");
  await field("Value").fill("a");
  await send();
  await expect.poll(() => planned.rows.node(asId("w1"))?.spec.Labels).toEqual({ zone: "a" });
});

test("finds a service by the host of its route, and keeps the selected result in view", async () => {
  await planned.skein("service", "rm", "shop_proxy");
  await planned.skein(
    "service",
    "update",
    "--detach",
    "--label-add",
    "skein.http.host=shop.localhost",
    "--label-add",
    "skein.http.port=80",
    "shop_web",
  );
  await page.setViewportSize({ width: 1280, height: 480 });
  await open();
  await user.press("Search");
  const input = page.getByRole("combobox");
  for (let step = 0; step < 11; step += 1) await input.press("ArrowDown");
  const box = await page.getByRole("option", { selected: true }).boundingBox();
  expect(box && box.y + box.height).toBeLessThanOrEqual(481);
  await input.fill("shop.localhost");
  await page.getByRole("option", { name: "shop_web" }).waitFor();
});

test("marks a drain that stops a service as dangerous, without CLI commands", async () => {
  await open("/nodes/w2");
  await user.press("Drain");
  await dialog().locator(".is-blocked", { hasText: "Tasks of shop_db stop" }).getByRole("link").waitFor();
  await dialog().locator("button.danger[type=submit]").waitFor();
  expect(await dialog().locator(".consequences").textContent()).not.toMatch(/skein | --/);
});
