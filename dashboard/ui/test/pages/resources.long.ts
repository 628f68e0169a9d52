import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Locator } from "playwright-core";
import { beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { joinCommand } from "../../../../manager/plan/scenario/leader.ts";
import { asId } from "../../../../model/shared/id.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";

/* Tests the pages for secrets, configs, networks, nodes and alerts against the real API and planner. */

setUpDashboardTests();

const markup = "<img src=x>'; $(id)";
let planned: PlannedCluster;

beforeEach(async () => {
  planned = new PlannedCluster(cluster);
  await planned.deployShop();
  reportManagers();
});

/** Reports the reachability that the planner's leader uses for its quorum check. */
function reportManagers(): void {
  for (const { id, manager, status } of planned.rows.nodes())
    if (manager !== undefined)
      cluster.endpoint.manager.states.set(id, { leader: id === "m1", reachable: status.state === "ready" });
}

const dialog = (): Locator => page.getByRole("dialog").last();
const field = (label: string): Locator => dialog().getByLabel(label, { exact: true }).last();
const button = (name: string): Locator => dialog().getByRole("button", { name, exact: true });
const region = (name: string): Locator => page.getByRole("region", { name, exact: true });
const findFile = (kind: "secret" | "config", name: string) =>
  [...planned.rows[`${kind}s`]()].find(({ spec }) => spec.Name === name)?.spec;
const getContainer = (service: string) => planned.rows.serviceByName(service)?.spec.TaskTemplate.ContainerSpec;
const getSecretName = (service: string) => getContainer(service)?.Secrets?.[0]?.SecretName;
const getNode = (name: string) => planned.rows.node(asId(name));

async function submit(name: string): Promise<void> {
  await button(name).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

async function choose(node: string, action: string): Promise<void> {
  await user.press(`Actions for ${node}`);
  await page.getByRole("menuitem", { name: action }).click();
}

async function addLabel(key: string, value: string): Promise<void> {
  await button("Add label").click();
  await field("Key").fill(key);
  await field("Value").fill(value);
}

async function expectFieldError(label: string, message: string | RegExp): Promise<void> {
  await dialog()
    .locator(".field", { has: page.getByLabel(label, { exact: true }) })
    .getByText(message)
    .waitFor();
  expect(await field(label).getAttribute("aria-invalid")).toBe("true");
}

async function createFile(kind: string, name: string, ...flags: readonly string[]): Promise<void> {
  writeFileSync(`${cluster.endpoint.directory}/content`, markup);
  await planned.skein(kind, "create", ...flags, name, "content");
}

describe("secrets and configs", () => {
  test("creates a secret from typed text, and keeps its value out of URLs, the CLI command and browser storage", async () => {
    const urls: string[] = [];
    page.on("request", (request) => urls.push(request.url()));
    await open("/secrets");
    await user.press("Create secret");
    await field("Name").fill("api_key");
    await field("Stack").fill("shop");
    await field("Content").fill("sésame-s3cret");
    await addLabel("note", markup);
    expect(await dialog().locator(".command code").textContent()).toBe(
      "skein secret create --label 'note=<img src=x>'\\''; $(id)' --label skein.stack=shop api_key FILE",
    );
    expect(await user.findAxeViolations()).toEqual([]);
    await submit("Create secret");
    await region("Details").getByText(`note=${markup}`).waitFor();
    await region("Details").getByRole("link", { name: "shop" }).waitFor();
    const Data = Buffer.from("sésame-s3cret").toString("base64");
    expect(findFile("secret", "api_key")).toEqual({
      Name: "api_key",
      Labels: { note: markup, "skein.stack": "shop" },
      Data,
    });
    const stored = await page.evaluate(
      "JSON.stringify([localStorage, sessionStorage, history.state, document.cookie])",
    );
    for (const value of ["s3cret", Data]) expect([...urls, stored, await page.content()].join()).not.toContain(value);
  });

  test("stores the same generated value that the user was shown, and discards the form when the dialog closes", async () => {
    const generate = async (): Promise<string> => {
      await user.press("Create secret");
      expect(await field("Name").inputValue()).toBe("");
      await field("Name").fill("token");
      await field("Random value").check();
      expect(await dialog().textContent()).not.toMatch(/[0-9a-f]{64}/);
      await button("Show value").click();
      return (
        (await dialog()
          .getByText(/^[0-9a-f]{64}$/)
          .textContent()) ?? ""
      );
    };
    await open("/secrets");
    const discarded = await generate();
    await button("Cancel").click();
    const value = await generate();
    await submit("Create secret");
    expect(value).not.toBe(discarded);
    expect(findFile("secret", "token")?.Data).toBe(btoa(value));
  });

  test("uploads and downloads a binary config of the maximum size unchanged", async () => {
    const buffer = Buffer.from(Array.from({ length: 1_023_999 }, (_, at) => at % 256));
    const upload = (content: Buffer) =>
      field("File").setInputFiles({ name: "a b.bin", mimeType: "text/plain", buffer: content });
    await open("/configs");
    await user.press("Create config");
    await field("Name").fill("blob");
    await field("Upload").check();
    await button("Create config").click();
    await expectFieldError("File", "Select a file.");
    await upload(Buffer.concat([buffer, Buffer.of(0)]));
    await expectFieldError("File", "A config must be smaller than 1000 KiB");
    await upload(buffer);
    await user.waitForText("skein config create blob './a b.bin'");
    await user.waitForText("1000 KiB, stored unchanged");
    await submit("Create config");
    await user.waitForText("The content is binary.");
    const [download] = await Promise.all([page.waitForEvent("download"), user.press("Download")]);
    expect(readFileSync(await download.path()).equals(buffer)).toBe(true);
  });

  test("shows an error next to the field for an invalid name or missing content, and creates nothing", async () => {
    await open("/secrets");
    await user.waitForText("shop_password");
    await user.press("Create secret");
    await field("Name").fill("a/b");
    // This click misses if an error message moves the button between the press and the release.
    await button("Create secret").click({ position: { x: 20, y: 2 } });
    await expectFieldError("Name", "Use up to 64 letters");
    await expectFieldError("Content", "Enter the content.");
    await field("Name").fill("SHOP_password");
    await expectFieldError("Name", "A secret with this name already exists.");
    expect([...planned.rows.secrets()]).toHaveLength(1);
  });

  test("previews a rotation, warns about the next deploy, and shows the progress", async () => {
    await open("/secrets/shop_password");
    await user.press("Rotate");
    await user.waitForText("The next deploy of stack shop is refused");
    expect(await region("Affected services").getByRole("listitem").allTextContents()).toEqual([
      "shop_db/run/secrets/passwordrolling update",
      "shop_web/run/secrets/passwordrolling update",
    ]);
    expect(await user.findAxeViolations()).toEqual([]);
    await field("Content").fill("hunter2");
    await button("Rotate").click();
    await user.waitForText("shop_password already has this content.");
    await field("Content").fill("hunter3");
    await submit("Rotate");
    await page.waitForURL("**/secrets/shop_password.2");
    await region("Rotation in progress").getByText("0 of 2").waitFor();
    expect(findFile("secret", "shop_password.2")?.Data).toBe(btoa("hunter3"));
    expect(getContainer("shop_web")?.Secrets).toMatchObject([
      { SecretName: "shop_password.2", File: { Name: "password" } },
    ]);
    for (let slot = 0; slot < 4; slot++) planned.play("work", "wait 60000");
    await region("Rotation in progress").waitFor({ state: "detached" });
    // The rotation status must ignore an unrelated update, but must list a service that is rolled back to an older
    // version of the secret.
    await planned.skein("service", "update", "--detach", "--env-add=A=1", "shop_web");
    await planned.skein("service", "rollback", "--yes", "--detach", "shop_db");
    const progress = region("Rotation incomplete").getByRole("listitem");
    await progress.filter({ hasText: "shop_db" }).getByText("rolled back").waitFor();
    await progress.filter({ hasText: "shop_web" }).getByText("up to date").waitFor();
    await region("Rotation incomplete").getByText("Resuming applies the same content again").waitFor();
    await planned.skein("secret", "rotate", "--detach", "--resume", "shop_password");
    await user.open("shop_password");
    await user.waitForText("older version");
    await user.confirmAction("Remove", "skein secret rm shop_password");
    await page.waitForURL("**/secrets/shop_password.2");
    expect(findFile("secret", "shop_password")).toBeUndefined();
    await user.open("Secrets");
    await user.confirmAction("Restore", "Brings back shop_password with");
    await region("Removed secrets").waitFor({ state: "detached" });
    expect(findFile("secret", "shop_password")?.Data).toBe(btoa("hunter2"));
  });

  test("resumes a rotation that stopped midway, after a reload", async () => {
    await open("/secrets/shop_password");
    await page.route(`**${planned.pathOf("shop_web")}/update?*`, (route) =>
      route.fulfill({ status: 500, json: { message: "no space left on device" } }),
    );
    await user.press("Rotate");
    await field("Content").fill("hunter3");
    await button("Rotate").click();
    await user.waitForText(/shop_password.2 is stored, but 1 service could not be updated.*shop_web: no space left/s);
    expect(["shop_db", "shop_web"].map(getSecretName)).toEqual(["shop_password.2", "shop_password"]);
    await page.unrouteAll();
    await user.visit("/");
    await user.waitForText("The rotation of secret shop_password is incomplete in shop_web");
    await user.open("View secret", "Secrets");
    await user.waitForText("rotation incomplete");
    await user.open("shop_password.2");
    await region("Rotation incomplete")
      .getByRole("listitem")
      .filter({ hasText: "shop_web" })
      .getByText("not updated")
      .waitFor();
    await user.confirmAction("Resume rotation", "skein secret rotate --resume shop_password.2");
    await region("Rotation in progress").waitFor();
    expect(getSecretName("shop_web")).toBe("shop_password.2");
    expect([...planned.rows.secrets()]).toHaveLength(2);
  });

  test("displays a config as plain text, and prefills the rotation form with its current content", async () => {
    await createFile("config", "page");
    planned.play("rm shop_proxy", "work"); // Remove this service, because it publishes port 443, which HTTP routes need.
    const route = ["host=a.test", "port=80", "tls=off", "maintenance=config:page"];
    await planned.skein(
      "service",
      "update",
      "-d",
      ...route.map((label) => `--label-add=skein.http.${label}`),
      "shop_web",
    );
    await open("/configs/page");
    await region("Content").getByText(markup).waitFor();
    await user.press("Remove");
    await dialog().getByRole("link", { name: "shop_web" }).waitFor();
    expect(await button("Remove").isDisabled()).toBe(true);
    await button("Cancel").click();
    await user.press("Rotate");
    await region("Affected services").getByText("HTTP route").waitFor();
    expect(await field("Content").inputValue()).toBe(markup);
    await field("Content").fill("Back soon");
    await submit("Rotate");
    await region("Content").getByText("Back soon").waitFor();
    expect(planned.rows.serviceByName("shop_web")?.spec.Labels["skein.http.maintenance"]).toBe("config:page.2");
  });
});

test("creates a network with all options, and shows server errors next to the affected field", async () => {
  const { description, ...join } = joinCommand("m1", "manager");
  const encryption = { problem: "" };
  await cluster.endpoint.manager.submit({
    ...join,
    ...(description && { description: { ...description, encryption } }),
  });
  await open("/networks");
  await user.press("Create network");
  await field("Name").fill("default");
  await field("Subnet").fill("10.9.0.0");
  await button("Create network").click();
  await expectFieldError("Subnet", "Enter an IPv4 subnet");
  await field("Subnet").fill(planned.rows.networkByName("shop_back")?.subnet ?? "");
  await field("Subnet").press("Enter");
  await expectFieldError("Name", "default is a pre-defined network");
  await field("Name").fill("data");
  await field("Name").press("Enter");
  await expectFieldError("Subnet", /^Pool overlaps/);
  expect(await user.findAxeViolations()).toEqual([]);
  await field("Subnet").fill("10.9.0.0/24");
  await field("Stack").fill("shop");
  for (const option of ["Attachable", "Internal", "Encrypted"]) await field(option).check();
  await addLabel("tier", "db");
  await user.waitForText(
    "skein network create --subnet 10.9.0.0/24 --attachable --internal --opt encrypted --label tier=db",
  );
  await submit("Create network");
  await region("Details").getByText("tier=db").waitFor();
  expect(planned.rows.networkByName("data")).toMatchObject({
    subnet: "10.9.0.0/24",
    spec: {
      Attachable: true,
      Internal: true,
      Options: { encrypted: "" },
      Labels: { tier: "db", "com.docker.stack.namespace": "shop" },
    },
  });
  await user.confirmAction("Remove", "skein network rm data");
  expect(planned.rows.networkByName("data")).toBeUndefined();
});

describe("nodes", () => {
  test("hides the join token until it is revealed, and creates and rotates tokens", async () => {
    const getCluster = () => planned.rows.cluster();
    const reveal = async (): Promise<string> => {
      await button("Show token").click();
      return (
        (await dialog()
          .getByText(/^skein swarm join (--no-vote )?--token SWMTKN/)
          .textContent()) ?? ""
      );
    };
    cluster.endpoint.manager.mintToken = () => `SWMTKN-1-${randomUUID()}`;
    for (const role of ["worker", "manager"]) await planned.skein("swarm", "join-token", "--rotate", "-q", role);
    const before = getCluster()?.joinTokens;
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await open("/nodes");
    await user.press("Add node");
    await user.press("Copy", region("Join from the new host"));
    await button("Copy").getByText("Copied").waitFor();
    expect(await page.evaluate("navigator.clipboard.readText()")).toBe(`skein swarm join --token ${before?.worker} m1`);
    expect(await page.content()).not.toContain("SWMTKN");
    await field("Manager").check();
    await user.waitForText("one of them will have no vote");
    await user.waitForText("skein machine add --no-vote USER@HOST");
    expect(await reveal()).toContain(before?.manager);
    expect(await user.findAxeViolations()).toEqual([]);

    await user.press("Create expiring token");
    await field("Expires after").selectOption("1 day");
    await addLabel("zone", "b");
    await user.waitForText("skein swarm join-token --expires 24h --label zone=b manager");
    await button("Create token").click();
    await user.waitForText(/This additional token expires on .* and sets the labels zone=b/);
    const expiresAt = expect.closeTo((getCluster()?.meta.updatedAt ?? 0) + 86_400_000);
    expect(getCluster()?.derivedTokens).toMatchObject([{ role: "manager", labels: { zone: "b" }, expiresAt }]);
    expect(await reveal()).not.toContain(before?.manager);

    await user.confirmAction("Rotate token", "skein swarm join-token --rotate manager");
    await user.waitForText("The token was rotated.");
    expect(getCluster()?.joinTokens.worker).toBe(before?.worker);
    expect(getCluster()?.joinTokens.manager).not.toBe(before?.manager);
    expect(await reveal()).toContain(getCluster()?.joinTokens.manager);
  });

  test("blocks a demotion if and only if the managers would reject it", async () => {
    const expectBlocked = async (node: string, reason: string): Promise<void> => {
      await choose(node, "Demote");
      await user.waitForText(reason);
      expect(await button("Demote").isDisabled()).toBe(true);
      await expect(planned.skein("node", "demote", node)).rejects.toThrow(/last manager|loss of quorum/);
      await button("Cancel").click();
    };
    await open("/nodes");
    await expectBlocked("m1", "This node is the last manager.");
    planned.play("nodes m2 m3", "kill m3");
    reportManagers();
    await expectBlocked("m2", "these managers are unreachable: m3");
    await choose("m3", "Demote");
    await user.waitForText("The cluster will have 2 managers, with a quorum of 2.");
    await submit("Demote");
    expect(getNode("m3")?.spec.Role).toBe("worker");
    await choose("w1", "Promote");
    await user.waitForText("3 managers, with a quorum of 2. It will tolerate the failure of 1 manager.");
    await submit("Promote");
    expect(getNode("w1")?.spec.Role).toBe("manager");
  });

  test("removes a down worker, requires force for a running worker, and blocks the removal of a manager", async () => {
    planned.play("store w2", "holds w2 shop_data", "kill w1");
    await open("/nodes");
    await choose("m1", "Remove");
    await user.waitForText("Demote it first.");
    expect(await button("Remove").isDisabled()).toBe(true);
    await button("Cancel").click();
    await choose("w1", "Remove");
    await submit("Remove");
    await choose("w2", "Remove");
    await user.waitForText("The data of these volumes becomes unavailable: shop_data.");
    expect(await button("Remove").isDisabled()).toBe(true);
    await field("Force the removal").check();
    await user.waitForText("skein node rm --force w2");
    await button("Remove").click();
    await user.press("Accept and continue");
    await expect.poll(() => [...planned.rows.nodes()].map(({ id }) => id)).toEqual(["m1"]);
  });

  test("edits several labels, keeps a concurrently added label, and pauses and activates the node", async () => {
    planned.play("label w1 old=1 disk=hdd");
    await open("/nodes/w1");
    await user.press("Edit labels");
    await button("Remove label 1").click();
    await field("Value").fill("ssd");
    await addLabel("disk", markup);
    await button("Save").click();
    await user.waitForText("Another label has this key.");
    await field("Key").fill("note");
    await planned.skein("node", "update", "--label-add=zone=b", "w1");
    await submit("Save");
    expect(getNode("w1")?.spec.Labels).toEqual({ disk: "ssd", note: markup, zone: "b" });
    await user.waitForText(`note=${markup}`);
    await choose("w1", "Pause");
    await submit("Pause");
    expect(getNode("w1")?.spec.Availability).toBe("pause");
    await user.confirmAction("Activate", "--availability active w1");
    expect(getNode("w1")?.spec.Availability).toBe("active");
  });

  test("shows the leader and the quorum, and does not show a down node as the leader", async () => {
    planned.play("nodes m2 m3");
    reportManagers();
    await open("/nodes");
    await user.waitForText("Tolerates 1 failure");
    const row = page.getByRole("row").filter({ hasText: "m1" });
    await row.getByText("leader").waitFor();
    planned.play("kill m1");
    await row.getByText("down").waitFor();
    expect(await row.textContent()).not.toContain("leader");
    await user.open("m1");
    await user.waitForText("Node m1 is down");
  });
});

test("adds, tests and removes a webhook without displaying its credential", async () => {
  let status = 200;
  const paths: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    paths.push(request.url);
    response.writeHead(status).end();
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/s3cret`;
  await open("/alerts");
  await user.waitForText("No alerts are firing");
  await user.press("Add webhook");
  await field("URL").fill("ftp://127.0.0.1/");
  await button("Add webhook").click();
  await expectFieldError("URL", "Enter an HTTP or HTTPS URL");
  await field("URL").fill(url);
  await field("Format").selectOption("ntfy");
  await user.waitForText("skein alert add --format ntfy URL");
  await submit("Add webhook");
  await user.waitForText("pending");
  const [alert] = planned.rows.alerts();
  expect(alert).toMatchObject({ url, format: "ntfy" });
  await user.confirmAction("Send test", `skein alert test ${alert?.id}`);
  await user.waitForText("The test message was delivered.");
  status = 404;
  await user.press("Send test");
  await button("Send test").click();
  await user.waitForText("not delivered: the webhook returned HTTP status 404");
  expect(paths).toEqual(["/s3cret", "/s3cret"]);
  expect(await page.content()).not.toContain("s3cret");
  await button("Cancel").click();

  planned.play("kill w1");
  await user.waitForText("Node w1 is down");
  const delivery = {
    kind: "recordAlertDelivery",
    id: asId<"alert">(alert?.id ?? ""),
    told: [],
    isGreeted: true,
  } as const;
  await cluster.endpoint.manager.submit({ ...delivery, failure: markup });
  await user.waitForText(`The last delivery failed and will be retried: ${markup}`);
  await user.press("Show URL");
  await user.waitForText(url);
  expect(await user.findAxeViolations()).toEqual([]);
  await user.confirmAction("Remove", `skein alert rm ${alert?.id}`);
  await user.waitForText("No webhooks yet");
});

const paths = [
  ...["/secrets", "/secrets/shop_password", "/configs", "/configs/shop_site", "/networks", "/networks/shop_back"],
  ...["/nodes", "/nodes/w1", "/alerts"],
];

/** Returns the buttons on each page, and fails if a page sends a request that is denied. */
async function listOfferedActions(): Promise<readonly string[]> {
  const denied: string[] = [];
  page.on("response", (response) => response.status() === 403 && denied.push(response.url()));
  const offered: string[] = [];
  for (const path of paths) {
    await user.visit(path);
    const buttons = await page.locator("main button").all();
    const names = await Promise.all(buttons.map(async (item) => (await item.textContent())?.trim() || "menu"));
    offered.push(...names.map((name) => `${path} ${name}`));
  }
  expect(denied).toEqual([]);
  return offered;
}

test("offers no action and no config content to a read-only user", async () => {
  cluster.endpoint.caller = { name: "visitor", role: "view" };
  await open();
  expect(await listOfferedActions()).toEqual([]);
  await user.visit("/configs/shop_site");
  await user.waitForText("Reading the content of a config requires the deploy role.");
  expect(await page.content()).not.toContain("listen 443");
});

test("limits a stack's deployer to that stack's secrets, configs and networks", async () => {
  await createFile("secret", "licence", "--label=skein.stack=shop");
  cluster.endpoint.caller = { name: "ci", role: "deploy", stacks: ["shop"] };
  await open();
  expect(await listOfferedActions()).toEqual([
    "/secrets Create secret",
    ...["Rotate", "Remove"].map((name) => `/secrets/shop_password ${name}`),
    "/configs Create config",
    ...["Rotate", "Remove", "Copy content", "Download"].map((name) => `/configs/shop_site ${name}`),
    "/networks Create network",
    "/networks/shop_back Remove",
  ]);
  await user.visit("/secrets/licence");
  expect(await page.getByRole("button", { name: "Rotate" }).count()).toBe(0);
  await user.visit("/secrets");
  await user.press("Create secret");
  await field("Name").fill("key");
  await field("Content").fill("one");
  await expectFieldError("Name", 'The name must start with "shop_".');
  await field("Name").fill("shop_key");
  await submit("Create secret");
  await user.visit("/secrets/shop_password");
  await user.press("Rotate");
  await field("Random value").check();
  await submit("Rotate");
  expect(findFile("secret", "shop_key")?.Labels).toEqual({ "skein.stack": "shop" });
  expect(getSecretName("shop_db")).toBe("shop_password.2");
});

test("fits every page on a phone screen and passes the accessibility checks", async () => {
  await planned.skein("node", "update", `--label-add=${"k".repeat(90)}=${markup}`, "--availability=drain", "w1");
  await planned.skein("alert", "add", `http://${"h".repeat(60)}.invalid/hook`);
  writeFileSync(`${cluster.endpoint.directory}/content`, `${markup}${"x".repeat(300)}`);
  await planned.skein("config", "rotate", "--detach", "shop_site", "content");
  await page.setViewportSize({ width: 390, height: 844 });
  await open();
  for (const [at, path] of [...paths, "/configs/shop_site.2"].entries()) {
    await page.emulateMedia({ colorScheme: at % 2 === 0 ? "light" : "dark" });
    await user.visit(path);
    expect(await user.findAxeViolations()).toEqual([]);
    expect(await page.evaluate("document.documentElement.scrollWidth"), path).toBe(390);
    expect(await page.locator("img[src=x]").count(), path).toBe(0);
  }
});
