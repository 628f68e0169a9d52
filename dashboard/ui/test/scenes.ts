import { writeFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { assertPresent } from "../../../base/assert.ts";
import { sample } from "../../../manager/api/test/fake-manager.ts";
import { asId } from "../../../model/shared/id.ts";
import { encodeFrame, encodeMessage } from "../../../model/shared/run-protocol.ts";
import type { Task } from "../../../model/task/task.ts";
import { edgeCaseCluster } from "./edge-case-cluster.ts";
import { type MemoryCluster, put } from "./memory-cluster.ts";
import { listPages, PlannedCluster, shopFile } from "./planned-cluster.ts";
import { addRoutes } from "./route-fixtures.ts";
import { StorageCluster } from "./storage-cluster.ts";
import { DashboardUser } from "./user.ts";

/* A tour of every page, tab and important dialog. The screenshots and the accessibility test both follow this tour. */

/** Drives the browser through a scene, and calls `inspect` for each view. */
export class Tour {
  readonly page: Page;
  readonly user: DashboardUser;
  readonly #inspect: (name: string) => Promise<void>;
  #pendingRequests = 0;

  constructor(page: Page, inspect: (name: string) => Promise<void>) {
    this.page = page;
    this.user = new DashboardUser(page);
    this.#inspect = inspect;
    const count = (url: string, step: number): void => {
      // Do not wait for streaming requests, because they stay open as long as the page is open.
      if (!/\/(?:live|events)\b|follow=/.test(url)) this.#pendingRequests += step;
    };
    page.on("request", (request) => count(request.url(), 1));
    page.on("requestfinished", (request) => count(request.url(), -1));
    page.on("requestfailed", (request) => count(request.url(), -1));
  }

  async signIn(link: string): Promise<void> {
    await this.page.goto(link);
    await this.page.locator(".who").waitFor({ state: "attached" });
  }

  /** Navigates without a reload, which is much faster. */
  async go(path: string): Promise<void> {
    await this.page.evaluate((url) => history.pushState(null, "", url), path);
  }

  /** Inspects the current view once it has loaded. */
  async show(name: string): Promise<void> {
    do {
      await this.page.getByText("Loading…").first().waitFor({ state: "hidden" });
      // A response can cause another request, which starts after the next render.
      await this.page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
    } while (this.#pendingRequests > 0);
    await this.#inspect(name);
  }

  async showPages(paths: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, path] of Object.entries(paths)) {
      await this.go(path);
      await this.show(name);
    }
  }

  /** Inspects the dialogs of these actions. `actions` maps view names to button or menu item labels. */
  async showDialogs(path: string, actions: Readonly<Record<string, string>>): Promise<void> {
    await this.go(path);
    for (const [name, action] of Object.entries(actions)) {
      await this.user.openAction(action);
      await this.showDialog(name);
    }
  }

  /** Inspects the open dialog, and closes it. */
  async showDialog(name: string): Promise<void> {
    const dialog = this.page.getByRole("dialog");
    await dialog.waitFor();
    await this.show(`${name}-dialog`);
    await this.page.keyboard.press("Escape");
    await dialog.waitFor({ state: "detached" });
  }
}

/** Each scene fills an empty cluster with its own data. */
export const scenes: Readonly<Record<string, (tour: Tour, cluster: MemoryCluster) => Promise<void>>> = {
  shop: tourShop,
  dialogs: tourDialogs,
  deploy: tourDeploy,
  previews: tourPreviews,
  release: tourReleases,
  checks: tourChecks,
  storage: tourStorage,
  standby: tourStandby,
  routes: tourRoutes,
  container: tourContainer,
  empty: tourEmptyCluster,
  edge: tourEdgeCases,
  conditions: tourConditions,
};

async function signIn(tour: Tour, cluster: MemoryCluster): Promise<void> {
  // The live stream sends keepalives only while the clock advances. Without keepalives, the page goes offline.
  const { endpoint } = cluster;
  const offsetMs = endpoint.now() - Date.now();
  endpoint.now = () => Date.now() + offsetMs;
  await tour.signIn((await cluster.open()).link);
}

