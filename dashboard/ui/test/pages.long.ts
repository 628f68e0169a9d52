import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { addAbortSignal, PassThrough } from "node:stream";
import { beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { RemoteEndpoint, sha256 } from "../../../node/api/test/remote-endpoint.ts";
import { addDashboard } from "../../server/remote.ts";
import { edgeCaseCluster } from "./edge-case-cluster.ts";
import { browser, cluster, link, open, page, pages, setUpDashboardTests, user } from "./harness.ts";
import { largeCluster } from "./large-cluster.ts";
import { put } from "./memory-cluster.ts";
import { PlannedCluster, shopFile } from "./planned-cluster.ts";
import { addRoutes } from "./route-fixtures.ts";
import { DashboardUser } from "./user.ts";

/* Tests the dashboard in a real browser, with clusters that are larger or harder to display than any lab. */

setUpDashboardTests();

/** Matches buttons, menus and links to forms. Toggles are excluded, because they change only what the page shows. */
const actionSelector = [
  "main button:is(:not([aria-pressed], [aria-expanded]), [aria-haspopup])",
  "a:is([href$='/edit'], [href^='/services/new'], [href='/deploy'])",
].join();

test("renders only the visible rows of a thousand services", async () => {
  cluster.write(largeCluster());
  await open("/services");
  await link("service-0").waitFor();
  expect(await page.locator("tbody tr").count()).toBeLessThan(150);
  await page.evaluate(() => {
    const changed = new Set<string>();
    Object.assign(globalThis, { changed });
    const coming = new Set<Node>(document.querySelectorAll("tbody.unseen")); // Rows near the viewport are rendered shortly afterwards.
    new MutationObserver((records) => {
      for (const { target } of records.filter((record) => !coming.has(record.target))) {
        const element = target instanceof Element ? target : target.parentElement;
        if (element?.matches("tbody.unseen")) continue; // Newly rendered rows above this section have pushed it out of view.
        changed.add(element?.closest("tr")?.querySelector("a")?.textContent ?? element?.tagName ?? "");
      }
    }).observe(document.querySelector("table") ?? document, {
      subtree: true,
      childList: true,
      characterData: true,
      attributes: true,
    });
  });
  const task = cluster.rows.task(asId("s3t1"));
  if (task !== undefined) cluster.write([put("task", { ...task, status: { ...task.status, state: "failed" } })]);
  await page.getByText("4/5").waitFor();
  expect(await page.evaluate("[...changed]")).toEqual(["service-3"]);
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  await link("service-999").waitFor();
  await link("service-0").waitFor({ state: "detached" });
});

test("fits long names on a phone screen and passes the accessibility checks", async () => {
  cluster.write(edgeCaseCluster());
  await open();
  await page.setViewportSize({ width: 390, height: 844 });
  const names = {
    "/": "Node w3 is down",
    "/services": "checkout",
    "/services/long/tasks": "m1",
    "/services/failing/tasks": "shop_checkout.2",
    "/services/paused": "Task 1",
    "/stacks/shop": "checkout",
    "/nodes": "w4",
    "/nodes/n2": "shop_checkout.2",
    "/tasks/failing2": "shop_checkout",
  };
  for (const [path, name] of Object.entries(names)) {
    await page.evaluate((to) => history.pushState(undefined, "", to), path);
    await link(name).waitFor();
    expect({ path, width: await page.evaluate(() => document.documentElement.scrollWidth) }).toEqual({
      path,
      width: 390,
    });
  }
  await page.evaluate(() => history.pushState(undefined, "", "/"));
  await link("w4").waitFor();
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    expect(await user.findAxeViolations()).toEqual([]);
  }
});

test("offers no actions to a read-only user", async () => {
  cluster.write(edgeCaseCluster());
  await open("/services/paused/tasks");
  await page.getByRole("button", { name: "Restart" }).waitFor();
  cluster.endpoint.caller = { name: "visitor", role: "view" };
  await page.reload();
  await link("shop_web.1").waitFor();
  expect(await page.locator(actionSelector).allTextContents()).toEqual([]);
});

