import { text } from "node:stream/consumers";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import type { Network, Service } from "../../../model/api/responses.ts";
import type { AccessRole } from "../../../model/cluster/access.ts";
import type { ImageSummary } from "../../../model/image/api.ts";
import { eventually, root } from "../harness/cluster.ts";
import {
  backupDirectory,
  engine,
  listContainers,
  listNames,
  nodeNames,
  pushImage,
  readApi,
  runInContainers,
  startLab,
  stopLab,
  waitForContainers,
  waitForReplacement,
  waitForResponse,
} from "./working-day/cluster.ts";
import {
  clusterPages,
  findTaskPath,
  listStackPages,
  type PageControls,
  selectControls,
} from "./working-day/controls.ts";
import { getControlKey, Session } from "./working-day/session.ts";
import { blog, formatComposeFile, shop } from "./working-day/stack.ts";
import {
  applyChanges,
  backUpAndRestore,
  countSnapshots,
  deployStack,
  editService,
  expandSection,
  failUpdate,
  readFailureCause,
  rotateSecret,
  setVariable,
  waitForUpdate,
} from "./working-day/steps.ts";

/*
 * Simulates a typical working day in the dashboard, with a real browser and real containers. The admin uses `skein
 * dashboard`. A deployer and a viewer sign in to the manager's dashboard with tokens. The CLI is used only to push
 * images. The effect of every action is checked outside the dashboard. Each test continues from the previous test's
 * state.
 */

let admin: Session;
let deployer: Session;
let viewer: Session;

beforeAll(async () => {
  const { browser, localLink, remoteUrl } = await startLab();
  admin = await Session.start(browser, localLink);
  deployer = await Session.start(browser, remoteUrl);
  await deployer.signIn(await grantAccess("dana", "deploy", shop.name));
  viewer = await Session.start(browser, remoteUrl);
  await viewer.signIn(await grantAccess("victor", "view"));
});
afterEach(async ({ task }) => {
  const sessions = Object.entries({ admin, deployer, viewer });
  if (task.result?.state === "fail")
    for (const [name, { page }] of sessions)
      await page.screenshot({ path: `${root}/dist/working-day/${task.name.replace(/\W+/g, "-")}.${name}.png` });
  expect(sessions.flatMap(([name, { errors }]) => errors.splice(0).map((error) => `${name}: ${error}`))).toEqual([]);
});
afterAll(stopLab);

/** Creates a token on the admin's Access page. */
async function grantAccess(name: string, role: AccessRole, stack = ""): Promise<string> {
  await admin.open("Access");
  await admin.press("Grant access");
  await admin.field("Name").fill(name);
  await admin.field("Role").selectOption(role);
  await admin.field("Restrict to stacks").fill(stack);
  await admin.submit();
  return (await admin.page.getByRole("status").filter({ hasText: name }).locator("code").textContent()) ?? "";
}

async function expectControls(user: Session, role: AccessRole, pages: readonly PageControls[]): Promise<void> {
  const found: Record<string, readonly string[]> = {};
  for (const { path } of pages) {
    await user.show(path);
    found[path] = await user.listControls("main");
  }
  expect(found).toEqual(Object.fromEntries(pages.map((page) => [page.path, selectControls(page, role)])));
}

describe("an admin", () => {
  test("deploys a stack", () => deployStack(admin, blog));
  test("edits a service", () => editService(admin, blog));
  test("rotates a secret", () => rotateSecret(admin, blog));
  test("sees a failed update roll back, and finds the cause of the failure", () => failUpdate(admin, blog));

  test("drains the node of a database, and activates the node again", async () => {
    const [{ host } = { host: "" }] = await listContainers("blog_db");
    const data = await runInContainers("blog_db", "sha256sum /data/orders /data/blob");
    await admin.open("Nodes", host);
    await admin.confirmAction("Drain", /1 task would start on w[12]/);
    await admin.waitForText(`No tasks are running on ${host}.`);
    expect(await engine(host, "ps", "--quiet", "--filter", "label=com.docker.swarm.service.name")).toBe("");
    await waitForContainers("blog_web", 2, (container) => container.host !== host);
    await waitForContainers("blog_db", 1, (container) => container.host !== host);
    expect(await runInContainers("blog_db", "sha256sum /data/orders /data/blob")).toEqual(data);
    await waitForResponse(blog.port, "welcome second-password");

    for (const user of [deployer, viewer]) await expectControls(user, "view", [{ path: `/nodes/${host}` }]);
    await admin.confirmAction("Activate", `--availability active ${host}`);
    await admin.show("/services/blog_web");
    await admin.confirmAction("Rebalance", "skein service rebalance blog_web");
    await waitForSpread("blog_web");
  });

  test("adds a backup target, and backs up and restores a volume", async () => {
    await admin.open("Backups");
    await admin.press("Add target");
    await admin.field("Name").fill("nas");
    await admin.field("Type").selectOption("directory");
    await admin.field("URL").fill(backupDirectory);
    await admin.dialog.getByLabel("Allow the nodes' own disks").check();
    await admin.dialog.getByLabel("I have stored the key").check();
    await admin.submit();
    await backUpAndRestore(admin, blog);
  });
});