async function deployShop(cluster: MemoryCluster): Promise<PlannedCluster> {
  const planned = new PlannedCluster(cluster);
  cluster.endpoint.manager.states.set(asId("m1"), { leader: true, reachable: true });
  await planned.deployShop();
  return planned;
}

function writeLog(cluster: MemoryCluster, tasks: readonly Task[], lines: readonly string[]): void {
  cluster.endpoint.manager.logRecords = lines.flatMap((text, second) =>
    tasks.map((task) => ({
      kind: "line",
      nodeId: assertPresent(task.nodeId, "the task's node"),
      serviceId: task.serviceId,
      taskId: task.id,
      stream: text.startsWith("error") ? "stderr" : "stdout",
      timestamp: `2026-01-02T03:04:0${second}.000000000Z`,
      text: Buffer.from(`${text}\n`),
    })),
  );
}

/** A healthy cluster with one stack. */
async function tourShop(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const planned = await deployShop(cluster);
  const limits = ["--limit-memory=256M", "--limit-cpu=0.5", "--reserve-memory=64M"];
  await planned.skein("service", "update", "--detach", "--env-add=WORKERS=6", ...limits, "shop_web");
  planned.play("work");
  for (const run of ["a", "b", "c"]) planned.play("wait 890000", "work", `report shop_backup.m1${run}=complete`);
  await planned.skein("alert", "add", "--format=slack", "https://hooks.example.com/services/T01/B02");
  await planned.skein("node", "update", "--label-add=zone=eu-1a", "w2");
  const web = assertPresent(planned.rows.serviceByName("shop_web"), "shop_web");
  const tasks = planned.rows.tasksOfService(web.id).filter(({ status }) => status.state === "running");
  writeLog(cluster, tasks, ["listening on :8000", "GET /orders/18244 200 12 ms", "error: payment gateway timed out"]);
  await signIn(tour, cluster);
  await tour.go("/access");
  await tour.user.confirmAction("Grant access", "--token", { Name: "ci" });
  await tour.show("token");
  const { volumes: _volumes, volume: _volume, backups: _backups, images: _images, ...pages } = planned.pages();
  const lines = [
    { level: "info", message: "skeind started", role: "worker" },
    { level: "warn", message: "create operation failed", reason: "no space left on device" },
  ].map((entry) => JSON.stringify({ time: "2026-01-02T03:04:05.000Z", ...entry }));
  const { queryClients } = cluster.endpoint.manager;
  queryClients.set("w2", { supports: (topic) => topic === "daemon-log", sendQuery: async () => ({ lines }) });
  await tour.go("/nodes/w2");
  await tour.user.press("Show log");
  await tour.user.waitForText("create operation failed");
  await tour.show("node-log");
  queryClients.delete("w2");
  await tour.showPages({
    ...pages,
    logs: "/services/shop_web/logs",
    spec: "/services/shop_web/settings",
    "stack-logs": "/stacks/shop/logs",
    "stack-resources": "/stacks/shop/resources",
    "stack-compose": "/stacks/shop/compose",
    config: "/configs/shop_site",
    task: `/tasks/${tasks[0]?.id}`,
    "task-usage": `/tasks/${tasks[0]?.id}/use`,
    "task-events": `/tasks/${tasks[0]?.id}/events`,
  });
}

