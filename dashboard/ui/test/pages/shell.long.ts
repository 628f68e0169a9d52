import { describe, expect, test } from "vitest";
import { sample } from "../../../../manager/api/test/fake-manager.ts";
import { asId } from "../../../../model/shared/id.ts";
import { edgeCaseCluster } from "../edge-case-cluster.ts";
import { cluster, link, open, page, setUpDashboardTests, user } from "../harness.ts";
import { put } from "../memory-cluster.ts";
import { PlannedCluster } from "../planned-cluster.ts";

/* Tests the navigation, the cluster name, the overview's tiles, URLs, and the shared form fields. */

setUpDashboardTests();

const heading = (name: string) => page.getByRole("heading", { name, level: 1, exact: true });
const header = () => page.getByRole("banner");

describe("URLs", () => {
  test("accept both names and IDs, and links use names", async () => {
    const planned = new PlannedCluster(cluster);
    await planned.deployShop();
    await open();
    expect(await link("web").getAttribute("href")).toBe("/services/shop_web");
    const objects = {
      services: planned.rows.serviceByName("shop_web"),
      networks: planned.rows.networkByName("shop_back"),
      secrets: [...planned.rows.secrets()][0],
      configs: [...planned.rows.configs()][0],
    };
    for (const [kind, { id, spec }] of Object.entries(objects)) {
      for (const key of [id, spec.Name]) {
        await user.visit(`/${kind}/${key}`);
        expect(await page.locator("h1").textContent()).toBe(spec.Name);
      }
    }
    await user.visit("/services/missing");
    await user.waitForText("This service does not exist");
  });

  test("use the ID when a name is ambiguous or reserved", async () => {
    const nodes = { n1: "twin", n2: "twin", n3: "single" };
    cluster.write([
      ...Object.entries(nodes).map(([id, name]) => put("node", sample.node(asId(id), name))),
      put("service", sample.service("s1", sample.spec("new"))),
    ]);
    await open();
    expect(await link("new").getAttribute("href")).toBe("/services/s1");
    const hrefs = await page.locator("main a.node").evaluateAll((all) => all.map((item) => item.getAttribute("href")));
    expect(hrefs.sort()).toEqual(["/nodes/n1", "/nodes/n2", "/nodes/single"]);
    await user.visit("/nodes/single");
    await heading("single").waitFor();
  });
});

describe("cluster name", () => {
  test("can be set in the dashboard or with the CLI, and is displayed as plain text", async () => {
    const planned = new PlannedCluster(cluster);
    await planned.skein("swarm", "update", "--task-history-limit=3");
    await open();
    await header().getByText("m1 cluster").waitFor();
    const name = "<img src=x>";
    await user.confirmAction("Rename cluster", `skein swarm update --name '${name}'`, { Name: name });
    await header().getByText(name).waitFor();
    expect(planned.rows.cluster().spec.Orchestration.TaskHistoryRetentionLimit).toBe(3);
    await planned.skein("swarm", "update", "--name=production");
    await header().getByText("production").waitFor();
    await planned.skein("swarm", "update", "--name=");
    await header().getByText("m1 cluster").waitFor();
  });

  test("is visible but not editable for a deployer who is limited to certain stacks", async () => {
    await new PlannedCluster(cluster).skein("swarm", "update", "--name=production");
    cluster.endpoint.caller = { name: "alice", role: "deploy", stacks: ["blog"] };
    await open();
    await header().getByText("production").waitFor();
    expect(await page.getByRole("button", { name: "Rename cluster" }).count()).toBe(0);
  });
});

test("blocks an invalid form with an inline error, and submits it after the correction", async () => {
  const planned = new PlannedCluster(cluster);
  await open();
  await user.press("Rename cluster");
  const field = page.getByLabel("Name", { exact: true });
  await field.fill("x".repeat(64));
  await field.press("Enter");
  await field.press("Enter");
  await page.locator(".field-error").getByText("at most 63 characters").waitFor();
  expect(await page.getByRole("alert").count()).toBe(0);
  expect(await field.getAttribute("aria-invalid")).toBe("true");
  expect(await user.findAxeViolations()).toEqual([]);
  await field.fill("staging");
  await field.press("Enter");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  expect(planned.rows.cluster().spec.Labels["skein.name"]).toBe("staging");
  await user.open("Access");
  await user.press("Grant access");
  await field.press("Enter");
  await page.locator(".field-error").waitFor();
  expect([...planned.rows.grants()]).toEqual([]);
});

test("summarizes health, capacity and usage on the overview", async () => {
  cluster.write(edgeCaseCluster());
  await open();
  const tiles = page.getByRole("list", { name: "Cluster summary" }).getByRole("listitem");
  await tiles.getByText("3 of 6 cores").waitFor();
  expect(await tiles.allTextContents()).toEqual([
    expect.stringMatching(/^Health 4 problems/),
    "Nodes 3 of 4 ready1 manager, 3 workers",
    expect.stringMatching(/^Services 16 of 19 healthy/),
    "CPU 50% 3 of 6 cores",
    "Memory 27% 3 GiB of 11.2 GiB",
    "Disk 75% 90 GiB of 120 GiB",
  ]);
});

test("filters services by state", async () => {
  cluster.write(edgeCaseCluster());
  await open("/services");
  await page.getByLabel("State", { exact: true }).selectOption("Needs attention");
  await expect.poll(() => page.locator("tr:not(.group) th a").allTextContents()).toEqual(["checkout", "search", "web"]);
});

test("draws limits, reservations and capacity in the charts", async () => {
  const planned = new PlannedCluster(cluster);
  await planned.deployShop();
  await planned.skein("service", "update", "-d", "--limit-memory=128M", "--reserve-cpu=0.1", "shop_web");
  for (let step = 0; step < 4; step += 1) planned.play("work", "wait 10000");
  await open("/services/shop_web/use");
  await page.getByRole("figure", { name: "Memory" }).getByText("Limit 384 MiB").waitFor();
  await page.getByRole("figure", { name: "CPU" }).getByText("Reservation 0.3 cores").waitFor();
  await user.visit("/nodes/w1");
  await page.getByRole("figure", { name: "Disk space" }).getByText("Capacity 40 GiB").waitFor();
});

test("navigates with a drawer on a phone", async () => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open();
  await heading("Overview").waitFor();
  expect(await link("Volumes").count()).toBe(0);
  await user.press("Open navigation");
  expect(await user.findAxeViolations()).toEqual([]);
  await user.open("Volumes");
  await page.locator("main:focus").getByRole("heading", { name: "Volumes", level: 1 }).waitFor();
  expect(await page.getByRole("dialog").count()).toBe(0);
});

test("finds pages by keyword", async () => {
  await open();
  await heading("Overview").waitFor();
  for (const [typed, path] of Object.entries({
    webhook: "/alerts",
    restore: "/backups",
    "create s": "/services/new",
  })) {
    await user.press("Search");
    await page.getByRole("combobox", { name: "Search everything" }).fill(typed);
    await page.keyboard.press("Enter");
    await page.waitForURL(`**${path}`);
  }
});
