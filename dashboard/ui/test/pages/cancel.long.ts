import { beforeEach, expect, test } from "vitest";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";

/* Tests that a cancelled action is neither applied later nor retried. */

setUpDashboardTests();

let planned: PlannedCluster;
beforeEach(async () => {
  planned = new PlannedCluster(cluster);
  await planned.deployShop();
});

const dialog = () => page.getByRole("dialog");
const submit = () => dialog().locator("button[type=submit]").click();
const serviceNames = () => [...planned.rows.services()].map(({ spec }) => spec.Name).sort();

/** Applies the first `count` commands, and makes later commands wait, as they do while there is no leader. */
function holdCommandsAfter(count: number): readonly AbortSignal[] {
  const { manager } = cluster.endpoint;
  const apply = manager.submit;
  const held: AbortSignal[] = [];
  let applied = 0;
  manager.submit = (command, signal) => {
    if (applied++ < count) return apply(command, signal);
    held.push(signal);
    return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  };
  return held;
}

const waitUntil = (condition: () => boolean) => expect.poll(condition, { timeout: 20_000 }).toBe(true);

test("does not retry a request after Cancel", async () => {
  await page.clock.install();
  await open("/services/shop_web");
  await page.route("**/api/services/*", (route) =>
    route.request().method() === "DELETE" ? route.abort() : route.continue(),
  );
  await user.openAction("Remove");
  await Promise.all([page.waitForEvent("requestfailed", (request) => request.method() === "DELETE"), submit()]);
  await user.press("Cancel");
  await user.waitForText("was cancelled and will not be retried");
  await page.unrouteAll();
  const methods: string[] = [];
  page.on("request", (request) => methods.push(request.method()));
  await page.clock.runFor(5_000);
  await user.open("Access");
  await user.waitForText("Signed in as");
  expect(methods).not.toContain("DELETE");
  expect(serviceNames()).toContain("shop_web");
});

test.each([
  ["Cancel", () => user.press("Cancel")],
  ["Escape", () => page.keyboard.press("Escape")],
  ["the close button", () => user.press("Close dialog")],
  ["the browser's Back button", () => page.goBack()],
])("aborts a request that is waiting on the manager when the user presses %s", async (_, close) => {
  await open();
  await user.open("web");
  const held = holdCommandsAfter(0);
  await user.openAction("Restart");
  await submit();
  await waitUntil(() => held.length === 1);
  await close();
  await waitUntil(() => held[0]?.aborted === true);
  await user.waitForText("If a manager had already accepted the request, the change still takes effect.");
  expect(held).toHaveLength(1);
});

test("stops removing a stack after Cancel, and reports the partial removal", async () => {
  await open("/stacks/shop");
  // The first two commands are the gate's refusal and its acceptance.
  const held = holdCommandsAfter(3);
  await user.openAction("Remove");
  await submit();
  await user.press("Accept and continue");
  await waitUntil(() => held.length === 1);
  await user.press("Cancel");
  await user.waitForText("Some of its changes had already been applied");
  await waitUntil(() => held[0]?.aborted === true);
  expect([held.length, serviceNames()]).toEqual([1, ["shop_db", "shop_proxy", "shop_web"]]);
});

test("aborts the requests of a deploy when the user returns to the editor", async () => {
  await open("/deploy");
  await user.paste("name: blog\nservices: {web: {image: blog}}");
  await user.plan();
  // The first command is the dry run that confirms the plan.
  const held = holdCommandsAfter(1);
  await user.press("Deploy");
  await waitUntil(() => held.length === 1);
  await user.press("Back to editor");
  await user.waitForText("was cancelled and will not be retried");
  await waitUntil(() => held[0]?.aborted === true);
  expect(held).toHaveLength(1);
});

test("shows no notice when a dialog is closed before it is submitted, and returns focus to the menu", async () => {
  await open("/services/shop_web");
  await user.openAction("Remove");
  await user.press("Cancel");
  await page.getByRole("button", { name: "More actions" }).and(page.locator(":focus")).waitFor();
  expect(await page.locator(".notice").count()).toBe(0);
});