async function tourDialogs(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const { page, user } = tour;
  await deployShop(cluster);
  await signIn(tour, cluster);
  await tour.showDialogs("/services/shop_web", { scale: "Scale", "remove-service": "Remove" });
  await tour.showDialogs("/stacks/shop", { "stop-stack": "Stop" });
  await tour.showDialogs("/nodes", { "add-node": "Add node" });
  await tour.showDialogs("/nodes/w2", { drain: "Drain", labels: "Edit labels" });
  await user.press("Actions for w2");
  await page.getByRole("menuitem", { name: "Remove" }).click();
  await tour.showDialog("remove-node");
  await tour.showDialogs("/secrets", { "create-secret": "Create secret" });
  await tour.showDialogs("/secrets/shop_password", { rotate: "Rotate" });
  await tour.showDialogs("/networks", { "create-network": "Create network" });
  await tour.showDialogs("/alerts", { webhook: "Add webhook" });
  await tour.showDialogs("/access", { grant: "Grant access" });
  await user.press("Search");
  await page.getByLabel("Search everything").fill("shop");
  await tour.showDialog("search");
  await tour.go("/services/shop_web/edit");
  await page.getByLabel("Replicas", { exact: true }).fill("5");
  await page.getByLabel("Image", { exact: true }).fill("shop/web:1.5");
  for (const section of await page.locator("main details").all())
    await section.evaluate((details) => details.setAttribute("open", ""));
  await tour.show("form");
  await page.getByRole("button", { name: /^Review/ }).click();
  await tour.showDialog("review");
}

async function tourDeploy(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const { page, user } = tour;
  await deployShop(cluster);
  await signIn(tour, cluster);
  await tour.go("/deploy");
  await user.paste(`${shopFile.slice(0, shopFile.indexOf("  db:"))}      `);
  await page.keyboard.type("re");
  await user.waitForText("compose.yml:");
  await tour.show("editor");
  await user.paste(
    shopFile.replace("web:1.4", "web:1.5").replace("443:443", "8443:443").replace("  backup:", "  dump:"),
  );
  await page.getByLabel("Environment variables").fill("PASSWORD=hunter2");
  await page.getByLabel("Remove services").check();
  await user.plan();
  await tour.show("plan");
  await user.press("Deploy");
  await user.waitForText("tasks replaced");
  await tour.show("progress");
  await user.open("History");
  await page.getByRole("list", { name: "Services" }).waitFor();
  await tour.show("stack-history");
  await user.press("Roll back to this revision");
  await page.getByRole("list", { name: "Plan" }).waitFor();
  await tour.showDialog("stack-rollback");
  await page.getByRole("link", { name: "Revision 2" }).click();
  await page.getByRole("region", { name: "Changes" }).getByRole("list").waitFor();
  await tour.show("stack-revision");
}

/** A stack with two previews. */
async function tourPreviews(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const planned = await deployShop(cluster);
  const route = `x-skein: { http: { host: "\${SKEIN_PREVIEW}.preview.example.com", port: 80, tls: "off" } }`;
  writeFileSync(
    `${cluster.endpoint.directory}/compose.preview.yml`,
    `services: { proxy: { ports: !reset [], ${route} } }\nsecrets: { password: !override { file: preview-password } }`,
  );
  writeFileSync(`${cluster.endpoint.directory}/preview-password`, "preview");
  await planned.skein("service", "update", "--detach", "--publish-rm=443", "shop_proxy");
  for (const flags of [["--preview=pr42"], ["--preview=pr7", "--expires=6h"]]) {
    await planned.skein("stack", "deploy", "--detach", ...flags);
    planned.play("work", "wait 5000");
  }
  await signIn(tour, cluster);
  await tour.showPages({ stacks: "/stacks", parent: "/stacks/shop", preview: "/stacks/shop--pr42" });
  await tour.showDialogs("/stacks/shop--pr42", { remove: "Remove" });
}

