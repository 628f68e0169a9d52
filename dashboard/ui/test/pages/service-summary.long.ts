import { writeFileSync } from "node:fs";
import type { Locator } from "playwright-core";
import { beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { accessLogQuery } from "../../../../model/parse/node-queries.ts";
import type { Service } from "../../../../model/service/service.ts";
import { asId } from "../../../../model/shared/id.ts";
import { cluster, link, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";
import { addRoutes } from "../route-fixtures.ts";

/* Tests the summary of a service in the dashboard. */

setUpDashboardTests();

const hostile = "<img src=x onerror=alert(1)>";
const composeFile = `name: shop
services:
  web:
    image: shop/web:1.4
    command: [serve, "${hostile}"]
    ports: ["8080:80"]
    environment: { TOKEN: hunter3 }
    secrets: [password]
    configs: [{ source: site, target: /etc/site.conf }]
    volumes: ["data:/data:ro"]
    healthcheck: { test: "wget -q localhost", interval: 10s }
    deploy:
      replicas: 2
      resources:
        limits: { cpus: "0.5", memory: 256M }
        reservations: { memory: 32M }
      placement: { constraints: [node.hostname == w2] }
      update_config: { parallelism: 2, delay: 5s, order: start-first, failure_action: rollback }
volumes: { data: {} }
secrets: { password: { environment: PASSWORD } }
configs: { site: { content: listen 80 } }
`;

let planned: PlannedCluster;

function getCard(name: string): Locator {
  return page.getByRole("region", { name, exact: true });
}

function getService(name: string): Service {
  return assertPresent(planned.rows.serviceByName(name), name);
}

/** Returns the text of every description list in the summary, by title. */
function readSummary(): Promise<Record<string, string>> {
  return page.locator(".service-summary dt").evaluateAll((titles) =>
    Object.fromEntries(
      titles.map((title) => {
        const values = [...(title.parentElement?.querySelectorAll("dd") ?? [])];
        return [title.textContent, values.map(({ textContent }) => textContent).join("; ")];
      }),
    ),
  );
}

describe("the summary", () => {
  beforeEach(async () => {
    planned = new PlannedCluster(cluster);
    writeFileSync(`${cluster.endpoint.directory}/compose.yml`, composeFile);
    await planned.skein("stack", "deploy", "--detach");
    planned.play("work");
  });

  test("shows the state, the settings and the usage of a service, but no environment values", async () => {
    await open("/services/shop_web");
    await expect.poll(readSummary, { timeout: 30_000 }).toMatchObject({
      Health: "running; No recent task failures",
      Replicas: "2 of 2 running; ",
      CPU: "0.5 cores of 1 core; Busiest task: 50% of the limit",
      Memory: "128 MiB of 512 MiB; Busiest task: 25% of the limit",
      Image: "shop/web:1.4",
      Digest: expect.stringContaining(`sha256:${"5e".repeat(32)}`),
      Command: `serve '${hostile}'`,
      "Health check": "wget -q localhost every 10s",
      Environment: "TOKEN",
      "Published ports": expect.stringContaining("8080 → 80/tcp on every node"),
      Networks: "shop_default",
      Mounts: "shop_data → /data volume, read-only",
      Secrets: expect.stringMatching(/^shop_password\S* → \/run\/secrets\/password$/),
      Configs: expect.stringMatching(/^shop_site\S* → \/etc\/site\.conf$/),
      Limits: "0.5 cores, 256 MiB of memory",
      Reservations: "32 MiB of memory",
      Placement: "node.hostname == w2",
      "Update policy": "2 tasks at a time, 5s apart, start first, roll back on failure",
    });
    expect(await getCard("Tasks").getByRole("rowheader").allTextContents()).toEqual(["shop_web.1", "shop_web.2"]);
    expect(await link("shop_data").getAttribute("href")).toBe("/volumes/shop_data");
    expect(await page.content()).not.toContain("hunter3");
    expect(await page.locator("main img").count()).toBe(0);
    expect(await user.findAxeViolations()).toEqual([]);
    await page.setViewportSize({ width: 390, height: 800 });
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(390);
  });

  test("adds changes and task failures to the recent events as they happen", async () => {
    await open("/services/shop_web");
    const events = getCard("Recent events");
    await events.getByText("Task shop_web.1 started on w2").waitFor();
    planned.play("create other", "wait 1000");
    await user.confirmAction("Scale", "skein service scale shop_web=3", { Replicas: "3" });
    await events.getByText("replicas 2 → 3").waitFor();
    planned.play("report shop_web.1a=failed:1");
    await events.locator('[data-tone="bad"]').getByText("Task shop_web.1 failed on w2").waitFor();
    await user.waitForText("1 failed task");
    expect(await events.getByText("Service created").count()).toBe(1);
  });

  test("does not break the URLs of the other tabs, whether they use a service name or an ID", async () => {
    await open(`${planned.pathOf("shop_web")}/settings`);
    await user.waitForText('"TaskTemplate"');
    await user.visit("/services/shop_web/tasks");
    await user.open("shop_web.2");
    await page.getByRole("heading", { name: "shop_web.2" }).waitFor();
    expect(await link("shop_web").getAttribute("href")).toBe("/services/shop_web");
  });

  test("scrolls the current tab into view on a phone", async () => {
    await page.setViewportSize({ width: 390, height: 800 });
    await open("/services/shop_web/settings");
    await link("Spec").waitFor();
    await expect.poll(() => link("Spec").evaluate((tab) => tab.getBoundingClientRect().right)).toBeLessThan(390);
  });

  test("rejects an empty replica count instead of scaling to zero", async () => {
    await open("/services/shop_web");
    await user.press("Scale");
    await page.getByLabel("Replicas", { exact: true }).fill("");
    await user.press("Scale", page.getByRole("dialog"));
    await page.getByRole("dialog").locator(".field-error").waitFor();
    expect(getService("shop_web").spec.Mode.Replicated?.Replicas).toBe(2);
  });

  test("stops a service from the menu, and then offers to start it", async () => {
    await open("/services/shop_web");
    expect(await link("Edit").getAttribute("href")).toBe("/services/shop_web/edit");
    await user.press("More actions");
    await page.getByRole("menuitem", { name: "Stop" }).click();
    await user.press("Stop", page.getByRole("dialog"));
    await page.getByRole("button", { name: "Start", exact: true }).waitFor();
    expect(getService("shop_web").spec.Labels["skein.stopped"]).toBe("true");
  });

  test.each([
    { caller: { name: "guest", role: "view" }, count: 0 },
    { caller: { name: "ci", role: "deploy", stacks: ["shop"] }, count: 4 },
  ] as const)("offers $count actions to a caller with the role $caller.role", async ({ caller, count }) => {
    cluster.endpoint.caller = caller;
    await open("/services/shop_web");
    await getCard("Container").getByText("TOKEN").waitFor();
    await user.waitForText("128 MiB");
    expect(await page.locator(".page-header .actions").locator("a, button").count()).toBe(count);
  });
});

test("links to the URLs of a service's routes, except for wildcards", async () => {
  addRoutes(cluster);
  await open("/services/shop_web");
  const card = getCard("Networking");
  await card.getByText("*.preview.example.com").waitFor();
  const links = await card.getByRole("link").evaluateAll((all) => all.map((each) => each.getAttribute("href")));
  expect(links).toEqual([expect.stringMatching(/^https:\/\/shop\.example\.com\/?$/)]);
});

describe("a held canary update", () => {
  const getSide = (name: string): Locator => getCard("Canary update").getByRole("region", { name });

  beforeEach(() => {
    planned = new PlannedCluster(cluster);
    planned.play(
      "create web replicas=2 onfail=pause skein.canary=1 skein.http.host=shop.test skein.http.port=80",
      "work",
    );
    planned.play("update web image=web:2", "work");
  });

  test("shows both revisions with their traffic, and can be promoted", async () => {
    const { manager } = cluster.endpoint;
    const node = assertPresent(planned.rows.node(asId("w1")), "w1");
    const tasks = [...planned.rows.tasks()];
    const entries = tasks.flatMap(({ gatewayAddress, role }) =>
      [200, role.kind === "canary" ? 503 : 200].map((status) => ({
        routeId: `${getService("web").id}/`,
        taskAddress: gatewayAddress,
        time: manager.now(),
        durationMs: 8,
        url: "shop.test/",
        status,
      })),
    );
    // The planner's nodes have no proxy.
    Object.assign(assertPresent(node.description, "description"), { proxy: {} });
    manager.queryClients.set("w1", {
      supports: () => true,
      sendQuery: async (topic) => (topic === accessLogQuery.topic ? entries : { routes: {} }),
    });
    await open("/services/web");
    await getSide("New revision").getByText("2 of the last 6 requests").waitFor();
    await getSide("New revision").getByText("New revision 2").waitFor();
    expect(await getSide("Current revision").textContent()).toMatch(
      /revision 1web:12 tasks running.*4 of the last 6.* 0% 5xx/,
    );
    expect(await getSide("New revision").textContent()).toMatch(/revision 2web:21 task running.*50% 5xx/);
    await expect.poll(readSummary).toMatchObject({ Image: "web:1", Replicas: "2 of 2 running; " });
    expect(await user.findAxeViolations()).toEqual([]);
    await user.confirmAction("Promote", "skein service promote web");
    await getCard("Canary update").waitFor({ state: "detached" });
    expect(getService("web").updateStatus).toMatchObject({ state: "updating" });
    expect(getService("web").updateStatus?.hold).toBeUndefined();
  });

  test("is not shown as paused in the service's events or in its stack's health", async () => {
    planned.play("create api skein.canary=1 label=com.docker.stack.namespace:shop", "work");
    planned.play("update api image=api:2", "work");
    await open("/services/api");
    await getCard("Recent events").getByText("Canary ready for promotion").waitFor();
    expect(await page.getByRole("main").textContent()).not.toContain("paused");
    await user.open("Stacks");
    await page.getByRole("row", { name: "shop" }).getByText("awaiting promotion").waitFor();
  });

  test("can be rolled back", async () => {
    await open("/services/web");
    await user.press("Roll back", getCard("Canary update"));
    await user.press("Roll back", page.getByRole("dialog"));
    await expect.poll(() => getService("web").spec.TaskTemplate.ContainerSpec.Image).toBe("web:1");
  });

  test("closes the promotion dialog and requires a forced promotion when the canary task fails", async () => {
    await open("/services/web");
    await user.press("Promote", getCard("Canary update"));
    planned.play("report web.1b=failed:1");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await user.confirmAction("Promote anyway", "skein service promote --force web");
    expect(getService("web").updateStatus?.hold).toBeUndefined();
  });

  test("offers no actions to a read-only user", async () => {
    cluster.endpoint.caller = { name: "guest", role: "view" };
    await open("/services/web");
    await getSide("New revision").waitFor();
    expect(await getCard("Canary update").getByRole("button").count()).toBe(0);
  });
});