/** Waits until each worker runs one of the service's two containers. */
async function waitForSpread(service: string): Promise<void> {
  await eventually(`one container of ${service} on each worker`, async () => {
    const hosts = (await listContainers(service)).map(({ host }) => host);
    return hosts.sort().join() === "w1,w2";
  });
}

describe("a deployer who is limited to one stack", () => {
  test("deploys a stack", () => deployStack(deployer, shop));
  test("edits a service", () => editService(deployer, shop));
  test("rotates a secret", () => rotateSecret(deployer, shop));
  test("sees a failed update roll back, and finds the cause of the failure", () => failUpdate(deployer, shop));
  test("backs up and restores a volume", () => backUpAndRestore(deployer, shop));
});

describe("at the end of the day", () => {
  beforeAll(async () => {
    await pushImage("shop", "shop/unused:1");
    await pushImage("shop", "shop/unused:2");
    await pushImage("blog", "blog/unused:1");
  });

  test("the dashboard shows every action to the admin", async () => {
    await expectControls(admin, "admin", [...clusterPages, ...(await listStackPages(shop))]);
    expect(await admin.listControls("header.topbar")).toEqual(["Deploy", "Rename cluster", "Search"]);
  });

  test("the deployer sees actions only for their own stack", async () => {
    await expectControls(deployer, "deploy", [...clusterPages, ...(await listStackPages(shop))]);
    expect(await deployer.listControls("header.topbar")).toEqual(["Deploy", "Search"]);
  });

  test("the deployer can neither see nor change another stack", async () => {
    for (const { path } of [...clusterPages, { path: "/nodes/w2" }]) {
      await deployer.show(path);
      expect.soft(await deployer.readText(), path).not.toContain("blog");
    }
    for (const { path } of [...(await listStackPages(blog)), { path: "/services/blog_web/edit" }]) {
      await deployer.show(path);
      expect.soft(await deployer.readText(), path).toContain("does not exist");
      expect.soft(await deployer.listControls("main"), path).toEqual(["Go to the overview"]);
    }
  });

  test("the deployer gets an error instead of a preview when deploying another stack", async () => {
    await deployer.open("Deploy");
    await deployer.paste(formatComposeFile(blog));
    await deployer.field("Environment variables").fill("PASSWORD=other-password");
    await deployer.press("Preview changes");
    const error = "You cannot deploy the stack blog, because your access is limited to shop.";
    await deployer.page.getByRole("alert").getByText(error).waitFor();
    expect(await deployer.listControls("main")).toEqual(["Discard draft", "Preview changes", "Registry credentials"]);
  });

  test("the dashboard shows no actions to the viewer in either stack", async () => {
    const stackPages = [...(await listStackPages(shop)), ...(await listStackPages(blog))];
    const forms = ["/services/new", "/services/shop_web/edit"].map((path) => ({ path, view: ["View the services"] }));
    await expectControls(viewer, "view", [
      ...clusterPages,
      ...stackPages,
      ...forms,
      { path: "/deploy", view: ["View the stacks"] },
    ]);
    expect(await viewer.listControls("header.topbar")).toEqual(["Search"]);
  });

  test("the viewer can see the result of each earlier step, but cannot read confidential values", async () => {
    await viewer.open("Stacks", "shop", "web");
    await viewer.waitForText("GREETING");
    await viewer.open("Logs");
    await viewer.waitForText("listening on port 80");
    await viewer.open("Secrets");
    await viewer.page.getByRole("row", { name: "shop_password" }).getByText("2 versions").waitFor();
    await readFailureCause(viewer, shop);
    await viewer.open("Activity");
    await viewer.waitForText("availability active → drain");
    await viewer.open("Volumes", "shop_data", "Backup runs");
    await viewer.page
      .getByRole("row", { name: /^Restore/ })
      .getByText("complete")
      .waitFor();

    await deployer.show("/services/shop_web/settings");
    expect(await deployer.readText()).toContain("GREETING=welcome");
    for (const { path } of [...(await listStackPages(shop)), { path: "/activity" }]) {
      await viewer.show(path);
      expect.soft(await viewer.readText(), path).not.toMatch(/hello|welcome|(first|second)-password|open today/);
    }
    expect(viewer.writes).toEqual([]);
  });
});