/** A canary update that awaits promotion, a rolling update, an automatic rollback and a paused update. */
async function tourReleases(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const planned = new PlannedCluster(cluster);
  cluster.endpoint.manager.states.set(asId("m1"), { leader: true, reachable: true });
  const inStack = (name: string): string => `label=com.docker.stack.namespace:${name}`;
  planned.play(`create web replicas=2 skein.canary=1 ${inStack("shop")}`, "work", "update web image=web:2", "work");
  for (const [name, action] of Object.entries({ api: "rollback", mailer: "pause" })) {
    planned.play(`create ${name} image=${name}:1 order=start-first onfail=${action} ${inStack(name)}`, "work");
    planned.play(`update ${name} image=${name}:2`, `report ${name}.1b=failed:7`, "wait 1000");
  }
  planned.play("create queue replicas=3", "work", "update queue image=queue:2");
  const failed = [...planned.rows.tasks()].filter(({ status }) => status.state === "failed");
  writeLog(cluster, failed.slice(0, 1), ["starting", "error: cannot connect to the database"]);
  await signIn(tour, cluster);
  await tour.page
    .getByRole("button", { name: /^Details/ })
    .first()
    .click();
  await tour.show("overview");
  await tour.showPages({
    stacks: "/stacks",
    alerts: "/alerts",
    canary: "/services/web",
    "rolled-back": "/services/api/history",
    paused: "/services/mailer",
    updating: "/services/queue/tasks",
  });
}

/** A set of members with a primary, a ready replica and a replica that stays unready. */
async function tourChecks(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const planned = new PlannedCluster(cluster);
  cluster.endpoint.manager.states.set(asId("m1"), { leader: true, reachable: true });
  planned.play("create db replicas=3 skein.ready.http=:8008/read-only skein.primary.http=:8008/primary", "work");
  planned.play("check db.1a=primary", "check db.2a=ready", "check db.3a=unready", "wait 90000");
  await signIn(tour, cluster);
  await tour.showPages({ overview: "/", tasks: "/services/db/tasks" });
}

async function tourStorage(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const storage = new StorageCluster(cluster);
  const backedUp = "skein.backup.to=offsite";
  const route = (host: string): readonly string[] => [`skein.http.host=${host}`, "skein.http.port=80"];
  storage.addImage("shop/db:16", "shop");
  storage.addImage("shop/db:17", "shop");
  storage.deploy("shop", backedUp, ...route("shop.example.com"));
  storage.deploy("blog", backedUp, ...route("blog.example.com"));
  storage.deploy("wiki");
  storage.backUp("shop_db");
  storage.backUp("shop_db");
  storage.simulation.node("w1").failing = "volumes";
  storage.backUp("blog_db");
  storage.addCertificate("shop.example.com", 60);
  storage.addCertificate("blog.example.com", -1);
  await signIn(tour, cluster);
  await tour.showPages({
    volumes: "/volumes",
    volume: "/volumes/shop_data",
    failed: "/volumes/blog_data",
    runs: "/volumes/shop_data/runs",
    backups: "/backups",
    images: "/images",
    certificates: "/routes",
  });
  await tour.showDialogs("/volumes/shop_data", {
    move: "Move",
    standby: "Set up a standby copy",
    restore: "Restore",
    settings: "Backup settings",
  });
  await tour.showDialogs("/backups", { target: "Add target" });
  await tour.showDialogs("/images", { prune: "Prune" });
  await tour.showDialogs("/routes", { ingress: "Edit settings" });
  storage.simulation.settle().setStatus("w1", "down");
  await tour.showPages({ unreachable: "/volumes/shop_data" });
}

async function tourStandby(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const storage = new StorageCluster(cluster);
  storage.deployWithStandby("shop");
  await signIn(tour, cluster);
  await tour.showPages({ volumes: "/volumes", volume: "/volumes/shop_data" });
  await tour.showDialogs("/volumes/shop_data", { move: "Fail over" });
  storage.simulation.setStatus("w1", "down");
  storage.simulation.settle();
  await tour.showPages({ overview: "/", lost: "/volumes/shop_data" });
  await tour.showDialogs("/volumes/shop_data", { failover: "Fail over" });
}

async function tourRoutes(tour: Tour, cluster: MemoryCluster): Promise<void> {
  addRoutes(cluster);
  await signIn(tour, cluster);
  await tour.showPages({ list: "/routes", requests: "/services/web/requests", options: "/services/web/edit?route=" });
}

