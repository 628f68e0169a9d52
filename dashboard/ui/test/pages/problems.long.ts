import type { Locator } from "playwright-core";
import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { asId } from "../../../../model/shared/id.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";

setUpDashboardTests();

let planned: PlannedCluster;
beforeEach(() => {
  planned = new PlannedCluster(cluster);
});

const hostileLine = '<img src=x onerror="document.title=1"> cannot connect to the database';
const getRows = (): Locator => page.getByRole("list", { name: "Problems" }).getByRole("listitem");
const getRow = (text: string): Locator => getRows().filter({ hasText: text });

/** Creates a service whose update to the image NAME:2 fails, and gives the failed task a log. */
function failUpdate(name: string, failureAction: string, stack = "shop"): string {
  const options = `order=start-first onfail=${failureAction} label=com.docker.stack.namespace:${stack}`;
  planned.play(`create ${name} image=${name}:1 ${options}`, "work", `update ${name} image=${name}:2`);
  planned.play(`report ${name}.1b=failed:7`, "wait 1000");
  return writeFailureLog(name);
}

/** Gives the service's failed task a log, and returns the task's ID. */
function writeFailureLog(name: string): string {
  const serviceId = assertPresent(planned.rows.serviceByName(name), name).id;
  const tasks = [...planned.rows.tasksOfService(serviceId)];
  const { id: taskId } = assertPresent(
    tasks.find(({ status }) => status.state === "failed"),
    "the failed task",
  );
  cluster.endpoint.manager.logRecords = ["starting", hostileLine].map((text) => ({
    kind: "line",
    nodeId: asId("m1"),
    serviceId,
    taskId,
    stream: "stderr",
    timestamp: "2026-01-02T03:04:05.000000000Z",
    text: Buffer.from(`${text}\n`),
  }));
  return taskId;
}

test("shows an automatic rollback with its cause and log until it is dismissed", async () => {
  const taskId = failUpdate("web", "rollback");
  await open();
  const row = getRow("The update of web failed and was rolled back");
  await row.getByText("task: non-zero exit (7) (revision 2, image web:2)").waitFor();
  expect((await row.boundingBox())?.height).toBeLessThan(50);
  expect(cluster.endpoint.manager.logRequests).toEqual([]);

  await row.getByRole("button", { name: /^Details/ }).click();
  await row.getByText(hostileLine).waitFor();
  await row.getByText(`skein service logs ${taskId}`).waitFor();
  expect(await row.locator("img").count()).toBe(0);
  expect(await user.findAxeViolations()).toEqual([]);

  await user.confirmAction("Dismiss", "skein service dismiss web");
  await row.waitFor({ state: "detached" });
  await user.visit("/services/web/history");
  const revision = page.getByRole("list", { name: "Revisions" }).getByRole("listitem").filter({ hasText: "failed" });
  await revision.getByText("Revision 2").waitFor();
  await revision.getByText("task: non-zero exit (7)").waitFor();
  await user.press("Show log");
  await revision.getByText(hostileLine).waitFor();
  expect(await user.findAxeViolations()).toEqual([]);
});

test("shows the task's error for a paused update, and rolls the update back", async () => {
  failUpdate("web", "pause");
  await open();
  await getRow("The update of web is paused").getByText("task: non-zero exit (7)").waitFor();
  await user.confirmAction("Roll back", "skein service rollback web");
  await getRows().waitFor({ state: "detached" });
  expect(planned.rows.serviceByName("web")?.spec.TaskTemplate.ContainerSpec.Image).toBe("web:1");
});

test("promotes a canary that has been waiting for an hour", async () => {
  planned.play("create web label=skein.canary:1", "work", "update web image=web:2", "work");
  await open();
  await getRow("The update of web is waiting for promotion").waitFor();
  await user.confirmAction("Promote", "skein service promote web");
  await getRows().waitFor({ state: "detached" });
});

test("activates a drained node when no node can run a task", async () => {
  planned.play(...["m1", "w1", "w2"].map((node) => `availability ${node} drain`), "create web");
  await open();
  await user.confirmAction("Activate node", "skein node update --availability active m1");
  expect(planned.rows.node(asId("m1"))?.spec.Availability).toBe("active");
});

test("shows links instead of actions to a read-only user, and hides the problems of other stacks from a deployer", async () => {
  failUpdate("blog", "pause", "blog");
  const taskId = failUpdate("web", "pause");
  cluster.endpoint.caller = { name: "visitor", role: "view" };
  await open();
  const logs = getRow("update of web").getByRole("link", { name: "View logs" });
  expect(await logs.getAttribute("href")).toBe(`/tasks/${taskId}/logs`);
  expect(await page.getByRole("button", { name: "Roll back" }).count()).toBe(0);

  cluster.endpoint.caller = { name: "alice", role: "deploy", stacks: ["blog"] };
  await page.reload();
  await getRow("update of blog").getByRole("button", { name: "Roll back" }).waitFor();
  expect(await getRows().count()).toBe(1);
});

test("explains that the log is gone after the task history was cleaned up", async () => {
  failUpdate("web", "rollback");
  planned.play("work", "wait 60000", "history 0", "scale web 2", "work");
  await open();
  await page.getByRole("button", { name: /^Details/ }).click();
  await user.waitForText("its secrets cannot be masked");
  await user.press("Show log");
  await user.waitForText("The log is no longer available");
});

test("shows six problems until the user expands the list, and fits a phone screen", async () => {
  for (let at = 0; at < 8; at += 1) planned.play(`create ${"a".repeat(60)}${at} cpus=100`);
  await page.setViewportSize({ width: 390, height: 800 });
  await open();
  await getRows().first().waitFor();
  expect(await getRows().count()).toBe(6);
  await user.press("Show 2 more problems");
  await getRows().nth(7).waitFor();
  expect(await getRows().evaluateAll((rows) => rows.filter((row) => row.scrollWidth > row.clientWidth).length)).toBe(0);
});

test("shows the log of a failed release command during a deploy", async () => {
  await open("/deploy");
  await user.paste("name: blog\nservices: {web: {image: blog, x-skein: {release: {command: migrate}}}}");
  await user.plan();
  await user.press("Deploy");
  await expect.poll(() => planned.rows.serviceByName("blog_web"), { timeout: 20_000 }).toBeDefined();
  planned.play("work", "report blog_web.release-a=failed:1");
  writeFailureLog("blog_web");
  await user.waitForText("Last log lines of the failed task");
  await user.waitForText(hostileLine);
  expect(await page.locator("main img").count()).toBe(0);
});