describe("the deployer's other actions", () => {
  test("dismisses the failed update of their own stack", async () => {
    await deployer.open("Overview");
    await deployer.confirmAction("Dismiss", "skein service dismiss shop_web");
    await deployer.waitForText("No problems detected");
    await viewer.open("Overview");
    await viewer.page.getByText("The update of shop_web failed").waitFor({ state: "detached" });
    await viewer.waitForText("The update of blog_web failed");
  });

  test("opens a terminal, and downloads a file and a log", async () => {
    await deployer.show(await findTaskPath("shop_db"));
    await deployer.open("Terminal");
    await deployer.page.locator(".shell").getByText("#").first().waitFor();
    await deployer.page.keyboard.type("echo $((6*7)) >/answer; cat /answer\n");
    await deployer.page
      .locator(".shell")
      .getByText(/^42\s*$/)
      .first()
      .waitFor();
    expect(await runInContainers("shop_db", "cat /answer")).toEqual(["42"]);
    await deployer.open("Files", "answer");
    expect(await deployer.download("Download (3 B)")).toBe("42\n");
    await deployer.show("/services/shop_web/logs");
    expect(await deployer.download("Download")).toContain("listening on port 80");
  });

  test("scales, restarts, rebalances, stops and starts a service", async () => {
    await deployer.show("/services/shop_web");
    await deployer.confirmAction("Scale", "skein service scale shop_web=3", { Replicas: "3" });
    await waitForContainers("shop_web", 3);
    await deployer.confirmAction("Scale", "skein service scale shop_web=2", { Replicas: "2" });
    const before = await waitForContainers("shop_web", 2);
    await deployer.confirmAction("Restart", "skein service restart shop_web");
    await waitForReplacement("shop_web", before);
    await waitForUpdate("shop_web", "completed");
    await deployer.confirmAction("Rebalance", "skein service rebalance shop_web");
    await waitForSpread("shop_web");
    await deployer.confirmAction("Stop", "skein service stop shop_web");
    await waitForContainers("shop_web", 0);
    await deployer.confirmAction("Start", "skein service start shop_web");
    await waitForContainers("shop_web", 2);
    await waitForResponse(shop.port, "welcome second-password");
  });

  test("runs a command in a console", async () => {
    await deployer.show("/services/shop_db");
    await deployer.open("Console");
    await deployer.field("Command").fill("sh -c 'exit 7'");
    await deployer.press("Run");
    await deployer.page.locator(".shell").getByText("exited with code 7").first().waitFor();
    await waitForContainers("shop_db", 1);
  });

  test("restarts, stops and starts the stack", async () => {
    await deployer.show("/stacks/shop");
    const before = await waitForContainers("shop_web", 2);
    await deployer.confirmAction("Restart", "skein stack restart shop");
    await waitForReplacement("shop_web", before);
    await deployer.confirmAction("Stop", "skein stack stop shop");
    for (const service of ["shop_web", "shop_db"]) await waitForContainers(service, 0);
    await deployer.confirmAction("Start", "skein stack start shop");
    await waitForResponse(shop.port, "welcome second-password");
  });

  test("rolls back to the first revision, and keeps the rotated secret", async () => {
    const before = await listContainers("shop_web");
    await deployer.show("/services/shop_web/history");
    const first = deployer.page.getByRole("listitem").filter({ has: deployer.page.getByText(/^Revision 1$/) });
    await deployer.press("Roll back to this revision", first);
    await deployer.submit();
    await waitForReplacement("shop_web", before);
    await waitForResponse(shop.port, "hello second-password");
  });

  test("rolls back one canary update, and promotes another", async () => {
    const startCanary = async (greeting: string): Promise<void> => {
      await deployer.open("Edit");
      await setVariable(deployer, "GREETING", greeting);
      await expandSection(deployer, "Updates and rollbacks");
      await deployer.field("Canary tasks").fill("1");
      await deployer.press("Review changes");
      await applyChanges(deployer, "shop_web");
      await deployer.waitForText("ready to promote");
      expect((await runInContainers("shop_web", "echo $GREETING")).toSorted()).toEqual([greeting, "hello", "hello"]);
    };
    await deployer.show("/services/shop_web");
    const before = await listContainers("shop_web");
    await startCanary("ahoy");
    await viewer.show("/services/shop_web/summary");
    await viewer.waitForText("ready to promote");
    expect(await viewer.listControls("main")).toEqual([
      "Compose",
      "History",
      "Logs",
      "Spec",
      "Summary",
      "Tasks",
      "Usage",
    ]);
    await deployer.confirmAction("Roll back", "skein service rollback shop_web");
    expect(await waitForContainers("shop_web", 2)).toEqual(before);
    await waitForUpdate("shop_web", "rollback_completed");
    await startCanary("bonjour");
    await deployer.confirmAction("Promote", "skein service promote shop_web");
    await waitForReplacement("shop_web", before);
    await waitForUpdate("shop_web", "completed");
    await waitForResponse(shop.port, "bonjour second-password");
  });

  test("runs a job", async () => {
    const filters = ["--filter", "label=com.docker.swarm.service.name=shop_report", "--filter", "exited=0"];
    const listRuns = async (): Promise<readonly string[]> =>
      (await Promise.all(nodeNames.map((host) => engine(host, "ps", "-aq", ...filters)))).join("\n").match(/\w+/g) ??
      [];
    for (const path of ["/jobs", "/services/shop_report"]) {
      const before = await listRuns();
      await deployer.show(path);
      await deployer.confirmAction("Run now", "skein service restart shop_report");
      await eventually("a new run", async () => (await listRuns()).some((id) => !before.includes(id)));
    }
  });

  test("changes the backup settings, verifies a backup, and moves the volume", async () => {
    const [{ host } = { host: "" }] = await listContainers("shop_db");
    const target = host === "w1" ? "w2" : "w1";
    await deployer.open("Volumes", "shop_data");
    await deployer.press("Backup settings");
    await deployer.field("Retention").fill("all");
    await deployer.submit();
    expect((await readApi<Service>("/services/shop_db")).Spec.Labels).toHaveProperty(["skein.backup.keep"], "all");
    await deployer.confirmAction("Verify", "skein backup verify");
    await deployer.waitForText("Verification completed");
    await deployer.press("Move");
    await deployer.field("Target node").selectOption({ label: target });
    await deployer.submit();
    await deployer.waitForText(`Moved from ${host} to ${target}`);
    await waitForContainers("shop_db", 1, (container) => container.host === target);
    expect(await runInContainers("shop_db", "cat /data/orders")).toEqual(["order-1"]);

    const snapshotCount = countSnapshots();
    await deployer.open("Backups");
    await deployer.chooseFromMenu("Actions for shop_db", "Back up now");
    await deployer.submit();
    await eventually("a new snapshot", async () => countSnapshots() > snapshotCount);
  });

  test("downloads a file from a backup, and sets up a standby copy", async () => {
    await deployer.open("Volumes", "shop_data");
    await deployer.chooseFromMenu(/^Actions for backup/, "Download");
    await deployer.field("Path in the container").fill("/data/orders");
    const [download] = await Promise.all([deployer.page.waitForEvent("download"), deployer.submit()]);
    expect(await text(await download.createReadStream())).toBe("order-1\n");
    await deployer.press("Set up a standby copy");
    await deployer.field("Refresh interval").fill("1h");
    await deployer.submit();
    await deployer.waitForText(/The copy on w\d is /);
  });

  test("creates a secret, a config, a network and a service that uses them", async () => {
    for (const [page, kind] of [
      ["Secrets", "secret"],
      ["Configs", "config"],
      ["Networks", "network"],
    ] as const) {
      await deployer.open(page);
      await deployer.press(`Create ${kind}`);
      await deployer.field("Name").fill(`shop_${kind}`);
      if (kind !== "network") await deployer.field("Content").fill(`new ${kind};`);
      await deployer.submit();
    }
    await deployer.open("Services", "Create service");
    await deployer.field("Name").fill("api");
    await deployer.field("Image").fill("busybox");
    for (const title of ["Command", "Secrets and configs", "Networks"]) await expandSection(deployer, title);
    await deployer.field("Command").fill(`sh -c "trap exit TERM; sleep 9999 & wait"`);
    for (const kind of ["secret", "config", "network"]) {
      await deployer.press(`Add ${kind}`);
      const row = deployer.page.getByRole("group", { name: new RegExp(`^${kind} \\d`) }).last();
      await row.getByRole("combobox").selectOption({ label: `shop_${kind}` });
    }
    await deployer.press("Review");
    await deployer.press("Create service", deployer.dialog);
    await deployer.page.waitForURL("**/services/shop_api");
    await waitForContainers("shop_api", 1);
    const contents = await runInContainers("shop_api", "cat /run/secrets/shop_secret /shop_config");
    expect(contents).toEqual(["new secret;new config;"]);
    const { IPAM } = await readApi<Network>("/networks/shop_network");
    const [{ Subnet } = { Subnet: "the subnet of shop_network" }] = IPAM.Config ?? [];
    expect(await runInContainers("shop_api", "ip route")).toEqual([expect.stringContaining(`${Subnet} dev eth`)]);
  });

  test("downloads and rotates a config", async () => {
    const before = await listContainers("shop_api");
    await deployer.open("Configs", "shop_config");
    expect(await deployer.download("Download")).toBe("new config;");
    await deployer.press("Rotate");
    await deployer.field("Content").fill("rotated config");
    await deployer.submit();
    await waitForReplacement("shop_api", before);
    expect(await runInContainers("shop_api", "cat /shop_config")).toEqual(["rotated config"]);
  });

  test("removes a service, a secret, a config and a network", async () => {
    await deployer.show("/services/shop_api");
    await deployer.confirmAction("Remove", "skein service rm shop_api");
    await waitForContainers("shop_api", 0);
    for (const kind of ["secret", "config", "network"] as const) {
      await deployer.show(`/${kind}s/shop_${kind}`);
      await deployer.openAction("Remove");
      await deployer.submit();
      expect(await listNames(`${kind}s`)).not.toContain(`shop_${kind}`);
    }
  });

  test("removes and prunes the images of their own stack", async () => {
    const listTags = async (): Promise<readonly string[]> =>
      (await readApi<readonly ImageSummary[]>("/skein/v1/images")).flatMap(({ Tags }) => Tags).sort();
    await deployer.open("Images");
    await deployer.chooseFromMenu("Actions for shop/unused:1", "Remove");
    await deployer.submit();
    expect(await listTags()).toEqual(["blog/unused:1", "shop/unused:2"]);
    await deployer.confirmAction("Prune", "Remove 1 image");
    expect(await listTags()).toEqual(["blog/unused:1"]);
  });

  test("deploys the exported compose file, and removes the stack", async () => {
    await deployer.show("/services/shop_web/compose");
    await deployer.press("Edit and deploy");
    await deployer.plan();
    await deployer.waitForText("No changes");
    await deployer.open("Stacks", "shop");
    await deployer.press("Edit and deploy");
    await deployer.plan();
    await deployer.waitForText("No changes");
    await deployer.press("Deploy");
    await deployer.waitForText("shop is unchanged");

    await deployer.open("View stack");
    await deployer.openAction("Remove");
    await deployer.dialog.locator("button[type=submit]").click();
    await deployer.waitForText("although the stack's data may need it");
    await deployer.page.getByRole("button", { name: "Accept and continue" }).click();
    for (const service of ["shop_web", "shop_db"]) await waitForContainers(service, 0);
    expect(await listNames("services")).toEqual(["blog_db", "blog_report", "blog_web"]);
    await waitForResponse(blog.port, "welcome second-password");
  });

  test("cover every action that the dashboard offers to the deployer", async () => {
    // Use the pages of the stack "blog", because the other stack has been removed. Both stacks had the same controls.
    const pages = [...clusterPages, ...(await listStackPages(blog))];
    const offered = pages.flatMap(({ path, deploy = [] }) => deploy.map((name) => getControlKey(path, name)));
    // Do not require the Dismiss button to be used on every page. A problem can be dismissed only once, and all pages
    // use the same component to show it.
    const required = offered.filter((key) => !/^(alerts|stacks|services): Dismiss$/.test(key));
    expect(required.filter((key) => !deployer.usedControls.has(key))).toEqual([]);
  });
});