/** The terminal and the file browser, with simulated responses of the Docker Engine. */
async function tourContainer(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const { page, user } = tour;
  const service = sample.service("s1", sample.spec("web"));
  const task = sample.task("t1", service, { nodeId: asId("n1") });
  const status = { ...task.status, containerId: "4f2a9c1e7b3d" };
  cluster.write([put("node", sample.node("n1", "w1")), put("service", service), put("task", { ...task, status })]);
  const stat = btoa(JSON.stringify({ mode: 2 ** 31, size: 0, linkTarget: "" }));
  const listing = ["41ed 4096 1767322800 /etc//", "41ed 4096 1767322800 /srv//", "81ed 1620 1767322800 /start.sh//"];
  await page.route("**/archive?*", (route) => route.fulfill({ headers: { "x-docker-container-path-stat": stat } }));
  await page.route("**/exec", (route) => route.fulfill({ status: 201, json: { Id: "session" } }));
  await page.route("**/exec/session/start*", (route) => route.fulfill({ body: listing.join("\n") }));
  await page.routeWebSocket(/terminal/, (socket) => socket.send(Buffer.from("/ # ls\r\netc  srv  start.sh\r\n/ # ")));
  await signIn(tour, cluster);
  await tour.go("/tasks/t1/files");
  await user.waitForText("start.sh");
  await tour.show("files");
  await tour.go("/tasks/t1/shell");
  await page.locator(".shell textarea:focus").waitFor({ state: "attached" });
  await tour.show("terminal");
  await page.route("**/services/*/run", (route) => route.fulfill({ status: 201, json: { ID: "t9" } }));
  await page.routeWebSocket(/terminal\/run/, (socket) => {
    const output = encodeFrame("stdout", Buffer.from("/ # exit 3\r\n"));
    socket.send(Buffer.concat([encodeMessage({ IsAttached: true }), output, encodeMessage({ ExitCode: 3 })]));
  });
  await tour.go("/services/s1/console");
  await page.getByRole("button", { name: "Run", exact: true }).click();
  await page.getByText("exited with code 3").first().waitFor({ state: "attached" });
  await tour.show("console");
}

async function tourEmptyCluster(tour: Tour, cluster: MemoryCluster): Promise<void> {
  cluster.write([put("node", sample.node("n1", "m1"))]);
  await signIn(tour, cluster);
  const { create: _create, deploy: _deploy, ...pages } = listPages;
  await tour.showPages({ overview: "/", ...pages });
}

async function tourConditions(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const planned = new PlannedCluster(cluster);
  await planned.deployShop();
  cluster.endpoint.manager.states.set(asId("m1"), { leader: true, reachable: true });
  planned.play("describe w1 unreachable=w2", "describe w2 memory=low", "wait 30000");
  await signIn(tour, cluster);
  await tour.go("/nodes");
  await tour.page.getByText("peer unreachable", { exact: true }).waitFor();
  await tour.show("nodes");
}

/** Long names, failures, a read-only user, a lost connection and the sign-in page. */
async function tourEdgeCases(tour: Tour, cluster: MemoryCluster): Promise<void> {
  const { page, user } = tour;
  cluster.write(edgeCaseCluster());
  cluster.endpoint.manager.states.set(asId("n1"), { leader: true, reachable: true });
  await signIn(tour, cluster);
  await tour.showPages({
    overview: "/",
    failing: "/services/failing",
    waiting: "/services/waiting",
    long: "/services/long",
    stack: "/stacks/shop",
    nodes: "/nodes",
    node: "/nodes/n3",
    missing: "/services/none",
  });
  cluster.endpoint.caller = { name: "visitor", role: "view" };
  const dashboard = await cluster.open();
  await tour.signIn(dashboard.link);
  await tour.showPages({ viewer: "/services/paused" });
  await dashboard.close();
  await user.waitForText("Connection lost");
  await tour.show("disconnected");
  await page.route("**/api/**", (route) => route.fulfill({ status: 401, body: "" }));
  await page.goto((await cluster.open()).link);
  await user.waitForText("works only in the first browser");
  await tour.show("sign-in");
}