test("reports a lost connection without shifting the layout", async () => {
  cluster.write(edgeCaseCluster());
  const { link: address, close } = await cluster.open();
  await page.goto(address);
  await link("w4").waitFor();
  const before = await link("w4").boundingBox();
  await page.route("**/api/**", (route) => route.fulfill({ status: 401, body: "" }));
  await close();
  await page.getByText("Connection lost").waitFor();
  expect(await link("w4").boundingBox()).toEqual(before);
  await page.getByText("works only in the first browser").waitFor();
});

test("loads the first page in under 250 KB, entirely from its own server", async () => {
  cluster.write(largeCluster());
  const responses = [];
  page.on("response", (response) => responses.push(response));
  await open();
  await link("service-0").waitFor();
  expect(new Set(responses.map((response) => new URL(response.url()).origin)).size).toBe(1);
  const bytes = responses.reduce((sum, response) => sum + Number(response.headers()["content-length"] ?? 0), 0);
  expect(bytes).toBeGreaterThan(50_000);
  expect(bytes).toBeLessThan(250_000);
});

test("renders only the visible rows of a service's 5,000 tasks", async () => {
  const rows = largeCluster().map((change, at) =>
    change.table === "task" ? put("task", { ...change.row, serviceId: "s0", slot: at }) : change,
  );
  cluster.write(rows);
  await open("/services/s0/tasks");
  await page.locator("tbody tr").first().waitFor();
  await page.locator("tbody").last().scrollIntoViewIfNeeded();
  await link(`stack-0_service-0.${rows.length - 1}`).waitFor();
  expect(await page.locator("tbody tr").count()).toBeLessThan(300);
});

test("resumes logs without duplicates after the stream ends", async () => {
  cluster.write(edgeCaseCluster());
  const record = (second) => ({
    kind: "line",
    nodeId: "n1",
    serviceId: "long",
    taskId: "longt1",
    stream: "stdout",
    timestamp: `2026-01-02T03:04:0${second}.000000000Z`,
    text: Buffer.from(`line ${second}\n`),
  });
  const records = [record(1)];
  // Use a task's log stream, because only that stream can end. Managers resume a service's stream themselves.
  cluster.endpoint.manager.logs = async function* () {
    yield [...records, { kind: "finished", taskId: "longt1" }];
  };
  await open("/tasks/longt1/logs");
  await user.waitForText("line 1");
  records.push(record(2));
  await user.waitForText("line 2");
  expect(await page.getByRole("log").locator("span").allTextContents()).toEqual(["line 1", "line 2"]);
});

test("truncates a long problem list so that nodes and services stay visible", async () => {
  cluster.write(
    largeCluster().map((change) =>
      change.table === "task" && /^s\d\d?t1$/.test(change.id)
        ? put("task", { ...change.row, status: { ...change.row.status, state: "pending", error: "no node" } })
        : change,
    ),
  );
  await open();
  await user.waitForText("4 of 5 tasks are running");
  expect(await page.locator("li.problem").count()).toBe(6);
  await user.press("Show 94 more problems");
  await page.locator("li.problem").nth(99).waitFor();
});

test("shows neither a healthy status nor a leader when the cluster has no leader", async () => {
  cluster.write(edgeCaseCluster().filter(({ id }) => id === "n1"));
  await open();
  await user.waitForText("No problems detected");
  const headers = { authorization: `Bearer ${await page.evaluate("localStorage.session")}` };
  let sent = "";
  for await (const part of (await fetch(`${page.url()}api/skein/v1/live`, { headers })).body) {
    sent += Buffer.from(part);
    if (sent.includes('"alive"')) break;
  }
  const lines = sent.split("\n").filter((line) => !line.includes('"alive"'));
  const alive = (more) => JSON.stringify({ kind: "alive", now: Date.now(), ...more });
  lines.push(alive({ managers: [{ NodeID: "n1", Leader: true }] }), alive({ leaderless: "Too few managers." }), "");
  await page.route("**/live", (route) => route.fulfill({ body: lines.join("\n") }));
  await page.reload();
  await link("m1").waitFor();
  expect(await page.getByRole("main").textContent()).toMatch(
    /The cluster has no leader.*Too few managers.*m1readymanager ·/,
  );
  expect(await page.getByText("No problems detected").count()).toBe(0);
});

