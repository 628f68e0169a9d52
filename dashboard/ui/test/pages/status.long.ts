import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Locator } from "playwright-core";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { apply } from "../../../../manager/store/state.ts";
import { asId } from "../../../../model/shared/id.ts";
import { unhealthyError } from "../../../../model/shared/unhealthy.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { put } from "../memory-cluster.ts";
import { PlannedCluster } from "../planned-cluster.ts";

/* Checks that the lists of stacks, routes and webhooks show the managers' state, and no default while they load. */

setUpDashboardTests();

let planned: PlannedCluster;
beforeEach(() => {
  planned = new PlannedCluster(cluster);
});

const getRow = (name: string | RegExp): Locator => page.getByRole("row", { name });
const inStack = (stack: string): string => `label=com.docker.stack.namespace:${stack}`;
const withRoute = (host: string): string =>
  `label=skein.http.host:${host} label=skein.http.port:80 label=skein.http.tls:off`;

/** Holds back the responses to these requests until the returned function is called. */
async function delay(pattern: string): Promise<() => void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  await page.route(pattern, (route) => promise.then(() => route.continue()));
  return resolve;
}

test("shows a half-applied stack as the CLI does, until the stack is rolled back", async () => {
  const deploy = async (version: number): Promise<void> => {
    const service = `{image: "app:${version}", deploy: {update_config: {failure_action: pause}}}`;
    writeFileSync(
      `${cluster.endpoint.directory}/compose.yml`,
      `name: shop\nservices: {api: ${service}, front: ${service}}`,
    );
    await planned.skein("stack", "deploy", "--detach");
  };
  await deploy(1);
  planned.play("work", "wait 60000", "wait 60000");
  await deploy(2);
  planned.play("work", "work", "report shop_front.1b=failed:1", "wait 1000", "rollback shop_front", "work", "work");
  planned.play("wait 60000", "work", "wait 60000");
  expect(await planned.skein("stack", "ls")).toContain("revision 2 failed");
  await open("/stacks");
  const badge = getRow(/^shop/).getByRole("link", { name: "revision 2 failed" });
  expect(await badge.getAttribute("href")).toBe("/stacks/shop/history/2");
  await planned.skein("stack", "rollback", "--detach", "shop");
  planned.play("work", "work", "wait 60000", "work", "wait 60000");
  await getRow(/^shop/).getByText("healthy").waitFor();
  expect(await planned.skein("stack", "ls")).not.toContain("revision");
});

test("shows a stopped service in its stack's state, and ignores completed services and scheduled runs", async () => {
  planned.play(...["web", "db", "init restart=none"].map((name) => `create shop_${name} ${inStack("shop")}`));
  planned.play(`create shop_report job=1:1 label=skein.schedule=*~*~*~*~* ${inStack("shop")}`);
  planned.play("work", "report shop_init.1a=complete", "wait 1000");
  const createdAt = new Date(planned.rows.serviceByName("shop_report")?.meta.createdAt ?? 0).toISOString();
  planned.play("wait 60000", "work");
  await open("/services");
  await getRow(/^init/).getByText("completed").waitFor();
  expect(
    await getRow(/^report/)
      .locator("time")
      .getAttribute("datetime"),
  ).toBe(createdAt);
  await user.open("Stacks");
  await getRow(/^shop healthy 4 2\/2/).waitFor();
  planned.play("stop shop_db", "work");
  await getRow(/^shop 1 stopped/).waitFor();
});

test("names a failed health check, and leads to its output", async () => {
  planned.play("create db", "work", "wait 1000", "report db.1a=failed:137");
  const error = `task: non-zero exit (137): ${unhealthyError}`;
  const changes = [...planned.rows.tasks()].map((task) =>
    put(
      "task",
      task.restart ? { ...task, restart: { ...task.restart, error } } : { ...task, status: { ...task.status, error } },
    ),
  );
  apply(planned.rows, { index: planned.rows.index + 1, nowMs: cluster.endpoint.manager.now(), changes });
  await page.route("**/tasks/*/health", (route) => route.fulfill({ json: { Output: "db unreachable" } }));
  await open();
  await user.waitForText("The health check failed");
  await user.open("View logs");
  await user.waitForText("db unreachable");
});