describe("routes", () => {
  test("shows a route's setup hint, certificates, traffic and access log", async () => {
    await open("/routes");
    await user.waitForText("x-skein: { http:");
    addRoutes(cluster);
    expect(await link("https://shop.example.com").getAttribute("href")).toBe("https://shop.example.com");
    await user.waitForText("the A record points to 203.0.113.9");
    await user.waitForText("12 ms");
    await user.waitForText("2.5%");
    await user.open("shop_web");
    await user.waitForText("GET shop.example.com/orders/503/<img src=x>");
  });

  test("shows a route's options as text, and no edit link, to a read-only user", async () => {
    cluster.endpoint.caller = { name: "vera", role: "view" };
    addRoutes(cluster);
    await open("/routes");
    await user.waitForText("rate-limit: 100/10s");
    await user.waitForText("response-headers: X-Note: <img src=x>");
    expect(await page.getByRole("link", { name: /^Edit route/ }).count()).toBe(0);
  });

  test("fits a phone screen and passes the accessibility checks in both themes", async () => {
    addRoutes(cluster);
    await open();
    await page.setViewportSize({ width: 390, height: 844 });
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      for (const path of ["/routes", "/services/web/requests"]) {
        await user.visit(path);
        expect(await user.findAxeViolations()).toEqual([]);
        expect(await page.evaluate("document.documentElement.scrollWidth"), path).toBe(390);
      }
    }
  });

  test("polls only while routes are shown", async () => {
    addRoutes(cluster);
    await page.clock.install();
    await open("/services/web/requests");
    await user.waitForText("/orders/503");
    await user.open("Secrets");
    await page.getByRole("heading", { name: "Secrets" }).waitFor();
    const paths = [];
    page.on("request", (request) => paths.push(new URL(request.url()).pathname));
    await page.clock.runFor(12_000);
    const response = page.waitForResponse("**/skein/v1/routes/traffic");
    await user.open("Routes");
    await response;
    expect(paths.filter((path) => /access-log|traffic/.test(path))).toEqual(["/api/skein/v1/routes/traffic"]);
  });
});

describe("logs", () => {
  const record = (number, more = {}) => ({
    kind: "line",
    nodeId: "n1",
    serviceId: "long",
    taskId: "longt1",
    stream: "stdout",
    timestamp: `2026-01-02T03:04:05.${String(number).padStart(9, "0")}Z`,
    text: Buffer.from(`line ${number}\n`),
    ...more,
  });
  let records: PassThrough;
  const send = (from, count) => {
    for (let number = from; number < from + count; number += 1) records.write(record(number));
  };
  beforeEach(() => {
    cluster.write(edgeCaseCluster());
    records = new PassThrough({ objectMode: true });
    cluster.endpoint.manager.logs = (_, signal) => addAbortSignal(signal, records).map((record) => [record]);
  });

  test("stop auto-scrolling while the user is scrolled up", async () => {
    send(0, 100);
    await open("/services/long/logs");
    const log = page.getByRole("log");
    const isAtEnd = () => log.evaluate((box) => box.scrollHeight - box.scrollTop - box.clientHeight < 5);
    await user.waitForText("line 99");
    await expect.poll(isAtEnd).toBe(true);
    await log.hover();
    await page.mouse.wheel(0, -5_000);
    await expect.poll(() => log.evaluate((box) => box.scrollTop)).toBe(0);
    send(100, 1);
    await user.waitForText("101 lines");
    expect(await log.evaluate((box) => box.scrollTop)).toBe(0);
    await page.getByLabel("Follow", { exact: true }).check();
    send(101, 50);
    await user.waitForText("151 lines");
    await expect.poll(isAtEnd).toBe(true);
  });

  test("use a different color for each task regardless of its ID", async () => {
    for (const taskId of ["aa", "nt"]) records.write(record(0, { taskId }));
    await open("/services/long/logs");
    await user.waitForText("2 lines");
    const colours = await page
      .locator(".lines b")
      .evaluateAll((all) => all.map((item) => getComputedStyle(item).color));
    expect(new Set(colours).size).toBe(2);
  });

  test("show times in the user's time zone", async () => {
    await (await page.context().newCDPSession(page)).send("Emulation.setTimezoneOverride", {
      timezoneId: "Asia/Tokyo",
    });
    send(0, 1);
    await open("/services/long/logs");
    expect(await page.getByRole("log").locator("time").textContent()).toBe("12:04:05");
  });

  test("show a warning above the lines when a node's logs are missing", async () => {
    records.write({ kind: "error", message: "node w3 is not available" });
    send(0, 100);
    await open("/services/long/logs");
    await user.waitForText("line 99");
    expect(await page.getByRole("alert").allTextContents()).toEqual([
      expect.stringContaining("node w3 is not available"),
    ]);
  });

  test("show a warning about a node until that node's logs resume", async () => {
    const warning = { ...record(0), kind: "warning", at: 0 };
    records.write({ ...warning, message: "node w3 is not available" });
    send(0, 1);
    await open("/services/long/logs");
    await user.waitForText("node w3 is not available");
    records.write({ ...warning, message: "node w3 is available again", isResumed: true });
    await expect.poll(() => page.getByRole("alert").count()).toBe(0);
  });

  test("keep each line of a global service on one row when the node name is long", async () => {
    cluster.write([put("task", { ...cluster.rows.task(asId("longt1")), slot: 0 })]);
    send(0, 1);
    await open("/services/long/logs");
    await user.waitForText("line 0");
    expect((await page.getByRole("log").locator("b").boundingBox()).height).toBeLessThan(25);
  });
});

test("wraps a long node name on a card, but keeps it on one line in the task list", async () => {
  cluster.write(edgeCaseCluster());
  for (const [path, lines] of Object.entries({ "/": 2, "/services/paused/tasks": 1 })) {
    await open(path);
    await link(cluster.rows.node(asId("n2")).description.hostname).waitFor();
    const heights = await page
      .locator("main a[href^='/nodes/ip-']")
      .evaluateAll((all) => all.map((item) => item.offsetHeight));
    expect(Math.round(Math.max(...heights) / 21), path).toBe(lines);
  }
});

test("shows up-to-date relative times after a long stay on another page", async () => {
  cluster.write(edgeCaseCluster());
  await page.clock.install();
  const { link: address, close } = await cluster.open();
  await page.goto(address);
  await user.open("Nodes");
  await page.getByRole("heading", { name: "Nodes", level: 1 }).waitFor();
  await close();
  await user.waitForText("Connection lost");
  await page.clock.pauseAt(Date.now() + 5_400_000);
  await user.open("Overview");
  await expect.poll(() => page.locator("td time").first().textContent(), { timeout: 5_000 }).toBe("1 h");
});

test("shows the reason when a node cannot serve the cluster state", async () => {
  await page.route("**/live", (route) =>
    route.fulfill({ status: 503, json: { message: "This node is not a swarm manager." } }),
  );
  await open();
  await user.waitForText("This node is not a swarm manager.");
});