test("takes a node's badge from its problems, and links it to the node", async () => {
  planned.play("nodes w3", "describe w1 memory=low", "wait 30000", "kill w3");
  const node = assertPresent(planned.rows.node(asId("w2")), "w2");
  const description = { ...assertPresent(node.description, "its description"), fullDisks: ["/var/lib/docker"] };
  apply(planned.rows, { index: planned.rows.index + 1, nowMs: 0, changes: [put("node", { ...node, description })] });
  await open("/nodes");
  const readBadges = (): Promise<string[]> => page.locator("td.node-status").allTextContents();
  await expect.poll(readBadges, { timeout: 30_000 }).toEqual(["ready", "low memory", "disk nearly full", "down"]);
  await user.open("disk nearly full");
  await page.waitForURL("**/nodes/w2");
});

test("gives the cause for each route without backends", async () => {
  planned.play(`create idle replicas=0 ${withRoute("idle.test")}`, `create paused ${withRoute("paused.test")}`);
  planned.play("stop paused", `create picky constraint=node.hostname==none ${withRoute("picky.test")}`);
  await open("/routes");
  await getRow(/idle.test/)
    .getByText("idle is scaled to 0 replicas")
    .waitFor();
  await getRow(/paused.test/)
    .getByText("paused is stopped")
    .waitFor();
  await getRow(/picky.test/)
    .getByText(/picky is not running: .*constraints not satisfied/)
    .waitFor();
  await getRow(/picky.test/)
    .getByRole("link", { name: "View service" })
    .click();
  await page.getByRole("heading", { name: "picky", level: 1 }).waitFor();
});

test("shows no stack as unpublished or ordinary while it loads, and no preview under another stack", async () => {
  planned.play(`create blog_web ${inStack("blog")} ${withRoute("blog.test")}`);
  planned.play(`create shop--pr1_web ${inStack("shop--pr1")}`, "work");
  const preview = { Name: "shop--pr1", Parent: "shop", State: "deployed", ExpiresAt: "2099-01-01T00:00:00Z", URLs: [] };
  const previews = Promise.withResolvers<void>();
  await page.route("**/skein/v1/previews", (route) => previews.promise.then(() => route.fulfill({ json: [preview] })));
  const sendRoutes = await delay("**/skein/v1/routes");
  const isRequested = page.waitForRequest("**/skein/v1/previews");
  await open("/stacks");
  await isRequested;
  expect(await getRow(/^shop--pr1/).count()).toBe(0);
  previews.resolve();
  await getRow(/^blog/).getByText("Loading…").waitFor();
  await getRow(/^shop--pr1/)
    .getByText("Preview of shop")
    .waitFor();
  const getLeft = async (name: string) => (await page.getByRole("link", { name, exact: true }).boundingBox())?.x;
  expect(await getLeft("shop--pr1")).toBe(await getLeft("blog"));
  sendRoutes();
  await getRow(/^blog/).getByText("blog.test").waitFor();
});

test("tells two webhooks on one host apart, and clears a failure after a successful test", async () => {
  const server = createServer((_, response) => response.end());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  for (const path of ["a", "b"]) await planned.skein("alert", "add", `http://127.0.0.1:${port}/${path}`);
  const { id } = assertPresent([...planned.rows.alerts()][0], "a webhook");
  const failure = { kind: "recordAlertDelivery", id, told: [], isGreeted: true, failure: "timed out" } as const;
  await cluster.endpoint.manager.submit(failure, new AbortController().signal);
  await open();
  await user.waitForText(`Messages to the webhook at 127.0.0.1:${port} are not delivered`);
  await user.open("View alerts");
  const card = page.getByRole("listitem").filter({ hasText: id.slice(0, 12) });
  await card.getByText("failing").waitFor();
  await user.press("Send test", card);
  await page.getByRole("dialog").locator("button[type=submit]").click();
  await card.getByText("The test message was delivered.").waitFor();
  expect(await card.textContent()).not.toMatch(/failing|failed/);
  expect(await planned.skein("alert", "ls")).not.toContain("timed out");
  await user.waitForText("No alerts are firing");
  await user.press("Remove", card);
  await page
    .getByRole("dialog")
    .getByText(`ID ${id.slice(0, 12)})`)
    .waitFor();
});