test("disconnects while the browser tab is hidden", async () => {
  await open();
  await user.waitForText("No problems detected");
  const hide = (value) =>
    page.evaluate(
      `Object.defineProperty(document, "hidden", { value: ${value}, configurable: true }).dispatchEvent(new Event("visibilitychange"))`,
    );
  await Promise.all([page.waitForEvent("requestfailed", (request) => request.url().endsWith("/live")), hide(true)]);
  cluster.write(edgeCaseCluster());
  await hide(false);
  await link("w4").waitFor();
});

test("supports token sign-in and deploy previews on the remote API port", async () => {
  const remote = await RemoteEndpoint.start();
  const other = await browser.newPage({ ignoreHTTPSErrors: true });
  onTestFinished(() => other.close().then(() => remote.stop()));
  remote.grant("alice", { kind: "token", digest: sha256("skein_alice") }, { role: "deploy" });
  remote.base.node.rows = remote.node.rows;
  // The leader computes the preview, so the manager must execute real commands.
  new PlannedCluster(cluster);
  const { submit, getComponent } = cluster.endpoint.manager;
  Object.assign(remote.base.manager, { submit, getComponent });
  const port = await remote.listen({});
  for (const server of remote.servers) addDashboard(server, pages);
  await other.goto(`https://127.0.0.1:${port}/deploy`);
  const alice = new DashboardUser(other);
  await other.getByLabel("Access token").fill("skein_alice");
  await Promise.all([other.waitForEvent("load"), alice.press("Sign in")]);
  await alice.paste("name: blog\nservices: {web: {image: blog}}");
  expect(await alice.plan()).toEqual(["create service blog_web", "create network blog_default"]);
});

describe("with the real planner", () => {
  let planned: PlannedCluster;
  beforeEach(async () => {
    planned = new PlannedCluster(cluster);
    await planned.deployShop();
    await open();
  });
  const spec = (name) => planned.rows.serviceByName(name)?.spec;
  const updateWeb = (...flags) => planned.skein("service", "update", "--detach", ...flags, "shop_web");

  test("plans and deploys drag-and-dropped files", async () => {
    cluster.endpoint.caller = { name: "alice", role: "deploy", stacks: ["blog"] };
    await user.visit("/deploy");
    const files = {
      "stack.yml":
        "services:\n  web: {image: 'r.example/blog:$TAG', secrets: [key]}\n  db: {image: db}\nsecrets:\n  key: {file: keys/key.txt}",
      ".env": "TAG=7",
      "key.txt": "sésame",
    };
    const dataTransfer = await page.evaluateHandle((all) => {
      const transfer = new DataTransfer();
      for (const [name, text] of Object.entries(all)) transfer.items.add(new File([text], name));
      return transfer;
    }, files);
    await page.getByLabel("Stack", { exact: true }).fill("blog");
    await page.getByText("Registry credentials").click();
    await page.getByLabel("Registry", { exact: true }).fill("r.example");
    await page.getByLabel("Username").fill("alice");
    await page.getByRole("textbox", { name: "Compose file" }).dispatchEvent("drop", { dataTransfer });
    expect(await user.plan()).toEqual([
      "create service blog_web",
      "create service blog_db",
      "create network blog_default",
      "create secret blog_key",
    ]);
    expect(spec("blog_web")).toBeUndefined();
    await user.press("Deploy");
    await user.waitForText("Deploying blog");
    planned.play("work", "wait 5000");
    await user.waitForText("blog is deployed");
    const [web, db] = ["blog_web", "blog_db"].map((name) => planned.rows.serviceByName(name));
    expect(web.spec.TaskTemplate.ContainerSpec.Image).toMatch(/^r.example\/blog:7@/);
    expect([web.revision.by, JSON.parse(atob(web.registryAuth)).username, db.registryAuth]).toEqual([
      "alice",
      "alice",
      undefined,
    ]);
    expect([...planned.rows.secrets()].at(-1).spec.Data).toBe(Buffer.from("sésame").toString("base64"));
  });

  test("does not apply a stale deploy plan", async () => {
    await user.open("Deploy");
    await user.paste(
      shopFile.replace("WORKERS: 4", "WORKERS: 8").replace("443:443", "444:443").replace("  backup:", "  dump:"),
    );
    await page.getByLabel("Environment variables").fill("PASSWORD=hunter2");
    await page.getByLabel("Remove services that are not in the file").check();
    expect((await user.plan()).filter((line) => !line.startsWith("keep"))).toEqual([
      "remove service shop_backup",
      "restart service shop_web",
      "change service shop_proxy",
      "create service shop_dump",
    ]);
    await page.getByRole("insertion").getByText('WORKERS: "8"').waitFor();
    expect(await user.findAxeViolations()).toEqual([]);
    await updateWeb("--replicas=5");
    await user.press("Deploy anyway");
    await user.waitForText("Review the updated plan.");
    expect(spec("shop_backup")).toBeDefined();
    await user.press("Deploy anyway");
    await user.waitForText("Creating service shop_dump");
    planned.play(...Array(6).fill(["work", "wait 10000"]).flat());
    expect(spec("shop_backup")).toBeUndefined();
  });

  test("deploys a pasted compose file with only the user's permissions", async () => {
    const path = `${cluster.endpoint.directory}/private.env`;
    writeFileSync(path, "A=1");
    cluster.endpoint.caller = { name: "alice", role: "deploy", stacks: ["blog"] };
    await user.visit("/deploy");
    const file = (web, top = "") => `name: blog\nservices:\n  web: {image: a, ${web}}\n${top}`;
    for (const [text, error] of [
      [file(`env_file: ${path}`), /env_file.*no such file/],
      [file("", `include: [${path}]`), /include.*no such file/],
      [file("", `configs: {a: {file: ${path}}}`), /is missing: drop the file/],
      [file("", "configs: {a: {environment: PATH}}"), /environment variable PATH is not set/],
      [file("volumes: ['../etc:/etc']"), /is missing.*absolute\/path/],
    ]) {
      await user.paste(text);
      await user.press("Preview changes");
      await page.getByRole("alert").getByText(error).waitFor();
    }
    await user.paste(file("privileged: true"));
    await user.press("Preview changes");
    await page
      .getByRole("alert")
      .getByText(/privileged/)
      .waitFor();
    expect(spec("blog_web")).toBeUndefined();
  });

  test("the editor offers completions and marks errors", async () => {
    await user.open("Deploy");
    await user.paste("services:\n  web:\n    imaeg: a\n    deploy:\n      ");
    for (const [typed, offered] of [
      ["endp", "endpoint_mode"],
      ["d", "dnsrr"],
    ]) {
      await page.keyboard.type(typed);
      await page.getByRole("option", { name: offered }).click();
    }
    await page.keyboard.type(" # a/b");
    await user.waitForText("endpoint_mode: dnsrr # a/b");
    await user.waitForText("did you mean image?");
    await page.locator(".cm-lintRange-error").getByText("imaeg").waitFor();
    await page.keyboard.press("Tab");
    await page.locator("textarea:focus").waitFor();
  });

  test("shows a stack's map and exports its compose file", async () => {
    await user.open("shop");
    const map = page.getByRole("region", { name: "Map" });
    await page.mouse.move(0, 0); // Hovering over the map would highlight other edges.
    await map.getByRole("link", { name: "back", exact: true }).focus();
    await map.getByText("used by shop_web, shop_backup, shop_db").waitFor();
    await expect.poll(() => map.locator("path.lit").count(), { timeout: 10_000 }).toBe(3);
    expect(await map.locator("path").count()).toBe(10);
    await user.open("Compose");
    await user.press("Edit and deploy");
    await user.plan();
    await user.waitForText("No changes");
  });

  test("opens the whole stack in the editor from a service, so that pruning keeps the other services", async () => {
    await user.open("web", "Compose");
    await user.press("Edit and deploy");
    await page.getByLabel("Remove services that are not in the file").check();
    const plan = await user.plan();
    expect(plan.filter((line) => line.startsWith("remove service"))).toEqual([]);
    await user.waitForText("No changes");
  });

  test("shows update progress and rolls the update back", async () => {
    await user.open("web");
    await updateWeb("--image=shop/web:1.5");
    await user.waitForText("0 of 3 tasks replaced");
    planned.play("report shop_web.1b=ready");
    await user.waitForText("stopping old task");
    planned.play("report shop_web.1a=shutdown", "report shop_web.1b=running");
    await user.waitForText("1 of 3 tasks replaced");
    await user.open("History");
    await page.getByRole("deletion").getByText("shop/web:1.4").waitFor();
    await user.confirmAction("Roll back", "skein service rollback shop_web");
    await user.waitForText("2 of 3 tasks replaced");
    expect(spec("shop_web").TaskTemplate.ContainerSpec.Image).toContain("1.4");
  });

  test("previews a node drain and then shows its progress", async () => {
    await user.open("w2");
    await user.confirmAction("Drain", /shop_db: 1 task could not be scheduled/);
    await user.waitForText(/\d tasks remaining/);
    planned.play("work");
    await page.getByRole("listitem").filter({ hasText: "shop_db.1" }).getByText("cannot be scheduled").waitFor();
    planned.play("rm shop_db", "work");
    await user.waitForText("No tasks are running on w2.");
  });

  test("does not apply a change twice when the response is lost", async () => {
    await user.open("web");
    await page.route("**/restart", (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await user.confirmAction("Restart", "skein service restart shop_web");
    expect(spec("shop_web").TaskTemplate.ForceUpdate).toBe(1);
  });

  test("grants and revokes a token", async () => {
    await user.open("Access");
    await user.confirmAction("Grant access", "grant ci --role view --stack shop --expires 90d --token", {
      Name: "ci",
      "Restrict to stacks": "shop",
    });
    const digest = createHash("sha256")
      .update(await page.getByText(/^skein_/).textContent())
      .digest("hex");
    expect([...planned.rows.grants()]).toMatchObject([{ stacks: ["shop"], credential: { digest } }]);
    await user.confirmAction("Revoke", "skein access revoke ci");
    await user.waitForText("No access grants yet");
  });

  test("allows removing a config once no service uses it", async () => {
    await user.open("Configs", "shop_site");
    await link("proxy").waitFor();
    await user.press("Remove");
    expect(await page.getByRole("dialog").getByRole("button", { name: "Remove" }).isDisabled()).toBe(true);
    await user.press("Cancel");
    planned.play("rm shop_proxy");
    await user.confirmAction("Remove", "skein config rm shop_site");
    await user.waitForText("No configs yet");
  });

  test("shows the correct status for empty and completed services", async () => {
    planned.play("scale shop_web 0", "create once restart=none", "create agent global restart=none", "work");
    planned.play("report once.1a=complete", ...["m1", "w1", "w2"].map((node) => `report agent.${node}a=failed:1`));
    planned.play("wait 1000");
    await link("once").waitFor();
    const states = () =>
      Promise.all(
        ["web", "once", "agent"].map((name) =>
          page
            .getByRole("row")
            .filter({ has: page.getByRole("link", { name, exact: true }) })
            .locator(".badge")
            .textContent(),
        ),
      );
    await expect.poll(states, { timeout: 10_000 }).toEqual(["no tasks", "completed", "not running"]);
  });

  test("does not scale a service when the replica field is empty", async () => {
    await user.open("web", "Tasks");
    await user.press("Scale");
    const field = page.getByRole("spinbutton", { name: "Replicas" });
    await field.press("End");
    await field.press("Backspace");
    expect(await field.inputValue()).toBe("");
    await field.press("Enter");
    await field.press("5");
    await field.press("Enter");
    await link("shop_web.5").waitFor();
    expect(
      planned.rows.task(planned.rows.tasksOfService(planned.rows.serviceByName("shop_web").id)[0].id).desiredState,
    ).toBe("running");
  });

  test("does not show a stopping or unreachable task as running", async () => {
    planned.play("create kept constraint=node.hostname==w1 skein.on-lost=keep", "work");
    await user.open("kept", "Tasks");
    const state = (name) => page.getByRole("row", { name }).first().locator(".badge").textContent();
    await link("kept.1").waitFor();
    planned.play("kill w1");
    await expect.poll(() => state("kept.1"), { timeout: 10_000 }).toBe("unknown");
    await user.open("kept.1");
    await page.locator(".title").getByText("unknown").waitFor();
    planned.play("stop shop_db");
    await user.open("Services", "db", "Tasks");
    expect(await state("shop_db.1")).toBe("stopping");
  });

  test("finds every kind of object with keyboard search", async () => {
    await user.waitForText("No problems detected");
    const found = {
      passw: "shop_password",
      "site config": "shop_site",
      shop_back: "shop_back",
      postgres: "shop_db",
      "web.2": "shop_web.2",
      jobs: "Jobs",
      shop: "shop",
    };
    for (const [typed, name] of Object.entries(found)) {
      await page.keyboard.type(`/${typed}\n`);
      await page
        .locator("main:focus")
        .getByRole("heading", { name: new RegExp(`^${name.replace(".", " ?.")}$`), level: 1 })
        .waitFor();
    }
  });

  test("every page passes the layout, accessibility and security checks", async () => {
    const markup = "<img src=x>";
    await updateWeb(`--env-add=${markup}=${markup}`, `--mount-add=src=uploads,dst=/${markup}`);
    await planned.skein("node", "update", `--label-add=a=${markup}`, "--availability=drain", "w2");
    await planned.skein(
      "network",
      "create",
      "--driver=overlay",
      `--label=com.docker.stack.namespace=${markup}/5%`,
      "odd",
    );
    await page.setViewportSize({ width: 390, height: 844 });
    const barriers = [];
    for (const [at, path] of [
      ...Object.values(planned.pages()),
      `/stacks/${encodeURIComponent(`${markup}/5%`)}`,
    ].entries()) {
      await page.emulateMedia({ colorScheme: at % 2 === 0 ? "light" : "dark" });
      await user.visit(path);
      barriers.push(...(await user.findAxeViolations()));
      expect(await page.evaluate("document.documentElement.scrollWidth"), path).toBe(390);
      expect([await page.locator("h1").count(), await page.locator("img[src=x]").count()], path).toEqual([1, 0]);
      expect(await page.content(), path).not.toMatch(/hunter2|listen 443|Failed to display/);
    }
    expect(barriers).toEqual([]);
  }, 300_000);

  test("hides all actions from a read-only user", async () => {
    await updateWeb("--env-add=TOKEN=hunter2");
    cluster.endpoint.caller = { name: "visitor", role: "view" };
    const deniedUrls = [];
    page.on("response", (response) => response.status() === 403 && deniedUrls.push(response.url()));
    for (const path of Object.values(planned.pages())) {
      await user.visit(path);
      const offered = await page.locator(actionSelector).allTextContents();
      expect(
        offered.filter((name) => !/^copy/i.test(name)),
        path,
      ).toEqual([]);
      expect(await page.content(), path).not.toContain("hunter2");
    }
    expect(deniedUrls).toEqual([]);
    const headers = { authorization: `Bearer ${await page.evaluate("localStorage.session")}` };
    for (const path of [
      "services/create",
      "secrets/create",
      "nodes/w1/update",
      "skein/v1/access",
      "skein/v1/services/shop_web/stop",
    ]) {
      expect((await fetch(new URL(`/api/${path}`, page.url()), { method: "POST", headers })).status, path).toBe(403);
    }
  });
});
